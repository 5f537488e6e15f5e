package dev.rollcall.agent.discovery.access;

import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.registry.platform.metrics.Metrics;
import io.vertx.core.Vertx;

/** The gate of an agent without a user, with the default flags. */
public final class TestGate {
    private TestGate() {}

    public static Gate of(Vertx vertx, Backend store) {
        return of(vertx, store, AccessPolicy.DEFAULT, new AuthenticationState(false));
    }

    public static Gate of(Vertx vertx, Backend store, AccessPolicy policy, AuthenticationState state) {
        return new Gate(vertx, policy, new AgentUsers(state, "agent", store, null, store), new Metrics());
    }
}
