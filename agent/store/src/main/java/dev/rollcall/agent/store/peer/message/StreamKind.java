package dev.rollcall.agent.store.peer.message;

/** The streams from one member to another. Each is a separate connection, so that they do not block each other. */
public enum StreamKind {
    /** Consensus messages. They are dropped if the queue is full. */
    CONSENSUS(1),
    /** Requests to the leader and their responses. */
    CALLS(2),
    /** Pieces of snapshots. */
    SNAPSHOTS(3);

    private final int code;

    StreamKind(int code) {
        this.code = code;
    }

    public int code() {
        return code;
    }
}
