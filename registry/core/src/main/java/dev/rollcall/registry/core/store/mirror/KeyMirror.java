package dev.rollcall.registry.core.store.mirror;

import dev.rollcall.client.balance.Backoff;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Change;
import dev.rollcall.registry.core.store.KeyValue.Get;
import dev.rollcall.registry.core.store.KeyValue.LeaseState;
import dev.rollcall.registry.core.store.KeyValue.Op;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.core.store.KeyValue.Sample;
import dev.rollcall.registry.core.store.KeyValue.TxnResult;
import dev.rollcall.registry.core.store.KeyValue.Watch;
import dev.rollcall.registry.core.store.KeyValueException;
import dev.rollcall.registry.core.store.Pacing;
import dev.rollcall.registry.core.store.mirror.Fingerprint.Expectation;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Follows keys of the store: lists them, watches them, resumes the watch after a failure, and lists them again if the
 * missed changes are not available. It keeps no values; they belong to its listener. Confined to its loop.
 *
 * <p>A restored store can have any revision and the same cluster id, so no watch is trusted without a comparison. When a
 * watch is open, the mirror reads its last revision again, and compares the store's id and a {@link Fingerprint}. Changes
 * wait for the result. A long backlog cannot wait, so the mirror also compares one key before it resumes a watch.
 *
 * <p>The {@link Pacing} of the store decides when a list or a resumption begins.
 */
public final class KeyMirror {
    /** Time between two probes while other calls confirm the content. They do not show that its watch delivers. */
    public static final long MAX_UNPROBED_MS = 30_000;

    static final long FIRST_BACKOFF_MS = 50;
    static final long MAX_BACKOFF_MS = 3_000;

    private static final long CALL_TIMEOUT_MS = 10_000;
    private static final long STABLE_WATCH_MS = 10_000;
    private static final long PROBE_INTERVAL_MS = 5_000;
    /** Delay of the next probe while the watch is behind. Also how late a probe may be before the watch is doubted. */
    private static final long RECHECK_MS = 1_000;

    /** Time between two searches for missed changes, for each key of the range: the store visits 50 keys a second. */
    private static final long AUDIT_MS_PER_KEY = 20;

    /** No store is stopped, restored and started within this time between a read and its watch. */
    private static final long MIN_RESTORE_MS = 2_000;

    private static final int COMPARED_KEYS = 128;
    private static final int COMPARED_KEYS_OF_PART = 4;
    /** Limit of the changes that wait for the comparison. */
    private static final int MAX_HELD_BYTES = 256 << 10;
    /** Memory of a change beside its key and value. */
    private static final int CHANGE_BYTES = 128;

    /** What is followed. It decides how the mirror continues after a failure. */
    private enum Mode {
        /** Any number of keys: replays the missed changes. */
        RANGE,
        /** One of many ranges: continues without a replay if it has not changed, as most have not. */
        PART,
        /** A few keys: lists them again. */
        KEYS,
        /** No content: replays the missed changes, or ends. */
        CHANGES
    }

    private enum State {
        /** Not started, in a back-off, or waiting for the {@link Pacing}. */
        IDLE,
        /** Reads a list or a sample, or opens a watch. Changes are held back. */
        OPENING,
        /** The store has passed the comparison, and changes are delivered. */
        WATCHING,
        /** Watches, while an audit of a {@link Mode#PART} is due or running. */
        AUDITING,
        CLOSED
    }

    /** Receives what happens, on the loop. */
    public interface Listener {
        /** Receives all changes up to and including {@code revision}. */
        void changed(long revision, List<Change> changes);

        /** Changes are missing. A new list follows; a mirror {@link #ofChanges} is closed instead. */
        default void lost(String reason) {}

        /** A read or the watch has failed. The mirror tries again unless it is closed. */
        default void failed(Throwable cause) {}

        /**
         * A watch is open, and the store has passed the comparison.
         *
         * @param identified whether the id of the store proves that its history is the same as before
         */
        default void watching(boolean identified) {}

        /** A list or a probe has confirmed the content, so {@link #ageMs} has decreased. */
        default void confirmed() {}
    }

    /** Receives one list, on the loop. A listed key is the change that wrote it. It is dropped without a call if the list fails. */
    public interface Load {
        void add(List<Change> page);

        /** The list is complete and replaces the content. */
        void complete(long revision);
    }

    private record Collected(List<Change> all, BiConsumer<Long, List<Change>> receiver) implements Load {
        @Override
        public void add(List<Change> page) {
            all.addAll(page);
        }

