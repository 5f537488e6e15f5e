package dev.rollcall.registry.resolver;

import dev.rollcall.net.Backoff;
import dev.rollcall.net.registration.AgentRegistration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An instance that {@link RollcallClient#register} keeps registered until {@link #close}. A daemon thread sends its heartbeats,
 * and registers it again if the agent has lost it. Thread-safe.
 */
public final class ServiceRegistration implements AutoCloseable {
    /*
     * The instance has two TTL checks. The heartbeat passes while this process lives, and its expiry deregisters
     * the instance. The other one has the reported health. With a single check, the agent would also deregister a live instance
     * that reports critical, and drop its overrides.
     */

    private static final Logger LOG = LoggerFactory.getLogger(ServiceRegistration.class);

    private static final int HEARTBEATS_PER_TTL = 4;
    private static final long FIRST_BACKOFF_MS = 100;

    private final AgentRegistration agent;
    private final RegistrationOptions options;
    private final String defaultZone;
    private final Consumer<ServiceRegistration> onClosed;
    private final String id;
    private final long intervalMs;
    private final Semaphore wakeUps = new Semaphore(0);

    private volatile HealthReport reported = HealthReport.passing();
    private volatile @Nullable RegistrationException problem;
    private volatile boolean closed;

    /** Held during requests, so that no heartbeat follows the deregistration. Guards the fields below. */
    private final Object requests = new Object();

    private boolean registered;
    /** The end of the TTL of the last request that the agent has accepted; null before the first one. */
    private @Nullable Long expiryNanos;

    private @Nullable CompletableFuture<?> drained;

    ServiceRegistration(
            RegistrationRequests agent,
            RegistrationOptions options,
            String defaultZone,
            Consumer<ServiceRegistration> onClosed) {
        this.agent = new AgentRegistration(agent, options.service(), options.id());
        this.options = options;
        this.defaultZone = defaultZone;
        this.onClosed = onClosed;
        this.id = options.id();
        this.intervalMs = options.ttl().toMillis() / HEARTBEATS_PER_TTL;
    }

    /**
     * Sets the health until the next report, and returns without waiting for the agent. If there is also a {@linkplain
     * RegistrationOptions#withHealth supplier}, the worse level counts. Has no effect after {@link #close}.
     */
    public void report(HealthReport health) {
        HealthReport before = reported;
        reported = Objects.requireNonNull(health, "health");
        // A new text alone waits for the next heartbeat, so that a caller may report for each of its requests.
        if (health.level() != before.level() && wakeUps.availablePermits() == 0) {
            wakeUps.release();
        }
    }

    /** Returns why the last registration or heartbeat has failed; empty if the agent has accepted it. Retries never end. */
    public Optional<RegistrationException> problem() {
        return Optional.ofNullable(problem);
    }

    /**
     * Deregisters the instance and waits for the {@linkplain RegistrationOptions#withDrainDelay drain delay}, in which gateways
     * stop using it. Stop the server afterwards. If the agent does not respond, this retries until the TTL has ended. An
     * interrupt does not shorten the wait.
     */
    @Override
    public void close() {
        drain().join();
        onClosed.accept(this);
    }

    /** Makes the first attempt, and starts the heartbeats unless that is refused. */
    void start() {
        RegistrationException failure = update();
        if (failure != null && failure.isRefusal()) {
            throw failure;
        }
        record(failure);
        Thread thread = new Thread(this::sendHeartbeats, "rollcall-registration-" + id);
        thread.setDaemon(true);
        thread.start();
    }

    private void sendHeartbeats() {
        Backoff backoff = new Backoff(FIRST_BACKOFF_MS, intervalMs, new Random());
        while (!closed) {
            if (problem == null) {
                backoff.reset();
            }
            try {
                var unused =
                        wakeUps.tryAcquire(problem == null ? intervalMs : backoff.nextDelayMs(), TimeUnit.MILLISECONDS);
            } catch (InterruptedException e) {
                // The supplier may have set the flag. Only close() ends the heartbeats.
                LOG.debug("instance {}: ignoring an interrupt of the heartbeat thread", id);
            }
            if (!closed) {
                record(update());
            }
        }
    }

    /** Sends the current state to the agent, and returns the failure if there is one. */
    private @Nullable RegistrationException update() {
        // The supplier runs outside of the lock, because it may block.
        HealthReport supplied = supplied();
        synchronized (requests) {
            if (closed) {
                return null;
            }
            HealthReport health = reported.worse(supplied);
            try {
                if (registered && !renew(health)) {
                    LOG.warn("instance {}: the agent has lost it; registering it again", id);
                    registered = false;
                }
                if (!registered) {
                    agent.register(options.entry(defaultZone), checks(health));
                    accepted();
                    // A registration has no text, and keeps the status of checks that an earlier process has left.
                    registered = renew(health);
                }
                return null;
            } catch (RegistrationException e) {
                return e;
            }
        }
    }

    private HealthReport supplied() {
        try {
            return Objects.requireNonNull(options.health().get(), "the result is null");
        } catch (Throwable e) { // any failure would end the heartbeats
            return HealthReport.critical("the health supplier has failed: " + e);
        }
    }

    private List<Map<String, Object>> checks(HealthReport health) {
        return List.of(
                AgentRegistration.ttlCheck("heartbeat:" + id, "rollcall library", options.ttl(), "passing", true),
                AgentRegistration.ttlCheck("health:" + id, "reported health", options.ttl(), status(health), false));
    }

    /** Returns false if the agent does not know the instance. */
    private boolean renew(HealthReport health) {
        // In this order, an instance that has expired gets no traffic with an outdated health.
        if (!agent.report("health:" + id, status(health), health.text())
                || !agent.report("heartbeat:" + id, "passing", "")) {
            return false;
        }
        accepted();
        return true;
    }

    private void accepted() {
        expiryNanos = System.nanoTime() + options.ttl().toNanos();
    }

    private static String status(HealthReport health) {
        return health.level().name().toLowerCase(Locale.ROOT);
    }

    /** Keeps the outcome of an attempt, and logs it if it differs from the last one. */
    private void record(@Nullable RegistrationException failure) {
        RegistrationException before = problem;
        problem = failure;
        if (failure != null && (before == null || !Objects.equals(before.getMessage(), failure.getMessage()))) {
            LOG.warn("{}; retrying", failure.getMessage());
        } else if (failure == null && before != null && !closed) {
            LOG.info("instance {}: the agent accepts its heartbeats", id);
        }
    }

    /** Deregisters the instance once, and returns the end of its drain delay. */
    private CompletableFuture<?> drain() {
        closed = true;
        wakeUps.release();
        synchronized (requests) {
            if (drained == null) {
                drained = after(deregister() ? options.drainDelay().toMillis() : 0);
            }
            return drained;
        }
    }

    /** Returns whether gateways may still use the instance. */
    private boolean deregister() {
        Backoff backoff = new Backoff(FIRST_BACKOFF_MS, intervalMs, new Random());
        while (true) {
            try {
                return agent.deregister() || expiryNanos != null;
            } catch (RegistrationException e) {
                if (expiryNanos == null) {
                    return false;
                }
                long remainingMs = TimeUnit.NANOSECONDS.toMillis(expiryNanos - System.nanoTime());
                if (remainingMs <= 0) {
                    LOG.warn("{}; its TTL has ended", e.getMessage());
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
