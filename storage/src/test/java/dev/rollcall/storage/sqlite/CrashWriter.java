package dev.rollcall.storage.sqlite;

import dev.rollcall.raft.core.Entry;
import dev.rollcall.raft.core.EntryKind;
import dev.rollcall.raft.core.HardState;
import dev.rollcall.raft.core.LogWrite;
import dev.rollcall.raft.core.RecoveredLog;
import dev.rollcall.storage.apply.StateBatch;
import dev.rollcall.storage.row.KvRow;
import dev.rollcall.storage.row.StateMeta;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A member that writes until it is killed. It appends entries, sometimes replaces unacknowledged ones, flushes its
 * state, and prints each acknowledged index. The content of an entry and its row follows from index and term.
 */
final class CrashWriter implements SqliteLog.Completions {
    /** Number of newest rows that are kept; older ones are deleted as by compaction. */
    static final int ROWS_KEPT = 500;

    /** Number of frames counted for each commit, so that checkpoints are frequent enough to be interrupted. */
    private static final int FRAMES_COUNTED = 500;

    private final SplittableRandom random;
    private final SqliteState state;
    private final SqliteLog log;
    private final PrintStream out;
    private final AtomicLong persistedSeq = new AtomicLong();
    private long seq;
    private long term;

    private CrashWriter(SplittableRandom random, SqliteLog log, SqliteState state, long term, PrintStream out) {
        this.random = random;
        this.log = log;
        this.state = state;
        this.term = term;
        this.out = out;
    }

    public static void main(String[] args) throws InterruptedException {
        DataDirectory directory = DataDirectory.open(Path.of(args[0]));
        SqliteLog log = LogFixtures.open(directory, new MemberIdentity(1, 2));
        SqliteState state = SqliteState.open(directory, directory.stateFileName(), log::durableIndex);
        long applied = state.image().meta().applied();
        RecoveredLog recovered = log.recover(LogFixtures.anyTerm(applied));
        CrashWriter writer = new CrashWriter(
                new SplittableRandom(Long.parseLong(args[1])),
                log,
                state,
                recovered.hardState().term() + 1,
                System.out);
        log.start(writer);
        state.start(meta -> state.checkpoints().turn().framesWritten(FRAMES_COUNTED), CrashWriter::stop);
        Checkpointer.start(log, state, CrashWriter::stop);
        for (Entry entry : recovered.tail()) {
            if (entry.index() > applied) {
                state.submit(batch(entry));
            }
        }
        writer.run(recovered.lastIndex());
    }

    private void run(long recoveredLast) throws InterruptedException {
        long last = recoveredLast;
        while (true) {
            List<Entry> entries = entries(last + 1, last + 1 + random.nextInt(12));
            write(entries, last);
            if (random.nextInt(20) == 0) {
                // A new leader replaces the unacknowledged end of the log.
                term++;
                long from = last + 1 + random.nextInt(entries.size());
                List<Entry> replacing = entries(from, from + random.nextInt(12));
                write(replacing, last);
                entries = new ArrayList<>(entries.subList(0, (int) (from - last - 1)));
                entries.addAll(replacing);
            }
            synchronized (persistedSeq) {
                while (persistedSeq.get() < seq) {
                    persistedSeq.wait();
                }
            }
            last = entries.get(entries.size() - 1).index();
            out.println(last);
            if (out.checkError()) {
                // The reader is gone, so the test has ended without killing this process.
                return;
            }
            for (Entry entry : entries) {
                state.submit(batch(entry));
            }
        }
    }

    private void write(List<Entry> entries, long commit) {
        log.append(new LogWrite(++seq, new HardState(term, 1, commit), entries));
    }

    private List<Entry> entries(long first, long last) {
        List<Entry> entries = new ArrayList<>();
        for (long index = first; index <= last; index++) {
            entries.add(new Entry(index, term, EntryKind.NORMAL, data(index, term)));
        }
        return entries;
    }

    /** Content of the entry with this index and term. */
    static byte[] data(long index, long term) {
        byte[] data = new byte[(int) (index % 1_500)];
        new java.util.Random(index * 31 + term).nextBytes(data);
        return data;
    }

    static StateBatch batch(Entry entry) {
        long index = entry.index();
        KvRow row = new KvRow(index, 0, new byte[] {(byte) index}, index, entry.term(), 0, false, entry.data());
        return new StateBatch(
                index,
                new StateMeta(index, entry.term(), index, 0, 0),
                new StateBatch.Changes<>(
                        List.of(row), index > ROWS_KEPT ? new long[] {KvRow.rowId(index - ROWS_KEPT, 0)} : new long[0]),
                new StateBatch.Changes<>(List.of(), new long[0]),
                new StateBatch.Alarms(List.of(), List.of()),
                List.of(),
                List.of());
    }

    @Override
    public void persisted(long through) {
        synchronized (persistedSeq) {
            persistedSeq.set(through);
            persistedSeq.notifyAll();
        }
    }

    @Override
    public void committed(long commitNanos, int entries) {
        log.checkpoints().turn().framesWritten(FRAMES_COUNTED);
    }

    @Override
    public void loaded(long first, List<Entry> entries) {}

    @Override
    public void failed(Throwable cause) {
        stop(cause);
    }

    private static void stop(Throwable cause) {
        cause.printStackTrace();
        Runtime.getRuntime().halt(9);
    }
}
