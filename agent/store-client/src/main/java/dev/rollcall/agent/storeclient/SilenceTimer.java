package dev.rollcall.agent.storeclient;

import dev.rollcall.registry.platform.loop.EventLoop;
import dev.rollcall.registry.platform.loop.RunningTimeTimer;
import dev.rollcall.registry.platform.loop.VertxEventLoop;

/**
 * Runs an action when an endpoint has sent nothing at all for a time. A pause of this process does not count, because it could not
 * read then. Thread-safe.
 */
final class SilenceTimer {
    private final EndpointClient client;
    private final EventLoop loop;
    private final long silenceMs;
    private final Runnable action;
    private RunningTimeTimer timer;
    private boolean cancelled;

    SilenceTimer(EndpointClient client, long silenceMs, Runnable action) {
        this.client = client;
        this.loop = new VertxEventLoop(client.vertx);
        this.silenceMs = silenceMs;
        this.action = action;
        synchronized (this) {
            this.timer = start(silenceMs);
        }
    }

    synchronized void cancel() {
        cancelled = true;
        timer.cancel();
    }

    private RunningTimeTimer start(long delayMs) {
        long beganNanos = System.nanoTime();
        return RunningTimeTimer.start(loop, delayMs, () -> {
            if (client.hasRespondedSince(beganNanos)) {
                restart();
            } else {
                action.run();
            }
        });
    }

    private synchronized void restart() {
        if (!cancelled) {
            timer = start(Math.max(1, silenceMs - client.silentMs()));
        }
    }
}
