package dev.rollcall.registry.resolver;

import dev.rollcall.net.Authority;
import dev.rollcall.net.registration.AgentRegistration;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.file.FileSystemException;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpClientConnection;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.Json;
import java.security.GeneralSecurityException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Sends the requests of registrations to the first agent of the options, over one connection. There is no failover: an instance
 * belongs to the agent of its host, whose address it gets. Thread-safe.
 */
final class RegistrationRequests implements AgentRegistration.Transport {
    /** An agent waits for the store for up to 4 s before it responds. */
    private static final long TIMEOUT_MS = 5_000;

    private static final int MAX_ERROR_BYTES = 8_192;
    private static final int NOT_FOUND = 404;

    private final Context context;
    private final RollcallOptions options;
    private final Authority agent;
    private final HttpClientAgent client;

    /** Confined to the context. */
    private @Nullable Future<HttpClientConnection> connection;

    private record Response(int status, String text) {}

    RegistrationRequests(Context context, RollcallOptions options) {
        this.context = context;
        this.options = options;
        this.agent = options.agentAddresses().get(0);
        this.client = AgentConnection.newClient(context.owner());
    }

    /**
     * Sends a request and waits for the response, also if the thread is interrupted.
     *
     * @throws RegistrationException if it fails
     */
    @Override
    public void send(String action, String method, String path, Map<String, Object> body) {
        CompletableFuture<Response> result = new CompletableFuture<>();
        RequestOptions head =
                new RequestOptions().setMethod(HttpMethod.valueOf(method)).setURI(path);
        String json = body.isEmpty() ? "" : Json.encode(body);
        context.runOnContext(v -> exchange(head, json).onComplete(result::complete, result::completeExceptionally));
        String prefix = "cannot " + action + " at agent " + agent + ": ";
        Response response;
        try {
            // This timeout only matters if the client has been closed, and its timers with it.
            response = result.orTimeout(2 * TIMEOUT_MS, TimeUnit.MILLISECONDS).join();
        } catch (CompletionException e) {
            String reason = e.getCause() instanceof TimeoutException ? "no response in time" : AgentTls.reason(e);
            boolean certificates = isCertificateProblem(e);
            String advice = certificates ? "; check RollcallOptions.withCaFile and withCertificate" : "";
            throw new RegistrationException(prefix + reason + advice, 0, certificates);
        }
        if (response.status != 200) {
            String advice = response.status == 401 || response.status == 403
                    ? "; set a token that may write the service with RollcallOptions.withToken"
                    : "";
            throw new RegistrationException(
                    prefix + "status " + response.status + ": " + response.text + advice,
                    response.status,
                    isRefusal(response));
        }
    }

    @Override
    public boolean isNotFound(RuntimeException failure) {
        return failure instanceof RegistrationException refused && refused.httpStatus() == NOT_FOUND;
    }

    private static boolean isRefusal(Response response) {
        // Status 503 is also that of an agent that is overloaded, or cannot check credentials without the store.
        return response.status >= 500
                ? response.text.startsWith("the store refuses ")
                : response.status != 408 && response.status != 429;
    }

    private static boolean isCertificateProblem(@Nullable Throwable failure) {
        return failure != null
                && (failure instanceof GeneralSecurityException
                        || failure instanceof FileSystemException
                        || isCertificateProblem(failure.getCause()));
    }

    private Future<Response> exchange(RequestOptions head, String body) {
        Future<HttpClientConnection> used = connection == null ? connect() : connection;
        connection = used;
        return used.compose(opened -> opened.request(options.authorize(head)))
                .compose(request -> request.send(body).compose(RegistrationRequests::read))
                .timeout(TIMEOUT_MS, TimeUnit.MILLISECONDS)
                .onFailure(failure -> discard(used));
    }

    private Future<HttpClientConnection> connect() {
        Future<HttpClientConnection> opening = AgentConnection.open(context.owner(), client, options, agent);
        return opening.onSuccess(opened -> opened.closeHandler(v -> discard(opening)));
    }

    private void discard(Future<HttpClientConnection> broken) {
        if (connection == broken) {
            connection = null;
            broken.onSuccess(HttpClientConnection::close);
        }
    }

    private static Future<Response> read(HttpClientResponse response) {
        Buffer text = Buffer.buffer();
        Promise<Response> done = Promise.promise();
        response.handler(
                        chunk -> text.appendBuffer(chunk, 0, Math.min(chunk.length(), MAX_ERROR_BYTES - text.length())))
                .exceptionHandler(done::tryFail)
                .endHandler(v -> done.tryComplete(new Response(response.statusCode(), detail(text))));
        return done.future();
    }

    private static String detail(Buffer body) {
        try {
            return body.toJsonObject().getString("detail", "");
        } catch (DecodeException | ClassCastException noProblem) {
            return body.toString().strip();
        }
    }
}
