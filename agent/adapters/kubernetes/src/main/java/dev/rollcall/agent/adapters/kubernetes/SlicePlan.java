package dev.rollcall.agent.adapters.kubernetes;

import dev.rollcall.agent.transport.net.ResolvedHosts;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The slices that a Service should have for the instances of its target. */
final class SlicePlan {
    /** The most that slices have on average. Kubernetes allows ten times as many. */
    private static final int SLICE_SIZE = 100;

    private final KubeService service;
    private final Map<Shape, Map<String, Slice.Member>> groups = new HashMap<>();
    private final List<String> problems = new ArrayList<>();

    /** What all endpoints of a slice have in common. */
    private record Shape(String family, List<Slice.Port> ports) {
        /** Part of the name of a slice, so it must not change between releases. */
        String text() {
            return ports.stream()
                    .map(port -> "/" + port.name() + "=" + port.number())
                    .collect(Collectors.joining("", family, ""));
        }
    }

    /**
     * @param portChosen whether the target names a port, which the instances of the view then have as their default
     * @param hosts returns the address of a host name, or null
     */
    SlicePlan(
            KubeService service, ServiceView view, boolean portChosen, Function<String, @Nullable InetAddress> hosts) {
        this.service = service;
        Set<String> ready = view.endpoints().stream().map(ServiceInstance::id).collect(Collectors.toSet());
        for (ServiceInstance one : view.instances()) {
            boolean named = ResolvedHosts.isName(one.address());
            InetAddress address = named ? hosts.apply(one.address()) : ResolvedHosts.literal(one.address());
            if (address == null) {
                problems.add(one.id() + " is left out: the sync cannot resolve " + one.address());
            } else if (!isRoutable(address)) {
                problems.add(
                        one.id() + " is left out: register it at an address that pods can reach, not " + one.address());
            } else {
                Status status = ready.contains(one.id())
                        ? Status.PASSING
                        : one.status() == Status.DRAINING ? Status.DRAINING : Status.CRITICAL;
                String hostname = named ? Labels.of(one.address()) : "";
                var member = new Slice.Member(NetUtil.toAddressString(address), status, one.zone(), "", "", hostname);
                add(one, member, portChosen);
            }
        }
    }

    /** Kubernetes refuses a whole slice for one special address, and the address of the Service itself would be a loop. */
    private boolean isRoutable(InetAddress address) {
        return !(address.isLoopbackAddress()
                || address.isAnyLocalAddress()
                || address.isLinkLocalAddress()
                || address.isMulticastAddress()
                || service.clusterIps().contains(NetUtil.toAddressString(address)));
    }

    private void add(ServiceInstance instance, Slice.Member member, boolean portChosen) {
        List<Slice.Port> ports = new ArrayList<>();
        for (Slice.Port port : service.ports()) {
            int number = instance.ports().getOrDefault(port.name(), 0);
            if (port.equals(service.defaultPort().orElseThrow()) && (portChosen || number == 0)) {
                number = instance.port() == 0 ? port.number() : instance.port();
            }
            if (number == 0) {
                problems.add(instance.id() + " has no port named '" + port.name()
                        + "': register it, or remove it from the Service");
            } else {
                ports.add(port.at(number));
            }
        }
        groups.computeIfAbsent(
                        new Shape(member.address().contains(":") ? "IPv6" : "IPv4", ports), shape -> new TreeMap<>())
                .merge(member.address(), member, (first, second) -> first.status() == Status.PASSING ? first : second);
    }

    /** Returns why an instance or a port is left out; empty if none is. */
    String problem() {
        String count = problems.size() == 1 ? "" : " (1 of " + problems.size() + " problems)";
        return problems.isEmpty() ? "" : problems.get(0) + count;
    }

    /** A hash chooses the slice of an endpoint, so that a change rewrites one slice, and all replicas agree. */
    List<Slice> slices(String manager) {
        List<Slice> slices = new ArrayList<>();
        groups.forEach((shape, members) -> {
            int count = Integer.highestOneBit(2 * ((members.size() - 1) / SLICE_SIZE) + 1);
            members.values().stream()
                    .collect(Collectors.groupingBy(
                            member -> Math.floorMod(member.address().hashCode(), count)))
                    .forEach((index, part) -> {
                        String identity = String.join(" ", manager, service.uid(), shape.text(), index.toString());
                        String name = Labels.ofInstance(service.name(), identity);
                        slices.add(new Slice(name, "", manager, shape.family(), shape.ports(), part, false));
                    });
        });
        return slices;
    }
}
