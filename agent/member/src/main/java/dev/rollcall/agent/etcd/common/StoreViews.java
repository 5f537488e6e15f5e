package dev.rollcall.agent.etcd.common;

import dev.rollcall.storage.apply.AlarmTable;
import dev.rollcall.storage.auth.AuthTable;
import dev.rollcall.storage.lease.LeaseTable;
import dev.rollcall.storage.member.MemberTable;
import dev.rollcall.storage.mvcc.KvStore;

/**
 * Read access to the replicated state. Any thread. Installing a snapshot replaces the objects returned here: code that
 * reads several values for one response must call each method only once.
 */
public interface StoreViews {
    KvStore kv();

    LeaseTable leases();

    MemberTable members();

    AlarmTable alarms();

    AuthTable auth();

    /** Approximate heap usage of keys, revisions and leases. The quota of the state file does not cover it. */
    default long indexBytes() {
        return kv().indexBytes() + leases().bytes();
    }
}
