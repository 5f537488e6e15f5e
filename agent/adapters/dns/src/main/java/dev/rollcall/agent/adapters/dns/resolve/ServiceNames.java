package dev.rollcall.agent.adapters.dns.resolve;

import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.SiteCopy;
import dev.rollcall.registry.model.Target;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Index of the DNS names of one service: its own name and those of its instances, tags, zones and ports. Lookup time does not
 * depend on the number of instances.
 */
final class ServiceNames {
    static final String PORT = "port";
    static final String TCP = "_tcp";

    private static final String ZONE = "zone";
    /** Memory of an instance in the index; a tag or a zone takes four times as much. */
    private static final int INDEX_BYTES = 64;
    /** Memory of the copy of an instance with another port or weight. */
    private static final int COPY_BYTES = 140;

    private final ServiceView whole;
    private final Target target;
    private final ServiceView view;
    private final ServiceNamesCache cache;
    private final EndpointGroup all;
    private final Map<Target, ServiceNames> subsets = new ConcurrentHashMap<>();
    private volatile @Nullable Parts parts;
    private volatile @Nullable Set<String> tagNames;
    private volatile @Nullable Endings endings;

    private record Parts(
            Map<String, ServiceInstance> instances,
            Map<String, EndpointGroup> tags,
            Map<String, EndpointGroup> zones,
            Set<String> ports) {}

    /** The ids, and the names of tags and zones. They are reversed, so that names with the same ending are neighbours. */
    private record Endings(NavigableSet<String> ids, NavigableSet<String> names) {}

    ServiceNames(ServiceView whole, Target target, ServiceNamesCache cache) {
        this.cache = cache;
        this.whole = whole;
        this.target = target;
        this.view = whole.select(target);
        this.all = newGroup(view);
    }

    private EndpointGroup newGroup(ServiceView some) {
        return cache.newGroup(
                some.endpoints(), new EndpointGroup.Service(view.rules().split(), this::isTag, some.whyEmpty()));
    }

    /** Whether an instance has this tag, or a check for it. The name of a tag never leads to an instance with that id. */
    boolean isTag(String name) {
        Set<String> known = tagNames;
        if (known == null) {
            known = Stream.concat(Stream.of(whole), whole.reserve().sites().stream())
                    .flatMap(site -> site.instances().stream())
                    .flatMap(one -> Stream.concat(one.tags().stream(), one.details().attributes().checkTags().stream()))
                    .filter(DnsRecord::isDomainName)
                    .map(DnsQuery::normalizedName)
                    .collect(Collectors.toSet());
            cache.built(2L * INDEX_BYTES * known.size());
            tagNames = known;
        }
        return known.contains(name);
    }

    /** Whether this index was built from the current state of the service. */
    @SuppressWarnings("ReferenceEquality") // unchanged views are identical objects; equals would compare all instances
    boolean isOf(ServiceView current) {
        return whole == current;
    }

    /** Returns the name of the service in the table. */
    String service() {
        return view.name();
    }

    /** Returns the endpoints for the labels before the name of the service; null if that name does not exist. */
    @Nullable
    EndpointGroup below(List<String> labels) {
        EndpointGroup plain = withoutPort(labels);
        if (plain != null || parts().ports().isEmpty()) {
            return plain;
        }
        String first = labels.get(0);
        String second = labels.size() > 1 ? labels.get(1) : "";
        if (second.equals(PORT) || (second.equals(TCP) && first.startsWith("_"))) {
            ServiceNames atPort = port(second.equals(PORT) ? first : first.substring(1));
            return atPort == null ? null : atPort.withoutPort(labels.subList(2, labels.size()));
        }
        boolean abovePorts =
                (first.equals(PORT) || first.equals(TCP)) && withoutPort(labels.subList(1, labels.size())) != null;
        return abovePorts ? new EndpointGroup(List.of(), cache.serviceSuffix) : null;
    }

    /** Returns the names of the instances at a named port; null if no instance in any status has it. */
    @Nullable
    ServiceNames port(String name) {
        return parts().ports().contains(name) ? subset(List.of(), name) : null;
    }

    private ServiceNames subset(List<String> tags, String port) {
        return subsets.computeIfAbsent(narrowed(tags, port), subset -> {
            ServiceNames names = new ServiceNames(whole, subset, cache);
            cache.built(ServiceNamesCache.SERVICE_BYTES
                    + (long) COPY_BYTES * (tags.size() + names.view.instances().size()));
            return names;
        });
    }

