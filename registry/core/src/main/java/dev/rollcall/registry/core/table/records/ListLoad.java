package dev.rollcall.registry.core.table.records;

import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.core.table.records.RecordReader.InstanceName;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.model.SiteDirectory;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A list that is being read. It keeps no values, and shares unchanged instances with the current content, which stays as it is until
 * {@link StoredLists#replace}. Confined to the thread of that content.
 */
public final class ListLoad {
    /** A name, or {@link StoredLists#ALL}. */
    final String service;
    /** Whether it is read from one member, without a quorum. */
    final boolean stale;
    /** A list has a lower revision only if the store was restored. */
    final long knownRevision;

    final long knownGeneration;
    final Map<String, SortedMap<String, ServiceInstance>> listed = new TreeMap<>();
    final Map<String, Long> lastWrites = new HashMap<>();
    /** The listed instances that cannot expire. */
    final Set<ServiceInstance> lasting = Collections.newSetFromMap(new IdentityHashMap<>());
    /** The listed endpoints that the current content lacks, although their records are older. */
    final Set<ServiceInstance> reappeared =
            new TreeSet<>(Comparator.comparing(ServiceInstance::service).thenComparing(ServiceInstance::id));
    /** Services whose loss an operator has confirmed after the current content. */
    final List<String> confirmed = new ArrayList<>();

    final TableRules rules;
    TableSpace space = new TableSpace();
    SiteDirectory directory;

    private final StoredLists content;
    private long changedBytes;
    private volatile boolean cancelled;

    ListLoad(StoredLists content, String service, boolean stale) {
        this.content = content;
        this.service = service;
        this.stale = stale;
        this.knownRevision = content.revision();
        this.knownGeneration = content.generation();
        this.rules = new TableRules(content.maxBytes(), content.reader());
        this.directory = SiteDirectory.of(content.directory().configured());
    }

    /** Whether a record was left out. */
    boolean isIncomplete() {
        return !space.omissions().isEmpty();
    }

    /** Whether the list nearly fills the table. */
    boolean isFull() {
        return content.isNearLimit(space.bytes());
    }

    private void changed(long bytes) {
        changedBytes += bytes;
        content.loading(bytes);
    }

    /** Its instances no longer need memory beside the content. */
    void release() {
        changed(-changedBytes);
    }

    /** Releases the memory of a list that will not replace the content. Its further records are ignored. */
    void cancel() {
        cancelled = true;
        release();
        space = new TableSpace();
        listed.clear();
        lastWrites.clear();
        lasting.clear();
        reappeared.clear();
        confirmed.clear();
    }

    /** Thread-safe. */
    boolean isCancelled() {
        return cancelled;
    }

    public void add(Pair pair) {
        InstanceName name = InstanceName.of(pair.key());
        if (name == null) {
            directory = directory.with(pair.key(), pair.value());
        }
        if (cancelled
                || (!service.equals(StoredLists.ALL)
                        && (name == null || !name.service().equals(service)))) {
            return;
        }
        if (name == null) {
            String other = pair.key().substring(InstanceRecord.INSTANCES.length());
            if (pair.modRevision() > content.revision()) {
                confirmLoss(other);
            }
        } else if (ServiceRules.serviceOf(pair.key()) != null) {
            rules.put(name.service(), content.reader().decodeRules(name.service(), pair));
        } else if (add(content.reader().decode(pair), pair) || content.knows(name.service())) {
            lastWrites.merge(name.service(), pair.modRevision(), Math::max);
        }
    }

    /** Only services with records have to wait for the end of the list, which may remove those. */
    private void confirmLoss(String name) {
        if (content.knows(name)) {
            confirmed.add(name);
        } else {
            content.lossConfirmed(name);
        }
    }

    private boolean add(@Nullable ServiceInstance decoded, Pair pair) {
        if (decoded == null) {
            return false;
        }
        ServiceInstance known = content.equalTo(decoded);
        long size = known == null ? space.sizeOf(decoded) : 0;
        if (size > 0 && !fitsBesideContent(decoded.service(), size) && space.bytes() + size <= content.maxBytes()) {
            // It fits into the next list, when the current content is gone.
            space.omit(decoded, 0);
            return false;
        }
        ServiceInstance instance = known != null ? known : space.share(content.share(decoded));
        if (!space.add(instance, content.maxBytes(), this::lastOf, this::remove)) {
            return false;
        }
        changed(size);
        instancesOf(instance.service()).put(instance.id(), instance);
        if (!RecordReader.canExpire(pair)) {
            lasting.add(instance);
        } else if (pair.modRevision() <= knownRevision && instance.isEndpoint() && content.lacks(instance)) {
            reappeared.add(instance);
        }
        return true;
    }

    /** In a long list, large services leave the last eighth of the spare memory to the others. */
    private boolean fitsBesideContent(String name, long size) {
        long needed = size + changedBytes;
        long spare = content.spareBytes() + changedBytes;
        boolean takesReserve = needed > spare - spare / 8 && changedBytes > spare / 8;
        return needed <= spare
                && (!takesReserve || (space.shares().of(name) <= content.maxBytes() / 8 && !space.isLargest(name)));
    }

    private void remove(ServiceInstance displaced) {
        instancesOf(displaced.service()).remove(displaced.id());
        lasting.remove(displaced);
        reappeared.remove(displaced);
        changed(content.equalTo(displaced) == null ? -space.sizeOf(displaced) : 0);
    }

    private ServiceInstance lastOf(String name) {
        return Objects.requireNonNull(of(name).get(of(name).lastKey()));
    }

    private SortedMap<String, ServiceInstance> instancesOf(String name) {
        return listed.computeIfAbsent(name, ignored -> new TreeMap<>());
    }

    /** Returns the listed instances of a service, by id. */
    SortedMap<String, ServiceInstance> of(String name) {
        return listed.getOrDefault(name, Collections.emptySortedMap());
    }
}
