package dev.rollcall.registry.resolver;

import dev.rollcall.net.Authority;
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
import java.security.GeneralSecurityException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Sends the requests of registrations to the first agent of the options, over one connection. There is no failover: an instance
 * belongs to the agent of its host, whose address it gets. Thread-safe.
 */
final class RegistrationRequests {
    /** An agent waits for the store for up to 4 s before it responds. */
    private static final long TIMEOUT_MS = 5_000;

    private static final int MAX_ERROR_BYTES = 1_024;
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
     * Sends a request below {@code /v1/agent/} and waits for the response, also if the thread is interrupted.
     *
     * @param action what the request does, for error messages
     * @throws RegistrationException if it fails
     */
    void put(String action, String path, String body) {
        CompletableFuture<Response> result = new CompletableFuture<>();
        context.runOnContext(v -> send(path, body).onComplete(result::complete, result::completeExceptionally));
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

    /** Like {@link #put}, but returns false if the agent does not know the service or the check. */
    boolean putIfKnown(String action, String path, String body) {
        try {
            put(action, path, body);
            return true;
        } catch (RegistrationException e) {
            if (e.httpStatus() != NOT_FOUND) {
                throw e;
            }
            return false;
        }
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

    private Future<Response> send(String path, String body) {
        Future<HttpClientConnection> used = connection == null ? connect() : connection;
        connection = used;
        RequestOptions put = new RequestOptions().setMethod(HttpMethod.PUT).setURI("/v1/agent/" + path);
        return used.compose(opened -> opened.request(options.authorize(put)))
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
                .endHandler(v -> done.tryComplete(
                        new Response(response.statusCode(), text.toString().strip())));
        return done.future();
    }
}
