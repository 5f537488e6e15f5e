package dev.rollcall.agent.store;

import dev.rollcall.agent.store.port.MemberInfo;
import dev.rollcall.raft.core.Role;
import dev.rollcall.raft.core.SoftState;
import org.jspecify.annotations.Nullable;

/** A follower without a leader or entries. Tests override what they vary. */
public class IdleMemberInfo implements MemberInfo {
    @Override
    public long clusterId() {
        return 1;
    }

    @Override
    public long memberId() {
        return 1;
    }

    @Override
    public boolean keepsAudit() {
        return false;
    }

    @Override
    public SoftState soft() {
        return new SoftState(0, 0, Role.FOLLOWER);
    }

    @Override
    public long commitIndex() {
        return 0;
    }

    @Override
    public long appliedIndex() {
        return 0;
    }

    @Override
    public long dbSizeBytes() {
        return 1;
    }

    @Override
    public long dbSizeInUseBytes() {
        return 1;
    }

    @Override
    public long dbSizeQuotaBytes() {
        return 1;
    }

    @Override
    public long indexQuotaBytes() {
        return Long.MAX_VALUE;
    }

    @Override
    public boolean shortOfSpace() {
        return false;
    }

    @Override
    public boolean isFounded() {
        return false;
    }

    @Override
    public long storeId() {
        return 0;
    }

    @Override
    public boolean hadLeaderWithin(long ms) {
        return soft().leader() != 0;
    }

    @Override
    public boolean awaitsFirstLeader() {
        return false;
    }

    @Override
    public long dbSizeDiskLimitBytes() {
        return Long.MAX_VALUE;
    }

    @Override
    public String plannedChange() {
        return "";
    }

    @Override
    public @Nullable String arriving() {
        return null;
    }
}