        @Override
        public void complete(long revision) {
            receiver.accept(revision, all);
        }
    }

    /** Reads the keys in pages, and returns the revision at which they were read. */
    private interface Lister {
        Future<Long> list(Consumer<List<Pair>> pages);
    }

    /** The content is confirmed as of {@code askedNanos} once the watch has delivered this revision. */
    private record Awaited(long revision, long askedNanos) {}

    private final Mode mode;
    private final EventLoop loop;
    private final KeyValue store;
    private final FollowedKeys keys;
    private final Listener listener;
    private final @Nullable Supplier<Load> loads;
    private final Pacing pacing;
    private final Backoff backoff;
    private final Queue<Runnable> held = new ArrayDeque<>();
    private long heldBytes;
    private Fingerprint fingerprint = new Fingerprint(0, Long.MAX_VALUE);
    private Lister lister;
    private @Nullable Executor watchGate;
    private List<Watch> watches = List.of();
    private @Nullable Awaited awaited;
    private State state = State.IDLE;
    /** Held from the wait for the pacing until the watch is open. */
    private Pacing.Ticket ticket = Pacing.Ticket.NONE;
    /** Increased to ignore all pending results, events and timers. */
    private long attempt;

    private long timer = -1;
    /** Store revision of the content; 0 before the first list. */
    private long revision;
    /** A later revision with the same content, from which a watch can resume if the store has compacted the other. */
    private long auditedRevision;

    private long storeId;
    private long openedNanos;
    /** When the watch last delivered changes, or was known to have none to deliver. */
    private long progressNanos;

    private long auditNanos;
    /** When a probe last confirmed the open watch; null before the first one. */
    private @Nullable Long probedNanos;
    /**
     * Whether a mirror {@link #ofPart} lists again when its watch has caught up. Two histories of a quiet range may differ only
     * in which keys were deleted, which nothing but the id of the store or a list shows.
     */
    private boolean unproven;

    private volatile long currentNanos;
    private volatile @Nullable Throwable failure;

    private KeyMirror(
            Mode mode,
            EventLoop loop,
            KeyValue store,
            FollowedKeys keys,
            Listener listener,
            @Nullable Supplier<Load> loads) {
        this.mode = mode;
        this.loop = loop;
        this.store = store;
        this.keys = keys;
        this.listener = listener;
        this.loads = loads;
        this.lister = pages -> store.scan(keys.names().get(0), false, pages).map(KeyValue.Scan::revision);
        this.pacing = store.pacing();
        this.backoff = new Backoff(FIRST_BACKOFF_MS, MAX_BACKOFF_MS, loop.random());
        this.currentNanos = loop.nanoTime();
    }

    /**
     * Creates a mirror of any number of keys. It probes the store every few seconds to know its {@link #ageMs}.
     *
     * @param prefix ends with an ASCII character
     */
    public static KeyMirror ofRange(
            EventLoop loop, KeyValue store, String prefix, Listener listener, Supplier<Load> loads) {
        return new KeyMirror(Mode.RANGE, loop, store, FollowedKeys.ofPrefix(prefix), listener, loads);
    }

    /**
     * Creates a mirror of one of many ranges that share a watch stream. Probes of all would cost too much, so its owner has
     * one of them {@link #audit} the store in turn, and tells the others with {@link #extend}.
     */
    public static KeyMirror ofPart(
            EventLoop loop, KeyValue store, String prefix, Listener listener, Supplier<Load> loads) {
        return new KeyMirror(Mode.PART, loop, store, FollowedKeys.ofPrefix(prefix), listener, loads);
    }

    /**
     * Creates a mirror of a few keys. A list costs as little as a comparison, so it lists after each failure. It causes no calls
     * while its watch is open: the probes of a range on the same stream notice if that misses changes. The keys are read together,
     * but the changes of different keys may arrive in any order.
     *
     * @param lists receives the revision and the existing keys of each list
     */
    public static KeyMirror ofKeys(
            EventLoop loop,
            KeyValue store,
            List<String> keys,
            Listener listener,
            BiConsumer<Long, List<Change>> lists) {
        List<Op> gets = keys.stream().<Op>map(Get::new).toList();
        return new KeyMirror(Mode.KEYS, loop, store, FollowedKeys.ofKeys(keys), listener, collecting(lists))
                .readWith(() -> store.txn(List.of(), gets, List.of()));
    }

