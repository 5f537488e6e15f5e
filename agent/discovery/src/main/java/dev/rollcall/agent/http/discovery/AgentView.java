package dev.rollcall.agent.http.discovery;

import org.jspecify.annotations.Nullable;

/** Properties of the agent returned by {@code /v1/agent}; read for each request. */
public interface AgentView {
    /** Returns the agent's name. */
    String id();

    /** Returns {@code voter} or {@code client}. */
    String role();

    /**
     * Returns the member that a client agent is connected to, as {@code host:port}; null on a member or while
     * disconnected.
     */
    @Nullable
    String upstream();
}
