package dev.rollcall.agent.grpc;

import io.netty.util.concurrent.EventExecutor;
import io.vertx.core.Context;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.TimeUnit;

/**
 * The connections of one event loop that have input to decode. They take turns, and the loop reads its sockets again every few
 * milliseconds. Otherwise a thousand connections with requests would delay the heartbeats of the members for seconds. Confined to
 * its loop.
 */
final class DecodeQueue {
    /** Time after which others get their turn. A small compressed message can take milliseconds. */
    static final long TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    private final Context context;
    private final Queue<Runnable> waiting = new ArrayDeque<>();
    private boolean scheduled;
    private boolean behind;

    DecodeQueue(Context context) {
        this.context = context;
    }

    /** The context on which the tasks run. */
    Context context() {
        return context;
    }

    /** Whether tasks have to wait for more than one round of the loop. */
    boolean isBehind() {
        return behind;
    }

    /** @param loop the event loop of the context */
    void add(EventExecutor loop, Runnable decode) {
        waiting.add(decode);
        if (!scheduled) {
            scheduled = true;
            context.runOnContext(v -> run(loop));
        }
    }

    private void run(EventExecutor loop) {
        long beganNanos = System.nanoTime();
        try {
            do {
                waiting.remove().run();
            } while (!waiting.isEmpty() && System.nanoTime() - beganNanos < TURN_NANOS);
        } finally {
            behind = !waiting.isEmpty();
            scheduled = behind;
            if (behind) {
                // Unlike a queued task, a scheduled one runs after the loop has read again.
                var unused = loop.schedule(() -> context.runOnContext(v -> run(loop)), 0, TimeUnit.NANOSECONDS);
            }
        }
    }
}
