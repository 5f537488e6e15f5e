package dev.rollcall.agent.member.membership;

import dev.rollcall.agent.base.HttpUrl;
import dev.rollcall.agent.member.api.MemberConfig;
import dev.rollcall.agent.member.api.StartException;
import dev.rollcall.agent.member.peer.ClusterInfoRequest;
import dev.rollcall.agent.member.peer.PeerTls;
import dev.rollcall.raft.core.ConfigEntry;
import dev.rollcall.raft.core.Entry;
import dev.rollcall.raft.core.EntryKind;
import dev.rollcall.raft.core.Membership;
import dev.rollcall.raft.core.RecoveredLog;
import dev.rollcall.storage.apply.ReplicatedState;
import dev.rollcall.storage.apply.StateImage;
import dev.rollcall.storage.member.MemberRow;
import dev.rollcall.storage.member.MemberTable;
import dev.rollcall.storage.sqlite.DataDirectory;
import dev.rollcall.storage.sqlite.SqliteLog;
import dev.rollcall.storage.sqlite.SqliteState;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recovers from a permanent loss of quorum: {@code --force-new-cluster} makes this member the only one of its cluster.
 *
 * <p>Every entry of the local log counts as committed, because acknowledged writes may be among those that this member
 * does not know to be committed. One more entry removes the other members. All of it is in the state file before this
 * member connects to a peer.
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
     * @throws StartException if the cluster has a quorum
     */
    static void applyFlag(MemberConfig config, DataDirectory directory, SqliteLog files, long self) {
        Path marker = directory.path().resolve(MARKER);
        try {
            if (!config.bootstrap().forceNewCluster()) {
                Files.deleteIfExists(marker);
            } else if (Files.exists(marker)) {
                log.warn("--force-new-cluster: already applied at an earlier start, ignored; remove the flag");
            } else if (!directory.fresh() && !files.isRemoved()) {
                force(config, directory, files, self);
                Files.createFile(marker);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write " + marker, e);
        }
    }

    private static void force(MemberConfig config, DataDirectory directory, SqliteLog files, long self) {
        AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
        try (SqliteState file = SqliteState.open(directory, directory.stateFileName(), files::durableIndex)) {
            StateImage image = file.image();
            ReplicatedState state = ReplicatedState.recover(image, file, MemberFiles.stateLimits());
            if (state.members().isEmpty()) {
                state.bootstrap(MemberFiles.firstMembers(config, files));
            }
            RecoveredLog recovered = files.recover(image.meta());
            requireMember(state.members(), recovered, self);
            requireNoQuorum(state.members(), self, new PeerTls(config.peerTls(), config.peerAddresses()));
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

    /** Refuses if the other members have a quorum: two clusters with the same id would accept each other's writes. */
    private static void requireNoQuorum(MemberTable members, long self, PeerTls tls) {
        List<MemberRow> voters =
                members.rows().stream().filter(row -> row.role().votes()).toList();
        List<MemberRow> running = voters.stream()
                .filter(row -> row.id() != self && row.peerUrls().stream().anyMatch(url -> isRunning(url, tls)))
                .toList();
        boolean selfVotes = voters.stream().anyMatch(row -> row.id() == self);
        if (!running.isEmpty() && running.size() + (selfVotes ? 1 : 0) > voters.size() / 2) {
            throw new StartException(
                    "--force-new-cluster is only for a cluster without a quorum, but these members respond: "
                            + running.stream().map(MemberRow::peerUrls).toList()
                            + "; start this member without the flag, or stop the others first");
        }
    }

    /** Whether a member is running at this URL. An error response also counts. */
    private static boolean isRunning(String url, PeerTls tls) {
        try {
            ClusterInfoRequest.send(HttpUrl.of(url), tls);
            return true;
        } catch (SocketException | InterruptedIOException | UnknownHostException e) {
            return false;
        } catch (ClusterInfoRequest.RefusedException e) {
            return !(e.getCause() instanceof SocketException || e.getCause() instanceof InterruptedIOException);
        } catch (IOException e) {
            return true;
        }
    }
}
