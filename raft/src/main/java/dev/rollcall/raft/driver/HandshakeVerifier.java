package dev.rollcall.raft.driver;

import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongPredicate;

/**
 * Verifies the identity of peers. Messages from a peer are accepted only if it still has the data directory with which
 * its member ID was first seen. A member that lost its directory has lost its vote and the entries that it
 * acknowledged, and could help to elect a leader without committed entries.
 *
 * <p>Unknown IDs are accepted, unless the member is known to have been removed: a member that lags behind must accept a
 * leader that joined in the meantime.
 *
 * <p>Not thread-safe. The caller stores each new binding durably between {@link #verify} and {@link #directoryBound}.
 */
public final class HandshakeVerifier {
    private final HandshakeIdentity self;
    private final LongPredicate removed;
    private final TreeMap<Long, DirectoryId> bindings = new TreeMap<>();

    /**
     * @param self identity of this member; {@code to} is ignored
     * @param recovered bindings loaded from disk
     * @param removed whether an ID belongs to a removed member
     */
    public HandshakeVerifier(HandshakeIdentity self, Map<Long, DirectoryId> recovered, LongPredicate removed) {
        this.self = self;
        this.removed = removed;
        bindings.putAll(recovered);
    }

    /** Returns the identity that this member presents to another one. */
    public HandshakeIdentity identityFor(long member) {
        return new HandshakeIdentity(self.format(), self.cluster(), self.member(), member, self.directory());
    }

    /** Verifies a peer's identity, without changing any state. */
    public HandshakeResult verify(HandshakeIdentity identity) {
        String peer = "member " + hex(identity.member());
        if (identity.format() != self.format()) {
            return refused(peer + " uses peer protocol format " + identity.format() + ", this member uses "
                    + self.format() + ": run the same version on both");
        }
        if (identity.cluster() != self.cluster()) {
            return refused(peer + " belongs to cluster " + hex(identity.cluster()) + ", this member to "
                    + hex(self.cluster()) + ": check --initial-cluster and --initial-cluster-token on both;"
                    + " after a restore, both need the same snapshot and --bump-revision");
        }
        if (identity.to() != self.member()) {
            return refused(peer + " expects member " + hex(identity.to()) + " at this address, but this is member "
                    + hex(self.member())
                    + ": unless that member is being replaced, check the peer URLs and member names");
        }
        if (identity.member() == self.member() || identity.member() == 0) {
            return refused(peer + " is connected to itself: check the peer URLs");
        }
        if (removed.test(identity.member())) {
            return new HandshakeResult(
                    HandshakeResult.Verdict.REMOVED, peer + " was removed from cluster " + hex(self.cluster()));
        }
        DirectoryId bound = bindings.get(identity.member());
        if (bound == null) {
            return HandshakeResult.BIND_FIRST;
        }
        if (!bound.equals(identity.directory())) {
            return new HandshakeResult(
                    HandshakeResult.Verdict.OTHER_DIRECTORY,
                    peer + " had data directory " + bound + " and now has " + identity.directory()
                            + ": either two members have the same name, or its log is lost; give each its own name, or"
                            + " remove and add this member");
        }
        return HandshakeResult.WELCOME;
    }

    /**
     * Records a binding that is now durable.
     *
     * @throws IllegalStateException if the member is already bound to another directory
     */
    public void directoryBound(HandshakeIdentity identity) {
        DirectoryId before = bindings.putIfAbsent(identity.member(), identity.directory());
        if (before != null && !before.equals(identity.directory())) {
            throw new IllegalStateException(
                    "member " + hex(identity.member()) + " is bound to " + before + ", not to " + identity.directory());
        }
    }

    private static HandshakeResult refused(String why) {
        return new HandshakeResult(HandshakeResult.Verdict.REFUSED, why);
    }

    private static String hex(long id) {
        return Long.toHexString(id);
    }
}