    /**
     * Creates a mirror of the keys of a lease, which works like one {@link #ofKeys}. Their holder knows them, so it reads the state
     * of the lease in place of a list.
     *
     * @param states receives each state, on any thread
     * @param verify receives the revision after which a watch begins, on the loop
     */
    public static KeyMirror ofLease(
            EventLoop loop,
            KeyValue store,
            long leaseId,
            Listener listener,
            Consumer<LeaseState> states,
            LongConsumer verify) {
        Supplier<Load> loads = collecting((revision, none) -> verify.accept(revision));
        KeyMirror mirror = new KeyMirror(Mode.KEYS, loop, store, FollowedKeys.ofLease(leaseId), listener, loads);
        mirror.lister = pages -> store.leaseState(leaseId).map(state -> {
            states.accept(state);
            return state.revision();
        });
        return mirror;
    }

    /**
     * Creates a mirror of a prefix that never lists, and causes no calls while its watch is open.
     *
     * @param afterRevision revision after which changes are delivered; 0 for changes from now on
     */
    public static KeyMirror ofChanges(
            EventLoop loop, KeyValue store, String prefix, Listener listener, long afterRevision) {
        return ofChanges(loop, store, FollowedKeys.ofPrefix(prefix), listener, afterRevision);
    }

    /** Like {@link #ofChanges}, for a single key. */
    public static KeyMirror ofKeyChanges(
            EventLoop loop, KeyValue store, String key, Listener listener, long afterRevision) {
        return ofChanges(loop, store, FollowedKeys.ofKeys(List.of(key)), listener, afterRevision);
    }

    private static KeyMirror ofChanges(
            EventLoop loop, KeyValue store, FollowedKeys keys, Listener listener, long afterRevision) {
        KeyMirror mirror = new KeyMirror(Mode.CHANGES, loop, store, keys, listener, null);
        mirror.revision = afterRevision;
        mirror.fingerprint = new Fingerprint(1, afterRevision + 1);
        return mirror;
    }

    private static Supplier<Load> collecting(BiConsumer<Long, List<Change>> lists) {
        return () -> new Collected(new ArrayList<>(), lists);
    }

    /** Sets how a mirror {@link #ofKeys} reads them, for example together with those of other mirrors. Call it before the start. */
    public KeyMirror readWith(Supplier<Future<TxnResult>> reads) {
        lister = pages -> reads.get().map(read -> {
            pages.accept(read.found());
            return read.revision();
        });
        return this;
    }

    /**
     * Lets the owner decide when each watch opens, because it may close the mirror after it has seen the list. Call it before the
     * start.
     *
     * @param gate runs the task that opens the watch, on the loop
     */
    public KeyMirror openWatchesWith(Executor gate) {
        watchGate = gate;
        return this;
    }

    /** Starts the mirror. If it is running, it lists the keys again. */
    public void start() {
        if (state == State.CLOSED) {
            return;
        }
        abandon();
        revision = loads == null ? revision : 0;
        begin(this::restart);
    }

    private void begin(Runnable work) {
        if (pacing.isBehind()) {
            replaceTicket(pacing.begin(work(work)));
        } else {
            work.run();
        }
    }

    private Pacing.Work work(Runnable begin) {
        long waiting = attempt;
        return new Pacing.Work(
                () -> inAttempt(waiting, begin),
                cause -> inAttempt(waiting, () -> {
                    failure = cause;
                    listener.failed(cause);
                }));
    }

    private void replaceTicket(Pacing.Ticket next) {
        ticket.close();
        ticket = next;
    }

    private void restart() {
        abandon();
        state = State.OPENING;
        if (loads == null) {
            watch(false);
        } else {
            revision = 0;
            list(loads.get());
        }
    }

    /** Starts a mirror {@link #ofKeys} without a list, because its owner knows the keys as of this revision. */
    public void startAfter(long known) {
        revision = known;
        watch(true);
    }

    /** Searches for missed changes in a mirror {@link #ofPart}. Returns false if it has no watch, is searching already, or is of another kind. */
    public boolean audit() {
        if (mode != Mode.PART || state != State.WATCHING) {
            return false;
        }
        state = State.AUDITING;
        probe();
        return true;
    }

    /** The store has responded to a request of this time, on the connection that has the watch of this mirror. That replaces a probe. */
    public void extend(long askedNanos) {
        boolean caughtUp = mode == Mode.PART || (probedNanos != null && awaited == null);
        if (TimeUnit.NANOSECONDS.toMillis(askedNanos - currentNanos) > PROBE_INTERVAL_MS + RECHECK_MS) {
            audit();
        } else if (state == State.WATCHING && caughtUp && askedNanos - currentNanos > 0) {
            currentNanos = askedNanos;
        }
    }

