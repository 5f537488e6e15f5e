package dev.rollcall.agent.transport.net;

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
public final class DecodeQueue {
    /** Time after which others get their turn. A small compressed message can take milliseconds. */
    public static final long TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    /** The queue of this thread that was last behind. Each listener has its own. */
    private static final ThreadLocal<DecodeQueue> LAST_BEHIND = new ThreadLocal<>();

    private final Context context;
    private final Queue<Runnable> waiting = new ArrayDeque<>();
    private boolean scheduled;
    private boolean behind;

    public DecodeQueue(Context context) {
        this.context = context;
    }

    /** Runs a task on the current event loop when a request that arrives now would be decoded. */
    public static void afterWaitingInput(Runnable task) {
        DecodeQueue queue = LAST_BEHIND.get();
        if (queue != null && queue.behind) {
            queue.waiting.add(task);
        } else {
            task.run();
        }
    }

    /** The context on which the tasks run. */
    public Context context() {
        return context;
    }

    /** Whether tasks have to wait for more than one round of the loop. */
    public boolean isBehind() {
        return behind;
    }

    /** @param loop the event loop of the context */
    public void add(EventExecutor loop, Runnable decode) {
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
                LAST_BEHIND.set(this);
                // Unlike a queued task, a scheduled one runs after the loop has read again.
                var unused = loop.schedule(() -> context.runOnContext(v -> run(loop)), 0, TimeUnit.NANOSECONDS);
            }
        }
    }
}
