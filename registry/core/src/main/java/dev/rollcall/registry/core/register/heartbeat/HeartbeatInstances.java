package dev.rollcall.registry.core.register.heartbeat;

import dev.rollcall.registry.core.liveness.Prober;
import dev.rollcall.registry.core.register.RequestFailedException;
import dev.rollcall.registry.core.register.RequestFailedException.Kind;
import dev.rollcall.registry.core.register.StoreWriter;
import dev.rollcall.registry.core.store.CompareAndRetry;
import dev.rollcall.registry.core.store.InstanceWrites;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Compare;
import dev.rollcall.registry.core.store.KeyValue.Op;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.core.store.KeyValueException;
import dev.rollcall.registry.core.store.mirror.TimedStore;
import dev.rollcall.registry.core.table.ReadBarrier;
import dev.rollcall.registry.core.table.records.RecordReader.InstanceName;
import dev.rollcall.registry.model.InstanceOverride;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.platform.heap.HeapShares;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Registers instances whose process sends heartbeats. Each has a lease of its own, and a heartbeat renews it, which is no write. All state
 * is in the record, so any agent serves any request, and the end of an agent ends no instance. {@link HeartbeatProcesses} notices a dead process
 * before its lease ends. Services and ids are labels. Thread-safe; futures complete on the caller's context.
 */
public final class HeartbeatInstances {

    /** Each adds two operations to the transactions of its instance. */
    public static final int MAX_ALIASES = 16;

    private static final Logger LOG = LoggerFactory.getLogger(HeartbeatInstances.class);
    private static final long TABLE_TIMEOUT_MS = 2_000;
    private static final int ATTEMPTS = 10;

    private final EventLoop loop;
    private final KeyValue store;
    private final TimedStore reader;
    private final ReadBarrier barrier;
    private final HeartbeatProcesses processes;

    /**
     * @param store writes as the user of the agent. A refused renewal ends its stream, so it should not be that of the agent's own leases
     * @param reader reads the records
     */
    public HeartbeatInstances(EventLoop loop, KeyValue store, KeyValue reader, ReadBarrier barrier, Prober prober) {
        this.loop = loop;
        this.store = store;
        this.reader = new TimedStore(loop, reader);
        this.barrier = barrier;
        this.processes =
                new HeartbeatProcesses(loop, prober, HeapShares.ofThisProcess().guardedPorts(), new Records());
    }

    /**
     * The key of an instance, as it was read.
     *
     * @param record null unless the instance exists and sends heartbeats
     * @param permitted the aliases that the request may add
     */
    private record Stored(
            String service,
            String id,
            @Nullable Pair pair,
            @Nullable HeartbeatRecord record,
            List<String> permitted) {

        Stored permitting(List<String> aliases) {
            return new Stored(service, id, pair, record, aliases);
        }

        List<String> aliases() {
            return record == null ? List.of() : record.aliases();
        }

        String key() {
            return InstanceRecord.instanceKey(service, id);
        }

        long lease() {
            return pair == null ? 0 : pair.lease();
        }

        long revision() {
            return pair == null ? 0 : pair.modRevision();
        }

        /** Returns the record of a request that only its process may make, or null if there is none. */
        @Nullable
        HeartbeatRecord own() {
            ServiceInstance other =
                    pair == null || record != null ? null : InstanceRecord.decodeOrNull(key(), pair.value());
            if (other != null) {
                throw new RequestFailedException(
                        Kind.CONFLICT,
                        service + "/" + id + " is registered by "
                                + other.agent().id() + " and sends no heartbeats: change it there,"
                                + " or use another id");
            }
            return record;
        }

        HeartbeatRecord required() {
            HeartbeatRecord found = own();
            if (found == null) {
                throw new RequestFailedException(
                        Kind.UNKNOWN, "there is no instance " + service + "/" + id + ": register it");
            }
            return found;
        }
    }

    /**
     * Registers an instance or replaces its definition, and completes when lookups at this agent show it. It counts as a heartbeat.
     *
     * @param aliases further names under which it is listed, with distinct labels
     * @param isOutdated whether the given instance is older than a stored one, which then stays
     */
    public Future<Void> register(
            ServiceInstance given,
            List<String> aliases,
            Predicate<ServiceInstance> isOutdated,
            StatusRule rule,
            Sender sender) {
        return update(given.service(), given.id(), read -> {
            HeartbeatRecord before = read.own();
            boolean outdated = before != null && isOutdated.test(before.reported());
            Stored stored = outdated ? read : read.permitting(aliases);
            HeartbeatRecord next = before != null && outdated
                    ? before.alive(now())
                    : registered(before, given, rule).withAliases(aliases);
            boolean sameTtl = before != null
                    && before.reported().ttlSeconds() == next.reported().ttlSeconds();
            return (sameTtl ? renew(stored) : Future.succeededFuture(false))
                    .compose(renewed -> renewed ? write(stored, next) : writeWithNewLease(stored, next))
                    .onSuccess(written -> processes.heardFrom(next.reported(), sender))
                    .compose(revision -> shown(stored, revision));
        });
    }

