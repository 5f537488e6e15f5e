package dev.rollcall.agent.store.peer;

/**
 * Traffic with one peer since its URLs last changed.
 *
 * @param connected whether the consensus stream is connected
 * @param disconnects number of lost connections of the consensus stream
 * @param sentFailures messages not sent because a stream was down or its queue full, and lost streams
 * @param receivedFailures messages dropped because they were invalid or the queue was full
 */
public record PeerTraffic(
        boolean connected,
        long disconnects,
        long sentBytes,
        long receivedBytes,
        long sentFailures,
        long receivedFailures) {}
