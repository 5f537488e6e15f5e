package dev.rollcall.agent.store;

import dev.rollcall.agent.store.apply.ApplyLoop;
import dev.rollcall.agent.store.consensus.Consensus;
import dev.rollcall.agent.store.membership.MemberFiles;
import dev.rollcall.agent.store.membership.StoreIdentity;
import dev.rollcall.agent.store.port.MemberInfo;
import dev.rollcall.raft.core.SoftState;
import dev.rollcall.registry.platform.heap.HeapShares;
import dev.rollcall.storage.sqlite.SqliteSnapshots;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** {@link MemberInfo} of the local member. */
record LocalMemberInfo(
        MemberFiles files,
        StoreIdentity store,
        Consensus consensus,
        ApplyLoop applyLoop,
        SqliteSnapshots snapshots,
        long dbSizeQuotaBytes,
        Supplier<String> plan)
        implements MemberInfo {
    private static final long INDEX_QUOTA_BYTES = HeapShares.ofThisProcess().indexBytes();

    @Override
    public long clusterId() {
        return files.identity().clusterId();
    }

    @Override
    public long storeId() {
        return store.id();
    }

    @Override
    public boolean isFounded() {
        return store.isFounded();
    }

    @Override
    public long memberId() {
        return files.identity().memberId();
    }

    @Override
    public boolean keepsAudit() {
        return files.state().auth().state().trust().hasAuthority();
    }

    @Override
    public SoftState soft() {
        return consensus.status().softState();
    }

    @Override
    public boolean hadLeaderWithin(long ms) {
        return consensus.hadLeaderWithin(ms);
    }

    @Override
    public boolean awaitsFirstLeader() {
        return consensus.awaitsFirstLeader();
    }

    @Override
    public long commitIndex() {
        // Read the applied index first: the commit index may grow in between, but never falls below it.
        return Math.max(appliedIndex(), consensus.status().commit());
    }

    @Override
    public long appliedIndex() {
        return applyLoop.applied();
    }

    @Override
    public long dbSizeBytes() {
        return files.file().sizeBytes();
    }

    @Override
    public long dbSizeInUseBytes() {
        return files.file().sizeInUseBytes();
    }

    @Override
    public long dbSizeDiskLimitBytes() {
        return dbSizeBytes() + files.directory().space().spareBytes();
    }

    @Override
    public long indexQuotaBytes() {
        return INDEX_QUOTA_BYTES;
    }

    @Override
    public boolean shortOfSpace() {
        return files.directory().space().isShort();
    }

    @Override
    public String plannedChange() {
        return plan.get();
    }

    @Override
    public @Nullable String arriving() {
        return snapshots.receiveProgress();
    }
}
