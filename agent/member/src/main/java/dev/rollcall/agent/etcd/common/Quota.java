package dev.rollcall.agent.etcd.common;

import dev.rollcall.agent.member.api.MemberInfo;
import dev.rollcall.agent.member.api.Proposer;
import dev.rollcall.storage.api.AlarmRequest;
import dev.rollcall.storage.api.AlarmType;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.apply.CommandKind;
import dev.rollcall.storage.row.AlarmRow;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Refuses writes that would grow a store above its quota, and raises the NOSPACE alarm, so that every member refuses
 * them. Each member checks its own file and heap. The replicated alarm, which the state machine checks, decides. Any
 * event loop.
 */
public final class Quota {
    /** Overhead of a key; value from etcd. */
    private static final long KEY_BYTES = 512;

    /** Size of a lease; value from etcd. */
    public static final long LEASE_BYTES = 64;

    private final MemberInfo info;
    private final StoreViews store;
    private final Proposer proposer;
    private final AtomicBoolean raising = new AtomicBoolean();

    public Quota(MemberInfo info, StoreViews store, Proposer proposer) {
        this.info = info;
        this.store = store;
        this.proposer = proposer;
    }

    /** Upper bound for the bytes that a put adds to the store. */
    public static long cost(PutRequest request) {
        return KEY_BYTES + request.getKey().size() + request.getValue().size();
    }

    /** Upper bound for the bytes that a transaction adds to the store; 0 if it has no put. */
    public static long cost(TxnRequest request) {
        return Math.max(cost(request.getSuccessList()), cost(request.getFailureList()));
    }

    private static long cost(List<RequestOp> ops) {
        long bytes = 0;
        for (RequestOp op : ops) {
            if (op.hasRequestPut()) {
                bytes += cost(op.getRequestPut());
            } else if (op.hasRequestTxn()) {
                bytes += cost(op.getRequestTxn());
            }
        }
        return bytes;
    }

    /**
     * Checks that the store may grow by this size. Always passes for 0.
     *
     * @throws dev.rollcall.storage.api.EtcdException {@code NO_SPACE}
     */
    public void check(long costBytes) {
        if (costBytes == 0) {
            return;
        }
        // NoSpaceAlarm raises the alarm for a short disk, which needs a leader. Refuse writes before that too.
        if (info.shortOfSpace() || store.alarms().raised(AlarmType.NOSPACE)) {
            throw EtcdError.NO_SPACE.exception();
        }
        long quotaBytes = info.dbSizeQuotaBytes();
        boolean fileFull = quotaBytes > 0 && info.dbSizeBytes() + costBytes >= quotaBytes;
        // The limit of the index does not depend on the configured quota: without it, members would run out of heap one
        // after the other.
        if (fileFull || store.indexBytes() >= info.indexQuotaBytes()) {
            raise();
            throw EtcdError.NO_SPACE.exception();
        }
    }

    private void raise() {
        AlarmRow alarm = new AlarmRow(info.memberId(), AlarmType.NOSPACE_VALUE);
        if (store.alarms().rows().contains(alarm) || !raising.compareAndSet(false, true)) {
            return;
        }
        byte[] body = AlarmRequest.newBuilder()
                .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                .setMemberID(info.memberId())
                .setAlarm(AlarmType.NOSPACE)
                .build()
                .toByteArray();
        // If this fails, the next refused write tries again.
        proposer.propose(CommandKind.ALARM, body, 0).onComplete(done -> raising.set(false));
    }
}
