package dev.rollcall.agent.transport.http.request;

import dev.rollcall.agent.transport.http.ClientDisconnect;
import dev.rollcall.agent.transport.http.PartStream;
import dev.rollcall.agent.transport.http.body.RejectedException;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.ext.web.RoutingContext;
import java.util.Arrays;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Passes queries over all services to a voter, and its responses to the client as fast as that reads them. Thread-safe. */
public final class Forwarding {
    /** The header that stands for the parameter {@code dc}, because a voter may know the site under another name. */
    public static final String OWN_SITE = "X-Rollcall-Own-Site";

    private static final long TIMEOUT_MS = 10_000;
    /** A voter without a quorum still responds at once. */
    private static final long OUTAGE_TIMEOUT_MS = 1_000;
    /** Longer than any blocking query. */
    private static final long BLOCKING_TIMEOUT_MS = 11 * 60_000;

    private static final Set<String> HEADERS = Set.of("content-type", "cache-control", "age", "vary", "retry-after");

    private final VoterClient voter;
    private final AtomicInteger open = new AtomicInteger();

    public Forwarding(VoterClient voter) {
        this.voter = voter;
    }

    /**
     * @param onRevoked receives the task that ends the request when its caller loses a permission
     * @param withoutVoter handles the request if no voter does
     */
    public void handle(ApiRequest query, boolean outage, Consumer<Runnable> onRevoked, Runnable withoutVoter) {
        RoutingContext context = query.context;
        if (open.incrementAndGet() > voter.maxRequests()) {
            open.decrementAndGet();
            String reason = "too many open queries over all services (limit " + voter.maxRequests() + ")";
            throw new RejectedException(503, reason + ": ask a voter, or ask for single services");
        }
        HttpServerRequest request = context.request();
        MultiMap headers = MultiMap.caseInsensitiveMultiMap()
                .add(HttpHeaders.ACCEPT.toString(), request.headers().getAll(HttpHeaders.ACCEPT));
        if (!request.getParam("dc", "").isEmpty()) {
            headers.add(OWN_SITE, "true");
        }
        long timeoutMs =
                request.params().contains("index") ? BLOCKING_TIMEOUT_MS : outage ? OUTAGE_TIMEOUT_MS : TIMEOUT_MS;
        Progress progress = new Progress();
        voter.send(request.method(), uri(request), headers, timeoutMs, progress::isAdvancing, sent -> {
                    ClientDisconnect.handle(context.response(), sent::reset);
                    onRevoked.accept(sent::reset);
                })
                .transform(response -> {
                    if (response.succeeded()) {
                        return relay(context, response.result(), progress);
                    }
                    if (!context.response().closed()) {
                        withoutVoter.run();
                    }
                    return Future.succeededFuture();
                })
                .onComplete(ended -> open.decrementAndGet())
                .onFailure(query::fail);
    }

    /** The token of the client stays here. This agent has checked the datacenter, whose name is its own. */
    private static String uri(HttpServerRequest request) {
        String query = request.query() == null ? "" : request.query();
        return request.path() + "?"
                + Arrays.stream(query.split("&"))
                        .filter(parameter -> !parameter.startsWith("dc=") && !parameter.startsWith("token="))
                        .collect(Collectors.joining("&"));
    }

    private static Future<Void> relay(RoutingContext context, HttpClientResponse response, Progress progress) {
        progress.received();
        context.response().setStatusCode(response.statusCode());
        response.headers().forEach((name, value) -> {
            String lower = name.toLowerCase(Locale.ROOT);
            if (HEADERS.contains(lower) || lower.startsWith("x-")) {
                context.response().putHeader(name, value);
            }
        });
        if (context.request().method().equals(HttpMethod.HEAD)) {
            response.resume();
            return context.response().end().otherwiseEmpty();
        }
        return PartStream.send(context, () -> false, new Body(response, progress))
                .andThen(ended -> {
                    if (!response.end().isComplete()) {
                        response.request().reset();
                    }
                });
    }

    /**
     * An agent moves to another member as soon as its voter pauses. A response that has begun cannot be repeated there, so it is
     * given up only if the voter also stays silent.
     */
    private static final class Progress {
        private volatile boolean begun;
        private volatile boolean waiting;
        private volatile long sinceNanos;

        void awaitPart() {
            sinceNanos = System.nanoTime();
            waiting = true;
        }

        void received() {
            waiting = false;
            begun = true;
        }

        boolean isAdvancing() {
            return begun && (!waiting || System.nanoTime() - sinceNanos < TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MS));
        }
    }

    private static final class Body implements PartStream.Source {
        private final HttpClientResponse response;
        private final Progress progress;
        private Promise<@Nullable Buffer> next = Promise.promise();

        Body(HttpClientResponse response, Progress progress) {
            this.response = response;
            this.progress = progress;
            response.handler(part -> {
                progress.received();
                next.tryComplete(part);
            });
            response.end().onComplete(end -> next.tryComplete(null), cause -> next.tryFail(lost()));
        }

        @Override
        public Future<Void> next(PartStream stream) {
            if (response.end().isComplete()) {
                return response.end().failed() ? Future.failedFuture(lost()) : stream.write(Buffer.buffer(), true);
            }
            next = Promise.promise();
            progress.awaitPart();
            response.fetch(1);
            return next.future().compose(part -> stream.write(part == null ? Buffer.buffer() : part, part == null));
        }

        private static RejectedException lost() {
            return new RejectedException(503, "the voter has not completed its response: try again");
        }
    }
}
