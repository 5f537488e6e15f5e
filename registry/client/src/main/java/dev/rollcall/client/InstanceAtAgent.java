package dev.rollcall.client;

import dev.rollcall.client.wire.AgentRegistration;
import dev.rollcall.client.wire.HeldConnection;
import dev.rollcall.client.wire.HttpAgent;
import dev.rollcall.client.wire.JsonMap;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/**
 * An instance at one agent. Used by one thread at a time, except for {@link #close}.
 *
 * <p>It has two TTL checks. The heartbeat passes while this process lives, and its expiry deregisters the instance. The other one
 * has the reported health. With a single check, the agent would also deregister a live instance that reports critical, and drop its
 * overrides.
 */
final class InstanceAtAgent {
    /** With it, an instance leaves a vanished agent before the default lease of that agent expires. */
    private static final Duration MOVE_TIMEOUT = Duration.ofSeconds(3);

    final HttpAgent agent;
    final Instance instance;
    private final Rollcall client;
    private final String id;
    private final AgentRegistration requests;
    private final HeldConnection connection;
    private String lastResponse = "";
    private String label = "";
    private volatile String address;

    /** @param onConnected runs when the agent has accepted the connection by which it notices a crash */
    InstanceAtAgent(Rollcall client, HttpAgent agent, Instance instance, Runnable onConnected) {
        this.client = client;
        this.agent = agent;
        this.instance = instance;
        this.id = instance.id();
        this.address = instance.address();
        Duration timeout = canMove() ? MOVE_TIMEOUT : RegistrationRequests.TIMEOUT.multipliedBy(2);
        this.requests = new AgentRegistration(
                new RegistrationRequests(agent, timeout, text -> lastResponse = text), instance.service(), id);
        this.connection = new HeldConnection(agent, requests.connectionPath(), onConnected, client.log::log);
    }

    /** An instance without an address has that of its agent, and would get a wrong one from any other. */
    boolean canMove() {
        return client.agents.size() > 1 && !instance.address().isEmpty();
    }

    void register(Health health) {
        requests.register(
                instance.entry(client.zone),
                List.of(
                        AgentRegistration.ttlCheck(
                                "heartbeat:" + id, "rollcall library", instance.ttl(), "passing", true),
                        AgentRegistration.ttlCheck(
                                "health:" + id, "reported health", instance.ttl(), status(health), false)));
        address = response().text("address", address);
        label = response().text("id", id);
        connection.open();
    }

    String address() {
        return address;
    }

    /** Returns false if the agent does not know the instance. */
    boolean renew(Health health) {
        // In this order, an instance that has expired gets no traffic with an outdated health.
        return requests.report("health:" + id, status(health), health.text()) && isKnown();
    }

    /** Sends the heartbeat alone. */
    boolean isKnown() {
        return requests.report("heartbeat:" + id, "passing", "");
    }

    /** A refusal is only logged, because the end of an override may have passed. */
    void override(Map<String, Object> part) {
        try {
            requests.override(label, part);
        } catch (RegistrationException e) {
            if (!e.isRefusal()) {
                throw e;
            }
            client.log.log(System.Logger.Level.WARNING, e.getMessage());
        }
    }

    /** Returns the request for each part of the override that the agent has last shown. */
    Map<String, Map<String, Object>> overrides() {
        Map<String, Map<String, Object>> parts = new HashMap<>();
        JsonMap override = response().child("override");
        for (String part : override.child("parts").fields().keySet()) {
            Map<String, Object> request =
                    new HashMap<>(override.child("parts").child(part).fields());
            request.keySet().retainAll(Set.of("reason", "until"));
            request.put(part, override.fields().get(part));
            parts.put(part, request);
        }
        return parts;
    }

    /** Not every response has a body. */
    private JsonMap response() {
        try {
            return JsonMap.parse(lastResponse);
        } catch (IllegalArgumentException | ClassCastException noObject) {
            return JsonMap.parse("{}");
        }
    }

    boolean deregister() {
        return requests.deregister();
    }

    void close() {
        connection.close();
    }

    private static String status(Health health) {
        return health.level().name().toLowerCase(Locale.ROOT);
    }
}
