package dev.rollcall.agent.store.membership;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.rollcall.agent.store.peer.ClusterInfo;
import dev.rollcall.agent.store.peer.PeerPortHolder;
import dev.rollcall.agent.store.port.DiscoveryKeys;
import dev.rollcall.agent.store.port.MemberConfig;
import dev.rollcall.agent.store.port.MemberRemovedException;
import dev.rollcall.agent.store.port.StartException;
import dev.rollcall.raft.core.Entry;
import dev.rollcall.raft.core.EntryKind;
import dev.rollcall.raft.core.RecoveredLog;
import dev.rollcall.registry.platform.heap.FreeHeap;
import dev.rollcall.registry.platform.heap.HeapShares;
import dev.rollcall.registry.platform.settings.HttpUrl;
import dev.rollcall.storage.api.MemberUpdateRequest;
import dev.rollcall.storage.apply.Command;
import dev.rollcall.storage.apply.CommandKind;
import dev.rollcall.storage.apply.ReplicatedState;
import dev.rollcall.storage.apply.StateImage;
import dev.rollcall.storage.apply.StateLimits;
import dev.rollcall.storage.member.MemberRow;
import dev.rollcall.storage.member.MemberTable;
import dev.rollcall.storage.row.StateMeta;
import dev.rollcall.storage.sqlite.DataDirectory;
import dev.rollcall.storage.sqlite.MemberIdentity;
import dev.rollcall.storage.sqlite.SqliteLog;
import dev.rollcall.storage.sqlite.SqliteState;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The files of a member, opened, checked and recovered.
 *
 * @param current the state file; installing a snapshot replaces it
 * @param identity cluster and member id
 * @param state the state as of the state file, without the log entries after it
 * @param recovered contents of the log
 * @param addresses replacements for addresses that this host has lost
 * @param peerPort holds the peer port if the start has looked for rivals; to be released before the member listens
 */
