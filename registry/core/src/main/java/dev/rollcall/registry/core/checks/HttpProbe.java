package dev.rollcall.registry.core.checks;

import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.netty.handler.codec.http.HttpResponse;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * Sends an HTTP request. The status of the response decides; its body is not read.
 *
 * @param first the URL of the check
 * @param tls options for https://, which a redirect can lead to
 */
record HttpProbe(
        EventLoop loop,
        CheckConnections connections,
        CheckAction.Http check,
        CheckUrl first,
        CheckTlsOptions tls,
        long timeoutMs)
        implements Probe {
    private static final int MAX_REDIRECTS = 10;
    private static final Set<Integer> REDIRECTS = Set.of(301, 302, 303, 307, 308);

    @Override
    public Future<CheckResult> run() {
        return send(first, check.method(), MAX_REDIRECTS, loop.nanoTime());
    }

    private Future<CheckResult> send(CheckUrl url, String method, int redirects, long startNanos) {
        long remainingMs = timeoutMs - TimeUnit.NANOSECONDS.toMillis(loop.nanoTime() - startNanos);
        long hopMs = redirects == MAX_REDIRECTS ? timeoutMs : Math.max(1, remainingMs);
        return connections
                .resolve(url.authority().host(), url.port(), url.secure() ? tls : null, timeoutMs)
                .compose(target -> connections.tcp(target, hopMs, socket -> {
                    Future<HttpResponse> response = ResponseHead.read(socket);
                    socket.write(request(url, method));
                    return response;
                }))
                .compose(response -> {
                    int status = response.status().code();
                    String location = response.headers().get("Location");
                    if (location == null || !check.followRedirects() || !REDIRECTS.contains(status)) {
                        return Future.succeededFuture(result(response));
                    }
                    if (redirects == 0) {
                        return Future.succeededFuture(
                                new CheckResult(Outcome.FAIL, "more than " + MAX_REDIRECTS + " redirects"));
                    }
                    // As browsers and curl do: only 307 and 308 repeat the method.
                    boolean repeat = status >= 307 || method.equals("HEAD");
                    return send(url.redirect(location), repeat ? method : "GET", redirects - 1, startNanos);
                });
    }

    private Buffer request(CheckUrl url, String method) {
        Buffer body = Buffer.buffer(method.equals(check.method()) ? check.body() : "");
        Map<String, List<String>> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        headers.put("Host", List.of(url.authority().toString()));
        headers.put("User-Agent", List.of("Rollcall-Check"));
        headers.put("Accept", List.of("*/*"));
        headers.put("Connection", List.of("close"));
        // Credentials, which headers can contain too, are sent to the host of the check only.
        boolean ownHost = url.hasOriginOf(first);
        String authorization = url.authorization() == null && ownHost ? first.authorization() : url.authorization();
        if (authorization != null) {
            headers.put("Authorization", List.of(authorization));
        }
        if (ownHost) {
            headers.putAll(check.headers());
            // As for the kubelet, an empty value removes a default header.
            headers.remove("Accept", List.of(""));
            headers.remove("User-Agent", List.of(""));
            headers.replace("Host", List.of(""), List.of(url.authority().toString()));
        }
        // Otherwise a check of an agent's own port would have the permissions of that agent.
        headers.put("X-Rollcall-Check", List.of("1"));
        headers.remove("Transfer-Encoding");
        boolean withoutLength = body.length() == 0 && (method.equals("GET") || method.equals("HEAD"));
        headers.put("Content-Length", withoutLength ? List.of() : List.of(Integer.toString(body.length())));
        Buffer request = Buffer.buffer(method + " " + url.target() + " HTTP/1.1\r\n");
        headers.forEach((name, values) -> values.forEach(value -> request.appendString(name + ": " + value + "\r\n")));
        return request.appendString("\r\n").appendBuffer(body);
    }

    private CheckResult result(HttpResponse response) {
        int status = response.status().code();
        Outcome outcome = check.passing().contains(status) ? Outcome.PASS : status == 429 ? Outcome.WARN : Outcome.FAIL;
        return new CheckResult(
                outcome, "HTTP " + status + " " + response.status().reasonPhrase());
    }
}
