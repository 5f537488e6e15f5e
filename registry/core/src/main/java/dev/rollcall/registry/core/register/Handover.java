package dev.rollcall.registry.core.register;

import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the instances of this agent listed from an orderly stop until its next start. The public methods are thread-safe; the others
 * are confined to the loop.
 *
 * <p>An announcement grants a lease that is never renewed. The stop moves all keys to it instead of draining, and marks the records.
 * The next run continues with the statuses in marked records, moves the keys to its own leases, and then revokes that lease with
 * the instances that it no longer has.
 */
public final class Handover {
    public static final Duration DEFAULT_TIME = Duration.ofSeconds(60);

    private static final Logger LOG = LoggerFactory.getLogger(Handover.class);
    /** No agent checks the instances during this time. */
    private static final Duration MAX_TIME = Duration.ofHours(1);

    /** Longer than the 45 s for a stop and the 90 s for a start that systemd allows with the shipped unit. */
    private static final Duration RESTART_TIME = Duration.ofMinutes(3);

    /** A restart repeats a failed grant for this time, in which the agent can change to another voter. */
    private static final long GRANT_RETRIES_MS = 2_000;

    private static final long GRANT_PAUSE_MS = 200;
    private static final long CALL_TIMEOUT_MS = 5_000;
    private static final long TAKEOVER_POLL_MS = 500;

    private final EventLoop loop;
    private final OwnedInstance.Shared shared;
    private final Registrations registrations;
    private BooleanSupplier agentRecordWritten = () -> true;
    private @Nullable Lease inherited;
    private @Nullable Lease announced;
    private long endNanos;
    private boolean stopping;

    /** The lease of a handover, or 0 if the store has granted none, and its end in milliseconds since 1970. */
    record Lease(long id, long untilMs) {
        JsonObject encode() {
            return JsonObject.of("lease", Long.toHexString(id), "untilMs", untilMs);
        }

        static Lease decode(JsonReader json) {
            json.require("untilMs");
            return new Lease(Long.parseUnsignedLong(json.text("lease"), 16), json.longNumber("untilMs"));
        }
    }

    Handover(OwnedInstance.Shared shared, Registrations registrations) {
        this.loop = shared.loop();
        this.shared = shared;
        this.registrations = registrations;
    }

    /**
     * Makes a stop within this time a handover, and returns the end of the time. Replaces an earlier announcement. Fails if the store
     * grants no lease, because the stop could then not keep the instances.
     */
    public Future<Instant> announce(Duration time) {
        return loop.call(() -> {
            if (time.toSeconds() < 1 || time.compareTo(MAX_TIME) > 0) {
                throw new InvalidServiceException("the time of a handover has to be from 1s to 1h");
            }
            long untilMs = loop.currentTimeMillis() + time.toMillis();
            long untilNanos = loop.nanoTime() + time.toNanos();
            return loop.timed(shared.store().grant(time.plusMillis(999).toSeconds()))
                    .recover(cause -> Future.failedFuture(new RequestFailedException(
                            RequestFailedException.Kind.UNAVAILABLE,
                            "no handover is possible, because the store grants no lease (" + cause.getMessage()
                                    + "): see 'rollcall doctor'")))
                    .map(grant -> {
                        replace(new Lease(grant.leaseId(), untilMs));
                        endNanos = untilNanos;
                        LOG.info("handover: a stop within {} s leaves the instances listed", time.toSeconds());
                        return Instant.ofEpochMilli(untilMs);
                    });
        });
    }

    /**
     * Makes the stop that follows a handover. An announcement that is in effect keeps its time. If the store grants no lease, the
     * stop still drains nothing, and the instances stay for their TTL.
     */
    public Future<Void> announceRestart() {
        return loop.call(() -> isAnnounced() ? Future.succeededFuture() : announceRestart(loop.monotonicMs()));
    }

