package dev.rollcall.client;

import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Calls the health supplier of an instance on another thread, so that one that blocks stops no heartbeat. Used by one thread at a time. */
final class HealthSource {
    private final Instance instance;
    private final Executor workers;
    private final Runnable onLateChange;
    private volatile Health last = Health.critical("the health supplier has not returned yet");
    private @Nullable CompletableFuture<Health> call;
    private long calledNanos;

    HealthSource(Instance instance, Executor workers, Runnable onLateChange) {
        this.instance = instance;
        this.workers = workers;
        this.onLateChange = onLateChange;
    }

    /** Waits for up to a quarter of the TTL. The last result holds until a call has taken three quarters of it. */
    Health get() {
        long quarterNanos = instance.ttl().toNanos() / 4;
        if (call == null) {
            calledNanos = System.nanoTime();
            call = CompletableFuture.supplyAsync(this::supplied, workers);
            call.copy()
                    .completeOnTimeout(last, quarterNanos, TimeUnit.NANOSECONDS)
                    .join();
            if (!call.isDone()) {
                var unused = call.thenAccept(late -> {
                    if (late.level() != last.level()) {
                        onLateChange.run();
                    }
                });
            }
        }
        if (call.isDone()) {
            last = call.join();
            call = null;
        } else if (System.nanoTime() - calledNanos >= 3 * quarterNanos) {
            last = Health.critical("the health supplier has not returned in time");
        }
        return last;
    }

    private Health supplied() {
        try {
            return Objects.requireNonNull(instance.health().get(), "the result is null");
        } catch (Throwable e) { // any failure would end the heartbeats
            return Health.critical("the health supplier has failed: " + e);
        }
    }
}
