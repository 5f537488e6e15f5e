package dev.rollcall.agent.member;

import dev.rollcall.agent.member.api.MemberInfo;
import dev.rollcall.agent.member.apply.ApplyLoop;
import dev.rollcall.agent.member.consensus.Consensus;
import dev.rollcall.agent.member.membership.MemberFiles;
import dev.rollcall.agent.member.membership.StoreIdentity;
import dev.rollcall.net.heap.HeapShares;
import dev.rollcall.raft.core.SoftState;
import dev.rollcall.storage.apply.CommandKind;
import dev.rollcall.storage.sqlite.SqliteSnapshots;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** {@link MemberInfo} of the local member. */
final class LocalMemberInfo implements MemberInfo {
    private static final long INDEX_QUOTA_BYTES = HeapShares.ofThisProcess().indexBytes();

    private final MemberFiles files;
    private final StoreIdentity store;
    private final Consensus consensus;
    private final ApplyLoop applyLoop;
    private final SqliteSnapshots snapshots;
    private final long quotaBytes;
    private final Function<CommandKind, List<Long>> unsupported;
    private final Supplier<String> plannedChange;

    LocalMemberInfo(
            MemberFiles files,
            Consensus consensus,
            ApplyLoop applyLoop,
            SqliteSnapshots snapshots,
            long quotaBytes,
            Function<CommandKind, List<Long>> unsupported,
            Supplier<String> plannedChange) {
        this.unsupported = unsupported;
        this.plannedChange = plannedChange;
        this.files = files;
        this.store = new StoreIdentity(files);
        this.consensus = consensus;
        this.applyLoop = applyLoop;
        this.snapshots = snapshots;
        this.quotaBytes = quotaBytes;
    }

    @Override
    public List<Long> withoutSupportFor(CommandKind kind) {
        return unsupported.apply(kind);
    }

    @Override
    public long clusterId() {
        return files.identity().clusterId();
    }

    @Override
    public long storeId() {
        return store.id();
    }

    @Override
    public long memberId() {
        return files.identity().memberId();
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
    public long dbSizeQuotaBytes() {
        return quotaBytes;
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
        return plannedChange.get();
    }

    @Override
    public @Nullable String arriving() {
        return snapshots.receiveProgress();
    }
}
