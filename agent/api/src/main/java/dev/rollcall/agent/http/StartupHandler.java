package dev.rollcall.agent.http;

import dev.rollcall.agent.metrics.Metrics;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.ext.web.Router;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Handles requests to the client port while the agent is starting, which can take long with millions of rows. Serves
 * health with the progress, version and metrics, and returns 503 for all other paths.
 */
public final class StartupHandler implements Handler<HttpServerRequest> {
    private final ThreadLocal<Router> routers;

    /**
     * @param progress supplies the progress as text for operators
     * @param apis mounts the error responses of APIs that have a format of their own
     */
    public StartupHandler(Vertx vertx, Metrics metrics, Supplier<String> progress, Consumer<Router> apis) {
        HealthSource health = new Starting(progress);
        this.routers = ThreadLocal.withInitial(() -> {
            Router router = Router.router(vertx);
            OperatorRoutes.mountAlways(vertx, router, health, metrics);
            apis.accept(router);
            router.route().handler(context -> Problem.send(context, 503, "this agent is starting: " + progress.get()));
            return router;
        });
    }

    @Override
    public void handle(HttpServerRequest request) {
        routers.get().handle(request);
    }

    /** Health while there is no store. */
    private record Starting(Supplier<String> progress) implements HealthSource {
        @Override
        public String starting() {
            return progress.get();
        }

        @Override
        public boolean holdsStore() {
            return true;
        }

        @Override
        public Future<Void> read(boolean linearizable) {
            return Future.failedFuture(starting());
        }

        @Override
        public Future<Set<String>> alarms() {
            return Future.failedFuture(starting());
        }

        @Override
        public Future<MemberStatus> memberStatus() {
            return Future.failedFuture(starting());
        }
    }
}
