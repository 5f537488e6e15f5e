package dev.rollcall.agent.adapters.http.discovery;

import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.core.table.Targets;
import dev.rollcall.registry.model.Target;
import io.vertx.core.Future;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * Passes the lists of a stream on, and adds the advice of {@link ServiceLookup#explained} as long as its service was never there. A later
 * list overtakes one that waits for that. Confined to the event loop of the stream.
 */
final class ExplainedStart implements Targets.Listener {
    private final Function<ServiceView, Future<ServiceView>> explain;
    private final BiConsumer<ServiceView, Boolean> stream;
    private long lists;
    private boolean existed;
    private boolean unsentReset;

    ExplainedStart(Function<ServiceView, Future<ServiceView>> explain, BiConsumer<ServiceView, Boolean> stream) {
        this.explain = explain;
        this.stream = stream;
    }

    @Override
    public void changed(Target target, ServiceView view, boolean reset) {
        long number = ++lists;
        unsentReset |= reset;
        existed |= view.exists();
        if (existed) {
            send(view);
            return;
        }
        explain.apply(view).onSuccess(explained -> {
            if (number == lists) {
                send(explained);
            }
        });
    }

    private void send(ServiceView view) {
        boolean reset = unsentReset;
        unsentReset = false;
        stream.accept(view, reset);
    }
}
