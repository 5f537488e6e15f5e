package dev.rollcall.agent.peer;

import java.util.Map;
import java.util.UUID;

/**
 * Durable map from each peer to the data directory it had at its first handshake. A member that returns with another
 * directory has lost its log and its vote, and must not count as the same member.
 */
public interface DirectoryBindings {
    /** All bindings, including those of earlier processes. */
    Map<Long, UUID> bound();

    /** Stores a binding durably. Called on worker threads, may block. */
    void bind(long member, UUID directory);
}