    private Target narrowed(List<String> tags, String port) {
        return new Target(
                view.name(), tags, List.of(), List.of(), port.isEmpty() ? target.port() : port, target.site());
    }

    /** Resolves the protocol of RFC 2782. Any other than TCP is a tag, as in Consul, or else a port. */
    @Nullable
    EndpointGroup protocol(String label) {
        EndpointGroup group = label.equals(TCP) ? all : tag(label.substring(1));
        return group != null ? group : below(List.of(label, TCP));
    }

    /** Whether the labels before the name of a service begin with a port. */
    static boolean namesPort(List<String> labels) {
        return labels.size() > 1 && (labels.get(1).equals(PORT) || labels.get(1).equals(TCP));
    }

    private @Nullable EndpointGroup withoutPort(List<String> labels) {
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
        String name = String.join(".", labels);
        if (isTag(name) || tag(name) != null) {
            return Objects.requireNonNullElseGet(tag(name), () -> newGroup(view.with(List.of())));
        }
        if (labels.size() <= Target.MAX_LEADING_TAGS && labels.stream().allMatch(this::isTag)) {
            return subset(labels.stream().map(DnsQuery::unescaped).toList(), "").all;
        }
        // An IP address within an instance id may be written with dots.
        String id = String.join("-", labels);
        EndpointGroup named = instance(parts().instances().containsKey(id) ? id : Labels.of(DnsQuery.unescaped(name)));
        return named == null && hasNamesBelow(id, name) ? new EndpointGroup(List.of(), cache.serviceSuffix) : named;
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
        ServiceInstance instance = parts().instances().get(id);
        if (instance == null) {
            return null;
        }
        return instance.isEndpoint()
                ? new EndpointGroup(List.of(instance), cache.serviceSuffix)
                : newGroup(view.with(List.of(instance)));
    }

    /** Returns the endpoints with a tag; null if no instance in any status has it. */
    private @Nullable EndpointGroup tag(String tag) {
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
        Map<String, ServiceInstance> instances = new HashMap<>();
        Map<String, List<ServiceInstance>> tags = new HashMap<>();
        Map<String, List<ServiceInstance>> zones = new HashMap<>();
        Set<String> ports = new HashSet<>();
        boolean failsOver = target.site().isEmpty() && !whole.failover().isEmpty();
        for (ServiceInstance instance : view.instances()) {
            ports.addAll(instance.ports().keySet());
            if (failsOver && !instance.site().isEmpty()) {
                continue; // its tags count only if the rule says so, and its own name is below its site
            }
            instances.put(instance.id(), instance);
            if (!instance.site().isEmpty()) {
                instances.putIfAbsent(SiteCopy.alias(instance), instance);
            }
            instance.tags().stream()
                    .filter(DnsRecord::isDomainName)
                    .map(DnsQuery::normalizedName)
                    .distinct()
                    .forEach(tag -> add(tags, tag, instance));
            add(zones, DnsQuery.normalizedName(instance.zone()), instance);
        }
        cache.built(INDEX_BYTES * (instances.size() + ports.size() + 4L * tags.size() + 4L * zones.size()));
        Map<String, EndpointGroup> byTag = groups(tags);
        for (String tag : failsOver ? whole.failover().keySet() : Set.<String>of()) {
            ServiceView tagged = whole.select(narrowed(List.of(tag), ""));
            if (tagged.exists() && DnsRecord.isDomainName(tag)) {
                byTag.put(DnsQuery.normalizedName(tag), newGroup(tagged));
            }
        }
        return new Parts(instances, byTag, groups(zones), ports);
    }

    private static void add(Map<String, List<ServiceInstance>> lists, String name, ServiceInstance instance) {
        lists.computeIfAbsent(name, missing -> new ArrayList<>()).add(instance);
    }

    private Map<String, EndpointGroup> groups(Map<String, List<ServiceInstance>> lists) {
        Map<String, EndpointGroup> groups = new HashMap<>();
        lists.forEach((name, list) -> {
            cache.built(view.rules().split().isEmpty() ? 0 : (long) COPY_BYTES * list.size());
            groups.put(name, newGroup(view.with(list)));
        });
        return groups;
    }
}
