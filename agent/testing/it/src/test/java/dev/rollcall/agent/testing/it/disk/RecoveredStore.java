package dev.rollcall.agent.testing.it.disk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.store.etcd.EmptyStateImage;
import dev.rollcall.raft.core.Entry;
import dev.rollcall.raft.core.RecoveredLog;
import dev.rollcall.storage.apply.ReplicatedState;
import dev.rollcall.storage.apply.StateImage;
import dev.rollcall.storage.apply.StateLimits;
import dev.rollcall.storage.sqlite.DataDirectory;
import dev.rollcall.storage.sqlite.SqliteLog;
import dev.rollcall.storage.sqlite.SqliteSnapshots.Generation;
import dev.rollcall.storage.sqlite.SqliteState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Recovers a member's data directory as at startup and compares the state with a reference at the same entry. The reference
 * is computed from the recovered logs and the log of another member.
 */
final class RecoveredStore {
    private final List<Entry> others;
    private final @Nullable ReceivedSnapshot arrived;
    private final Map<Long, Integer> hashes = new HashMap<>();
    private @Nullable ReplicatedState reference;
    private int behind;
    private int truncated;
    private int installed;
    private int completed;

    /** Creates a check for a single-member cluster. */
    RecoveredStore() {
        this(List.of(), null);
    }

    /**
     * Creates a check for a member that received a snapshot.
     *
     * @param others entries that the member's log may lack because of the snapshot
     * @param arrived the snapshot
     */
    RecoveredStore(List<Entry> others, @Nullable ReceivedSnapshot arrived) {
        this.others = others;
        this.arrived = arrived;
    }

    /** All log entries of a stopped member whose log was never truncated. */
    static List<Entry> entries(Path data) {
        try (DataDirectory opened = DataDirectory.open(data);
                SqliteLog log = SqliteLog.open(opened)) {
            List<Entry> entries = log.recover(EmptyStateImage.IMAGE.meta()).tail();
            assertEquals(1, entries.get(0).index());
            return entries;
        }
    }

    void check(Path left, long acknowledgedRevision) throws IOException {
        try (DataDirectory opened = DataDirectory.open(left)) {
            if (opened.fresh()) {
                assertEquals(0, acknowledgedRevision, "the directory is empty");
                return;
            }
            try (SqliteLog log = SqliteLog.open(opened);
                    SqliteState file = SqliteState.open(opened, opened.stateFileName(), log::durableIndex)) {
                StateImage image = file.image();
                ReplicatedState state = ReplicatedState.recover(image, file, StateLimits.DEFAULTS);
                RecoveredLog recovered = log.recover(image.meta());
                if (state.members().isEmpty()) {
                    state.bootstrap(log.initialMembers());
                }
                if (state.applied() > 0 && state.applied() < recovered.lastIndex()) {
                    behind++;
                }
                // The log must overlap with the state file.
                assertTrue(recovered.snapshotIndex() <= state.applied() && state.applied() <= recovered.lastIndex());
                truncated += recovered.snapshotIndex() > 0 ? 1 : 0;
                updateReference(log, recovered);
                // The log must contain all entries after the state file's.
                recovered.tail().stream()
                        .filter(entry -> entry.index() > state.applied())
                        .forEach(state::apply);
                assertEquals(recovered.lastIndex(), state.applied());
                assertEquals(hashes.get(state.applied()), stateHash(state), "at entry " + state.applied());
                assertTrue(
                        state.kv().revision() >= acknowledgedRevision,
                        () -> "revision " + state.kv().revision() + ", acknowledged " + acknowledgedRevision);
                assertEquals(List.of(opened.stateFileName()), stateFiles(left), "old state files are deleted");
                if (arrived != null) {
                    complete(arrived, opened, log, file, state);
                }
            }
        }
    }

    /** Checks that the snapshot is either installed, or can be received again despite its remains. */
    private void complete(
            ReceivedSnapshot snapshot, DataDirectory opened, SqliteLog log, SqliteState file, ReplicatedState state) {
        if (state.applied() >= snapshot.index()) {
            installed++;
            return;
        }
        Generation next = snapshot.complete(opened, log, file, state);
        assertEquals(hashes.get(snapshot.index()), stateHash(next.state()), "the snapshot");
        next.file().close();
        completed++;
    }

    private static List<String> stateFiles(Path left) throws IOException {
        try (Stream<Path> files = Files.list(left)) {
            return files.map(file -> String.valueOf(file.getFileName()))
                    .filter(name -> name.startsWith("state-") && name.endsWith(".db"))
                    .toList();
        }
    }

    private void updateReference(SqliteLog log, RecoveredLog recovered) {
        ReplicatedState known = reference;
        if (known == null) {
            known = ReplicatedState.recover(EmptyStateImage.IMAGE, row -> null, StateLimits.DEFAULTS);
            known.bootstrap(log.initialMembers());
            hashes.put(0L, stateHash(known));
            reference = known;
            applyToReference(known, others);
        }
        applyToReference(known, recovered.tail());
    }

    private void applyToReference(ReplicatedState known, List<Entry> entries) {
        for (Entry entry : entries) {
            if (entry.index() > known.applied()) {
                known.apply(entry);
                hashes.put(known.applied(), stateHash(known));
            }
        }
    }

    /** Recoveries in which the state file lagged behind the log. */
    int behind() {
        return behind;
    }

    /** Recoveries in which the log was truncated. */
    int truncated() {
        return truncated;
    }

    /** Recoveries in which the snapshot was installed. */
    int installed() {
        return installed;
    }

    /** Recoveries in which the snapshot was not installed and could be received again. */
    int completed() {
        return completed;
    }

    @Override
    public String toString() {
        return "state file behind the log: " + behind + ", log truncated: " + truncated + ", snapshot installed: "
                + installed + ", snapshot received again: " + completed;
    }

    /** Equal for equal states, within one JVM. */
    private static int stateHash(ReplicatedState state) {
        return List.of(
                        state.kv().hashKv(0),
                        state.leases().rows(),
                        state.alarms().rows(),
                        state.members().rows(),
                        state.members().removed(),
                        state.auth().state().enabled(),
                        state.auth().state().revision(),
                        state.auth().state().users().hashCode(),
                        state.auth().state().roles().hashCode())
                .toString()
                .hashCode();
    }
}
