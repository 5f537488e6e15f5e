package dev.rollcall.registry.core.history;

import dev.rollcall.registry.core.history.HistoryLoader.Loaded;
import dev.rollcall.registry.core.history.InstanceTracker.Observed;
import dev.rollcall.registry.core.store.KeyValue.Change;
import dev.rollcall.registry.core.store.KeyValue.Compare;
import dev.rollcall.registry.core.store.KeyValue.Delete;
import dev.rollcall.registry.core.store.KeyValue.Op;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.core.store.KeyValue.Put;
import dev.rollcall.registry.core.store.KeyValue.TxnResult;
import dev.rollcall.registry.core.store.KeyValueException;
import dev.rollcall.registry.core.store.mirror.KeyMirror;
import dev.rollcall.registry.core.store.mirror.TimedStore;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Watches the instances and writes their changes to the history, from a loaded position until the first error. There is
 * no other recovery than a new session, which continues at the stored position.
 *
 * <p>Each batch is one transaction with the new position, on condition that the previous position is unchanged and that
 * this agent is still the recorder. So a batch whose response was lost is not written twice, and an agent that was
 * replaced as the recorder cannot write. Confined to its loop.
 */
final class RecordingSession implements KeyMirror.Listener {
    /** At most four transactions per second. */
    private static final long WRITE_INTERVAL_MS = 250;

    private static final int MAX_DELETES = 40;
    private static final int MAX_LEASE_QUERIES = 100;

    /** Each holds two records, which can be large. */
    private static final int MAX_REREADS = 2;
    /** Time for the watch to deliver the last changes before a planned end. */
    private static final long LAST_CHANGES_MS = 100;

    /** Above this delay between a change and its event, the event is marked as late. */
    private static final long LATE_MS = 5_000;

    private final EventLoop loop;
    private final TimedStore store;
    private final Compare recorder;
    private final Loaded loaded;
    private final Limits limits;
    private final Consumer<@Nullable String> onEnd;
    private final InstanceTracker instances;
    private final FrequentChanges frequent = new FrequentChanges();
    private final Deque<Pending> queue = new ArrayDeque<>();
    /** Starts the reads of the changes that wait for their records. */
    private final Deque<Runnable> waitingRereads = new ArrayDeque<>();

    private final long upToDateMs;
    private Position position;
    private long positionRevision;
    private long checkedRevision;
    private long watchedRevision;
    private long unwrittenSinceMs = Long.MAX_VALUE;
    private long watchEndedMs;
    private long checkTimer = -1;
    private @Nullable KeyMirror mirror;
    private @Nullable Promise<Void> finished;
    private int leaseQueries;
    private int rereads;
    private boolean scheduled;
    private boolean writing;
    private boolean closed;

    /**
     * Limits of a session.
     *
     * @param queue number of unwritten changes above which the watch is closed until they are written
     * @param checkMs interval between checks of the position
     * @param instances number of instances that are remembered; the records of further ones are read for each change
     */
    record Limits(int queue, long checkMs, int instances) {
        Limits(int queue, long checkMs) {
            this(queue, checkMs, HistoryMemory.MAX_ENTRIES);
        }
    }

    /** A change that is not written yet. */
    private static final class Pending {
        /** Null if there is nothing to record. */
        private @Nullable InstanceChange change;

        private final long timeMs;
        private final boolean late;
        /** Position after this change, without the sequence; null if the change does not move it. */
        private @Nullable Position after;

        private Runnable onWritten = () -> {};
        /** False while the store is asked for the records, or whether the lease of a deleted record exists. */
        private boolean complete = true;

        private Pending(@Nullable InstanceChange change, long timeMs, boolean late, @Nullable Position after) {
            this.change = change;
            this.timeMs = timeMs;
            this.late = late;
            this.after = after;
        }
    }

    /**
     * Creates a session.
     *
     * @param recorder condition that is true while this agent is the recorder
     * @param upToDateMs time up to which the recorded changes were complete
     * @param onEnd receives the error that has ended the session; null if its queue was full and is written
     */
    RecordingSession(
            TimedStore store,
            Compare recorder,
            Loaded loaded,
            long upToDateMs,
            Limits limits,
            Consumer<@Nullable String> onEnd) {
        this.loop = store.loop();
        this.store = store;
        this.recorder = recorder;
        this.loaded = loaded;
        this.upToDateMs = upToDateMs;
        this.limits = limits;
        this.onEnd = onEnd;
        this.instances = loaded.instances();
        this.position = loaded.position();
        this.positionRevision = loaded.positionRevision();
        this.watchedRevision = loaded.revision();
    }

