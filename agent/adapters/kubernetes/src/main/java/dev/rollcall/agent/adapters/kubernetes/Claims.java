package dev.rollcall.agent.adapters.kubernetes;

import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The Services that ask for one name. It belongs to one namespace, which can share it. It does not pass to another namespace that
 * has been waiting for it, because staging would then get the traffic while production is installed again.
 */
final class Claims {
    /** For an endpoint in two slices, the first of these applies. A pod never stops terminating. */
    private static final List<Status> PRECEDENCE = List.of(Status.DRAINING, Status.PASSING, Status.CRITICAL);

    private final Map<String, Watched> services = new TreeMap<>();

    /** The namespaces that have the name, its holder first; empty until {@link #decide} has run. */
    private List<String> admitted = List.of();

    void put(Watched watched) {
        services.put(watched.service().key(), watched);
    }

    void remove(String key) {
        services.remove(key);
    }

    List<KubeService> services() {
        return services.values().stream().map(Watched::service).toList();
    }

    /**
     * Decides which namespaces have the name. Returns what has to be remembered; nothing if only its holder asks for it.
     *
     * @param note an earlier result; null for none
     */
    @Nullable
    String decide(@Nullable String note, Stream<ServiceInstance> stored) {
        List<String> asking = services().stream()
                .sorted(Comparator.comparing(KubeService::created))
                .map(KubeService::namespace)
                .distinct()
                .toList();
        if (note != null) {
            admitted = List.of(note.split(",", -1));
        } else if (asking.size() == 1 || admitted.isEmpty()) {
            admitted = List.of(stored.map(SliceInstances::namespaceOf)
                    .filter(asking::contains)
                    .findFirst()
                    .orElse(asking.get(0)));
        }
        admitted.stream().filter(asking::contains).findFirst().ifPresent(holder -> {
            Stream<String> invited = services().stream()
                    .filter(service -> service.namespace().equals(holder))
                    .flatMap(service -> service.asked().sharedWith().stream());
            admitted = Stream.concat(Stream.of(holder), invited).distinct().toList();
        });
        return asking.equals(admitted.subList(0, 1)) ? null : String.join(",", admitted);
    }

    Collection<ServiceInstance> instances() {
        Map<String, ServiceInstance> byId = new HashMap<>();
        BinaryOperator<ServiceInstance> first =
                BinaryOperator.minBy(Comparator.comparing(one -> PRECEDENCE.indexOf(one.status())));
        services.values().stream()
                .filter(watched -> admitted.contains(watched.service().namespace()))
                .flatMap(watched -> watched.slices().values().stream())
                .forEach(slice -> slice.instances().forEach(one -> byId.merge(one.id(), one, first)));
        return byId.values();
    }

    /** Returns why a Service does not have the name; empty if it has. */
    String refusal(KubeService service) {
        return admitted.isEmpty() || admitted.contains(service.namespace())
                ? ""
                : "the name " + service.asked().name() + " belongs to the namespace " + admitted.get(0)
                        + ": choose another in " + Annotations.REGISTER + ", or add " + service.namespace() + " to "
                        + Annotations.SHARED_WITH + " there";
    }
}
