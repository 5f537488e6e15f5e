package dev.rollcall.registry.core.history;

import dev.rollcall.client.balance.Backoff;
import dev.rollcall.registry.core.election.RecorderElection;
import dev.rollcall.registry.core.election.RecorderElection.Delay;
import dev.rollcall.registry.core.history.RecordingSession.Limits;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValueException;
import dev.rollcall.registry.core.store.mirror.KeyMirror;
import dev.rollcall.registry.core.store.mirror.TimedStore;
import dev.rollcall.registry.core.table.AllServices;
import dev.rollcall.registry.core.table.Suspects;
import dev.rollcall.registry.core.table.TableSnapshot;
import dev.rollcall.registry.core.table.records.Freshness;
import dev.rollcall.registry.model.KeyRule;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The history of all instances, stored in the key-value store. Each agent can read it; one elected agent records it.
 *
 * <p>Invariant: each change between the stored position and the current revision will be recorded, and none before it
 * will be recorded again, whichever agents fail. Only if the store has compacted the position's revision, changes that
 * were followed by another one of the same instance are lost.
 */
public final class History {
    /** Maximum number of changes that are not written yet. Above it, the recorder reads them again later. */
    private static final int MAX_PENDING = 20_000;

    /** Names the agent that records. */
    public static final String RECORDER_KEY = RecorderElection.KEY;

    /** A table of single services has none with instances. */
    private static final long UNKNOWN = -1;

    private static final long CHECK_MS = 60_000;
    private static final Limits LIMITS = new Limits(Math.min(MAX_PENDING, HistoryMemory.MAX_ENTRIES), CHECK_MS);
    private static final long FIRST_INSTANCE_MS = 500;
    private static final long SAVED_LISTS_CHECK_MS = 250;
    private static final long RULES_DELAY_MS = 1_000;
    private static final long RETRY_MS = 5_000;
    /** Members take over first: they have the store and run all the time. */
    private static final Delay MEMBER_DELAY = new Delay(0, 1_000);

    private static final Delay CLIENT_DELAY = new Delay(1_000, 3_500);

    private final EventLoop loop;
    private final LongSupplier emptyRevision;
    private final Recorder recorder;
    private final RecorderElection election;
    private final HistoryReader reader;
    private final Promise<Void> firstInstance = Promise.promise();
    private Future<Void> ready = Future.succeededFuture();
    private Supplier<Future<Boolean>> otherWork = () -> Future.succeededFuture(false);
    private @Nullable Future<Boolean> hasOtherWork;
    private @Nullable KeyValue rulesStore;
    private @Nullable KeyMirror rules;
    private boolean closed;

    /**
     * Creates a history; it records nothing before {@link #start}.
     *
     * @param agent name of this agent
     * @param member whether this agent holds a copy of the store
     * @param table tells whether there are instances. Before, nothing is written, so that a cluster without services has
     *     no keys of its own
     */
    public History(EventLoop loop, KeyValue store, String agent, boolean member, AllServices table) {
        this(loop, store, agent, member ? MEMBER_DELAY : CLIENT_DELAY, LIMITS, () -> revisionWithoutInstances(table));
        this.ready = table.status().ready();
    }

    private static long revisionWithoutInstances(AllServices table) {
        TableSnapshot snapshot = table.snapshot();
        if (table.sites().directory().inUse()
                || !table.sites().directory().links().isEmpty()) {
            return 0;
        }
        if (snapshot.holdsAll()) {
            return snapshot.services().isEmpty() ? snapshot.revision() : 0;
        }
        return table.knowsInstances() ? 0 : UNKNOWN;
    }

    /** @param emptyRevision returns a store revision without instances; 0 if there are instances; or {@link #UNKNOWN} */
    History(EventLoop loop, KeyValue store, String agent, Delay delay, Limits limits, LongSupplier emptyRevision) {
        this.loop = loop;
        this.emptyRevision = emptyRevision;
        this.reader = new HistoryReader(loop, store);
        this.recorder = new Recorder(new TimedStore(loop, store), limits, new Backoff(50, 5_000, loop.random()));
        this.election = new RecorderElection(loop, store, RECORDER_KEY, agent, delay);
        election.addDuty(recorder::start, recorder::stop);
    }

    /** Takes part in the election of the recorder as soon as there are instances. */
    public void start() {
        ready.onSuccess(ignored -> loop.run(() -> {
            awaitInstances();
            if (!firstInstance.future().isComplete() && rulesStore != null) {
                loop.after(RULES_DELAY_MS, this::awaitRules);
            }
        }));
    }

