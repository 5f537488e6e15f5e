package dev.rollcall.agent.adapters.kubernetes;

import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.core.imports.Importer;
import dev.rollcall.registry.model.InstanceDetails;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.NamedPorts;
import dev.rollcall.registry.model.ServiceAttributes;
import dev.rollcall.registry.model.ServiceInstance;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A slice and the instances that it stands for.
 *
 * @param problem why some of its endpoints or ports are left out; empty if none is
 */
record SliceInstances(Slice slice, List<ServiceInstance> instances, String problem) {
    private static final String NAMESPACE = "kubernetes-namespace";
    private static final String SERVICE = "kubernetes-service";

    /** With it, a split tells pods from machines. */
    private static final String TAG = "kubernetes";

    private static final int MAX_ZONE_LENGTH = 512;

    static SliceInstances of(Slice slice, KubeService service, String cluster) {
        if (slice.omitted()) {
            return none(slice, "the sync has no room for the slice " + slice.name() + ": give it more memory");
        }
        if (!service.registers() || slice.members().isEmpty() || slice.manager().endsWith(Slice.MANAGER_SUFFIX)) {
            return none(slice, "");
        }
        JsonObject numbers = new JsonObject();
        slice.ports().stream()
                .sorted(Comparator.comparing(Slice.Port::name))
                .forEach(port -> numbers.put(port.name(), port.number()));
        String main = service.defaultPort()
                .or(() -> slice.ports().stream().findFirst())
                .map(Slice.Port::name)
                .orElse(null);
        if (main != null && !numbers.containsKey(main)) {
            String lack = "the endpoints of the slice " + slice.name() + " lack the port '" + main + "'";
            return none(slice, lack + ": correct its targetPort, or choose another with " + Annotations.PORT);
        }
        int port = main == null ? 0 : numbers.getInteger(main);
        numbers.remove("");
        Map<String, Integer> named = NamedPorts.usable(numbers);
        String problem = named.size() == numbers.size()
                ? ""
                : "some ports are left out: use at most 32, whose names begin with a letter";
        // A pod with two addresses is one instance.
        boolean secondary = service.families().indexOf(slice.family()) > 0;
        List<ServiceInstance> instances = new ArrayList<>();
        for (Slice.Member member : slice.members()) {
            try {
                if (!secondary || member.pod().isEmpty()) {
                    instances.add(instance(member, port, named, service, cluster));
                }
            } catch (InvalidServiceException invalid) {
                problem = member.address() + " is left out: " + invalid.getMessage();
            }
        }
        return new SliceInstances(slice, instances, problem);
    }

    /** Returns the {@link KubeService#key} that an instance comes from. */
    static String serviceOf(ServiceInstance instance) {
        return namespaceOf(instance) + "/" + instance.meta().get(SERVICE);
    }

    static String namespaceOf(ServiceInstance instance) {
        return instance.meta().getOrDefault(NAMESPACE, "");
    }

    private static SliceInstances none(Slice slice, String problem) {
        return new SliceInstances(slice, List.of(), problem);
    }

    private static ServiceInstance instance(
            Slice.Member member, int port, Map<String, Integer> ports, KubeService service, String cluster) {
        if (member.zone().length() > MAX_ZONE_LENGTH) {
            throw new InvalidServiceException("its zone has more than " + MAX_ZONE_LENGTH + " characters");
        }
        Annotations asked = service.asked();
        String label = asked.label();
        String id = Labels.ofInstance(
                member.pod().isEmpty() ? member.address() : member.pod(),
                cluster + "/" + service.namespace() + "/" + member.address() + "/" + port);
        ServiceAttributes names = ServiceAttributes.NONE.withNames(asked.name().equals(label) ? "" : asked.name(), "");
        String reason = switch (member.status()) {
            case DRAINING -> "terminating in Kubernetes";
            case CRITICAL -> "not ready in Kubernetes";
            default -> "";
        };
        InstanceDetails details = InstanceDetails.NONE
                .withAttributes(names.withPorts(ports).withWarmUp(asked.warmUp()))
                .withReason(reason);
        Map<String, String> meta = new TreeMap<>();
        meta.put(NAMESPACE, service.namespace());
        meta.put(SERVICE, service.name());
        meta.put("kubernetes-node", member.node());
        meta.values().remove("");
        Stream<String> tags = Stream.concat(Stream.of(TAG), asked.tags().stream());
        return Importer.builder(cluster, label, id, details)
                .address(member.address(), port)
                .status(member.status())
                .zone(member.zone())
                .tags(tags.distinct().toList())
                .meta(meta)
                .weight(asked.weight())
                .build();
    }
}
