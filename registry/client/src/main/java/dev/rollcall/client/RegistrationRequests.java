package dev.rollcall.client;

import dev.rollcall.client.wire.AgentRegistration;
import dev.rollcall.client.wire.HttpAgent;
import dev.rollcall.client.wire.HttpAgent.Response;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends the requests of a registration to one agent.
 *
 * @param accepted receives the body of each successful response
 */
record RegistrationRequests(HttpAgent agent, Duration timeout, Consumer<String> accepted)
        implements AgentRegistration.Transport {
    /** An agent waits for the store for up to 4 s before it responds. */
    static final Duration TIMEOUT = Duration.ofSeconds(5);

    private static final int NOT_FOUND = 404;

    /**
     * Sends a request and waits for the response, also if the thread is interrupted.
     *
     * @throws RegistrationException if it fails
     */
    @Override
    public void send(String action, String method, String path, Map<String, Object> body) {
        String prefix = "cannot " + action + " at agent " + agent + ": ";
        Response response;
        try {
            response = agent.send(method, path, body)
                    .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
                    .join();
        } catch (CompletionException e) {
            boolean certificates = isCertificateProblem(e);
            // An agent that refuses the client's certificate sends an alert.
            String advice = certificates || HttpAgent.reason(e).contains("certificate")
                    ? "; check the CA file and the client certificate"
                    : "";
            throw new RegistrationException(prefix + HttpAgent.reason(e) + advice, 0, certificates);
        }
        int status = response.status();
        if (status != 200) {
            String advice = status == 401 || status == 403 ? "; set a token that may write the service" : "";
            throw new RegistrationException(
                    prefix + "status " + status + ": " + response.text() + advice, status, isRefusal(response));
        }
        accepted.accept(response.text());
    }

    @Override
    public boolean isNotFound(RuntimeException failure) {
        return failure instanceof RegistrationException refused && refused.httpStatus() == NOT_FOUND;
    }

    private static boolean isRefusal(Response response) {
        // Status 503 is also that of an agent that is overloaded, or cannot check credentials without the store.
        return response.status() >= 500
                ? response.text().startsWith("the store refuses ")
                : response.status() != 408 && response.status() != 429;
    }

    private static boolean isCertificateProblem(@Nullable Throwable failure) {
        return failure != null
                && (failure instanceof GeneralSecurityException || isCertificateProblem(failure.getCause()));
    }
}