public record MemberFiles(
        DataDirectory directory,
        SqliteLog log,
        AtomicReference<SqliteState> current,
        MemberIdentity identity,
        ReplicatedState state,
        RecoveredLog recovered,
        ReplacedAddresses addresses,
        PeerPortHolder peerPort)
        implements AutoCloseable {
    /**
     * Opens or creates the data directory.
     *
     * @param recovery receives the progress
     * @throws StartException if the directory belongs to another member than the flags describe
     */
    public static MemberFiles open(MemberConfig config, ReplacedAddresses addresses, StartupProgress recovery) {
        // Join before the directory is created: a refused member leaves no files.
        boolean joins = config.bootstrap().existing() && !DataDirectory.isUsed(config.dataDir());
        if (joins) {
            recovery.joining();
        }
        ClusterJoin.@Nullable Result joined = joins ? new ClusterJoin(config).await() : null;
        recovery.opening();
        DataDirectory directory = DataDirectory.open(config.dataDir());
        directory.space().limitPending(HeapShares.ofThisProcess().unflushedBytes());
        @Nullable SqliteLog log = null;
        @Nullable SqliteState file = null;
        PeerPortHolder port = new PeerPortHolder();
        try {
            log = directory.fresh() ? createLog(config, directory, joined) : SqliteLog.open(directory);
            MemberIdentity identity = log.identity();
            if (identity == null) {
                throw new StartException(directory.path() + " has a log without a member id");
            }
            Function<MemberTable, RivalSearch> search = members ->
                    new RivalSearch(new MemberAddress(config, members, identity.memberId(), addresses), port);
            ForceNewCluster.applyFlag(config, directory, log, identity.memberId(), search);
            if (config.bootstrap().forceNewCluster()) {
                log = SqliteLog.open(directory); // the log has a new beginning
            }
            file = SqliteState.open(directory, directory.stateFileName(), log::durableIndex);
            StateImage image = file.image();
            StateMeta inFile = image.meta();
            ReplicatedState state = ReplicatedState.recover(recovery.reading(image), file, stateLimits());
            if (log.isRemoved() || state.members().wasRemoved(identity.memberId())) {
                throw new MemberRemovedException(MemberRemoval.removedText(identity.memberId()));
            }
            if (state.members().isEmpty()) {
                // Needed on the first start, and after one that ended before the first flush.
                state.bootstrap(firstMembers(config, log));
            }
            RecoveredLog recovered = log.recover(inFile);
            MemberFiles files = new MemberFiles(
                    directory, log, new AtomicReference<>(file), identity, state, recovered, addresses, port);
            files.checkOwner(config);
            files.checkPeers(config, search.apply(state.members()));
            return files;
        } catch (RuntimeException e) {
            port.release();
            if (file != null) {
                file.close();
            }
            if (log != null) {
                log.close();
            }
            directory.close();
            throw e;
        }
    }

    static List<MemberRow> firstMembers(MemberConfig config, SqliteLog log) {
        return log.initialMembers().isEmpty() ? InitialCluster.of(config).members() : log.initialMembers();
    }

    /** Limits of the state in memory, from the size of the heap. */
    public static StateLimits stateLimits() {
        HeapShares heap = HeapShares.ofThisProcess();
        return new StateLimits(
                heap.valueCacheBytes(), heap.eventCacheBytes(), heap.indexBytes(), FreeHeap::has, new DiscoveryKeys());
    }

    /** The current state file. */
    public SqliteState file() {
        return Objects.requireNonNull(current.get());
    }

    /** Creates the log on the first start, for a new cluster or for a new member of an existing one. */
    private static SqliteLog createLog(
            MemberConfig config, DataDirectory directory, ClusterJoin.@Nullable Result joined) {
        if (config.automatic() && config.bootstrap().initialCluster().isEmpty()) {
            throw new MemberRemovedException(directory.path() + " has no member: its first start was interrupted");
        }
        if (config.bootstrap().existing()) {
            ClusterJoin.Result result = joined == null ? new ClusterJoin(config).await() : joined;
            ClusterInfo cluster = result.cluster();
            MemberIdentity identity =
                    new MemberIdentity(cluster.clusterId(), result.self().id());
            return SqliteLog.initialize(directory, identity, cluster.firstMembers(), cluster.directories());
        }
        InitialCluster initial = InitialCluster.of(config);
        return SqliteLog.initialize(directory, initial.identity(), initial.members(), Map.of());
    }

    /**
     * Checks the flags against an existing directory. The directory takes precedence, unless the flags clearly describe
     * another member.
     */
    private void checkOwner(MemberConfig config) {
        List<HttpUrl> given = config.bootstrap().initialCluster().get(config.name());
        MemberRow self = state.members().get(identity.memberId());
        if (given == null || self == null) {
            return;
        }
        List<String> urls = HttpUrl.sorted(given);
        // The member may have changed its URLs since its first start. Both the first and the current URLs are accepted.
        boolean first = log.initialMembers().stream()
                .anyMatch(row -> row.id() == identity.memberId() && HttpUrl.same(row.peerUrls(), urls));
        if (!first
                && !HttpUrl.same(self.peerUrls(), urls)
                && !isMovedTo(urls)
                && !addresses.haveLost(self.peerUrls())) {
            throw new StartException(directory.path() + " belongs to member " + Long.toHexString(identity.memberId())
                    + " of cluster " + Long.toHexString(identity.clusterId()) + " with peer URLs " + self.peerUrls()
                    + ", but --initial-cluster has " + config.name() + " at " + urls
                    + ": use another --data-dir, or leave --initial-cluster out. If a restore has just created this directory,"
                    + " restore again on each voter, with --replace and this --initial-cluster");
        }
    }

    /** The member table counts only if it has this member, and the log has no later change of it. */
    private void checkPeers(MemberConfig config, RivalSearch search) {
        boolean changing = recovered.tail().stream()
                .anyMatch(entry -> entry.kind() == EntryKind.CONFIG && entry.index() > state.applied());
        if (changing || state.members().get(identity.memberId()) == null) {
            return;
        }
        // The log of a restored store begins after the snapshot's entry, and gets its first entry from a leader.
        boolean justRestored = state.applied() > 0
                && recovered.lastIndex() == state.applied()
                && recovered.tail().isEmpty()
                && state.members().removed().isEmpty()
                && state.members().rows().stream().noneMatch(MemberRow::started);
        new ListedPeers(config, log.initialMembers(), state.members())
                .check(justRestored, peers -> search.among(peers, other -> other.clusterId() != identity.clusterId()));
    }

    /** Whether a log entry that is not applied yet moves the member to these URLs. */
    private boolean isMovedTo(List<String> urls) {
        for (Entry entry : recovered.tail()) {
            Command command = entry.kind() == EntryKind.NORMAL ? Command.decode(entry.data()) : null;
            if (command != null && command.kind() == CommandKind.MEMBER_UPDATE) {
                try {
                    MemberUpdateRequest update = MemberUpdateRequest.parseFrom(command.body());
                    if (update.getID() == identity.memberId() && HttpUrl.same(update.getPeerURLsList(), urls)) {
                        return true;
                    }
                } catch (InvalidProtocolBufferException e) {
                    throw new IllegalStateException("entry " + entry + " has an invalid body of MEMBER_UPDATE", e);
                }
            }
        }
        return false;
    }

    /** Ids of the data directories by member, including this one. */
    Map<Long, UUID> directories() {
        Map<Long, UUID> all = new TreeMap<>(log.boundDirectories());
        all.put(identity.memberId(), directory.directoryId());
        return all;
    }

    @Override
    public void close() {
        peerPort.release();
        log.close();
        file().close();
        directory.close();
    }
}
