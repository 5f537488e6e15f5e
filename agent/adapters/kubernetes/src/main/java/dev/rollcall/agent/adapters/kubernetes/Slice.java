package dev.rollcall.agent.adapters.kubernetes;

import dev.rollcall.registry.model.Status;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.OwnerReference;
import io.fabric8.kubernetes.api.model.ServicePort;
import io.fabric8.kubernetes.api.model.discovery.v1.Endpoint;
import io.fabric8.kubernetes.api.model.discovery.v1.EndpointBuilder;
import io.fabric8.kubernetes.api.model.discovery.v1.EndpointConditions;
import io.fabric8.kubernetes.api.model.discovery.v1.EndpointPort;
import io.fabric8.kubernetes.api.model.discovery.v1.EndpointSlice;
import io.fabric8.kubernetes.api.model.discovery.v1.EndpointSliceBuilder;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What the sync needs of an EndpointSlice. Texts that Kubernetes leaves out are empty.
 *
 * @param version its resource version
 * @param family {@code IPv4}, {@code IPv6} or {@code FQDN}
 * @param omitted whether its members are left out, because the sync has reached its limit
 */
record Slice(
        String name,
        String version,
        String manager,
        String family,
        List<Port> ports,
        List<Member> members,
        boolean omitted) {
    static final String SERVICE_LABEL = "kubernetes.io/service-name";
    static final String MANAGER_SUFFIX = ".rollcall.dev";

    private static final String MANAGER_LABEL = "endpointslice.kubernetes.io/managed-by";

    record Port(
            String name,
            int number,
            String protocol,
            @Nullable String appProtocol) {
        static Port of(ServicePort port) {
            var targetPort = port.getTargetPort();
            Integer target = targetPort == null ? port.getPort() : targetPort.getIntVal();
            return new Port(
                    text(port.getName()), target == null ? 0 : target, text(port.getProtocol()), port.getAppProtocol());
        }

        Port at(int other) {
            return new Port(name, other, protocol, appProtocol);
        }
    }

    /** @param hostname in a slice of the sync, the label of the host name that has this address */
    record Member(String address, Status status, String zone, String pod, String node, String hostname) {
        /** Each pod is ready if its Service publishes all addresses, so {@code serving} decides. An unknown readiness counts as ready. */
        static Member of(Endpoint endpoint) {
            EndpointConditions conditions =
                    Objects.requireNonNullElseGet(endpoint.getConditions(), EndpointConditions::new);
            Boolean serving = conditions.getServing() == null ? conditions.getReady() : conditions.getServing();
            Status status = Boolean.TRUE.equals(conditions.getTerminating())
                    ? Status.DRAINING
                    : Boolean.FALSE.equals(serving) ? Status.CRITICAL : Status.PASSING;
            var target = endpoint.getTargetRef();
            String pod = target == null ? "" : text(target.getName());
            String address = endpoint.getAddresses().get(0);
            String node = text(endpoint.getNodeName());
            return new Member(address, status, text(endpoint.getZone()), pod, node, text(endpoint.getHostname()));
        }

        /** A drained instance is not serving, because kube-proxy would use it as a last resort. */
        Endpoint encode() {
            boolean ready = status == Status.PASSING;
            return new EndpointBuilder()
                    .withAddresses(address)
                    .withNewConditions(ready, ready, status == Status.DRAINING)
                    .withZone(zone.isEmpty() ? null : zone)
                    .withHostname(hostname.isEmpty() ? null : hostname)
                    .build();
        }
    }

    /** A new slice has null in place of its lists. */
    static Slice of(EndpointSlice slice) {
        ObjectMeta meta = slice.getMetadata();
        List<Port> ports = Stream.ofNullable(slice.getPorts())
                .flatMap(List::stream)
                .filter(port -> port.getPort() != null)
                .map(port ->
                        new Port(text(port.getName()), port.getPort(), text(port.getProtocol()), port.getAppProtocol()))
                .toList();
        List<Member> members = Stream.ofNullable(slice.getEndpoints())
                .flatMap(List::stream)
                .map(Member::of)
                .toList();
        String manager = text(meta.getLabels().get(MANAGER_LABEL));
        String family = slice.getAddressType();
        return new Slice(meta.getName(), meta.getResourceVersion(), manager, family, ports, members, false);
    }

    Slice omit() {
        return new Slice(name, version, manager, family, List.of(), List.of(), true);
    }

    /** Kubernetes does not limit a zone or the name in a reference, so long texts count as further endpoints. */
    long size() {
        var sizes = members.stream().mapToLong(one -> 1 + (one.zone.length() + one.pod.length()) / 512);
        return 1 + ports.size() / 8 + sizes.sum();
    }

    /** @param stored the slice that this one replaces; null for none */
    EndpointSlice encode(KubeService service, @Nullable Slice stored) {
        ObjectMeta meta = new ObjectMetaBuilder()
                .withNamespace(service.namespace())
                .withName(name)
                .withResourceVersion(stored == null ? null : stored.version)
                .withLabels(Map.of(SERVICE_LABEL, service.name(), MANAGER_LABEL, manager))
                .withOwnerReferences(new OwnerReference("v1", null, true, "Service", service.name(), service.uid()))
                .build();
        return new EndpointSliceBuilder()
                .withMetadata(meta)
                .withAddressType(family)
                .withPorts(ports.stream()
                        .map(port -> new EndpointPort(port.appProtocol, port.name, port.number, port.protocol))
                        .toList())
                .withEndpoints(members.stream().map(Member::encode).toList())
                .build();
    }

    private static String text(@Nullable String given) {
        return given == null ? "" : given;
    }
}