    private HeartbeatRecord registered(@Nullable HeartbeatRecord before, ServiceInstance given, StatusRule rule) {
        if (before == null) {
            StatusRule.Decision first = rule.decide(given, null, false);
            return new HeartbeatRecord(first.reported(), InstanceOverride.NONE, false, List.of()).with(first.change());
        }
        StatusRule.Decision next =
                rule.decide(given, before.reported(), before.alive(now()).isDrained());
        return before.registered(next.reported()).alive(now()).with(next.change());
    }

    private Future<Long> writeWithNewLease(Stored stored, HeartbeatRecord next) {
        String value = checked(stored, next, "");
        return loop.timed(store.grantForClient(next.reported().ttlSeconds()))
                .compose(grant -> put(stored, next, value, grant.leaseId(), this::txn)
                        .onFailure(cause -> release(grant.leaseId())))
                .recover(cause -> leaveIfFull(stored, next, cause));
    }

    /** A lease that cannot be revoked expires. */
    private void release(long lease) {
        store.revoke(lease).onFailure(cause -> LOG.debug("the lease {} is not revoked", lease, cause));
    }

    /**
     * Renews an instance. Returns false if it has to register again.
     *
     * @param isCurrent whether the stored definition is the one that the process has
     */
    public Future<Boolean> heartbeat(String service, String id, Predicate<ServiceInstance> isCurrent, Sender sender) {
        return update(service, id, stored -> {
            HeartbeatRecord record = stored.record();
            if (record == null) {
                return Future.succeededFuture(false);
            }
            return renew(stored).compose(renewed -> {
                if (!renewed || !isCurrent.test(record.reported())) {
                    return Future.succeededFuture(false);
                }
                processes.heardFrom(record.reported(), sender);
                return write(stored, record.alive(now())).map(true);
            });
        });
    }

    private Future<Boolean> renew(Stored stored) {
        return loop.timed(store.renew(stored.lease())).map(ttlSeconds -> ttlSeconds > 0);
    }

    /** Changes the definition of an instance. The function may run more than once. */
    public Future<Void> change(String service, String id, UnaryOperator<ServiceInstance> change) {
        return update(service, id, stored -> {
            HeartbeatRecord record = stored.required();
            return write(stored, record.registered(change.apply(record.reported())))
                    .compose(revision -> shown(stored, revision));
        });
    }

    /** Changes the status or the override of an instance, and returns the instance; empty if there is none that sends heartbeats. */
    public Future<Optional<ServiceInstance>> override(String service, String id, StatusRule rule, StoreWriter writer) {
        return updateOriginal(service, id, stored -> {
            HeartbeatRecord record = stored.record();
            if (record == null) {
                return Future.succeededFuture(Optional.empty());
            }
            StatusRule.Decision decision = rule.decide(record.reported(), record.reported(), record.isDrained());
            HeartbeatRecord next = record.with(decision);
            Future<Long> written = next.equals(record)
                    ? Future.succeededFuture(stored.revision())
                    : put(stored, next, checked(stored, next, decision.change().reason()), stored.lease(), writer);
            return written.compose(revision -> shown(stored, revision)).map(Optional.of(next.listed()));
        });
    }

    /** Whether an instance exists and sends heartbeats. */
    public Future<Boolean> has(String service, String id) {
        return updateOriginal(service, id, stored -> Future.succeededFuture(stored.record() != null));
    }

    /**
     * Deletes an instance, and completes when lookups at this agent show that.
     *
     * @param isMeant whether the request applies to the stored registration, which stays otherwise
     * @param user for the history; empty without authentication
     */
    public Future<Void> deregister(String service, String id, Predicate<ServiceInstance> isMeant, String user) {
        return updateOriginal(service, id, stored -> {
            HeartbeatRecord record = stored.required();
            if (!isMeant.test(record.reported())) {
                return Future.succeededFuture();
            }
            processes.forget(record.reported());
            return write(stored, record.deregistered(user))
                    .compose(drained -> delete(stored, drained).onSuccess(deleted -> release(stored.lease())))
                    .recover(cause -> isFull(cause) ? Future.succeededFuture(0L) : Future.failedFuture(cause))
                    .compose(revision -> shown(stored, revision));
        });
    }

    private final class Records implements HeartbeatProcesses.Records {
        @Override
        public Future<Long> silenceMs(InstanceName name) {
            return update(name.service(), name.id(), stored -> {
                long ttlSeconds = stored.required().reported().ttlSeconds();
                return loop.timed(reader.untimed().remainingSeconds(stored.lease()))
                        .map(left -> (ttlSeconds - left) * 1_000);
            });
        }

        @Override
        public Future<Boolean> setPortClosed(InstanceName name, Predicate<ServiceInstance> wasProbed) {
            return update(name.service(), name.id(), stored -> {
                HeartbeatRecord record = stored.record();
                return record == null || record.portClosed() || !wasProbed.test(record.reported())
                        ? Future.succeededFuture(false)
                        : write(stored, record.ended()).map(true);
            });
        }
    }

