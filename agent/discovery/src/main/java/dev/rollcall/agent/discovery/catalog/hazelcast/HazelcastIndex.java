package dev.rollcall.agent.discovery.catalog.hazelcast;

import com.hazelcast.config.Config;
import com.hazelcast.config.InMemoryFormat;
import com.hazelcast.config.IndexConfig;
import com.hazelcast.config.IndexType;
import com.hazelcast.config.MapConfig;
import com.hazelcast.config.SerializerConfig;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.map.IMap;
import com.hazelcast.nio.ObjectDataInput;
import com.hazelcast.nio.ObjectDataOutput;
import com.hazelcast.nio.serialization.StreamSerializer;
import dev.rollcall.agent.discovery.catalog.IndexedInstance;
import dev.rollcall.agent.discovery.catalog.InstanceIndex;
import dev.rollcall.agent.discovery.catalog.filter.Expression;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.core.table.TableSnapshot;
import dev.rollcall.registry.model.ServiceInstance;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Copy of the endpoint table in an indexed Hazelcast map. {@link #update} compares the instance lists of services by
 * reference, because they are immutable and unchanged lists are the same object.
 */
public final class HazelcastIndex implements InstanceIndex {
    private static final String MAP = "instances";
    private static final List<String> HASHED =
            List.of("service", "ids[any]", "address", "status", "zone", "tags[any]", "meta[any]");
    private static final int BATCH = 200;
    private static final AtomicInteger STARTED = new AtomicInteger();

    private final HazelcastInstance hazelcast;
    private final IMap<String, IndexedInstance> map;
    private final Map<String, IndexedInstance> entries = new ConcurrentHashMap<>();
    /** Indexed instances of each service. */
    private final Map<String, List<ServiceInstance>> indexed = new HashMap<>();

    private @Nullable TableSnapshot currentSnapshot;

    /** Starts Hazelcast with an empty map. */
    public static HazelcastIndex start() {
        return new HazelcastIndex();
    }

    private HazelcastIndex() {
        Config config = new Config();
        // Store references, because serialized copies would double the memory.
        config.getSerializationConfig()
                .addSerializerConfig(new SerializerConfig()
                        .setTypeClass(IndexedInstance.class)
                        .setImplementation(new ByReference(entries)));
        config.setProperty("hazelcast.index.copy.behavior", "NEVER");
        MapConfig map = config.getMapConfig(MAP)
                .setInMemoryFormat(InMemoryFormat.OBJECT)
                .setBackupCount(0)
                .setStatisticsEnabled(false);
        // No BITMAP index: in measurements it made compound queries 8 to 24 times slower.
        HASHED.forEach(attribute -> map.addIndexConfig(new IndexConfig(IndexType.HASH, attribute)));
        map.addIndexConfig(new IndexConfig(IndexType.SORTED, "port"));
        this.hazelcast = EmbeddedHazelcast.start(config, "catalog-" + STARTED.incrementAndGet());
        this.map = hazelcast.getMap(MAP);
    }

    @Override
    public int size() {
        return entries.size();
    }

    @Override
    public boolean isUpToDate(TableSnapshot snapshot) {
        return snapshot == currentSnapshot;
    }

    @Override
    @SuppressWarnings("ReferenceEquality")
    public boolean update(TableSnapshot snapshot, int limit) {
        if (isUpToDate(snapshot)) {
            return true;
        }
        int changes = 0;
        Map<String, IndexedInstance> batch = new HashMap<>();
        Set<String> removedServices = new HashSet<>(indexed.keySet());
        for (ServiceView view : snapshot.services()) {
            removedServices.remove(view.name());
            if (indexed.get(view.name()) != view.instances()) {
                if (changes >= limit) {
                    write(batch);
                    return false;
                }
                changes += replace(view.name(), view.instances(), batch);
            }
        }
        for (String service : removedServices) {
            changes += replace(service, List.of(), batch);
            indexed.remove(service);
        }
        write(batch);
        currentSnapshot = snapshot;
        return true;
    }

    @Override
    public void clear() {
        currentSnapshot = null;
        indexed.clear();
        map.clear();
        entries.clear();
    }

    private int replace(String service, List<ServiceInstance> instances, Map<String, IndexedInstance> batch) {
        int changes = 0;
        Map<String, ServiceInstance> before = new HashMap<>();
        indexed.getOrDefault(service, List.of()).forEach(instance -> before.put(instance.id(), instance));
        for (ServiceInstance instance : instances) {
            if (!instance.equals(before.remove(instance.id()))) {
                batch.put(IndexedInstance.key(instance), new IndexedInstance(instance));
                changes++;
            }
            if (batch.size() >= BATCH) {
                write(batch);
            }
        }
        for (ServiceInstance instance : before.values()) {
            String key = IndexedInstance.key(instance);
            map.delete(key);
            entries.remove(key);
            changes++;
        }
        indexed.put(service, instances);
        return changes;
    }

    private void write(Map<String, IndexedInstance> batch) {
        entries.putAll(batch);
        map.setAll(batch);
        batch.clear();
    }

    @Override
    public @Nullable Expression<ServiceInstance> indexed(Expression<ServiceInstance> filter) {
        return IndexPredicates.indexed(filter);
    }

    @Override
    public List<ServiceInstance> find(Expression<ServiceInstance> expression) {
        return map.localKeySet(IndexPredicates.predicate(expression)).stream()
                .map(entries::get)
                .filter(Objects::nonNull)
                .map(IndexedInstance::instance)
                .toList();
    }

    /** Terminates Hazelcast without a graceful shutdown, because there is no data to save. */
    @Override
    public void close() {
        hazelcast.getLifecycleService().terminate();
    }

    /** Serializes only the key of a value. */
    private record ByReference(Map<String, IndexedInstance> entries) implements StreamSerializer<IndexedInstance> {
        @Override
        public int getTypeId() {
            return 1;
        }

        @Override
        public void write(ObjectDataOutput out, IndexedInstance entry) throws IOException {
            out.writeString(IndexedInstance.key(entry.instance()));
        }

        @Override
        public IndexedInstance read(ObjectDataInput in) throws IOException {
            String key = in.readString();
            IndexedInstance entry = key == null ? null : entries.get(key);
            if (entry == null) {
                throw new IOException("no entry " + key);
            }
            return entry;
        }
    }
}
