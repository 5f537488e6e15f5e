package dev.rollcall.agent.transport.server;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Delays the server's HTTP/2 SETTINGS frame until the service is ready. Thread-safe. */
public final class ReadinessGate {
    private final Set<Runnable> waiting = ConcurrentHashMap.newKeySet();
    private volatile @Nullable GrpcService service;

    /** Serves calls from now on; once. */
    public void open(GrpcService ready) {
        service = ready;
        waiting.forEach(Runnable::run);
        waiting.clear();
    }

    /** The service; null until it is ready. */
    @Nullable
    GrpcService service() {
        return service;
    }

    /** Runs a task when the service is ready: on the thread that opens the gate, or here if it is open. It may run twice. */
    void whenOpen(Runnable task) {
        waiting.add(task);
        if (service != null) {
            task.run();
        }
    }

    /** The task need not run any more. */
    void cancel(Runnable task) {
        waiting.remove(task);
    }
}
