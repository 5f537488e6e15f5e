package dev.rollcall.registry.core.register.external;

import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.core.register.ExternalService;
import dev.rollcall.registry.core.register.InstanceRequests;
import dev.rollcall.registry.core.register.RequestFailedException;
import dev.rollcall.registry.core.register.RequestFailedException.Kind;
import dev.rollcall.registry.core.register.StoreWriter;
import dev.rollcall.registry.core.store.CompareAndRetry;
import dev.rollcall.registry.core.store.InstanceWrites;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Compare;
import dev.rollcall.registry.core.store.KeyValue.Delete;
import dev.rollcall.registry.core.store.KeyValue.Op;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.core.store.KeyValue.Put;
import dev.rollcall.registry.core.store.KeyValueException;
import dev.rollcall.registry.core.store.mirror.TimedStore;
import dev.rollcall.registry.core.table.AllServices;
import dev.rollcall.registry.core.table.ReadBarrier;
import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.CheckSummary;
import dev.rollcall.registry.model.CheckTags;
import dev.rollcall.registry.model.InstanceDetails;
import dev.rollcall.registry.model.InstanceOverride;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.InstanceUsers;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.KeyBudget;
import dev.rollcall.registry.model.ServiceAttributes;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Registers and deregisters services without an agent. A definition and its instance record change in one transaction, and have no
 * lease. {@link ExternalChecker} keeps the status current. Thread-safe.
 */
public final class ExternalServices {
    /** Has the limit in bytes of the agent that checks, while the definitions are large enough for it to matter. */
    static final String LIMIT_KEY = "rollcall/external-limit";

    /** The reason in the record of an instance that no agent checks. */
    static final String UNCHECKED = "not checked: its definition is invalid or exceeds the limits of external services";

    private static final long TABLE_TIMEOUT_MS = 2_000;
    private static final int ATTEMPTS = 10;

    private final EventLoop loop;
    private final TimedStore store;
    private final AllServices table;
    private final ReadBarrier barrier;

    /** @param store reads definitions and records */
    public ExternalServices(EventLoop loop, KeyValue store, AllServices table, ReadBarrier barrier) {
        this.loop = loop;
        this.store = new TimedStore(loop, store);
        this.table = table;
        this.barrier = barrier;
    }

    /** What a list says about a definition, which can be large. */
    public record Entry(String service, String id, String address, int port, String node, ServiceAttributes names) {
        static Entry of(ExternalService one) {
            ServiceDefinition given = one.definition();
            ServiceAttributes all = given.attributes();
            ServiceAttributes names = ServiceAttributes.NONE.withNames(all.name(), all.id());
            return new Entry(one.service(), one.id(), String.valueOf(given.address()), given.port(), one.node(), names);
        }
    }

    /** The keys of one instance, as they were read together. */
    private record Stored(
            String service,
            String id,
            @Nullable Pair definition,
            @Nullable Pair record) {
        List<Compare> unchanged() {
            return List.of(
                    new Compare(ExternalService.key(service, id), definition == null ? 0 : definition.modRevision()),
                    new Compare(InstanceRecord.instanceKey(service, id), record == null ? 0 : record.modRevision()));
        }

        /** A record that cannot be decoded counts as absent. */
        @Nullable
        ServiceInstance instance() {
            return record == null ? null : InstanceRecord.decodeOrNull(record.key(), record.value());
        }
    }

    /** Returns the valid definitions that match, up to twice {@link ExternalService#MAX}, because some may be unchecked. */
    public Future<List<Entry>> matching(Predicate<ExternalService> wanted) {
        return list(ExternalService.PREFIX, key -> true, wanted);
    }

    /** Like {@link #matching}, without reading the definitions of other services. */
    public Future<List<Entry>> ofService(String label) {
        return list(ExternalService.PREFIX + label + "/", key -> true, one -> true);
    }

    /** Returns the definitions with a registered id on a node, in all services. Upper and lower case are the same. */
    public Future<List<Entry>> havingId(String node, String id) {
        // The hash at the end of a label depends on the spelling of the node.
        String stem = "/" + Labels.ofInstance(id, node).replaceFirst("[^-]+$", "");
        String own = "/" + Labels.of(id);
        return list(
                ExternalService.PREFIX,
                key -> key.contains(stem) || key.endsWith(own),
                one -> one.isOn(node) && one.definition().registeredId().equalsIgnoreCase(id));
    }