    void open() {
        List<InstanceChange> missed = loaded.missed();
        for (int i = 0; i < missed.size(); i++) {
            // Until all of them are written, a new recorder has to compare again.
            Position after = i < missed.size() - 1 ? position : new Position(loaded.revision(), 0, 0, instances.size());
            enqueue(missed.get(i), missed.get(i).revision(), after);
        }
        mirror = KeyMirror.ofChanges(loop, store.untimed(), Position.WATCHED, this, loaded.revision());
        mirror.start();
        checkTimer = loop.after(limits.checkMs(), this::check);
    }

    /** Records an event that does not follow from the watched keys. */
    void add(InstanceChange event, Runnable onWritten) {
        enqueue(event, Long.MAX_VALUE, null).onWritten = onWritten;
    }

    /** Returns the number of unwritten changes. */
    int pending() {
        return queue.size();
    }

    /** Returns the time up to which the written changes are complete, after the end of the session. */
    long upToDateMs() {
        return Math.min(unwrittenSinceMs, watchEndedMs);
    }

    void close() {
        closed = true;
        // The timer would keep the instances and blocks of this session in memory, beside those of the next ones.
        loop.cancel(checkTimer);
        endWatch();
        completeFinish();
    }

    /** Closes the session as soon as the current changes are written. */
    Future<Void> finish() {
        finished = Promise.promise();
        loop.after(LAST_CHANGES_MS, () -> {
            endWatch();
            write();
            completeFinish();
        });
        return finished.future();
    }

    private void completeFinish() {
        if (finished != null && (closed || (queue.isEmpty() && !writing))) {
            closed = true;
            finished.tryComplete();
        }
    }

    private void end(@Nullable String error) {
        if (!closed) {
            close();
            onEnd.accept(error);
        }
    }

    private void endWatch() {
        if (mirror != null) {
            watchEndedMs = loop.currentTimeMillis();
            mirror.close();
            mirror = null;
        }
    }

    @Override
    public void lost(String reason) {
        end(reason);
    }

    /** A failure ends the session too, because a new session marks the changes that it records late. */
    @Override
    public void failed(Throwable cause) {
        end(cause.toString());
    }

    @Override
    public void changed(long revision, List<Change> changes) {
        int number = 0;
        Pending last = null;
        for (int i = 0; i < changes.size(); i++) {
            long changed = changes.get(i).pair().modRevision();
            Observed event = instances.apply(changes.get(i));
            if (event != null && !isRecorded(changed, ++number)) {
                if (event.change() == null && queue.size() > limits.queue()) {
                    // One revision can delete any number of unknown records. The next session continues here.
                    endWatch();
                    return;
                }
                last = enqueue(event.change(), changed, new Position(changed - 1, number, 0, event.instances()));
                complete(last, event, changed);
            }
            if (i == changes.size() - 1 || changes.get(i + 1).pair().modRevision() != changed) {
                if (last != null) {
                    last.after = new Position(changed, 0, 0, instances.size());
                }
                last = null;
                number = 0;
            }
        }
        watchedRevision = revision;
        if (queue.size() > limits.queue()) {
            endWatch();
        }
    }

    /** @param number of the event within its revision, from 1 */
    private boolean isRecorded(long revision, int number) {
        return revision == loaded.position().revision() + 1
                && number <= loaded.position().partial();
    }

    private Pending enqueue(@Nullable InstanceChange change, long revision, @Nullable Position after) {
        long nowMs = loop.currentTimeMillis();
        boolean late = revision <= loaded.currentRevision() && nowMs - upToDateMs > LATE_MS;
        Pending pending = new Pending(change, nowMs, late, after);
        queue.add(pending);
        unwrittenSinceMs = Math.min(unwrittenSinceMs, nowMs);
        scheduleWrite();
        return pending;
    }

    /** Asks the store for what an event lacks. */
    private void complete(Pending pending, Observed event, long revision) {
        String key = event.reread();
        if (key == null) {
            queryLease(event.lease(), pending);
            return;
        }
        pending.complete = false;
        waitingRereads.add(() -> reread(pending, key, revision));
        startReread();
    }

    private void startReread() {
        if (!closed && rereads < MAX_REREADS && !waitingRereads.isEmpty()) {
            rereads++;
            waitingRereads.remove().run();
        }
    }

