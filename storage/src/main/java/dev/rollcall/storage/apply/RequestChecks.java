package dev.rollcall.storage.apply;

import dev.rollcall.storage.api.Compare;
import dev.rollcall.storage.api.DeleteRangeRequest;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.LeaseGrantRequest;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.mvcc.Reject;
import java.util.List;

/**
 * Validates requests before they are proposed or executed. Only the request is checked, never the state. Each check
 * throws {@link dev.rollcall.storage.api.EtcdException}. Source: etcd v3.6, {@code server/etcdserver/api/v3rpc/key.go}.
 */
public final class RequestChecks {
    /** Longest TTL in seconds. */
    public static final long LEASE_TTL_MAX_SECONDS = 9_000_000_000L;

    private RequestChecks() {}

    public static void range(RangeRequest request) {
        Reject.when(request.getKey().isEmpty(), EtcdError.EMPTY_KEY);
        if (request.getSortOrder() == RangeRequest.SortOrder.UNRECOGNIZED
                || request.getSortTarget() == RangeRequest.SortTarget.UNRECOGNIZED) {
            throw EtcdError.INVALID_SORT_OPTION.exception();
        }
    }

    /** Checks a range whose response is streamed in key order. */
    public static void rangeStream(RangeRequest request) {
        range(request);
        boolean byKey = request.getSortTarget() == RangeRequest.SortTarget.KEY
                && request.getSortOrder() == RangeRequest.SortOrder.ASCEND;
        if (request.getSortOrder() != RangeRequest.SortOrder.NONE && !byKey) {
            throw EtcdException.unimplemented("RangeStream does not support custom sort orders");
        }
        if (request.getMinModRevision() != 0
                || request.getMaxModRevision() != 0
                || request.getMinCreateRevision() != 0
                || request.getMaxCreateRevision() != 0) {
            throw EtcdException.unimplemented("RangeStream does not support revision filters");
        }
    }

    public static void put(PutRequest request) {
        Reject.when(request.getKey().isEmpty(), EtcdError.EMPTY_KEY);
        Reject.when(request.getIgnoreValue() && !request.getValue().isEmpty(), EtcdError.VALUE_PROVIDED);
        Reject.when(request.getIgnoreLease() && request.getLease() != 0, EtcdError.LEASE_PROVIDED);
    }

    public static void deleteRange(DeleteRangeRequest request) {
        Reject.when(request.getKey().isEmpty(), EtcdError.EMPTY_KEY);
    }

    /**
     * @param maxTxnOps most guards, and most operations in either branch; nested transactions share what their parents
     *     leave
     */
    public static void txn(TxnRequest request, int maxTxnOps) {
        txnForm(request, maxTxnOps);
        TxnOverlap.check(request);
    }

    /** Checks the TTL. A TTL below the minimum is raised later, and any id is valid. */
    public static void leaseGrant(LeaseGrantRequest request) {
        Reject.when(request.getTTL() > LEASE_TTL_MAX_SECONDS, EtcdError.LEASE_TTL_TOO_LARGE);
    }

    /** Whether all operations are ranges. A nested transaction counts as a write. */
    public static boolean isReadOnly(TxnRequest request) {
        return request.getSuccessList().stream().allMatch(RequestOp::hasRequestRange)
                && request.getFailureList().stream().allMatch(RequestOp::hasRequestRange);
    }

    /** Whether all operations are serializable ranges, so that the transaction may be served without the leader. */
    public static boolean isSerializable(TxnRequest request) {
        return isReadOnly(request)
                && request.getSuccessList().stream()
                        .allMatch(op -> op.getRequestRange().getSerializable())
                && request.getFailureList().stream()
                        .allMatch(op -> op.getRequestRange().getSerializable());
    }

    private static void txnForm(TxnRequest request, int budget) {
        int width = Math.max(request.getCompareCount(), Math.max(request.getSuccessCount(), request.getFailureCount()));
        Reject.when(width > budget, EtcdError.TOO_MANY_OPS);
        for (Compare compare : request.getCompareList()) {
            Reject.when(compare.getKey().isEmpty(), EtcdError.EMPTY_KEY);
        }
        ops(request.getSuccessList(), budget - width);
        ops(request.getFailureList(), budget - width);
    }

    private static void ops(List<RequestOp> ops, int budget) {
        for (RequestOp op : ops) {
            switch (op.getRequestCase()) {
                case REQUEST_RANGE -> range(op.getRequestRange());
                case REQUEST_PUT -> put(op.getRequestPut());
                case REQUEST_DELETE_RANGE -> deleteRange(op.getRequestDeleteRange());
                case REQUEST_TXN -> txnForm(op.getRequestTxn(), budget);
                case REQUEST_NOT_SET -> throw EtcdError.KEY_NOT_FOUND.exception();
            }
        }
    }
}
