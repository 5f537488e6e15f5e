package dev.rollcall.agent.store.port;

import dev.rollcall.raft.core.SoftState;
import org.jspecify.annotations.Nullable;

/** State of the local member, cheap to read from any thread. */
public interface MemberInfo {
    long clusterId();

    /** Id that a founding, a restore or {@code --force-new-cluster} changes; 0 while it is unknown. */
    long storeId();

    /** Whether the store began empty, and not with a restore or {@code --force-new-cluster}; false if that is unknown. */
    boolean isFounded();

    long memberId();

    /** Whether changes of members, users, roles and tokens are recorded. */
    boolean keepsAudit();

    /** Term, leader and role, read together. */
    SoftState soft();

    /** Whether this member knew a leader within this time. */
    boolean hadLeaderWithin(long ms);

    /** Whether this member has known no leader since its start. */
    boolean awaitsFirstLeader();

    long commitIndex();

    long appliedIndex();

    /** Size of the state file. */
    long dbSizeBytes();

    /** Part of the state file that holds data, above 0 and at most {@link #dbSizeBytes}. */
    long dbSizeInUseBytes();

    /** Limit for {@link #dbSizeInUseBytes}; 0 for none. */
    long dbSizeQuotaBytes();

    /** The {@link #dbSizeBytes} at which the disk would be short of space. */
    long dbSizeDiskLimitBytes();

    /** Heap limit for the index of keys and revisions. */
    long indexQuotaBytes();

    /** Whether the free disk space is below the limit for writes. */
    boolean shortOfSpace();

    /** The next membership change that this leader makes by itself, and its reason; empty if there is none. */
    String plannedChange();

    /** Progress of a snapshot that this member is receiving, as text; null if there is none. */
    @Nullable
    String arriving();
}
