package dev.rollcall.raft.core;

import java.util.List;

/**
 * Contents of the durable log at start.
 *
 * @param hardState last durable hard state, {@link HardState#EMPTY} for a new disk
 * @param snapshotIndex index of the last entry before the log, 0 for a complete log
 * @param snapshotTerm term of that entry
 * @param termRuns terms of the entries after {@code snapshotIndex}, in order
 * @param tail the last entries of the log, consecutive: at least all after {@code max(hardState.commit, applied)}.
 *     Empty only if the log is empty
 */
public record RecoveredLog(
        HardState hardState, long snapshotIndex, long snapshotTerm, List<TermRun> termRuns, List<Entry> tail) {
    public static final RecoveredLog EMPTY = new RecoveredLog(HardState.EMPTY, 0, 0, List.of(), List.of());

    public long lastIndex() {
        return tail.isEmpty() ? snapshotIndex : tail.get(tail.size() - 1).index();
    }
}
