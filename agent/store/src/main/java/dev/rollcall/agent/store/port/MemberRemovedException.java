package dev.rollcall.agent.store.port;

/** Thrown if the data directory has no member that can start, because it was removed from its cluster or never joined. */
public final class MemberRemovedException extends StartException {
    public MemberRemovedException(String message) {
        super(message);
    }
}
