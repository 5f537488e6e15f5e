package dev.rollcall.agent.store.peer.message;

import io.vertx.core.buffer.Buffer;

/**
 * Result of a {@link LeaseRenewalBatch}.
 *
 * @param batchId id of the batch
 * @param led false if the receiver was not leader; then {@code seconds} is empty and the batch may be sent again
 * @param seconds one value for each request, in order
 */
public record LeaseRenewalResult(long batchId, boolean led, long[] seconds) {
    /** The result from a member that is not the leader. */
    public static LeaseRenewalResult notLeader(LeaseRenewalBatch batch) {
        return new LeaseRenewalResult(batch.batchId(), false, new long[0]);
    }

    public byte[] encode() {
        Buffer out = Buffer.buffer(9 + 8 * seconds.length).appendLong(batchId).appendByte((byte) (led ? 1 : 0));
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
        long[] seconds = new long[Math.max(0, in.length() - 9) / 8];
        for (int i = 0; i < seconds.length; i++) {
            seconds[i] = in.getLong(9 + 8 * i);
        }
        return new LeaseRenewalResult(in.getLong(0), in.getByte(8) == 1, seconds);
    }
}
