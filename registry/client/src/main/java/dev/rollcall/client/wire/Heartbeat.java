package dev.rollcall.client.wire;

import dev.rollcall.client.balance.Backoff;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Renews an instance on a daemon thread, registers it again if the agent has lost it, and deregisters it. Thread-safe. */
public final class Heartbeat {
    private static final int HEARTBEATS_PER_TTL = 4;
    private static final long FIRST_BACKOFF_MS = 100;

    private final String id;
    private final Duration ttl;
    private final long intervalMs;
    private final Supplier<Requests> current;
    private final BiConsumer<Level, String> log;
    private final Semaphore wakeUps = new Semaphore(0);
    private volatile @Nullable RuntimeException problem;
    private volatile boolean stopped;

    // Guarded by this, which is held during requests, so that no heartbeat follows the deregistration.
    private boolean registered;
    private @Nullable CompletableFuture<?> drained;

    /** The end of the TTL of the last request that the agent has accepted; null before the first one. */
    private @Nullable Long expiryNanos;

    /**
     * The requests that send the state of an instance. They throw an exception with a message for the log if they fail.
     *
     * @param renew returns false if the agent does not know the instance
     */
    public record Requests(Runnable register, BooleanSupplier renew) {}

    /** @param current is called before each heartbeat, and may block without delaying {@link #drain} */
    public Heartbeat(String id, Duration ttl, Supplier<Requests> current, BiConsumer<Level, String> log) {
        this.id = id;
        this.ttl = ttl;
        this.intervalMs = ttl.toMillis() / HEARTBEATS_PER_TTL;
        this.current = current;
        this.log = log;
    }

    /** Sends a registration, unless the instance is drained. */
    public synchronized void register(Runnable request) {
        if (!stopped) {
            request.run();
            accepted();
        }
    }

    /** Sends the current state, and returns the failure if there is one. */
    public @Nullable RuntimeException send() {
        Requests requests = current.get();
        synchronized (this) {
            try {
                if (!stopped && !(registered && renew(requests))) {
                    boolean lost = wasAccepted();
                    register(requests.register);
                    if (lost) {
                        log.accept(Level.WARNING, "the agent had lost " + id + "; registered it again");
                    }
                    // A registration has no text, and keeps the status of checks that an earlier process has left.
                    renew(requests);
                }
                return null;
            } catch (RuntimeException e) { // any exception would end the heartbeats
                return e;
            }
        }
    }

    private boolean renew(Requests requests) {
        registered = requests.renew.getAsBoolean();
        if (registered) {
            accepted();
        }
        return registered;
    }

    private void accepted() {
        registered = true;
        expiryNanos = System.nanoTime() + ttl.toNanos();
    }

    /** Starts the heartbeats after a first attempt with this outcome. */
    public void start(@Nullable RuntimeException failure) {
        record(failure);
        Daemons.thread("rollcall-registration-" + id, this::run).start();
    }

    /** Sends the next heartbeat at once, without waiting for it. */
    public void wake() {
        if (wakeUps.availablePermits() == 0) {
            wakeUps.release();
        }
    }

    /** Returns why the last attempt has failed; null if the agent has accepted it. */
    public @Nullable RuntimeException problem() {
        return problem;
    }

    private void run() {
        Backoff backoff = new Backoff(FIRST_BACKOFF_MS, intervalMs, new Random());
        while (!stopped) {
            if (problem == null) {
                backoff.reset();
            }
            try {
                var unused =
                        wakeUps.tryAcquire(problem == null ? intervalMs : backoff.nextDelayMs(), TimeUnit.MILLISECONDS);
            } catch (InterruptedException e) {
                // The application may have set the flag. Only a drain ends the heartbeats.
            }
            if (!stopped) {
                record(send());
            }
        }
    }

    /** Keeps the outcome of an attempt, and logs it if it differs from the last one. */
    private void record(@Nullable RuntimeException failure) {
        RuntimeException before = problem;
        problem = failure;
        if (failure != null && (before == null || !Objects.equals(before.getMessage(), failure.getMessage()))) {
            log.accept(Level.WARNING, failure.getMessage() + "; retrying");
        } else if (failure == null && before != null && !stopped) {
            log.accept(Level.INFO, "the agent accepts the heartbeats of " + id);
        }
    }

    /**
     * Ends the heartbeats and deregisters the instance, once. Returns the end of the delay in which gateways stop using it.
     *
     * @param request returns whether gateways may still use the instance; if it throws, it is retried until the TTL has ended
     */
    public CompletableFuture<?> drain(BooleanSupplier request, Duration delay) {
        stopped = true;
        wakeUps.release();
        synchronized (this) {
            if (drained == null) {
                drained = after(deregister(request) ? delay.toMillis() : 0);
            }
            return drained;
        }
    }

    /** Whether the agent has ever accepted the instance. */
    public synchronized boolean wasAccepted() {
        return expiryNanos != null;
    }

    private boolean deregister(BooleanSupplier request) {
        Backoff backoff = new Backoff(FIRST_BACKOFF_MS, intervalMs, new Random());
        while (true) {
            try {
                return request.getAsBoolean();
            } catch (RuntimeException e) {
                if (expiryNanos == null) {
                    return false;
                }
                long remainingMs = TimeUnit.NANOSECONDS.toMillis(expiryNanos - System.nanoTime());
                if (remainingMs <= 0) {
                    log.accept(Level.WARNING, e.getMessage() + "; its TTL has ended");
                    return true;
                }
                after(Math.min(remainingMs, backoff.nextDelayMs())).join();
            }
        }
    }

    private static CompletableFuture<?> after(long delayMs) {
        return new CompletableFuture<Boolean>().completeOnTimeout(true, delayMs, TimeUnit.MILLISECONDS);
    }
}
