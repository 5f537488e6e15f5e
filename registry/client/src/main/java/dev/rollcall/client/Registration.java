package dev.rollcall.client;

import dev.rollcall.client.wire.Heartbeat;
import dev.rollcall.client.wire.HttpAgent;
import dev.rollcall.client.wire.OwnAddress;
import dev.rollcall.client.wire.RegistrationInternal;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * An instance that {@link Rollcall#register} keeps registered until {@link #close}. A daemon thread sends its heartbeats,
 * and registers it again if the agent has lost it. It holds a connection, by which the agent notices a crash. An instance
 * with an address of its own moves to the next agent when its agent fails. Thread-safe.
 */
public sealed class Registration implements AutoCloseable {
    /** The default lease of an agent, for which it can still list an instance that has left it. */
    private static final Duration LEFT_BEHIND = Duration.ofSeconds(10);

    private final Instance instance;
    private final Rollcall client;
    private final Heartbeat heartbeat;
    private final HealthSource supplier;

    /** The parts of the override that the agent has yet to get. */
    private final Map<String, Map<String, Object>> unsentOverrides = new ConcurrentHashMap<>();

    /** Null until the name of an agent has resolved. Changed by the requests of the heartbeat. */
    private volatile @Nullable InstanceAtAgent current;

    private volatile long leftBehindUntilNanos = System.nanoTime();
    private volatile Health reported = Health.passing();

    private Registration(Rollcall client, Instance instance) {
        this.instance = instance;
        this.client = client;
        // A heartbeat has to notice the loss of the agent before the lease of that agent ends.
        boolean outlastsLease = client.agents.size() > 1 && instance.ttl().compareTo(LEFT_BEHIND) > 0;
        this.heartbeat = new Heartbeat(
                instance.id(), outlastsLease ? LEFT_BEHIND : instance.ttl(), this::requests, client.log::log);
        this.supplier = new HealthSource(instance, client.workers, heartbeat::wake);
    }

    /**
     * Sets the health until the next report, and returns without waiting for the agent. If there is also a {@linkplain
     * Instance#withHealth supplier}, the worse level counts. Has no effect after {@link #close}.
     */
    public void report(Health health) {
        Health before = reported;
        reported = Objects.requireNonNull(health, "health");
        // A new text alone waits for the next heartbeat, so that a caller may report for each of its requests.
        if (health.level() != before.level()) {
            heartbeat.wake();
        }
    }

    /** Returns why the last registration or heartbeat has failed; empty if the agent has accepted it. Retries never end. */
    public Optional<RegistrationException> problem() {
        return heartbeat.problem() instanceof RegistrationException e ? Optional.of(e) : Optional.empty();
    }

    /**
     * Deregisters the instance and waits for the {@linkplain Instance#withDrainDelay drain delay}, in which gateways
     * stop using it. Stop the server afterwards. If the agent does not respond, this retries until the TTL has ended. An
     * interrupt does not shorten the wait.
     */
    @Override
    public void close() {
        Duration delay =
                Duration.ofNanos(Math.max(instance.drainDelay().toNanos(), leftBehindUntilNanos - System.nanoTime()));
        var drained =
                heartbeat.drain(() -> current != null && (current.deregister() || heartbeat.wasAccepted()), delay);
        Optional.ofNullable(current).ifPresent(InstanceAtAgent::close);
        drained.join();
        client.forget(this);
    }

    /** Makes the first attempt, and starts the heartbeats unless that is refused. */
    void start() {
        RuntimeException failure = heartbeat.send();
        if (failure instanceof RegistrationException refused && refused.isRefusal()) {
            Optional.ofNullable(current).ifPresent(InstanceAtAgent::close);
            throw refused;
        }
        heartbeat.start(failure);
    }

    private Heartbeat.Requests requests() {
        Health supplied = supplier.get();
        Health health = reported.worse(supplied);
        return new Heartbeat.Requests(() -> register(health), () -> renew(health));
    }

    private void register(Health health) {
        for (int attempt = 1; ; attempt++) {
            InstanceAtAgent at = current == null ? place() : current;
            current = at;
            try {
                at.register(unsentOverrides.isEmpty() ? health : Health.critical("its override is not set yet"));
                return;
            } catch (RegistrationException e) {
                if (!moveOn(at, e) || attempt == client.agents.size()) {
                    throw e;
                }
            }
        }
    }

    /** Returns false if the instance has to be registered. */
    private boolean renew(Health health) {
        InstanceAtAgent at = Objects.requireNonNull(current);
        try {
            if (!unsentOverrides.isEmpty() && !at.isKnown()) {
                return false;
            }
            unsentOverrides.forEach((name, part) -> {
                at.override(part);
                unsentOverrides.remove(name, part);
            });
            return at.renew(health);
        } catch (RegistrationException e) {
            if (!moveOn(at, e)) {
                throw e;
            }
            client.log.log(System.Logger.Level.WARNING, e.getMessage() + "; moving the instance to the next agent");
            leftBehindUntilNanos = System.nanoTime() + LEFT_BEHIND.toNanos();
            return false;
        }
    }

    /** Chooses the address once, by the first agent whose name resolves. */
    private InstanceAtAgent place() {
        String reason = "";
        for (HttpAgent agent : client.agents) {
            try {
                Optional<String> own =
                        instance.address().isEmpty() ? OwnAddress.find(agent, instance.port()) : Optional.empty();
                own.ifPresent(address -> client.log.log(
                        System.Logger.Level.INFO,
                        "agent " + agent + " is on another host, so " + instance + " gets the address " + address
                                + "; set another if clients cannot reach it"));
                return at(agent, own.map(instance::withAddress).orElse(instance));
            } catch (IOException e) {
                reason = agent + ": " + HttpAgent.reason(e);
            } catch (OwnAddress.UnknownAddressException e) {
                throw new RegistrationException(
                        "cannot register " + instance + " at agent " + agent + ": " + e.getMessage(), 0, true);
            }
        }
        throw new RegistrationException("cannot register " + instance + " at agent " + reason, 0, false);
    }

    private boolean moveOn(InstanceAtAgent failed, RegistrationException failure) {
        boolean unavailable = !failure.isRefusal() && (failure.httpStatus() == 0 || failure.httpStatus() >= 500);
        if (!unavailable || !failed.canMove()) {
            return false;
        }
        failed.close();
        failed.overrides().forEach(unsentOverrides::putIfAbsent);
        current = at(
                client.agents.get((client.agents.indexOf(failed.agent) + 1) % client.agents.size()), failed.instance);
        return true;
    }

    /** The agent may have taken a lost connection for a crash, which the next heartbeat corrects. */
    private InstanceAtAgent at(HttpAgent agent, Instance placed) {
        return new InstanceAtAgent(client, agent, placed, heartbeat::wake);
    }

    /** The class of all registrations. */
    static final class Internal extends Registration implements RegistrationInternal {
        Internal(Rollcall client, Instance instance) {
            super(client, instance);
        }

        @Override
        public void setDrained(boolean drained, String reason) {
            super.unsentOverrides.put("drain", Map.of("drain", drained, "reason", reason));
            super.heartbeat.wake();
        }

        @Override
        public String address() {
            InstanceAtAgent at = super.current;
            return at == null ? super.instance.address() : at.address();
        }
    }
}
