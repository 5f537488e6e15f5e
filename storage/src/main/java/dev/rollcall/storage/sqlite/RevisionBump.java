package dev.rollcall.storage.sqlite;

import dev.rollcall.storage.row.StateMeta;
import java.nio.file.Path;
import java.sql.SQLException;

/**
 * Raises the revision of a store that has lost writes above all revisions that its clients have seen, and compacts it there. A
 * resumed watch then fails as compacted, and its client lists the keys again.
 */
public final class RevisionBump {
    /** More than the writes that a store loses. */
    public static final long STEP = 1_000_000_000;

    private RevisionBump() {}

    /**
     * The bump for a restore: one step, and one more for each by which the replaced store is ahead. Rounding gives all members the
     * same result, although their stores have stopped at different revisions.
     */
    public static long above(long snapshotRevision, long replacedRevision) {
        long ahead = Math.max(0, replacedRevision - snapshotRevision);
        return STEP + (ahead + STEP / 2) / STEP * STEP;
    }

    /**
     * Bumps the store of a member that is alone in its cluster, and empties its log. A later member then gets a snapshot, because
     * the entries would lead to the old revision. The state file must be closed and have all entries.
     */
    public static void apply(DataDirectory directory) {
        Path path = directory.path().resolve(directory.stateFileName());
        try (StateFile file = StateFile.open(path)) {
            StateMeta meta = file.meta();
            file.checkpoint(); // the entries must be durable in the state file before the log loses them
            while (directory.log().truncatePrefix(meta.applied())) {
                directory.log().commit();
            }
            directory.log().commit();
            file.skipTo(
                    Math.min(meta.revision() + STEP, Math.max(meta.revision() + 1, SavedSnapshot.MAX_REVISION)), meta);
            file.checkpoint();
        } catch (SQLException e) {
            throw DiskException.of(path, "writing", e);
        }
    }
}
