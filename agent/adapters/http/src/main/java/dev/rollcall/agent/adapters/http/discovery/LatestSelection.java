package dev.rollcall.agent.adapters.http.discovery;

import dev.rollcall.agent.discovery.access.ReadScope;
import dev.rollcall.agent.discovery.catalog.Selection;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import io.vertx.core.Future;
import io.vertx.ext.web.RoutingContext;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Passes on the services that an event stream may show, in the order of their versions. Confined to the event loop of its request. */
final class LatestSelection {
    private final RoutingContext context;
    private final Supplier<Future<Selection>> source;
    private final Consumer<Selection> listener;
    private Future<?> running = Future.succeededFuture();
    private boolean outdated;

    LatestSelection(RoutingContext context, Supplier<Future<Selection>> source, Consumer<Selection> listener) {
        this.context = context;
        this.source = source;
        this.listener = listener;
    }

    /** Reads the services and the permissions again. Fails if the caller is refused. */
    Future<?> update() {
        outdated = !running.isComplete();
        if (outdated) {
            return running;
        }
        Future<Selection> all = source.get();
        // Before the first list there is nothing to show.
        running = all.succeeded() && !all.result().paged()
                ? all.result().readable(ApiRequest.of(context)).onSuccess(listener::accept)
                : ReadScope.of(ApiRequest.of(context)).coversAll();
        return running.onSuccess(done -> {
            if (outdated) {
                var unused = update();
            }
        });
    }
}
