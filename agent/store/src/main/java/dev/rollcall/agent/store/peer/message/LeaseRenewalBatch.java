package dev.rollcall.agent.store.peer.message;

import io.vertx.core.buffer.Buffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A batch of lease renewals and TTL requests for the leader, or of its notices about missing agents.
 *
 * @param batchId chosen by the sender, repeated in the result
 * @param requests requests in order. A batch without any says that agents wait at the sender
 * @param periodic whether it has only renewals in the background, which may wait for the leader's next heartbeat
 * @param wantsCommit whether the result has to have the leader's commit index
 */
public record LeaseRenewalBatch(long batchId, List<Request> requests, boolean periodic, boolean wantsCommit) {
    /** Limit of requests in a batch. */
    public static final int MAX = 4_096;

    private static final int PERIODIC = 1;
    private static final int WANTS_COMMIT = 2;
    private static final List<Kind> KINDS = List.of(Kind.values());

    public LeaseRenewalBatch(long batchId, List<Request> requests) {
        this(batchId, requests, false, false);
    }

    /** What a request is about. The positions are part of the wire format. */
    public enum Kind {
        REMAINING,
        RENEW,
        /** The holder has lost its connection to the sender. */
        DISCONNECTED,
        /** A notice of the leader, without a response: the holder is missing. */
        MISSING,
        /** A notice of the leader, without a response: the holder has renewed the lease again. */
        RETURNED,
        /** The process of a member has ended. Its id takes the place of a lease. */
        MEMBER_GONE
    }

    /** One request. */
    public record Request(Kind kind, long leaseId) {}

    /** @param missingByLease whether the holder of each lease is missing */
    public static LeaseRenewalBatch ofNotices(Map<Long, Boolean> missingByLease) {
        List<Request> notices = new ArrayList<>();
        missingByLease.forEach(
                (lease, missing) -> notices.add(new Request(missing ? Kind.MISSING : Kind.RETURNED, lease)));
        return new LeaseRenewalBatch(0, notices);
    }

    /** Returns the argument of {@link #ofNotices}; empty for a batch of requests. */
    public Map<Long, Boolean> notices() {
        Map<Long, Boolean> missingByLease = new LinkedHashMap<>();
        requests.stream()
                .filter(request -> request.kind() == Kind.MISSING || request.kind() == Kind.RETURNED)
                .forEach(notice -> missingByLease.put(notice.leaseId(), notice.kind() == Kind.MISSING));
        return missingByLease;
    }

    /** The id, nine bytes for each request, and a byte of flags, whose absence means none. */
    public byte[] encode() {
        Buffer out = Buffer.buffer(9 + 9 * requests.size()).appendLong(batchId);
        for (Request request : requests) {
            out.appendByte((byte) KINDS.indexOf(request.kind())).appendLong(request.leaseId());
        }
        return out.appendByte((byte) ((periodic ? PERIODIC : 0) | (wantsCommit ? WANTS_COMMIT : 0)))
                .getBytes();
    }

    /** Reads what {@link #encode} wrote. */
    public static LeaseRenewalBatch decode(Buffer in) {
        List<Request> requests = new ArrayList<>();
        for (int at = 8; at + 9 <= in.length(); at += 9) {
            int code = in.getUnsignedByte(at);
            requests.add(new Request(code < KINDS.size() ? KINDS.get(code) : Kind.REMAINING, in.getLong(at + 1)));
        }
        int flags = in.length() > 8 + 9 * requests.size() ? in.getByte(in.length() - 1) : 0;
        return new LeaseRenewalBatch(in.getLong(0), requests, (flags & PERIODIC) != 0, (flags & WANTS_COMMIT) != 0);
    }
}