    /** Takes the id of the store, which a list does not tell, from a mirror on the same watch stream that has just audited it. */
    public void identifyLike(KeyMirror audited) {
        if (isVerified() && storeId == 0) {
            storeId = audited.storeId;
        }
    }

    /** Lists the keys again, unless a list is being read or is due anyway. */
    public void relist() {
        if (revision != 0) {
            start();
        }
    }

    public void close() {
        abandon();
        state = State.CLOSED;
        replaceTicket(Pacing.Ticket.NONE);
    }

    private boolean isVerified() {
        return state == State.WATCHING || state == State.AUDITING;
    }

    /**
     * Returns the milliseconds since the content was last known to be current. It counts from the request that showed it,
     * because a response or an event can be arbitrarily old when a paused process reads it. Thread-safe.
     */
    public long ageMs() {
        return elapsedMs(currentNanos);
    }

    /** Returns the time from which {@link #ageMs} counts. Thread-safe. */
    public long currentNanos() {
        return currentNanos;
    }

    /** Returns why the store cannot be followed; null if it can, or if only a watch has ended. Thread-safe. */
    public @Nullable Throwable failure() {
        return failure;
    }

    private void list(Load load) {
        long askedNanos = loop.nanoTime();
        long listing = attempt;
        Fingerprint listed = new Fingerprint(mode == Mode.PART ? COMPARED_KEYS_OF_PART : COMPARED_KEYS, 1);
        // A list has no time limit, but each page has.
        schedule(callTimeoutMs(), this::listTimedOut);
        Future<Long> complete = lister.list(page -> inAttempt(listing, () -> {
            schedule(callTimeoutMs(), this::listTimedOut);
            page.forEach(listed::listed);
            load.add(page.stream().map(pair -> new Change(pair, false)).toList());
        }));
        complete.onComplete((at, cause) -> inAttempt(listing, () -> {
            if (cause != null) {
                retry(cause);
                return;
            }
            fingerprint = listed;
            revision = at;
            auditedRevision = 0;
            storeId = 0;
            unproven = false;
            watch(mode != Mode.RANGE);
            load.complete(at);
            failure = null;
            confirm(askedNanos);
        }));
    }

    private void listTimedOut() {
        retry(new TimeoutException("no response within " + callTimeoutMs() + " ms"));
    }

    private long callTimeoutMs() {
        return pacing.timeoutMs(CALL_TIMEOUT_MS);
    }

    private void resume() {
        state = State.OPENING;
        if (mode == Mode.KEYS || revision == 0) {
            restart();
        } else if (mode == Mode.PART) {
            resumeIfUnchanged();
        } else {
            resumeWithChanges();
        }
    }

    /** Most small ranges have not changed during an outage. One call shows that, and that they are current. */
    private void resumeIfUnchanged() {
        long askedNanos = loop.nanoTime();
        Expectation expected = fingerprint.ofCurrentRange();
        await(sample(expected), sample -> {
            unproven |= (storeId == 0 || sample.storeId() == 0) && fingerprint.keys() > 0;
            if (isReplaced(sample, revision)) {
                replaced();
            } else if (fingerprint.isBlind() || !expected.isMetBy(sample)) {
                resumeWithChanges();
            } else if (unproven) {
                restart();
            } else {
                revision = sample.revision();
                storeId = sample.storeId();
                failure = null;
                watch(true);
                confirm(askedNanos);
            }
        });
    }

    private void resumeWithChanges() {
        revision = Math.max(revision, auditedRevision);
        verify(fingerprint.ofLastKey(revision), sample -> {
            failure = null;
            boolean identified = storeId != 0 && storeId == sample.storeId();
            if (isRange() && fingerprint.isBlind() && !identified) {
                restart();
            } else {
                watch(false);
            }
        });
    }

    private boolean isRange() {
        return mode == Mode.RANGE || mode == Mode.PART;
    }

