package dev.rollcall.storage.sqlite;

import dev.rollcall.raft.core.HardState;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The single row of table {@code hard}: Raft's hard state, the start of the log, and the identity of the member.
 *
 * @param state Raft's hard state
 * @param snapshotIndex index before the log's first entry, 0 for a complete log
 * @param snapshotTerm term of that entry
 * @param snapshotCrc checksum of that entry, from which the chain continues
 * @param stateFile name of the state file that belongs to the log
 * @param directory id of the data directory
 * @param clusterId 0 before the first start
 * @param memberId 0 before the first start
 */
record HardStateRow(
        HardState state,
        long snapshotIndex,
        long snapshotTerm,
        long snapshotCrc,
        String stateFile,
        UUID directory,
        long clusterId,
        long memberId) {
    /** Format of entries in the log rows. */
    static final int ENTRY_FORMAT = 1;

    /** Names of the {@link #columns} and of their checksum. */
    static final String COLUMNS = "term, vote, commit_index, snap_index, snap_term, snap_crc, state_file,"
            + " directory_id, cluster_id, member_id, format, crc";

    static HardStateRow fresh(UUID directory) {
        return new HardStateRow(HardState.EMPTY, 0, 0, 0, "state-1.db", directory, 0, 0);
    }

    HardStateRow with(HardState next) {
        return new HardStateRow(
                next, snapshotIndex, snapshotTerm, snapshotCrc, stateFile, directory, clusterId, memberId);
    }

    HardStateRow with(MemberIdentity owner) {
        long cluster = owner.clusterId();
        return new HardStateRow(
                state, snapshotIndex, snapshotTerm, snapshotCrc, stateFile, directory, cluster, owner.memberId());
    }

    /** A copy for a log that begins after this entry. */
    HardStateRow startingAfter(long index, long term, long crc) {
        return new HardStateRow(state, index, term, crc, stateFile, directory, clusterId, memberId);
    }

    /** A copy with another state file. */
    HardStateRow with(String nextStateFile) {
        return new HardStateRow(
                state, snapshotIndex, snapshotTerm, snapshotCrc, nextStateFile, directory, clusterId, memberId);
    }

    @Nullable
    MemberIdentity identity() {
        return clusterId == 0 ? null : new MemberIdentity(clusterId, memberId);
    }

    Object[] columns() {
        return new Object[] {
            state.term(),
            state.vote(),
            state.commit(),
            snapshotIndex,
            snapshotTerm,
            snapshotCrc,
            stateFile,
            directory.toString(),
            clusterId,
            memberId,
            ENTRY_FORMAT
        };
    }
}
