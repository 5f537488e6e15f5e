package dev.rollcall.raft.core;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads pending at a leader until a quorum confirms that it still leads (ReadIndex, Raft thesis section 6.4).
 *
 * <p>All waiting reads share one round of heartbeats. A round starts after its reads have arrived, has a unique number,
 * and uses the commit index at its start. No round starts before the leader has committed an entry of its own term,
 * because until then it does not know the commit index of its predecessors.
 */
final class ReadIndexQueue {
    /**
     * @param from member that sent the request
     * @param id ID of the read on that member
     * @param arrived tick of arrival
     */
    record Request(long from, long id, long arrived) {}

    /** @param index commit index for the requests */
    record ConfirmedReads(List<Request> requests, long index) {}

    private record Round(long number, long index, List<Request> requests) {}

    private final int capacity;
    private final ArrayDeque<Request> waiting = new ArrayDeque<>();
    private final ArrayDeque<Round> rounds = new ArrayDeque<>();
    private int size;

    /** @param capacity maximum number of pending reads */
    ReadIndexQueue(int capacity) {
        this.capacity = capacity;
    }

    /** Returns false if too many reads are pending. */
    boolean add(Request request) {
        if (size >= capacity) {
            return false;
        }
        waiting.add(request);
        size++;
        return true;
    }

    /** Whether reads are waiting for the next round. */
    boolean hasWaiting() {
        return !waiting.isEmpty();
    }

    boolean hasRoundInFlight() {
        return !rounds.isEmpty();
    }

    /** Starts a round for all waiting reads. */
    void startRound(long round, long commit) {
        rounds.add(new Round(round, commit, List.copyOf(waiting)));
        waiting.clear();
    }

    /** Returns the reads of this round and of all earlier ones, because a quorum has confirmed it. */
    List<ConfirmedReads> confirmed(long round) {
        List<ConfirmedReads> batches = new ArrayList<>();
        while (!rounds.isEmpty() && rounds.getFirst().number <= round) {
            Round done = rounds.removeFirst();
            size -= done.requests.size();
            batches.add(new ConfirmedReads(done.requests, done.index));
        }
        return batches;
    }

    /** Removes the reads that arrived at this tick or earlier. */
    List<Request> expire(long arrivedBy) {
        List<Request> expired = new ArrayList<>();
        // Reads are in order of arrival, in the rounds and then in the queue. A round expires with its newest read.
        while (!rounds.isEmpty() && newest(rounds.getFirst()).arrived <= arrivedBy) {
            expired.addAll(rounds.removeFirst().requests);
        }
        while (rounds.isEmpty() && !waiting.isEmpty() && waiting.getFirst().arrived <= arrivedBy) {
            expired.add(waiting.removeFirst());
        }
        size -= expired.size();
        return expired;
    }

    /** Removes all reads. */
    List<Request> drain() {
        return expire(Long.MAX_VALUE);
    }

    private static Request newest(Round round) {
        return round.requests.get(round.requests.size() - 1);
    }
}
