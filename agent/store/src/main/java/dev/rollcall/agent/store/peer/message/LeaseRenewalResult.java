package dev.rollcall.agent.store.peer.message;

import io.vertx.core.buffer.Buffer;

/**
 * Result of a {@link LeaseRenewalBatch}.
 *
 * @param batchId id of the batch
 * @param led false if the receiver was not leader; then {@code seconds} is empty and the batch may be sent again
 * @param seconds one value for each request, in order
 * @param commit the leader's commit index when the batch arrived, or {@link #UNKNOWN_COMMIT}
 */
public record LeaseRenewalResult(long batchId, boolean led, long[] seconds, long commit) {
    /** No member has applied this index. */
    public static final long UNKNOWN_COMMIT = Long.MAX_VALUE;

    private static final byte LED = 1;
    private static final byte LED_WITH_COMMIT = 2;

    public LeaseRenewalResult(long batchId, boolean led, long[] seconds) {
        this(batchId, led, seconds, UNKNOWN_COMMIT);
    }

    public LeaseRenewalResult withCommit(long index) {
        return new LeaseRenewalResult(batchId, led, seconds, index);
    }

    /** The result from a member that is not the leader. */
    public static LeaseRenewalResult notLeader(LeaseRenewalBatch batch) {
        return new LeaseRenewalResult(batch.batchId(), false, new long[0]);
    }

    public byte[] encode() {
        Buffer out = Buffer.buffer(17 + 8 * seconds.length).appendLong(batchId);
        if (led && commit != UNKNOWN_COMMIT) {
            out.appendByte(LED_WITH_COMMIT).appendLong(commit);
        } else {
            out.appendByte(led ? LED : 0);
        }
        for (long s : seconds) {
            out.appendLong(s);
        }
        return out.getBytes();
    }

    /**
     * Reads what {@link #encode} wrote.
     *
     * @throws IndexOutOfBoundsException if it is too short
     */
    public static LeaseRenewalResult decode(Buffer in) {
        boolean hasCommit = in.getByte(8) == LED_WITH_COMMIT;
        int first = hasCommit ? 17 : 9;
        long[] seconds = new long[Math.max(0, in.length() - first) / 8];
        for (int i = 0; i < seconds.length; i++) {
            seconds[i] = in.getLong(first + 8 * i);
        }
        return new LeaseRenewalResult(
                in.getLong(0), hasCommit || in.getByte(8) == LED, seconds, hasCommit ? in.getLong(9) : UNKNOWN_COMMIT);
    }
}