    private Future<List<Entry>> list(String prefix, Predicate<String> keys, Predicate<ExternalService> wanted) {
        Map<String, Entry> found = new TreeMap<>();
        KeyBudget budget = new KeyBudget(Long.MAX_VALUE, 2 * ExternalService.MAX);
        return scan(prefix, keys, one -> {
                    if (wanted.test(one)) {
                        found.put(one.key(), Entry.of(one));
                        budget.put(one.key(), 0).forEach(found::remove);
                    }
                })
                .map(scanned -> List.copyOf(found.values()));
    }

    /** Whether there is any definition. */
    public Future<Boolean> exist() {
        return loop.call(() -> count(ExternalService.PREFIX).map(keys -> keys > 0));
    }

    Future<Long> count(String prefix) {
        KeyValue.Range all = new KeyValue.Range(prefix, prefix + Character.MAX_VALUE, 1, true, 0, false);
        return loop.timed(store.untimed().sample(all, 0)).map(KeyValue.Sample::keys);
    }

    /** Returns a definition, if there is a valid one. */
    public Future<Optional<ExternalService>> find(String service, String id) {
        return loop.call(() -> read(service, id).map(stored -> Optional.ofNullable(decodeOrNull(stored.definition()))));
    }

    /** Reads the definitions of some entries in one request. Those that have been deleted since are left out. */
    public Future<List<ExternalService>> definitions(List<Entry> entries) {
        String[] keys = entries.stream()
                .map(one -> ExternalService.key(one.service(), one.id()))
                .toArray(String[]::new);
        return loop.call(() -> store.get(keys)
                .map(read -> read.found().stream()
                        .flatMap(pair -> Stream.ofNullable(decodeOrNull(pair)))
                        .toList()));
    }

    /** Passes on the valid definitions below a prefix. Only those with a matching key are decoded. */
    public Future<KeyValue.Scan> scan(String prefix, Predicate<String> keys, Consumer<ExternalService> valid) {
        return loop.call(() -> loop.timed(store.untimed().scan(prefix, false, page -> {
            for (Pair pair : page) {
                ExternalService one = keys.test(pair.key()) ? decodeOrNull(pair) : null;
                if (one != null) {
                    valid.accept(one);
                }
            }
        })));
    }

    private static @Nullable ExternalService decodeOrNull(@Nullable Pair pair) {
        try {
            return pair == null ? null : ExternalService.decode(pair);
        } catch (InvalidServiceException loggedByTheChecker) {
            return null;
        }
    }

    /**
     * Registers an instance or replaces its definition, and completes when lookups at this agent show it.
     *
     * @param define gets the current definition, or null; may run more than once
     */
    public Future<ServiceInstance> register(
            String service,
            String id,
            Function<@Nullable ExternalService, ExternalService> define,
            StoreWriter writer) {
        return update(service, id, stored -> register(stored, define, writer));
    }

    /** Like {@link #register}, for a definition that exists. */
    public Future<ServiceInstance> change(
            String service, String id, UnaryOperator<ExternalService> change, StoreWriter writer) {
        Function<@Nullable ExternalService, ExternalService> define = earlier -> {
            if (earlier == null) {
                throw new RequestFailedException(
                        Kind.UNAVAILABLE, service + "/" + id + " has just been deregistered: try again");
            }
            return change.apply(earlier);
        };
        return register(service, id, define, writer);
    }

    private Future<ServiceInstance> register(
            Stored stored, Function<@Nullable ExternalService, ExternalService> define, StoreWriter writer) {
        ServiceInstance earlier = stored.instance();
        requireExternal(earlier);
        Pair defined = stored.definition();
        ExternalService before = decodeOrNull(defined);
        ExternalService external = define.apply(before);
        String value = external.encode();
        if (earlier != null && defined != null && defined.value().equals(value)) {
            return Future.succeededFuture(earlier);
        }
        ServiceInstance instance = external.instanceAfter(earlier);
        List<Op> writes = writesOf(stored, instance);
        writes.add(new Put(ExternalService.key(stored.service(), stored.id()), value, 0));
        // A change that ends the traffic is never refused.
        boolean grows = before == null || (instance.isEndpoint() && external.heapBytes() > before.heapBytes());
        return (grows ? requireRoom(external) : Future.<Void>succeededFuture())
                .compose(room -> write(stored, writes, writer))
                .compose(revision -> shown(stored.service(), revision))
                .map(instance);
    }

