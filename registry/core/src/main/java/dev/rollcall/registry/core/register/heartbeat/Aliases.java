package dev.rollcall.registry.core.register.heartbeat;

import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.core.register.RequestFailedException;
import dev.rollcall.registry.core.register.RequestFailedException.Kind;
import dev.rollcall.registry.core.store.InstanceWrites;
import dev.rollcall.registry.core.store.KeyValue.Compare;
import dev.rollcall.registry.core.store.KeyValue.Op;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.core.store.mirror.TimedStore;
import dev.rollcall.registry.core.table.records.RecordReader.InstanceName;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.JsonInput;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.registry.model.ServiceAttributes;
import dev.rollcall.registry.model.ServiceInstance;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Lists an instance that sends heartbeats under further names. Each name has a copy of its record, which shares its lease and changes in
 * the same transaction.
 *
 * <p>The owner of either service can write any record. So a copy and its original count only if each names the other, and only a
 * registration that was permitted for a name creates a copy.
 */
final class Aliases {
    private static final String FIELD = "aliasOf";

    /** A part of a transaction. */
    record Writes(List<Compare> conditions, List<Op> operations) {}

    private Aliases() {}

    /** Returns the original that a record claims to be a copy of; null for none. */
    static @Nullable InstanceName originalOf(@Nullable Pair pair) {
        if (pair == null || !pair.value().contains(FIELD)) {
            return null;
        }
        try {
            String name = new JsonReader(JsonInput.object("it", pair.value())).text(FIELD);
            return InstanceName.of(InstanceRecord.INSTANCES + name);
        } catch (InvalidServiceException foreign) {
            return null;
        }
    }

    static String keyOf(ServiceInstance original, String alias) {
        return InstanceRecord.instanceKey(Labels.of(alias), idOf(original));
    }

    /** Instances of several services can share an alias and an id. */
    private static String idOf(ServiceInstance original) {
        return Labels.ofInstance(original.registeredId(), original.service());
    }

    /**
     * Returns what a change of an original does to its copies.
     *
     * @param kept the aliases after the change; the others of {@code earlier} end
     * @param permitted those for which a copy may be created
     */
    static Future<Writes> of(
            TimedStore store,
            ServiceInstance original,
            long lease,
            List<String> earlier,
            List<String> kept,
            List<String> permitted) {
        Map<String, String> names = new TreeMap<>();
        Stream.concat(earlier.stream(), kept.stream()).forEach(alias -> names.put(keyOf(original, alias), alias));
        if (names.isEmpty()) {
            return Future.succeededFuture(new Writes(List.of(), List.of()));
        }
        return store.get(names.keySet().toArray(String[]::new)).map(read -> {
            Map<String, Pair> found = read.found().stream().collect(Collectors.toMap(Pair::key, pair -> pair));
            Writes writes = new Writes(new ArrayList<>(), new ArrayList<>());
            names.forEach((key, alias) -> {
                Pair pair = found.get(key);
                boolean isCopy = new InstanceName(original.service(), original.id()).equals(originalOf(pair));
                if (!isCopy && !permitted.contains(alias)) {
                    return;
                }
                if (!isCopy && pair != null) {
                    throw new RequestFailedException(
                            Kind.CONFLICT, key + " belongs to another instance: use another id");
                }
                writes.conditions().add(new Compare(key, pair == null ? 0 : pair.modRevision()));
                writes.operations()
                        .addAll(
                                kept.contains(alias)
                                        ? put(original, alias, lease)
                                        : InstanceWrites.delete(Labels.of(alias), idOf(original)));
            });
            return writes;
        });
    }

    private static List<Op> put(ServiceInstance original, String alias, long lease) {
        String service = Labels.of(alias);
        ServiceAttributes names =
                original.details().attributes().withNames(alias.equals(service) ? "" : alias, original.registeredId());
        ServiceInstance copy = original.toBuilder(service, idOf(original))
                .details(original.details().withAttributes(names))
                .build();
        String record = InstanceRecord.encode(copy)
                .put(FIELD, original.service() + "/" + original.id())
                .encode();
        return InstanceWrites.put(copy, record, lease);
    }
}
