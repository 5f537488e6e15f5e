package dev.rollcall.storage.apply;

import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.LeaseGrantRequest;
import dev.rollcall.storage.api.LeaseGrantResponse;
import dev.rollcall.storage.lease.LeaseExpiry;
import dev.rollcall.storage.lease.LeaseTable;
import dev.rollcall.storage.lease.LeaseView;
import dev.rollcall.storage.lease.Lessor;
import dev.rollcall.storage.mvcc.KvWriter;
import dev.rollcall.storage.mvcc.Reject;
import dev.rollcall.storage.row.LeaseRow;

/**
 * Applies lease grants, revocations and expiries. Revoking a lease deletes its keys in byte order and creates one revision,
 * or several if the keys do not fit in one. Owned by the apply thread.
 */
record LeaseCommands(LeaseTable table, Lessor lessor, KvWriter writer, PendingBatch pending, int maxChanges) {
    LeaseGrantResponse grant(LeaseGrantRequest request, long index) {
        Reject.when(request.getID() == 0, EtcdError.LEASE_NOT_FOUND);
        RequestChecks.leaseGrant(request);
        Reject.when(table.contains(request.getID()), EtcdError.LEASE_EXISTS);
        LeaseRow row = new LeaseRow(request.getID(), request.getTTL(), index);
        table.grant(row);
        pending.granted(row);
        lessor.granted(row);
        table.counts().grant(row.ttlSeconds());
        return LeaseGrantResponse.newBuilder()
                .setID(row.id())
                .setTTL(row.ttlSeconds())
                .build();
    }

    void revoke(long leaseId) {
        LeaseView lease = Reject.ifAbsent(table.view(leaseId), EtcdError.LEASE_NOT_FOUND);
        int changes = 0;
        writer.operations().request(lease.keys().size());
        for (byte[] key : lease.keys()) {
            writer.operations().delete();
            if (!writer.delete(key)) {
                throw new IllegalStateException("lease " + leaseId + " has a key that does not exist");
            }
            if (++changes % maxChanges == 0) {
                writer.finishRevision();
            }
        }
        writer.finishRevision();
        lessor.revoked(leaseId);
        table.remove(leaseId);
        pending.revoked(leaseId);

        table.counts().revoke();
    }

    /**
     * Revokes expired leases, unless they were granted again meanwhile. Only the leader of the entry's own term may
     * expire leases, because only it has counted their time.
     */
    void expire(LeaseExpiry expiry, long proposedTerm, long entryTerm) {
        Reject.when(proposedTerm != entryTerm, EtcdError.LEADER_CHANGED);
        for (LeaseExpiry.Item item : expiry.leases()) {
            LeaseRow row = table.get(item.leaseId());
            if (row != null && row.grantIndex() == item.grantIndex()) {
                revoke(item.leaseId());
                table.counts().expire();
            }
        }
    }
}
