package dev.rollcall.agent.server.runtime;

import dev.rollcall.registry.core.register.LocalInstances;
import dev.rollcall.registry.core.register.LocalService;
import dev.rollcall.registry.core.register.RegistrationState;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.platform.settings.GoDuration;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers {@code /livez?listed=LIMIT}, the readiness probe of a sidecar. It fails until the store has the configured instances
 * as healthy, so that a rollout ends no pod before its successor gets traffic. From then on it passes, also in an outage.
 *
 * <p>Thread-safe.
 */
public final class ListedProbe {
    private static final Logger LOG = LoggerFactory.getLogger(ListedProbe.class);
    private static final String REQUEST = "/livez?listed=";
    private static final long WRITE_WAIT_MS = 500;

    private volatile @Nullable LocalInstances instances;
    private volatile boolean passed;

    /** Since when only the store is missing; null before that. */
    private volatile @Nullable Long healthySinceNanos;

    public void start(LocalInstances started) {
        instances = started;
    }

    /** Passes all other requests on. */
    public void handle(HttpServerRequest request, Handler<HttpServerRequest> others) {
        if (!request.uri().startsWith(REQUEST)) {
            others.handle(request);
            return;
        }
        String text = request.uri().substring(REQUEST.length());
        Duration limit = text.equals("never") ? ChronoUnit.FOREVER.getDuration() : GoDuration.parse(text);
        HttpServerResponse response = request.response()
                .putHeader("Content-Type", "text/plain; charset=utf-8")
                .putHeader("X-Content-Type-Options", "nosniff");
        if (limit == null) {
            response.setStatusCode(400).end("listed has to be a time such as 30s, or never\n");
        } else {
            check(limit)
                    .onComplete(
                            listed -> {
                                passed = true;
                                response.end("ok\n");
                            },
                            cause -> response.setStatusCode(503).end("[-]listed failed: " + cause.getMessage() + "\n"));
        }
    }

    private Future<Void> check(Duration limit) {
        LocalInstances local = instances;
        if (passed || local == null) {
            return passed ? Future.succeededFuture() : Future.failedFuture("the agent is starting");
        }
        return local.list().compose(all -> {
            List<LocalService> own =
                    all.stream().filter(LocalService::configured).toList();
            // Without an address no check runs, and an agent learns its address from the connection to a voter.
            if (own.stream()
                    .anyMatch(one -> one.addressKnown()
                            && EnumSet.of(Status.STARTING, Status.CRITICAL)
                                    .contains(one.instance().status()))) {
                return Future.failedFuture("a health check has not passed: see the log of the agent");
            }
            return Future.all(own.stream().map(one -> written(local, one)).toList())
                    .<Void>mapEmpty()
                    .recover(cause -> waitUpTo(limit));
        });
    }

    private static Future<Long> written(LocalInstances local, LocalService one) {
        return one.state() == RegistrationState.REGISTERED
                ? local.awaitWritten(one.instance().service(), one.instance().id(), WRITE_WAIT_MS)
                : Future.failedFuture("not registered");
    }

    private Future<Void> waitUpTo(Duration limit) {
        long sinceNanos = Objects.requireNonNullElseGet(healthySinceNanos, System::nanoTime);
        healthySinceNanos = sinceNanos;
        if (Duration.ofNanos(System.nanoTime() - sinceNanos).compareTo(limit) < 0) {
            return Future.failedFuture("the store has not accepted the instance: see 'rollcall doctor'");
        }
        LOG.warn(
                "the readiness probe passes although the store has not accepted the instance for {} s: see 'rollcall doctor'",
                limit.toSeconds());
        return Future.succeededFuture();
    }
}