    private <T> Future<T> update(String service, String id, Function<Stored, Future<T>> attempt) {
        CompareAndRetry retry = new CompareAndRetry(
                ATTEMPTS,
                () -> new RequestFailedException(Kind.UNAVAILABLE, service + "/" + id + " keeps changing: try again"));
        return loop.call(() -> retry.run(() -> read(service, id).compose(attempt)));
    }

    /** Like {@link #update}. A request for the copy under an alias applies to its original. */
    private <T> Future<T> updateOriginal(String service, String id, Function<Stored, Future<T>> attempt) {
        return update(service, id, stored -> {
            InstanceName claimed = Aliases.originalOf(stored.pair());
            if (claimed == null) {
                return attempt.apply(stored);
            }
            return read(claimed.service(), claimed.id()).compose(original -> {
                HeartbeatRecord record = original.record();
                boolean confirms = record != null
                        && record.aliases().stream()
                                .anyMatch(alias ->
                                        Aliases.keyOf(record.reported(), alias).equals(stored.key()));
                return attempt.apply(confirms ? original : stored);
            });
        });
    }

    private Future<Stored> read(String service, String id) {
        return reader.find(InstanceRecord.instanceKey(service, id))
                .map(found -> new Stored(
                        service,
                        id,
                        found.orElse(null),
                        found.map(HeartbeatRecord::decode).orElse(null),
                        List.of()));
    }

    /** Writes a record under the lease that it has, unless it is unchanged. Returns its revision. */
    private Future<Long> write(Stored stored, HeartbeatRecord next) {
        return next.equals(stored.record())
                ? Future.succeededFuture(stored.revision())
                : put(stored, next, checked(stored, next, ""), stored.lease(), this::txn)
                        .recover(cause -> leaveIfFull(stored, next, cause));
    }

    /** Returns the value of a record, if its readers will accept it. */
    private static String checked(Stored stored, HeartbeatRecord record, String note) {
        String value = record.encode(note);
        InstanceRecord.decode(stored.key(), value);
        return value;
    }

    private Future<Long> put(Stored stored, HeartbeatRecord record, String value, long lease, StoreWriter writer) {
        ServiceInstance listed = record.listed();
        List<Op> writes = InstanceWrites.put(listed, value, lease);
        return Aliases.of(reader, listed, lease, stored.aliases(), record.aliases(), stored.permitted())
                .compose(copies -> commit(new Compare(stored.key(), stored.revision()), writes, copies, writer))
                .recover(cause -> cause instanceof KeyValueException refused && refused.isLeaseNotFound()
                        ? CompareAndRetry.conflict()
                        : Future.failedFuture(cause));
    }

    /** A full store accepts only deletions, so an instance that must get no traffic leaves it. Fails with the refusal. */
    private Future<Long> leaveIfFull(Stored stored, HeartbeatRecord next, Throwable cause) {
        boolean leaves =
                isFull(cause) && stored.record() != null && !next.listed().isEndpoint();
        if (!leaves) {
            return Future.failedFuture(cause);
        }
        return delete(stored, stored.revision()).compose(deleted -> {
            LOG.warn(
                    "{}/{}: deleted from the store, which has no space for its change; it can register when there is space",
                    stored.service(),
                    stored.id());
            return Future.failedFuture(cause);
        });
    }

    private static boolean isFull(Throwable cause) {
        return cause instanceof KeyValueException refused && refused.isFull();
    }

    private Future<Long> delete(Stored stored, long revision) {
        List<Op> writes = InstanceWrites.delete(stored.service(), stored.id());
        return Aliases.of(reader, stored.required().reported(), 0, stored.aliases(), List.of(), List.of())
                .compose(copies -> commit(new Compare(stored.key(), revision), writes, copies, this::txn));
    }

    private Future<Long> commit(Compare unchanged, List<Op> writes, Aliases.Writes copies, StoreWriter writer) {
        List<Compare> conditions = new ArrayList<>(copies.conditions());
        conditions.add(unchanged);
        List<Op> all =
                Stream.concat(writes.stream(), copies.operations().stream()).toList();
        return loop.timed(writer.write(conditions, all))
                .compose(result -> CompareAndRetry.ifWritten(result.succeeded(), result.revision()));
    }

    private Future<KeyValue.TxnResult> txn(List<Compare> conditions, List<Op> writes) {
        return store.txn(conditions, writes, List.of());
    }

    private Future<Void> shown(Stored stored, long revision) {
        return barrier.awaitRevision(stored.service(), revision, TABLE_TIMEOUT_MS)
                .otherwiseEmpty();
    }

    private Instant now() {
        return Instant.ofEpochMilli(loop.currentTimeMillis());
    }

    /** Returns the number of ports that this agent has reached, and keeps probing. */
    public int guardedPorts() {
        return processes.open();
    }

    /** Returns how often this agent has taken an instance out of traffic because its port had closed. */
    public long closedPorts() {
        return processes.ended();
    }

    /** Ends the probes. The instances stay. */
    public void close() {
        loop.run(processes::close);
    }
}
