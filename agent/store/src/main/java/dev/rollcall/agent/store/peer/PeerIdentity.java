package dev.rollcall.agent.store.peer;

import java.util.UUID;

/**
 * Identity of this member in handshakes.
 *
 * @param clusterId hash of the token and the initial members
 * @param memberId id of this member
 * @param directoryId id of the data directory, created with it
 */
public record PeerIdentity(long clusterId, long memberId, UUID directoryId) {}