    /** If the revision is compacted, the event stays as the tracker knows it. */
    private void reread(Pending pending, String key, long revision) {
        Future<Optional<Pair>> earlier = store.find(key, revision - 1);
        Future<Optional<Pair>> later = store.find(key, revision);
        Future.all(earlier, later).onComplete(read -> {
            rereads--;
            pending.complete = true;
            Observed event = read.succeeded() ? instances.between(earlier.result(), later.result(), revision) : null;
            if (event != null) {
                pending.change = event.change();
                queryLease(event.lease(), pending);
            } else if (read.failed() && !(read.cause() instanceof KeyValueException refused && refused.isCompacted())) {
                end("cannot read a record: " + read.cause());
            }
            startReread();
        });
    }

    /** Distinguishes an expired instance from one whose record was deleted. If many expire at once, it is not asked. */
    private void queryLease(long lease, Pending pending) {
        if (lease == 0 || leaseQueries >= MAX_LEASE_QUERIES) {
            return;
        }
        leaseQueries++;
        pending.complete = false;
        loop.timed(store.untimed().leaseExists(lease)).onComplete(exists -> {
            leaseQueries--;
            pending.complete = true;
            if (exists.succeeded() && exists.result() && pending.change != null) {
                pending.change = pending.change.with(EventType.DEREGISTERED, "record deleted");
            }
        });
    }

    private void scheduleWrite() {
        if (!scheduled && !writing) {
            scheduled = true;
            loop.after(WRITE_INTERVAL_MS, () -> {
                scheduled = false;
                write();
            });
        }
    }

    private void write() {
        if (closed || writing || queue.isEmpty()) {
            return;
        }
        if (!queue.getFirst().complete) {
            scheduleWrite();
            return;
        }
        Batch batch = new Batch(frequent, position.sequence());
        Position after = position;
        List<Pending> taken = new ArrayList<>();
        while (!batch.isFull() && !queue.isEmpty() && queue.getFirst().complete) {
            Pending pending = queue.removeFirst();
            if (pending.change != null) {
                batch.add(pending.change, pending.timeMs, pending.late);
            }
            after = Objects.requireNonNullElse(pending.after, after);
            taken.add(pending);
        }
        write(batch.writes(loaded.retention()), after.withSequence(batch.nextSequence()), taken);
    }

    private void write(List<Op> events, Position after, List<Pending> taken) {
        List<Op> writes = new ArrayList<>(events);
        List<Block> expired = loaded.retention().removeExpired(loop.currentTimeMillis(), MAX_DELETES);
        for (Block block : expired) {
            String key = block.key();
            // The store refuses a transaction that puts and deletes one key.
            writes.removeIf(write -> write instanceof Put put && put.key().equals(key));
            writes.add(new Delete(key));
        }
        writes.add(new Put(Position.KEY, after.encode(), 0));
        List<Compare> unchanged = List.of(recorder, new Compare(Position.KEY, positionRevision));
        writing = true;
        store.txn(unchanged, writes).onComplete(result -> {
            writing = false;
            if (closed) {
                return;
            }
            if (result.failed()) {
                end("cannot write: " + result.cause());
            } else if (!result.result().succeeded()) {
                end("another agent has written the history");
            } else {
                taken.forEach(pending -> pending.onWritten.run());
                written(after, result.result().revision());
            }
        });
    }

    private void written(Position after, long revision) {
        position = after;
        positionRevision = revision;
        Pending next = queue.peekFirst();
        unwrittenSinceMs = next == null ? Long.MAX_VALUE : next.timeMs;
        if (next != null) {
            scheduleWrite();
        } else if (finished != null) {
            completeFinish();
        } else if (mirror == null) {
            end(null);
        }
    }

    /**
     * Detects an overwritten position and a stalled watch, and keeps the position close to the store's revision, so that it is
     * not compacted when another agent needs it. Writes nothing if the store has not changed.
     */
    private void check() {
        if (closed) {
            return;
        }
        checkTimer = loop.after(limits.checkMs(), this::check);
        long expected = positionRevision;
        if (writing || !queue.isEmpty()) {
            return;
        }
        store.get(Position.KEY).onSuccess(result -> {
            if (!closed && !writing && queue.isEmpty() && expected == positionRevision) {
                checked(result);
            }
        });
    }

    private void checked(TxnResult result) {
        long stored = result.found().isEmpty() ? 0 : result.found().get(0).modRevision();
        boolean stalled = watchedRevision < checkedRevision;
        checkedRevision = positionRevision;
        if (stored != positionRevision) {
            end("the position was changed or restored");
        } else if (stalled) {
            end("the watch has not delivered revision " + positionRevision);
        } else if (result.revision() > positionRevision || position.revision() < positionRevision - 1) {
            write(List.of(), new Position(watchedRevision, 0, position.sequence(), instances.size()), List.of());
        }
    }
}
