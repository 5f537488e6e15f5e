package dev.rollcall.agent.store.etcd.serving;

import dev.rollcall.storage.apply.AlarmTable;
import dev.rollcall.storage.apply.ReplicatedState;
import dev.rollcall.storage.auth.AuthTable;
import dev.rollcall.storage.lease.LeaseTable;
import dev.rollcall.storage.member.MemberTable;
import dev.rollcall.storage.mvcc.KvStore;

/**
 * Read access to the replicated state. Any thread. Installing a snapshot replaces the content of these objects, each
 * atomically, but not all at the same moment.
 */
public record StoreViews(KvStore kv, LeaseTable leases, MemberTable members, AlarmTable alarms, AuthTable auth) {
    public static StoreViews of(ReplicatedState state) {
        return new StoreViews(state.kv(), state.leases(), state.members(), state.alarms(), state.auth());
    }

    /** Approximate heap usage of keys, revisions and leases. The quota of the state file does not cover it. */
    public long indexBytes() {
        return kv.indexBytes() + leases.bytes();
    }
}