    private Future<Void> announceRestart(long sinceMs) {
        return announce(RESTART_TIME).<Void>mapEmpty().recover(cause -> {
            if (loop.monotonicMs() - sinceMs >= GRANT_RETRIES_MS) {
                return announceWithoutLease(cause);
            }
            return Future.<Void>future(due -> loop.after(GRANT_PAUSE_MS, due::complete))
                    .compose(due -> announceRestart(sinceMs));
        });
    }

    private Future<Void> announceWithoutLease(Throwable cause) {
        LOG.warn("the instances stay listed only for their TTL: {}", cause.getMessage());
        replace(new Lease(0, loop.currentTimeMillis() + RESTART_TIME.toMillis()));
        endNanos = loop.nanoTime() + RESTART_TIME.toNanos();
        return Future.succeededFuture();
    }

    /** Returns for how long a stop that begins now keeps the instances beyond their TTL. */
    public Future<Duration> remaining() {
        return loop.call(() -> Future.succeededFuture(
                isAnnounced() && Objects.requireNonNull(announced).id() != 0
                        ? Duration.ofNanos(endNanos - loop.nanoTime())
                        : Duration.ZERO));
    }

    private boolean isAnnounced() {
        return announced != null && loop.nanoTime() - endNanos < 0;
    }

    /** Withdraws the announcement, so that the next stop drains. */
    public Future<Void> cancel() {
        return loop.call(() -> {
            replace(null);
            return Future.succeededFuture();
        });
    }

    private void replace(@Nullable Lease next) {
        if (stopping) {
            throw new RequestFailedException(RequestFailedException.Kind.CONFLICT, "the agent is stopping already");
        }
        if (announced != null) {
            var unused = shared.store().revoke(announced.id());
        }
        announced = next;
    }

    /** Returns whether the stop that begins is a handover. The first call decides. */
    boolean beginStop() {
        if (!stopping && isAnnounced()) {
            shared.leases().handOver(Objects.requireNonNull(announced).id());
        }
        stopping = true;
        return inProgress().isPresent();
    }

    /** Returns what the next run has to know; empty unless the agent stops with a handover. */
    Optional<Lease> inProgress() {
        return shared.leases().isHandingOver() ? Optional.ofNullable(announced) : Optional.empty();
    }

    /** Moves the keys of all instances to the lease of the handover. */
    Future<?> moveInstances() {
        if (shared.leases().handoverLease() == 0) {
            return Future.succeededFuture();
        }
        Instant until = Instant.ofEpochMilli(inProgress().orElseThrow().untilMs());
        registrations.refreshStarted();
        Stream<Future<Long>> writes = registrations.all().stream().map(one -> one.awaitWritten(CALL_TIMEOUT_MS));
        return Future.join(writes.toList())
                .onSuccess(moved ->
                        LOG.info("handover: the instances stay listed until the next start, at most until {}", until))
                .onFailure(cause ->
                        LOG.warn("handover: some instances stay listed only for their TTL: {}", cause.getMessage()));
    }

    /** Sets whether this run has written its own {@link Presence}, without which the node would be failed for a moment. */
    void awaitAgentRecord(BooleanSupplier written) {
        agentRecordWritten = written;
    }

    /** Keeps the handover of the earlier run for {@link #complete}. */
    void restore(Lease earlier) {
        inherited = earlier;
    }

    /** Whether the earlier run has ended with a handover whose time has not passed. */
    boolean isInherited() {
        return inherited != null && loop.currentTimeMillis() <= inherited.untilMs();
    }

    /** Revokes the lease of the earlier run, once this one has taken over all that it keeps. */
    void complete() {
        Lease earlier = inherited;
        if (earlier == null || earlier.id() == 0 || stopping || !isInherited()) {
            return;
        }
        loop.after(TAKEOVER_POLL_MS, () -> {
            Stream<InstanceReconciler> all = registrations.all().stream().map(OwnedInstance::reconciler);
            if (agentRecordWritten.getAsBoolean() && all.noneMatch(one -> one.state() == RegistrationState.WAITING)) {
                loop.timed(shared.store().revoke(earlier.id())).onFailure(cause -> complete());
            } else {
                complete();
            }
        });
    }
}