    private static void requireExternal(@Nullable ServiceInstance stored) {
        if (stored != null && !stored.details().external()) {
            String agent = stored.agent().id();
            String problem = stored.details().imported()
                    ? " is imported from " + agent + ": change it there"
                    : " is not external: the agent " + agent
                            + " has registered it. Use another id, drain it, or deregister it at that agent";
            throw new RequestFailedException(Kind.CONFLICT, stored.service() + "/" + stored.id() + problem);
        }
    }

    /** Reads all definitions only if a limit is near. */
    private Future<Void> requireRoom(ExternalService added) {
        Future<Long> limit = store.find(LIMIT_KEY)
                .map(found -> found.map(Pair::value).map(Long::parseLong).orElse(Long.MAX_VALUE))
                .map(bytes -> Math.max(0, bytes))
                .otherwise(Long.MAX_VALUE);
        return count(ExternalService.PREFIX)
                .compose(keys -> limit.compose(maxBytes -> keys < ExternalService.MAX && maxBytes == Long.MAX_VALUE
                        ? Future.succeededFuture()
                        : requireShare(added, maxBytes)));
    }

    /** Fails if the checker would leave out this definition, rather than one of a larger service. */
    private Future<Void> requireShare(ExternalService added, long maxBytes) {
        KeyBudget budget = new KeyBudget(maxBytes, ExternalService.MAX);
        String key = added.key();
        return scan(ExternalService.PREFIX, all -> true, one -> budget.put(one.key(), one.heapBytes()))
                .map(scanned -> {
                    if (budget.put(key, added.heapBytes()).contains(key)) {
                        throw new InvalidServiceException((budget.bytes() + added.heapBytes() > maxBytes
                                        ? "the external services would exceed the " + maxBytes
                                                + " bytes of the agent that checks them: use fewer tags and checks, give the voters more memory,"
                                        : "there are " + ExternalService.MAX + " external instances already:")
                                + " deregister some, or register the service with an agent");
                    }
                    return null;
                });
    }

    private static List<Op> writesOf(Stored stored, ServiceInstance instance) {
        String record = InstanceRecord.encode(instance).encode();
        if (stored.record() != null) {
            record = InstanceRequests.keepRequest(stored.record().value(), record);
        }
        return new ArrayList<>(InstanceWrites.put(instance, record, 0));
    }

    /**
     * Deletes a definition and its instance, and completes when lookups at this agent show that.
     *
     * @param user for the history; empty without authentication
     */
    public Future<Void> deregister(String service, String id, String user, StoreWriter writer) {
        return deregister(service, id, user, any -> true, writer);
    }

    /** @param isDue gets the current definition, or null, and decides whether anything is deleted; may run more than once */
    public Future<Void> deregister(
            String service, String id, String user, Predicate<@Nullable ExternalService> isDue, StoreWriter writer) {
        return update(service, id, stored -> {
            if (!isDue.test(decodeOrNull(stored.definition()))) {
                return Future.succeededFuture();
            }
            if (stored.definition() == null) {
                requireExternal(stored.instance());
                if (stored.instance() == null) {
                    String unknown = "there is no external instance " + service + "/" + id;
                    throw new RequestFailedException(Kind.UNKNOWN, unknown + ": 'rollcall instances' lists the ids");
                }
            }
            List<Op> writes = drain(stored, user);
            writes.add(new Delete(ExternalService.key(service, id)));
            return writeOrDelete(stored, writes, writer).compose(revision -> removeRecord(service, id, writer));
        });
    }

    /** An instance that vanishes while it has traffic counts as lost, in the history and for the protection of its service. */
    private static List<Op> drain(Stored stored, String user) {
        ServiceInstance instance = stored.instance();
        if (instance == null || !instance.details().external()) {
            return new ArrayList<>();
        }
        InstanceUsers users = InstanceUsers.of(instance.details().users().registration(), user);
        InstanceDetails details = instance.details().withUsers(users).withOverride(InstanceOverride.NONE);
        ServiceInstance draining = instance.withStatus(Status.DRAINING);
        return writesOf(stored, draining.withDetails(details.withReason("deregistration requested")));
    }

