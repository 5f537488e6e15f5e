package dev.rollcall.agent.http.consul;

import dev.rollcall.registry.model.Instance;
import dev.rollcall.registry.table.ServiceView;
import dev.rollcall.registry.table.TableSnapshot;
import java.lang.ref.WeakReference;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The content of {@code /v1/catalog/services}: the tags of each service. Its index increases only if names or tags
 * change, so that changes of health do not wake the clients that watch it. Thread-safe.
 */
final class ServiceTags {
    private Map<String, Service> services = Map.of();
    /** Weak, like the views, so that instances that the table has dropped are not kept until the next request. */
    private WeakReference<TableSnapshot> seen = new WeakReference<>(null);

    private Content content = new Content(0, Collections.emptySortedMap());

    /**
     * @param index table index of the last change
     * @param tags tags by service name; immutable
     */
    record Content(long index, SortedMap<String, SortedSet<String>> tags) {}

    /** The names and tags of one state of a service. Its instances can have names that differ in case. */
    private record Service(WeakReference<ServiceView> view, Map<String, SortedSet<String>> tags) {
        static Service of(ServiceView view) {
            Map<String, SortedSet<String>> tags = new HashMap<>();
            for (Instance instance : view.instances()) {
                String name = Attributes.parse(instance.details().consul()).text(Attributes.NAME, instance.service());
                tags.computeIfAbsent(name, ignored -> new TreeSet<>()).addAll(instance.tags());
            }
            return new Service(new WeakReference<>(view), tags);
        }
    }

    /** Returns the content for a snapshot. */
    synchronized Content of(TableSnapshot snapshot) {
        if (seen.refersTo(snapshot)) {
            return content;
        }
        Map<String, Service> current = new HashMap<>();
        SortedMap<String, SortedSet<String>> tags = new TreeMap<>();
        for (ServiceView view : snapshot.services()) {
            Service known = services.get(view.name());
            Service service = known != null && known.view().refersTo(view) ? known : Service.of(view);
            current.put(view.name(), service);
            tags.putAll(service.tags());
        }
        services = current;
        seen = new WeakReference<>(snapshot);
        if (!tags.equals(content.tags()) || snapshot.index() < content.index()) {
            content = new Content(snapshot.index(), tags);
        }
        return content;
    }
}
