package dev.rollcall.agent.member.peer.message;

import io.vertx.core.buffer.Buffer;
import java.util.ArrayList;
import java.util.List;

/**
 * A batch of lease renewals and TTL requests for the leader.
 *
 * @param batchId chosen by the sender, repeated in the result
 * @param requests requests in order. A batch without any says that agents wait at the sender; earlier releases ignore that
 */
public record LeaseRenewalBatch(long batchId, List<Request> requests) {
    /** Limit of requests in a batch. */
    public static final int MAX = 4_096;

    /**
     * One request.
     *
     * @param renew true to renew the lease, false to read its remaining time
     */
    public record Request(boolean renew, long leaseId) {}

    public byte[] encode() {
        Buffer out = Buffer.buffer(8 + 9 * requests.size()).appendLong(batchId);
        for (Request request : requests) {
            out.appendByte((byte) (request.renew() ? 1 : 0)).appendLong(request.leaseId());
        }
        return out.getBytes();
    }

    /** Reads what {@link #encode} wrote. */
    public static LeaseRenewalBatch decode(Buffer in) {
        List<Request> requests = new ArrayList<>();
        for (int at = 8; at + 9 <= in.length(); at += 9) {
            requests.add(new Request(in.getByte(at) == 1, in.getLong(at + 1)));
        }
        return new LeaseRenewalBatch(in.getLong(0), requests);
    }
}
