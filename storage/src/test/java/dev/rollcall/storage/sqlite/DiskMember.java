package dev.rollcall.storage.sqlite;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.rollcall.raft.core.Entry;
import dev.rollcall.raft.core.EntryKind;
import dev.rollcall.raft.core.HardState;
import dev.rollcall.raft.core.LogWrite;
import dev.rollcall.raft.core.RecoveredLog;
import dev.rollcall.raft.core.SnapshotMeta;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.apply.Command;
import dev.rollcall.storage.apply.CommandKind;
import dev.rollcall.storage.apply.ReplicatedState;
import dev.rollcall.storage.apply.StateImage;
import dev.rollcall.storage.apply.StateLimits;
import dev.rollcall.storage.member.MemberRole;
import dev.rollcall.storage.member.MemberRow;
import dev.rollcall.storage.mvcc.ResponseSizeCheck;
import dev.rollcall.storage.sqlite.SnapshotCounts.Step;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Stream;

/**
 * A member with real files whose entries are committed and applied on the test's thread as soon as they are durable.
 */
final class DiskMember implements AutoCloseable {
    static final long CLUSTER = 7;
    /** Small limits, so that most values are read from the file. */
    static final StateLimits LIMITS = new StateLimits(4 << 10, 64 << 10);

    /** Reports of the snapshot thread. */
    sealed interface Report {}

    record Prepared(SnapshotMeta copy) implements Report {}

    record Unavailable() implements Report {}

    record Read(SnapshotMeta copy, long offset, byte[] bytes) implements Report {}

    record Written(SnapshotMeta snapshot, long through) implements Report {}

    record Verified(SnapshotMeta snapshot, boolean good) implements Report {}

    final Path path;
    final LogFixtures.Reports logReports = new LogFixtures.Reports();
    final BlockingQueue<Report> reports = new LinkedBlockingQueue<>();
    final BlockingQueue<Throwable> failures = new LinkedBlockingQueue<>();
    final DataDirectory directory;
    final SqliteLog log;
    final ReplicatedState state;
    final RecoveredLog recovered;
    final SqliteSnapshots snapshots;
    final BlockingQueue<String> transfers = new LinkedBlockingQueue<>();
    final Checkpointer checkpointer;
    volatile SqliteState file;
    private StateFixtures.Flushes flushes = new StateFixtures.Flushes();
    private long term;
    private long seq;
    private long last;

    DiskMember(Path path) {
        this(path, 64L << 20);
    }

    DiskMember(Path path, long bytesPerSecond) {
        this.path = path;
        directory = DataDirectory.open(path);
        log = LogFixtures.open(directory, new MemberIdentity(CLUSTER, 1));
        SqliteState opened = SqliteState.open(directory, directory.stateFileName(), log::durableIndex);
        file = opened;
        StateImage image = opened.image();
        state = ReplicatedState.recover(image, opened, LIMITS);
        if (state.members().isEmpty()) {
            state.bootstrap(List.of(new MemberRow(1, "", MemberRole.VOTER, List.of("http://one:2380"), List.of())));
        }
        recovered = log.recover(image.meta());
        term = Math.max(1, recovered.hardState().term());
        last = recovered.lastIndex();
        log.start(logReports);
        opened.start(flushes, failures::add);
        checkpointer = Checkpointer.start(log, opened, failures::add);
        snapshots = new SqliteSnapshots(directory, log, () -> file, state::applied, LIMITS, bytesPerSecond);
        snapshots.start(new Reporting(), failures::add);
        for (Entry entry : recovered.tail()) {
            if (entry.index() > state.applied()) {
                state.apply(entry);
                file.submit(state.seal());
            }
        }
    }

    void term(long now) {
        term = now;
    }

    long last() {
        return last;
    }