    /** @param justRead whether the comparison may be left out if no restore can have come between the read and the watch */
    private void watch(boolean justRead) {
        abandon();
        state = State.OPENING;
        long watching = attempt;
        Expectation expected = isRange() ? fingerprint.ofRange(revision) : fingerprint.ofLastKey(revision);
        long fromRevision = revision == 0 ? 0 : revision + 1;
        Promise<Void> accepted = Promise.promise();
        Runnable open = () -> {
            watches = keys.watch(store, fromRevision, new Events(watching));
            Future.all(watches.stream().map(Watch::opened).toList())
                    .<Void>mapEmpty()
                    .onComplete(accepted);
        };
        Executor gate = watchGate;
        if (gate == null) {
            open.run();
        } else {
            inAttempt(watching, () -> gate.execute(() -> ifCurrent(watching, open)));
        }
        await(accepted.future(), none -> {
            if (justRead && (ageMs() < MIN_RESTORE_MS || ticket.hasSlot())) {
                opened(storeId, State.WATCHING);
            } else {
                verify(
                        expected,
                        sample -> opened(sample.storeId(), mode == Mode.PART ? State.AUDITING : State.WATCHING));
            }
        });
    }

    /** Passes the events of the watches of one attempt to the loop. */
    private final class Events implements KeyValue.WatchHandler {
        private final long watching;

        Events(long watching) {
            this.watching = watching;
        }

        @Override
        public void changes(long through, List<Change> changes) {
            inAttempt(watching, () -> receive(through, changes));
        }

        @Override
        public void compacted(long compactRevision) {
            closed(new HistoryLostException("the missed changes are no longer available"));
        }

        @Override
        public void closed(Throwable cause) {
            inAttempt(watching, () -> {
                // A store that accepts a watch and closes it soon after has not recovered.
                if (isVerified() && elapsedMs(openedNanos) > STABLE_WATCH_MS) {
                    backoff.reset();
                }
                failed(cause, !isVerified());
            });
        }
    }

    private void opened(long sampledId, State next) {
        boolean identified = storeId != 0 && storeId == sampledId;
        storeId = sampledId;
        state = next;
        replaceTicket(Pacing.Ticket.NONE);
        failure = null;
        openedNanos = loop.nanoTime();
        progressNanos = openedNanos;
        auditNanos = openedNanos;
        probedNanos = null;
        if (mode == Mode.RANGE) {
            scheduleProbe(currentNanos);
        } else if (state == State.AUDITING) {
            schedule(1, this::probe);
        }
        long watching = attempt;
        release();
        ifCurrent(watching, () -> listener.watching(identified));
    }

    private void receive(long through, List<Change> changes) {
        held.add(() -> apply(through, changes));
        if (!isVerified()) {
            changes.forEach(change -> heldBytes +=
                    CHANGE_BYTES + Fingerprint.Version.of(change.pair()).bytes());
        }
        if (isVerified() || heldBytes > MAX_HELD_BYTES) {
            release();
        }
    }

    /** The listener may close or restart the mirror, which drops the remaining changes. */
    private void release() {
        while (!held.isEmpty()) {
            held.remove().run();
        }
    }

    private void apply(long through, List<Change> changes) {
        changes.forEach(fingerprint::changed);
        revision = Math.max(revision, through);
        auditedRevision = 0;
        progressNanos = loop.nanoTime();
        if (isVerified() && !changes.isEmpty()) {
            backoff.reset();
        }
        Awaited pending = awaited;
        listener.changed(through, changes);
        if (pending != null && through >= pending.revision() && state != State.CLOSED) {
            confirm(pending.askedNanos());
        }
    }

    /** Continues only if the store has the history that the content comes from. */
    private void verify(Expectation expected, Consumer<Sample> next) {
        await(sample(expected), sample -> {
            if (isReplaced(sample, expected.query().revision()) || !expected.isMetBy(sample)) {
                replaced();
            } else {
                next.accept(sample);
            }
        });
    }

    private Future<Sample> sample(Expectation expected) {
        return keys.sample(store, expected.query())
                .recover(cause -> Future.failedFuture(
                        cause instanceof KeyValueException refused && refused.isCompacted()
                                ? new HistoryLostException(String.valueOf(cause.getMessage()))
                                : cause));
    }

    private boolean isReplaced(Sample sample, long reached) {
        return sample.revision() < reached || (storeId != 0 && sample.storeId() != 0 && sample.storeId() != storeId);
    }

    private void replaced() {
        endWatch(Watch::abort);
        retry(new HistoryLostException("the store has another history, for example after a restore"));
    }

    private void scheduleProbe(long confirmedNanos) {
        schedule(Math.max(1, PROBE_INTERVAL_MS - elapsedMs(confirmedNanos)), () -> {
            if (probedNanos != null
                    && elapsedMs(probedNanos) < MAX_UNPROBED_MS
                    && ageMs() < PROBE_INTERVAL_MS
                    && currentNanos != confirmedNanos) {
                scheduleProbe(currentNanos);
            } else {
                probe();
            }
        });
    }