    /** Adds the instances to a table that were lost together before it held their service, see {@link EarlierLosses}. Precedes its start. */
    public void restoreLosses(AllServices table, Suspects suspects) {
        suspects.restoreWith(service -> {
            Future<Void> restored = service == null
                    ? restoreWithRetry(table, suspects)
                    : new EarlierLosses(reader, table, suspects).restoreService(service);
            // Outdated lists say that they are, and must not wait for the store.
            return table.status().freshness() == Freshness.CURRENT ? restored : Future.succeededFuture();
        });
    }

    /** Returns the first attempt. */
    private Future<Void> restoreWithRetry(AllServices table, Suspects suspects) {
        Runnable again = () -> {
            var unused = restoreWithRetry(table, suspects);
        };
        if (closed) {
            return Future.succeededFuture();
        }
        if (table.status().freshness() == Freshness.SAVED) {
            loop.after(SAVED_LISTS_CHECK_MS, again);
            return Future.succeededFuture();
        }
        return new EarlierLosses(reader, table, suspects)
                .restore()
                .onFailure(unavailable -> loop.after(RETRY_MS, again));
    }

    private void awaitInstances() {
        if (closed) {
            return;
        }
        long revision = emptyRevision.getAsLong();
        if (revision == 0 || hasOtherWork()) {
            endAwaitingRules();
            election.start();
            firstInstance.tryComplete();
        } else {
            if (revision != UNKNOWN) {
                recorder.withoutInstances(revision);
            }
            loop.after(revision == UNKNOWN ? RETRY_MS : FIRST_INSTANCE_MS, this::awaitInstances);
        }
    }

    /** A rule can precede the first instance. The watch begins late, because most agents soon learn that there are instances. */
    private void awaitRules() {
        if (closed || firstInstance.future().isComplete() || rulesStore == null) {
            return;
        }
        Runnable found = () -> hasOtherWork = Future.succeededFuture(true);
        rules = KeyMirror.ofKeys(
                loop,
                rulesStore,
                List.of(KeyRule.KEY),
                (revision, changes) -> changes.stream().findAny().ifPresent(change -> found.run()),
                (revision, keys) -> keys.stream().findAny().ifPresent(key -> found.run()));
        rules.start();
    }

    /** One response is enough, because later work begins with an instance. */
    private boolean hasOtherWork() {
        if (hasOtherWork == null
                || (hasOtherWork.failed()
                        && !(hasOtherWork.cause() instanceof KeyValueException refused && refused.isDenied()))) {
            hasOtherWork = otherWork.get();
        }
        return Boolean.TRUE.equals(hasOtherWork.result());
    }

    private void endAwaitingRules() {
        if (rules != null) {
            rules.close();
            rules = null;
        }
    }

    /** Writes the last changes and lets another agent take over. The future never fails. */
    public Future<Void> stop() {
        return loop.call(() -> {
            closed = true;
            endAwaitingRules();
            return recorder.finish().transform(ignored -> election.close());
        });
    }

    /** Adds work that the recorder does beside the history. Must precede {@link #start}. */
    public void whileRecorder(Consumer<KeyValue.Compare> start, Runnable stop) {
        election.addDuty(start, stop);
    }

    /** Records an event that all voters have seen, if this agent is the recorder, or becomes it within a minute. */
    public void offer(InstanceChange event) {
        loop.run(() -> recorder.offer(event));
    }

    /** Holds the election without instances too, if the recorder has other work. Must precede {@link #start}. */
    public void electAlsoIf(Supplier<Future<Boolean>> hasWork) {
        otherWork = hasWork;
    }

    /** Holds the election as soon as a store has {@link KeyRule}s. Must precede {@link #start}. */
    public void electAlsoForRules(KeyValue reader) {
        rulesStore = reader;
    }

    /**
     * Leaves the election to the members while this agent is none. Must precede {@link #start}.
     *
     * @param membersAreAgents false on etcd
     */
    public void preferMembers(BooleanSupplier member, Supplier<Future<Boolean>> membersAreAgents) {
        election.preferMembers(member, membersAreAgents);
    }

    /** Completes when there have been instances, from which on agents write keys of their own. */
    public Future<Void> firstInstance() {
        return firstInstance.future();
    }

    public HistoryReader reader() {
        return reader;
    }

    /** Whether this agent records the history. */
    public boolean isRecorder() {
        return election.isElected();
    }

    /** Returns the number of changes that are not written yet. */
    public int pending() {
        return recorder.pending();
    }
}
