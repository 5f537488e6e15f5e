package dev.rollcall.storage.auth;

import com.google.protobuf.ByteString;
import dev.rollcall.storage.api.Compare;
import dev.rollcall.storage.api.DeleteRangeRequest;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.lease.LeaseTable;
import dev.rollcall.storage.mvcc.KeyInterval;
import java.util.List;
import java.util.NavigableSet;
import java.util.function.BiConsumer;

/**
 * Checks that a user may execute a request on keys. Source: etcd v3.7, {@code server/etcdserver/apply/auth.go}.
 *
 * @param state auth store to check against
 * @param principal user that sends the request
 * @param leases leases of the store
 */
public record RequestAccess(AuthState state, Principal principal, LeaseTable leases) {
    public void check(RangeRequest request) {
        if (state.enabled()) {
            state.checkRead(principal, KeyInterval.of(request.getKey(), request.getRangeEnd()));
        }
    }

    public void check(PutRequest request) {
        if (!state.enabled()) {
            return;
        }
        KeyInterval key = KeyInterval.of(request.getKey(), ByteString.EMPTY);
        state.checkWrite(principal, key);
        checkLeaseWrite(request.getLease());
        if (request.getPrevKv()) {
            state.checkRead(principal, key);
        }
    }

    public void check(DeleteRangeRequest request) {
        if (!state.enabled()) {
            return;
        }
        KeyInterval range = KeyInterval.of(request.getKey(), request.getRangeEnd());
        state.checkWrite(principal, range);
        if (request.getPrevKv()) {
            state.checkRead(principal, range);
        }
    }

    /** Checks both branches of the transaction and of all nested ones. */
    public void check(TxnRequest request) {
        if (!state.enabled()) {
            return;
        }
        for (Compare compare : request.getCompareList()) {
            state.checkRead(principal, KeyInterval.of(compare.getKey(), compare.getRangeEnd()));
        }
        check(request.getSuccessList());
        check(request.getFailureList());
    }

    private void check(List<RequestOp> ops) {
        for (RequestOp op : ops) {
            switch (op.getRequestCase()) {
                case REQUEST_RANGE -> check(op.getRequestRange());
                case REQUEST_PUT -> check(op.getRequestPut());
                case REQUEST_DELETE_RANGE -> check(op.getRequestDeleteRange());
                case REQUEST_TXN -> check(op.getRequestTxn());
                case REQUEST_NOT_SET -> {
                    // Rejected by the format checks.
                }
            }
        }
    }

    /** Checks that the user may write all keys of a lease, because its holder can delete them. */
    public void checkLeaseWrite(long leaseId) {
        checkLease(leaseId, state::checkWrite);
    }

    /** Checks that the user is known and may write all keys of a lease, as renewing it keeps them. */
    public void checkLeaseRenewal(long leaseId) {
        state.checkUser(principal);
        checkLeaseWrite(leaseId);
    }

    /** Checks that the user may read all keys of a lease. */
    public void checkLeaseRead(long leaseId) {
        checkLease(leaseId, state::checkRead);
    }

    private void checkLease(long leaseId, BiConsumer<Principal, NavigableSet<byte[]>> check) {
        NavigableSet<byte[]> keys = state.enabled() && leaseId != 0 ? leases.keys(leaseId) : null;
        if (keys != null && !keys.isEmpty() && !state.hasRole(principal, AuthState.ROOT)) {
            check.accept(principal, keys);
        }
    }
}
