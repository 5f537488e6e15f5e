package dev.rollcall.registry.local;

import dev.rollcall.registry.local.RequestFailedException.Kind;
import dev.rollcall.registry.loop.EventLoopExecutor;
import dev.rollcall.registry.model.Instance;
import dev.rollcall.registry.model.InstanceDetails;
import dev.rollcall.registry.model.InstanceOverride;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.InstanceUsers;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.port.KeyValue;
import dev.rollcall.registry.port.KeyValue.Compare;
import dev.rollcall.registry.port.KeyValue.Delete;
import dev.rollcall.registry.port.KeyValue.Get;
import dev.rollcall.registry.port.KeyValue.Op;
import dev.rollcall.registry.port.KeyValue.Pair;
import dev.rollcall.registry.port.KeyValue.Put;
import dev.rollcall.registry.table.EndpointTable;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Registers and deregisters services without an agent. A definition and its instance record change in one transaction, and have no
 * lease. {@link ExternalChecker} keeps the status current. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class ExternalServices {
    private static final long CALL_TIMEOUT_MS = 5_000;
    private static final long TABLE_TIMEOUT_MS = 2_000;
    private static final int ATTEMPTS = 10;

    private final EventLoopExecutor loop;
    private final KeyValue store;
    private final EndpointTable table;

    /** @param store reads definitions and records */
    public ExternalServices(EventLoopExecutor loop, KeyValue store, EndpointTable table) {
        this.loop = loop;
        this.store = store;
        this.table = table;
    }

    /** What a list says about a definition, which can be large. */
    public record Entry(String service, String id, String address, int port, String node) {}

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
        Instance instance() {
            try {
                return record == null ? null : InstanceRecord.decode(record.key(), record.value());
            } catch (InvalidServiceException unreadable) {
                return null;
            }
        }
    }

    /** Returns the valid definitions that match, up to {@link ExternalService#MAX}. */
    public Future<List<Entry>> list(Predicate<ExternalService> wanted) {
        return list("", wanted);
    }

    /** Returns the definitions with an id, in all services. */
    public Future<List<Entry>> withId(String id) {
        return list("/" + id, one -> true);
    }

    private Future<List<Entry>> list(String keySuffix, Predicate<ExternalService> wanted) {
        List<Entry> found = new ArrayList<>();
        return scan(keySuffix, one -> {
                    if (found.size() < ExternalService.MAX && wanted.test(one)) {
                        ServiceDefinition definition = one.definition();
                        found.add(new Entry(
                                one.service(),
                                one.id(),
                                String.valueOf(definition.address()),
                                definition.port(),
                                one.node()));
                    }
                })
                .map(found);
    }

    /** Returns one of the definitions of a node. */
    public Future<Optional<ExternalService>> anyOfNode(String node) {
        List<ExternalService> found = new ArrayList<>();
        return scan("", one -> {
                    if (found.isEmpty() && one.node().equals(node)) {
                        found.add(one);
                    }
                })
                .map(scanned -> found.stream().findFirst());
    }

    private Future<KeyValue.Scan> scan(String keySuffix, Consumer<ExternalService> valid) {
        return loop.call(() -> loop.withTimeout(CALL_TIMEOUT_MS, store.scan(ExternalService.PREFIX, false, page -> {
            for (Pair pair : page) {
                ExternalService one = pair.key().endsWith(keySuffix) ? decodeOrNull(pair) : null;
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
    public Future<Instance> register(
            String service,
            String id,
            Function<@Nullable ExternalService, ExternalService> define,
            StoreWriter writer) {
        return loop.call(() -> register(service, id, define, writer, ATTEMPTS));
    }

    /** Like {@link #register}, for a definition that exists. */
    public Future<Instance> change(Entry entry, UnaryOperator<ExternalService> change, StoreWriter writer) {
        return register(
                entry.service(),
                entry.id(),
                earlier -> {
                    if (earlier == null) {
                        throw new RequestFailedException(
                                Kind.UNAVAILABLE,
                                entry.service() + "/" + entry.id() + " has just been deregistered: try again");
                    }
                    return change.apply(earlier);
                },
                writer);
    }

    private Future<Instance> register(
            String service,
            String id,
            Function<@Nullable ExternalService, ExternalService> define,
            StoreWriter writer,
            int attempts) {
        return read(service, id, attempts).compose(stored -> {
            Instance earlier = stored.instance();
            requireExternal(earlier);
            ExternalService external = define.apply(decodeOrNull(stored.definition()));
            String value = external.encode();
            if (earlier != null
                    && stored.definition() != null
                    && stored.definition().value().equals(value)) {
                return Future.succeededFuture(earlier);
            }
            Instance instance = external.instanceAfter(earlier);
            List<Op> writes = writesOf(instance);
            writes.add(new Put(ExternalService.key(service, id), value, 0));
            return (stored.definition() == null ? requireRoom() : Future.<Void>succeededFuture())
                    .compose(room -> write(stored, writes, writer))
                    .compose(result -> result.succeeded()
                            ? shown(service, result.revision()).map(instance)
                            : register(service, id, define, writer, attempts - 1));
        });
    }

    private static void requireExternal(@Nullable Instance stored) {
        if (stored != null && !stored.details().external()) {
            throw new RequestFailedException(
                    Kind.CONFLICT,
                    stored.service() + "/" + stored.id() + " is not external: the agent "
                            + stored.agent().id()
                            + " has registered it. Use another id, drain it, or deregister it at that agent");
        }
    }

    private Future<Void> requireRoom() {
        KeyValue.Range all = new KeyValue.Range(
                ExternalService.PREFIX, ExternalService.PREFIX + Character.MAX_VALUE, 1, true, 0, false);
        return loop.withTimeout(CALL_TIMEOUT_MS, store.sample(all, 0))
                .compose(
                        sample -> sample.keys() < ExternalService.MAX
                                ? Future.succeededFuture()
                                : Future.failedFuture(
                                        new InvalidServiceException(
                                                "there are " + ExternalService.MAX
                                                        + " external instances already: deregister some, or register the service with an agent")));
    }

    private static List<Op> writesOf(Instance instance) {
        String endpoint = InstanceRecord.endpointKey(instance.service(), instance.id());
        return new ArrayList<>(List.of(
                new Put(
                        InstanceRecord.instanceKey(instance.service(), instance.id()),
                        InstanceRecord.encode(instance).encode(),
                        0),
                instance.isEndpoint() && instance.port() != 0
                        ? new Put(
                                endpoint,
                                InstanceRecord.encodeEndpoint(instance).encode(),
                                0)
                        : new Delete(endpoint)));
    }

    /**
     * Deletes a definition and its instance, and completes when lookups at this agent show that.
     *
     * @param user for the history; empty without authentication
     */
    public Future<Void> deregister(String service, String id, String user, StoreWriter writer) {
        return loop.call(() -> deregister(service, id, user, writer, ATTEMPTS));
    }

    private Future<Void> deregister(String service, String id, String user, StoreWriter writer, int attempts) {
        return read(service, id, attempts).compose(stored -> {
            if (stored.definition() == null) {
                requireExternal(stored.instance());
                if (stored.instance() == null) {
                    throw new RequestFailedException(
                            Kind.UNKNOWN,
                            "there is no external instance " + service + "/" + id
                                    + ": 'rollcall instances' lists the ids");
                }
            }
            List<Op> writes = drain(stored.instance(), user);
            writes.add(new Delete(ExternalService.key(service, id)));
            return write(stored, writes, writer)
                    .compose(result -> result.succeeded()
                            ? removeRecord(service, id, writer, ATTEMPTS)
                            : deregister(service, id, user, writer, attempts - 1));
        });
    }

    /** An instance that vanishes while it has traffic counts as lost, in the history and for the protection of its service. */
    private static List<Op> drain(@Nullable Instance instance, String user) {
        if (instance == null || !instance.details().external()) {
            return new ArrayList<>();
        }
        InstanceDetails details = instance.details();
        return writesOf(instance.withStatus(Status.DRAINING)
                .withDetails(new InstanceDetails(
                        "deregistration requested",
                        details.checks(),
                        details.consul(),
                        details.agentAddress(),
                        InstanceUsers.of(details.users().registration(), user),
                        InstanceOverride.NONE,
                        true,
                        details.node())));
    }

    /** Returns the external instances that this agent's table holds. */
    Stream<Instance> listed() {
        return table.snapshot().services().stream()
                .flatMap(view -> view.instances().stream())
                .filter(instance -> instance.details().external());
    }

    /** Deletes an external instance that has no definition. */
    Future<Void> removeRecord(String service, String id, StoreWriter writer) {
        return loop.call(() -> removeRecord(service, id, writer, ATTEMPTS));
    }

    private Future<Void> removeRecord(String service, String id, StoreWriter writer, int attempts) {
        return read(service, id, attempts).compose(stored -> {
            Instance instance = stored.instance();
            if (stored.definition() != null
                    || instance == null
                    || !instance.details().external()) {
                return Future.succeededFuture();
            }
            boolean drained = instance.status() == Status.DRAINING;
            List<Op> writes =
                    drained ? List.of(new Delete(InstanceRecord.instanceKey(service, id))) : drain(instance, "");
            return write(stored, writes, writer)
                    .compose(result -> drained && result.succeeded()
                            ? shown(service, result.revision())
                            : removeRecord(service, id, writer, attempts - 1));
        });
    }

    private Future<Stored> read(String service, String id, int attempts) {
        if (attempts == 0) {
            return Future.failedFuture(
                    new RequestFailedException(Kind.UNAVAILABLE, service + "/" + id + " keeps changing: try again"));
        }
        String definition = ExternalService.key(service, id);
        String record = InstanceRecord.instanceKey(service, id);
        return loop.withTimeout(
                        CALL_TIMEOUT_MS, store.txn(List.of(), List.of(new Get(definition), new Get(record)), List.of()))
                .map(read -> new Stored(
                        service,
                        id,
                        InstanceKeys.find(read.found(), definition),
                        InstanceKeys.find(read.found(), record)));
    }

    private Future<KeyValue.TxnResult> write(Stored stored, List<Op> writes, StoreWriter writer) {
        return loop.withTimeout(CALL_TIMEOUT_MS, writer.write(stored.unchanged(), writes));
    }

    private Future<Void> shown(String service, long revision) {
        return table.awaitRevision(service, revision, TABLE_TIMEOUT_MS).otherwiseEmpty();
    }
}