    void put(String key, String value) {
        submit(
                CommandKind.PUT,
                PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(key))
                        .setValue(ByteString.copyFromUtf8(value))
                        .build());
    }

    void submit(CommandKind kind, MessageLite body) {
        Command command = new Command(kind, last + 1, 1, 0, term, "", body.toByteString());
        Entry entry = new Entry(last + 1, term, EntryKind.NORMAL, command.encode());
        log.append(new LogWrite(++seq, new HardState(term, 1, last), List.of(entry)));
        last++;
        logReports.awaitPersisted(seq);
        state.apply(entry);
        file.submit(state.seal());
    }

    /** Waits until the state file contains everything applied, and reports that to the state. */
    void awaitFlushed() {
        flushes.await(state.applied());
        state.flushed(state.applied());
    }

    /** Runs an action after the next flush, on the state writer's thread. */
    Future<?> afterNextFlush(Callable<?> action) {
        return flushes.next(action);
    }

    String get(String key) {
        RangeRequest request =
                RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
        var found =
                state.kv().range(request, ResponseSizeCheck.UNBOUNDED).body().getKvsList();
        return found.isEmpty() ? "" : found.get(0).getValue().toStringUtf8();
    }

    <T extends Report> T next(Class<T> kind) {
        Report report = StateFixtures.poll(reports);
        if (!kind.isInstance(report)) {
            throw new AssertionError("expected " + kind + ", got " + report);
        }
        return kind.cast(report);
    }

    /** Sends a copy of this member's state to another member, which verifies it. */
    SnapshotMeta sendTo(DiskMember to, int pieceBytes) {
        snapshots.prepare();
        SnapshotMeta copy = next(Prepared.class).copy();
        long from = to.snapshots.received(copy);
        for (long at = from; at < copy.sizeBytes(); at += pieceBytes) {
            sendPiece(to, copy, at, pieceBytes);
        }
        to.snapshots.verify(copy);
        return copy;
    }

    void sendPiece(DiskMember to, SnapshotMeta copy, long at, int pieceBytes) {
        snapshots.read(2, copy, at, (int) Math.min(pieceBytes, copy.sizeBytes() - at));
        Read piece = next(Read.class);
        to.snapshots.write(copy, at, piece.bytes());
        to.next(Written.class);
    }

    /** Durably replaces the log with the snapshot. */
    void switchTo(SnapshotMeta snapshot) {
        term = Math.max(term, snapshot.term());
        log.append(new LogWrite(++seq, new HardState(term, 0, snapshot.index()), snapshot, List.of()));
        logReports.awaitPersisted(seq);
        last = snapshot.index();
    }

    /** Replaces the state, as the apply thread does after {@link #switchTo}. */
    void adopt(SnapshotMeta snapshot) {
        SqliteSnapshots.Generation next = snapshots.takeVerified(snapshot);
        flushes = new StateFixtures.Flushes();
        next.file().start(flushes, failures::add);
        state.adopt(next.state());
        SqliteState old = file;
        file = next.file();
        checkpointer.replace(old, next.file());
        snapshots.deleteReplaced(old);
    }

    /** Copies the files that a crash of the process would leave. */
    static void copy(Path from, Path to) {
        try (Stream<Path> files = Files.list(from)) {
            Files.createDirectories(to);
            for (Path each : files.filter(Files::isRegularFile).toList()) {
                if (!each.toString().endsWith("-shm")) {
                    Files.copy(each, to.resolve(each.getFileName()));
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        snapshots.close();
        checkpointer.close();
        log.close();
        file.close();
        directory.close();
    }

    private final class Reporting implements SqliteSnapshots.Completions {
        @Override
        public void prepared(SnapshotMeta copy) {
            reports.add(new Prepared(copy));
        }

        @Override
        public void unavailable() {
            reports.add(new Unavailable());
        }

        @Override
        public void read(long to, SnapshotMeta copy, long offset, byte[] bytes) {
            reports.add(new Read(copy, offset, bytes));
        }

        @Override
        public void written(SnapshotMeta snapshot, long through) {
            reports.add(new Written(snapshot, through));
        }

        @Override
        public void verified(SnapshotMeta snapshot, boolean good) {
            reports.add(new Verified(snapshot, good));
        }

        @Override
        public void transferBegan(Step step, long to) {
            transfers.add(step + " " + to + " began");
        }

        @Override
        public void transferEnded(Step step, long to, boolean complete, long nanos) {
            transfers.add(step + " " + to + (complete && nanos > 0 ? " complete" : " failed"));
        }
    }
}
