package dev.rollcall.registry.core.table;

import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * A listener and its context. At most one delivery is pending per listener: a newer view replaces an undelivered one,
 * so a slow context uses no additional memory.
 */
final class Subscriber {
    private final Executor context;
    private final EndpointListener listener;
    private final AtomicReference<@Nullable Delivery> pending = new AtomicReference<>();
    private volatile boolean closed;

    private record Delivery(ServiceView view, boolean reset) {}

    Subscriber(Executor context, EndpointListener listener) {
        this.context = context;
        this.listener = listener;
    }

    void offer(ServiceView view, boolean reset) {
        Delivery undelivered =
                pending.getAndUpdate(before -> new Delivery(view, reset || (before != null && before.reset())));
        if (undelivered == null) {
            context.execute(this::deliver);
        }
    }

    void close() {
        closed = true;
    }

    private void deliver() {
        Delivery delivery = pending.getAndSet(null);
        if (delivery != null && !closed) {
            listener.changed(delivery.view(), delivery.reset());
        }
    }
}
