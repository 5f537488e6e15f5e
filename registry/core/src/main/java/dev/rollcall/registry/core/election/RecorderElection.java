package dev.rollcall.registry.core.election;

import dev.rollcall.client.balance.Backoff;
import dev.rollcall.registry.core.register.RenewedLease;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Compare;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.core.store.KeyValue.Put;
import dev.rollcall.registry.core.store.KeyValueException;
import dev.rollcall.registry.core.store.mirror.KeyMirror;
import dev.rollcall.registry.core.store.mirror.TimedStore;
import dev.rollcall.registry.platform.loop.EventLoop;
import dev.rollcall.registry.platform.pacing.Crowd;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Elects one agent that records the history, or one importer of a source: the one that holds a key under its lease. The others watch the key. When it
 * is deleted, each waits for a random time, so that of thousands of agents only a few try to write it.
 *
 * <p>An agent can be replaced without noticing it at once. So writes need the condition of {@link #addDuty}.
 * Confined to its loop.
 */
public final class RecorderElection {
    public static final String KEY = "rollcall/history-recorder";

    private static final Logger LOG = LoggerFactory.getLogger(RecorderElection.class);

    /** Half of the default TTL of an instance, within which another agent has to check the external services. */
    private static final int TTL_SECONDS = 5;

    private static final long DENIED_MS = 60_000;

    /** Time that the members get before another agent stands, and for which that one then stays elected at first. */
    private static final long MEMBERS_FIRST_MS = 5_000;

    private static final long MAX_TERM_MS = 300_000;

    private final EventLoop loop;
    private final TimedStore store;
    private final String key;
    private final String agent;
    private final Delay delay;
    private final List<Duty> duties = new ArrayList<>();
    private final RenewedLease lease;
    private final Backoff backoff;
    private final KeyMirror mirror;
    private BooleanSupplier member = () -> false;
    private Supplier<Future<Boolean>> membersAreAgents = () -> Future.succeededFuture(false);
    private long candidacyTimer = -1;
    private long termTimer = -1;
    private long termMs = MEMBERS_FIRST_MS;

    /** Whether the duties run without an election, see {@link #standIn}. */
    private boolean standingIn;

    private volatile boolean elected;
    private boolean mayWrite = true;
    private boolean closed;

    /** Bounds of the random time before this agent tries to become the recorder. */
    public record Delay(long minMs, long maxMs) {
        /** Without the jitter of the crowd, a slow store gets three writes from each agent before they learn who has won. */
        long next(RandomGenerator random, Crowd crowd) {
            return random.nextLong(minMs + crowd.jitterMs(), maxMs + 2 * crowd.jitterMs() + 1);
        }
    }

    public RecorderElection(EventLoop loop, KeyValue store, String key, String agent, Delay delay) {
        this.key = key;
        this.loop = loop;
        this.backoff = new Backoff(50, 5_000, loop.random());
        this.store = new TimedStore(loop, store);
        this.agent = agent;
        this.delay = delay;
        this.lease = new RenewedLease(loop, store, this::restart);
        this.mirror = KeyMirror.ofKeys(
                loop,
                store,
                List.of(key),
                (revision, changes) -> changes.forEach(change -> update(change.deleted() ? null : change.pair())),
                (revision, found) ->
                        update(found.isEmpty() ? null : found.get(0).pair()));
    }

    private record Duty(Consumer<Compare> start, Runnable stop) {}

    /** @param start gets a condition that is true while this agent is elected; may run again without {@code stop} */
    public void addDuty(Consumer<Compare> start, Runnable stop) {
        duties.add(new Duty(start, stop));
    }

    public void preferMembers(BooleanSupplier isMember, Supplier<Future<Boolean>> areAgents) {
        member = isMember;
        membersAreAgents = areAgents;
    }

    public boolean isElected() {
        return elected;
    }

    /** Whether the store has lately denied the permission to write the key. */
    public boolean isDenied() {
        return !mayWrite;
    }

    /** Reads the key, then watches it. */
    public void start() {
        mirror.start();
    }

    /** Gives up the key, then takes part in the next election. */
    public void restart() {
        if (!closed) {
            resign();
            start();
        }
    }

    /** Gives up the key, so that another agent can take over at once. */
    public Future<Void> close() {
        closed = true;
        mirror.close();
        loop.cancel(candidacyTimer);
        return resign();
    }

    private Future<Void> resign() {
        loop.cancel(termTimer);
        if (elected || standingIn) {
            elected = false;
            standingIn = false;
            duties.forEach(duty -> duty.stop().run());
        }
        return lease.revoke();
    }

    private void startLater(Throwable cause) {
        LOG.debug("cannot take {}: {}", key, cause.toString());
        boolean denied = cause instanceof KeyValueException refused && refused.isDenied();
        if (cause instanceof KeyValueException refused && refused.isFull() && member.getAsBoolean()) {
            standIn();
        }
        // Each attempt costs the store a lease, and thousands of agents may lack the permission.
        mayWrite = !denied;
        loop.after(denied ? DENIED_MS : backoff.nextDelayMs(), () -> {
            mayWrite = true;
            start();
        });
    }

    /** A full store elects no agent, but dead external instances have to be deleted. So each member does the duties meanwhile. */
    private void standIn() {
        if (!standingIn && !elected) {
            standingIn = true;
            duties.forEach(duty -> duty.start().accept(new Compare(key, 0)));
        }
    }

    /** Handles the current value of the key, null if it does not exist. */
    private void update(@Nullable Pair pair) {
        boolean own = pair != null && lease.isHeld() && pair.lease() == lease.id();
        if (!own && (elected || (standingIn && pair != null))) {
            resign();
        }
        loop.cancel(candidacyTimer);
        Crowd crowd = store.untimed().pacing().crowd();
        candidacyTimer = pair == null ? loop.after(delay.next(loop.random(), crowd), this::stand) : -1;
    }

    /** Whether this agent has no store while others have one. Those run all the time, and have to reach the external services. */
    private Future<Boolean> shouldYield() {
        return member.getAsBoolean() ? Future.succeededFuture(false) : loop.timed(membersAreAgents.get());
    }

    private void stand() {
        long candidacy = candidacyTimer;
        shouldYield().otherwise(true).onSuccess(yields -> {
            if (candidacy == candidacyTimer) {
                long windowMs = store.untimed().pacing().crowd().candidacyMs();
                long delayMs =
                        MEMBERS_FIRST_MS + (windowMs == 0 ? 0 : loop.random().nextLong(windowMs));
                candidacyTimer = loop.after(yields ? delayMs : 0, this::tryToWrite);
            }
        });
    }

    /** The terms of an agent without a store get longer, because the members may lack the permission to take over. */
    private void reviewTerm() {
        if (member.getAsBoolean()) {
            termMs = MEMBERS_FIRST_MS;
            termTimer = loop.after(termMs, this::reviewTerm);
            return;
        }
        long term = termTimer;
        shouldYield().onComplete(yields -> {
            if (!elected || term != termTimer) {
                return;
            }
            if (yields.failed()) {
                termTimer = loop.after(termMs, this::reviewTerm);
            } else if (yields.result()) {
                termMs = Math.min(4 * termMs, MAX_TERM_MS);
                restart();
            }
        });
    }

    private void tryToWrite() {
        if (closed || lease.isHeld() || !mayWrite) {
            return;
        }
        lease.grant(TTL_SECONDS)
                .compose(ignored -> store.txn(List.of(new Compare(key, 0)), List.of(new Put(key, agent, lease.id()))))
                .onComplete(result -> {
                    if (closed || result.failed() || !result.result().succeeded()) {
                        lease.revoke();
                        if (!closed && result.failed()) {
                            startLater(result.cause());
                        } else if (!closed) {
                            start();
                        }
                        return;
                    }
                    backoff.reset();
                    elected = true;
                    standingIn = false;
                    termTimer = loop.after(termMs, this::reviewTerm);
                    LOG.debug("elected for {}", key);
                    Compare held = new Compare(key, result.result().revision());
                    duties.forEach(duty -> duty.start().accept(held));
                });
    }
}