    /**
     * Asks whether the content is current. Usually it is enough that the store responds while the watch is open. An audit
     * also searches for changes that the watch has not delivered: after a new watch, after a pause of this process, and as
     * often as the size of the range permits.
     */
    private void probe() {
        long askedNanos = loop.nanoTime();
        long reached = revision;
        boolean audit =
                state == State.AUDITING || askedNanos - auditNanos >= 0 || ageMs() > PROBE_INTERVAL_MS + RECHECK_MS;
        Expectation expected = audit ? fingerprint.ofCurrentRange() : Fingerprint.ofNoKey(0);
        await(sample(expected), sample -> {
            boolean met = expected.isMetBy(sample);
            if (isReplaced(sample, reached) || (!met && sample.revision() == reached)) {
                replaced();
            } else if (!met && revision < sample.revision()) {
                behind(new Awaited(sample.revision(), askedNanos));
            } else if (unproven) {
                restart();
            } else {
                if (audit) {
                    auditNanos = askedNanos + TimeUnit.MILLISECONDS.toNanos(fingerprint.keys() * AUDIT_MS_PER_KEY);
                    auditedRevision = revision == reached ? sample.revision() : 0;
                }
                progressNanos = loop.nanoTime();
                probedNanos = askedNanos;
                if (state == State.AUDITING) {
                    state = State.WATCHING;
                    storeId = sample.storeId();
                } else {
                    scheduleProbe(askedNanos);
                }
                confirm(askedNanos);
            }
        });
    }

    /** The store has changes that the watch has not delivered yet. */
    private void behind(Awaited target) {
        if (awaited == null) {
            awaited = target;
            progressNanos = loop.nanoTime();
        }
        if (elapsedMs(progressNanos) < PROBE_INTERVAL_MS) {
            schedule(RECHECK_MS, this::probe);
        } else {
            endWatch(Watch::abort);
            retry(new TimeoutException("the watch does not deliver the changes after revision " + revision));
        }
    }

    private void confirm(long askedNanos) {
        awaited = null;
        if (askedNanos - currentNanos > 0) {
            currentNanos = askedNanos;
        }
        listener.confirmed();
    }

    private void retry(Throwable cause) {
        failed(cause, true);
    }

    private void failed(Throwable cause, boolean reported) {
        abandon();
        failure = reported ? cause : null;
        long delayMs = backoff.nextDelayMs();
        if (pacing.isOutage(cause)) {
            replaceTicket(pacing.resume(work(this::resume), delayMs));
        } else {
            // The list after lost changes is part of the same catch-up, so it keeps the ticket.
            if (!(cause instanceof HistoryLostException)) {
                replaceTicket(Pacing.Ticket.NONE);
            }
            schedule(delayMs, () -> begin(this::resume));
        }
        if (cause instanceof HistoryLostException) {
            revision = 0;
            if (mode == Mode.CHANGES) {
                close();
            }
            listener.lost(String.valueOf(cause.getMessage()));
        } else {
            listener.failed(cause);
        }
    }

    private void endWatch(Consumer<Watch> end) {
        List<Watch> open = watches;
        watches = List.of();
        open.forEach(end);
    }

    private void abandon() {
        attempt++;
        state = State.IDLE;
        awaited = null;
        held.clear();
        heldBytes = 0;
        loop.cancel(timer);
        endWatch(Watch::close);
    }

    private <T> void await(Future<T> call, Consumer<T> next) {
        long asking = attempt;
        loop.withTimeout(callTimeoutMs(), call)
                .onComplete(
                        result -> ifCurrent(asking, () -> next.accept(result)),
                        cause -> ifCurrent(asking, () -> callFailed(cause)));
    }

    private void callFailed(Throwable cause) {
        if (cause instanceof TimeoutException) {
            endWatch(Watch::abort);
        }
        retry(cause);
    }

    private void inAttempt(long expected, Runnable task) {
        loop.run(() -> ifCurrent(expected, task));
    }

    private void ifCurrent(long expected, Runnable task) {
        if (expected == attempt) {
            task.run();
        }
    }

    /** Replaces the only timer. */
    private void schedule(long delayMs, Runnable task) {
        long scheduling = attempt;
        loop.cancel(timer);
        timer = loop.after(delayMs, () -> ifCurrent(scheduling, task));
    }

    private long elapsedMs(long sinceNanos) {
        return TimeUnit.NANOSECONDS.toMillis(loop.nanoTime() - sinceNanos);
    }
}