    /** Returns the external instances that this agent's table holds. */
    Stream<ServiceInstance> listed() {
        return table.snapshot().services().stream()
                .flatMap(view -> view.instances().stream())
                .filter(instance -> instance.details().external());
    }

    /**
     * Handles an instance that the checker does not hold: deletes it if it has no definition, and otherwise marks it as unchecked.
     *
     * @param seenRevision a definition after it is left alone, because the checker has yet to receive it
     */
    Future<Void> abandon(String service, String id, long seenRevision, StoreWriter writer) {
        return update(service, id, stored -> {
            if (stored.definition() == null) {
                return removeRecord(service, id, writer);
            }
            ServiceInstance instance = stored.instance();
            if (stored.definition().modRevision() > seenRevision
                    || instance == null
                    || !instance.details().external()
                    || instance.equals(unchecked(instance))) {
                return Future.succeededFuture();
            }
            return write(stored, writesOf(stored, unchecked(instance)), writer).mapEmpty();
        });
    }

    /** Probes that have passed become warnings. The traffic stays, because nothing shows that the instance is dead. */
    private static ServiceInstance unchecked(ServiceInstance instance) {
        InstanceDetails details = instance.details();
        List<CheckSummary> checks = details.checks().stream()
                .map(check -> check.status() == Status.PASSING && !check.type().equals(CheckAction.Type.TTL.text())
                        ? new CheckSummary(check.id(), check.name(), check.type(), Status.WARNING, "")
                        : check)
                .toList();
        boolean doubted = instance.status() == Status.PASSING && !checks.equals(details.checks());
        return CheckTags.without(instance)
                .withStatus(doubted ? Status.WARNING : instance.status())
                .withDetails(details.withReason(UNCHECKED).withChecks(checks));
    }

    private Future<Void> removeRecord(String service, String id, StoreWriter writer) {
        return update(service, id, stored -> {
            ServiceInstance instance = stored.instance();
            if (stored.definition() != null
                    || instance == null
                    || !instance.details().external()) {
                return Future.succeededFuture();
            }
            boolean drained = instance.status() == Status.DRAINING;
            List<Op> writes =
                    drained ? List.of(new Delete(InstanceRecord.instanceKey(service, id))) : drain(stored, "");
            return writeOrDelete(stored, writes, writer)
                    .compose(revision -> drained ? shown(service, revision) : CompareAndRetry.conflict());
        });
    }

    private <T> Future<T> update(String service, String id, Function<Stored, Future<T>> attempt) {
        return loop.call(
                () -> retry(service + "/" + id).run(() -> read(service, id).compose(attempt)));
    }

    static CompareAndRetry retry(String what) {
        return new CompareAndRetry(
                ATTEMPTS, () -> new RequestFailedException(Kind.UNAVAILABLE, what + " keeps changing: try again"));
    }

    private Future<Stored> read(String service, String id) {
        String definition = ExternalService.key(service, id);
        String record = InstanceRecord.instanceKey(service, id);
        return store.get(definition, record).map(read -> {
            Map<String, Pair> found = read.found().stream().collect(Collectors.toMap(Pair::key, pair -> pair));
            return new Stored(service, id, found.get(definition), found.get(record));
        });
    }

    /** Returns the revision of the write. */
    private Future<Long> write(Stored stored, List<Op> writes, StoreWriter writer) {
        return loop.timed(writer.write(stored.unchanged(), writes))
                .compose(result -> CompareAndRetry.ifWritten(result.succeeded(), result.revision()));
    }

    /** A full store accepts only deletions, so an instance leaves it without its last status. */
    private Future<Long> writeOrDelete(Stored stored, List<Op> writes, StoreWriter writer) {
        List<Op> deletions = writes.stream()
                .map(op -> op instanceof Put put ? new Delete(put.key()) : op)
                .toList();
        return write(stored, writes, writer)
                .recover(cause -> cause instanceof KeyValueException refused && refused.isFull()
                        ? write(stored, deletions, writer)
                        : Future.failedFuture(cause));
    }

    private Future<Void> shown(String service, long revision) {
        return barrier.awaitRevision(service, revision, TABLE_TIMEOUT_MS).otherwiseEmpty();
    }
}
