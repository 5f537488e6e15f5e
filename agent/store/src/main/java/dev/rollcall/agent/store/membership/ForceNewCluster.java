package dev.rollcall.agent.store.membership;

import dev.rollcall.agent.store.port.MemberConfig;
import dev.rollcall.agent.store.port.StartException;
import dev.rollcall.raft.core.ConfigEntry;
import dev.rollcall.raft.core.Entry;
import dev.rollcall.raft.core.EntryKind;
import dev.rollcall.raft.core.Membership;
import dev.rollcall.raft.core.RecoveredLog;
import dev.rollcall.registry.platform.settings.HttpUrl;
import dev.rollcall.storage.apply.ReplicatedState;
import dev.rollcall.storage.apply.StateImage;
import dev.rollcall.storage.member.MemberTable;
import dev.rollcall.storage.sqlite.DataDirectory;
import dev.rollcall.storage.sqlite.RevisionBump;
import dev.rollcall.storage.sqlite.SqliteLog;
import dev.rollcall.storage.sqlite.SqliteState;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recovers from a permanent loss of quorum: {@code --force-new-cluster} makes this member the only one of its cluster.
 *
 * <p>Every entry of the local log counts as committed, because acknowledged writes may be among those that this member
 * does not know to be committed. One more entry removes the other members. All of it is in the state file before this
 * member connects to a peer. The revision is bumped, because clients may have seen writes that this member lacks.
 */
final class ForceNewCluster {
    private static final Logger log = LoggerFactory.getLogger(ForceNewCluster.class);
    /**
     * Marker file: the flag was applied. Deleted by a start without the flag, so that a flag left in a unit file
     * removes members only once.
     */
    private static final String MARKER = "forced";

    private static final int STEP_BYTES = 8 << 20;

    private ForceNewCluster() {}

    /**
     * Applies the flag if it is set and was not applied before.
     *
     * @param files log of the directory, not started
     * @param search creates the search for the members of a table
     * @throws StartException if another member runs
     */
    static void applyFlag(
            MemberConfig config,
            DataDirectory directory,
            SqliteLog files,
            long self,
            Function<MemberTable, RivalSearch> search) {
        Path marker = directory.path().resolve(MARKER);
        try {
            if (!config.bootstrap().forceNewCluster()) {
                Files.deleteIfExists(marker);
            } else if (Files.exists(marker)) {
                log.warn("--force-new-cluster: already applied at an earlier start, ignored; remove the flag");
            } else if (!directory.fresh() && !files.isRemoved()) {
                force(config, directory, files, self, search);
                RevisionBump.apply(directory);
                Files.createFile(marker);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write " + marker, e);
        }
    }

    private static void force(
            MemberConfig config,
            DataDirectory directory,
            SqliteLog files,
            long self,
            Function<MemberTable, RivalSearch> search) {
        AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
        try (SqliteState file = SqliteState.open(directory, directory.stateFileName(), files::durableIndex)) {
            StateImage image = file.image();
            ReplicatedState state = ReplicatedState.recover(image, file, MemberFiles.stateLimits());
            if (state.members().isEmpty()) {
                state.bootstrap(MemberFiles.firstMembers(config, files));
            }
            RecoveredLog recovered = files.recover(image.meta());
            requireMember(state.members(), recovered, self);
            requireAlone(state.members(), self, search.apply(state.members()));
            byte[] alone = new ConfigEntry(Membership.of(Set.of(self), Set.of()), new byte[0]).encode();
            Entry last =
                    new Entry(recovered.lastIndex() + 1, recovered.hardState().term() + 1, EntryKind.CONFIG, alone);
            StoreIdentity.renew(files);
            files.commitAll(last, self);
            file.start(flushed -> {}, failure::set);
            while (state.applied() < last.index()) {
                files.read(state.applied() + 1, STEP_BYTES).forEach(state::apply);
                file.submit(state.seal());
                state.flushed(file.flushedIndex());
            }
            log.warn(
                    "--force-new-cluster: this member is now the only one of its cluster, with all log entries up to"
                            + " {}; remove the flag, then add members with empty data directories",
                    last.index());
        }
        Throwable cause = failure.get();
        if (cause != null) {
            throw new IllegalStateException("cannot write the state file", cause);
        }
    }

    /** Only the last membership counts, because the log also has those from before this member was added. */
    private static void requireMember(MemberTable members, RecoveredLog recovered, long self) {
        boolean removed = members.wasRemoved(self)
                || recovered.tail().stream()
                        .filter(entry -> entry.kind() == EntryKind.CONFIG)
                        .reduce((earlier, later) -> later)
                        .map(entry -> ConfigEntry.decode(entry.data()).membership())
                        .stream()
                        .anyMatch(next -> !next.voters().contains(self)
                                && !next.outgoing().contains(self)
                                && !next.learners().contains(self));
        if (removed) {
            throw new StartException(MemberRemoval.removedText(self));
        }
    }

    /** Refuses if another member runs: it may have a quorum, or may have been forced too. */
    private static void requireAlone(MemberTable members, long self, RivalSearch search) {
        List<HttpUrl> others = members.rows().stream()
                .filter(row -> row.id() != self)
                .flatMap(row -> row.peerUrls().stream())
                .map(HttpUrl::of)
                .toList();
        List<HttpUrl> running = search.among(others, cluster -> true);
        if (!running.isEmpty()) {
            throw new StartException(
                    "--force-new-cluster is for one member while all others are stopped, but these respond: " + running
                            + "; start this member without the flag, or stop the others first");
        }
    }
}
