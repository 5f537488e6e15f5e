package dev.rollcall.agent.store.peer;

/** Sends consensus messages to peers, or drops them. Raft repeats what is necessary. Any thread. */
public interface PeerTransport {
    /** @param urgent whether the encoded message may overtake those that carry entries */
    void send(long to, byte[] message, boolean urgent);

    /** Sends a piece of a snapshot, so that it does not delay other messages. */
    void sendSnapshot(long to, byte[] message);
}
