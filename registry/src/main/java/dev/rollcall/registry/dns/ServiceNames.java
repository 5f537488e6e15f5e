package dev.rollcall.registry.dns;

import dev.rollcall.net.text.Labels;
import dev.rollcall.registry.model.Instance;
import dev.rollcall.registry.table.ServiceView;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.LongConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Index of the DNS names of one service: its own name and those of its instances, tags and zones. Lookup time does not
 * depend on the number of instances.
 */
final class ServiceNames {
    private static final String ZONE = "zone";
    /** Memory of an instance in the index; a tag or a zone takes four times as much. */
    private static final int INDEX_BYTES = 64;

    private final ServiceView view;
    private final String serviceSuffix;
    private final DnsBalance balance;
    private final LongConsumer cached;
    private final EndpointGroup all;
    private volatile @Nullable Parts parts;
    private volatile @Nullable Endings endings;

    private record Parts(
            Map<String, Instance> instances, Map<String, EndpointGroup> tags, Map<String, EndpointGroup> zones) {}

    /** The ids, and the names of tags and zones. They are reversed, so that names with the same ending are neighbours. */
    private record Endings(NavigableSet<String> ids, NavigableSet<String> names) {}

    /**
     * @param serviceSuffix suffix of service names, for example {@code service.rollcall.}
     * @param cached receives the memory of the records and indexes that are kept
     */
    ServiceNames(ServiceView view, String serviceSuffix, DnsBalance balance, LongConsumer cached) {
        this.balance = balance;
        this.cached = cached;
        this.view = view;
        this.serviceSuffix = serviceSuffix;
        this.all = new EndpointGroup(view.endpoints(), serviceSuffix, balance, cached);
    }

    /** Whether this index was built from the current state of the service. */
    @SuppressWarnings("ReferenceEquality") // unchanged views are identical objects; equals would compare all instances
    boolean isOf(ServiceView current) {
        return view == current;
    }

    /** Returns the name of the service in the table. */
    String service() {
        return view.name();
    }

    /** Returns the endpoints for the labels before the name of the service; null if that name does not exist. */
    @Nullable
    EndpointGroup below(List<String> labels) {
        if (labels.isEmpty()) {
            return all;
        }
        int last = labels.size() - 1;
        EndpointGroup zone = last > 0 && labels.get(last).equals(ZONE)
                ? parts().zones().get(String.join(".", labels.subList(0, last)))
                : null;
        if (zone != null) {
            return zone;
        }
        // An IP address within an instance id may be written with dots.
        String id = String.join("-", labels);
        EndpointGroup instance = instance(id);
        if (instance != null) {
            return instance;
        }
        String name = String.join(".", labels);
        EndpointGroup named = tag(name) != null ? tag(name) : instance(Labels.of(DnsQuery.unescaped(name)));
        return named == null && hasNamesBelow(id, name) ? new EndpointGroup(List.of(), serviceSuffix) : named;
    }

    /** Whether a name is an empty non-terminal (RFC 8020), such as {@code 2} for the tag {@code v1.2}. */
    private boolean hasNamesBelow(String id, String name) {
        Endings known = endings;
        if (known == null) {
            Stream<String> zones = parts().zones().keySet().stream().map(zone -> zone + "." + ZONE);
            Stream<String> names = Stream.concat(parts().tags().keySet().stream(), zones);
            known = new Endings(reversed(parts().instances().keySet().stream()), reversed(names));
            endings = known;
        }
        return hasEnding(known.ids(), "-" + id) || hasEnding(known.names(), "." + name);
    }

    private static boolean hasEnding(NavigableSet<String> reversedNames, String ending) {
        String prefix = reversed(ending);
        String next = reversedNames.ceiling(prefix);
        return next != null && next.startsWith(prefix);
    }

    private static NavigableSet<String> reversed(Stream<String> texts) {
        return new TreeSet<>(texts.map(ServiceNames::reversed).toList());
    }

    private static String reversed(String text) {
        return new StringBuilder(text).reverse().toString();
    }

    /**
     * Returns the instance as a group, which is empty if the instance may not receive traffic; null if the id is
     * unknown.
     */
    private @Nullable EndpointGroup instance(String id) {
        Instance instance = parts().instances().get(id);
        return instance == null
                ? null
                : new EndpointGroup(instance.isEndpoint() ? List.of(instance) : List.of(), serviceSuffix);
    }

    /** Returns the endpoints with a tag; null if no instance in any status has it. */
    @Nullable
    EndpointGroup tag(String tag) {
        return parts().tags().get(tag);
    }

    private Parts parts() {
        Parts known = parts;
        if (known == null) {
            known = index();
            parts = known;
        }
        return known;
    }

    private Parts index() {
        Map<String, Instance> instances = new HashMap<>();
        Map<String, List<Instance>> tags = new HashMap<>();
        Map<String, List<Instance>> zones = new HashMap<>();
        for (Instance instance : view.instances()) {
            instances.put(instance.id(), instance);
            instance.tags().stream().filter(DnsRecord::isDomainName).forEach(tag -> add(tags, tag, instance));
            add(zones, instance.zone(), instance);
        }
        cached.accept(INDEX_BYTES * (instances.size() + 4L * tags.size() + 4L * zones.size()));
        return new Parts(instances, groups(tags), groups(zones));
    }

    private static void add(Map<String, List<Instance>> lists, String name, Instance instance) {
        List<Instance> list = lists.computeIfAbsent(DnsQuery.normalizedName(name), missing -> new ArrayList<>());
        if (instance.isEndpoint()) {
            list.add(instance);
        }
    }

    private Map<String, EndpointGroup> groups(Map<String, List<Instance>> lists) {
        Map<String, EndpointGroup> groups = new HashMap<>();
        lists.forEach((name, list) -> groups.put(name, new EndpointGroup(list, serviceSuffix, balance, cached)));
        return groups;
    }
}
