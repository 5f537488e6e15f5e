package dev.rollcall.agent.adapters.xds;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.adapters.xds.XdsProto.ClusterLoadAssignment;
import dev.rollcall.agent.adapters.xds.XdsProto.LbEndpoint;
import dev.rollcall.agent.adapters.xds.XdsProto.Locality;
import dev.rollcall.agent.adapters.xds.XdsProto.LocalityEndpoints;
import dev.rollcall.agent.adapters.xds.XdsProto.Weight;
import dev.rollcall.agent.transport.net.ResolvedHosts;
import dev.rollcall.client.balance.TrafficShares;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.model.Resilience;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Split;
import dev.rollcall.registry.model.WarmUp;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Turns the endpoints of a service into an assignment that Envoy and every gRPC library accept.
 *
 * <p>Envoy obeys the weights of endpoints, gRPC only those of localities. So each site, zone and weight is a locality, which weighs as
 * much as its endpoints together. The priorities are, without gaps: the endpoints in use, those that the client's zone does not
 * need, and the standby.
 */
final class Assignments {
    private static final int HEALTHY = 1;

    /** Clients reject weights whose sum exceeds 32 bits. Rounding up needs a margin. */
    private static final long MAX_TOTAL = 1L << 30;

    /** A priority keeps all of its requests while a tenth of its endpoints work. */
    private static final int OVERPROVISIONING_PERCENT = 1_000;

    private Assignments() {}

    /**
     * What a client learns of an instance.
     *
     * @param address an IP address in its shortest notation
     * @param site empty for this site
     * @param weight at least 1
     * @param group the name of its locality within the zone; all endpoints of a group have the same weight
     * @param part see {@link Parts}
     */
    record Endpoint(String address, int port, String site, String zone, long weight, String group, String part) {
        private Endpoint withWeight(long share) {
            return new Endpoint(address, port, site, zone, share, group, part);
        }

        private String socket() {
            return address + ":" + port;
        }
    }

    /**
     * The clients that get the same assignment.
     *
     * @param zone empty for no preference
     * @param part whose endpoints come first. The others follow, so that no call fails for the loss of a part
     */
    record Audience(String zone, Standby standby, String part) {
        Audience(String zone, Standby standby) {
            this(zone, standby, Parts.NONE);
        }
    }

    /** How much of the standby a client gets. */
    enum Standby {
        NONE,
        /** The heaviest endpoints, up to {@link Resilience#maxStaticStandby}. */
        FOR_STATIC_CLUSTER,
        WHOLE;

        private List<Endpoint> select(Stream<Endpoint> standby, int listed) {
            return switch (this) {
                case NONE -> List.of();
                case FOR_STATIC_CLUSTER ->
                    standby.sorted(Comparator.comparingLong(Endpoint::weight).reversed())
                            .limit(Resilience.maxStaticStandby(listed))
                            .toList();
                case WHOLE -> standby.toList();
            };
        }
    }

    /**
     * Returns the endpoints of a view. Those without a port or an IP address are left out, and equal ones are merged.
     *
     * @param hosts returns the IP address of a host name; null if it has none
     */
    static List<Endpoint> endpoints(ServiceView view, Function<String, @Nullable InetAddress> hosts) {
        record Socket(InetAddress address, int port) {}
        Map<Socket, Endpoint> distinct = new LinkedHashMap<>();
        Function<ServiceInstance, String> groups = groups(view);
        for (ServiceInstance instance : view.endpoints()) {
            String host = instance.address();
            InetAddress address = ResolvedHosts.isName(host) ? hosts.apply(host) : ResolvedHosts.literal(host);
            if (address != null && instance.port() != 0) {
                // Unpaired surrogates are all encoded alike, which must not make two localities equal.
                String zone = new String(instance.zone().getBytes(StandardCharsets.UTF_8), StandardCharsets.UTF_8);
                String text = NetUtil.toAddressString(address);
                String group = groups.apply(instance);
                String part = Parts.name(view.rules().split().partOf(instance));
                Endpoint endpoint = new Endpoint(
                        text, instance.port(), instance.site(), zone, instance.effectiveWeight(), group, part);
                distinct.merge(new Socket(address, instance.port()), endpoint, Assignments::merge);
            }
        }
        return List.copyOf(distinct.values());
    }

    private static Endpoint merge(Endpoint first, Endpoint same) {
        long weight = first.weight() + same.weight();
        return new Endpoint(
                first.address(), first.port(), first.site(), first.zone(), weight, "sum" + weight, first.part());
    }

    /**
     * Names a group by the part and the own weight of its instances. The weights of a split change with each new instance. gRPC
     * would reconnect to a renamed locality, and meanwhile send all calls to the canary.
     */
    private static Function<ServiceInstance, String> groups(ServiceView view) {
        Split split = view.rules().split();
        if (split.isEmpty()) {
            return Assignments::weightGroup;
        }
        List<String> tags = List.copyOf(split.percents().keySet());
        Map<String, String> byId = new HashMap<>();
        for (ServiceInstance instance : view.instances()) {
            int part = tags.indexOf(split.partOf(instance));
            byId.put(instance.id(), weightGroup(instance) + (part < 0 ? "" : "-part" + part));
        }
        return endpoint -> Objects.requireNonNull(byId.get(endpoint.id()));
    }

    /** An instance that warms up has a group of its own, so that its steps do not rename its locality. */
    private static String weightGroup(ServiceInstance instance) {
        return WarmUp.reduces(instance) ? "warm-up-" + instance.id() : "w" + instance.effectiveWeight();
    }

    /** Returns an assignment without its name. */
    static ByteString encode(List<Endpoint> endpoints, List<Endpoint> standby, Audience audience) {
        List<List<Endpoint>> priorities = byZone(endpoints, audience.zone());
        Map<Boolean, List<Endpoint>> inPart = priorities.remove(0).stream()
                .collect(Collectors.partitioningBy(one -> one.part().equals(audience.part())));
        priorities.addAll(0, List.of(inPart.getOrDefault(true, List.of()), inPart.getOrDefault(false, List.of())));
        ClusterLoadAssignment.Builder assignment = ClusterLoadAssignment.newBuilder();
        if (audience.standby() != Standby.NONE && !standby.isEmpty() && !endpoints.isEmpty()) {
            // Two sites can use the same private addresses, and gRPC rejects an address in two priorities.
            Set<String> taken = endpoints.stream().map(Endpoint::socket).collect(Collectors.toSet());
            Stream<Endpoint> others = standby.stream().filter(endpoint -> !taken.contains(endpoint.socket()));
            priorities.add(audience.standby().select(others, endpoints.size()));
            // By default, Envoy sends requests to the next priority as soon as it has ejected 29 % of the endpoints.
            assignment.getPolicyBuilder().getOverprovisioningFactorBuilder().setValue(OVERPROVISIONING_PERCENT);
        }
        priorities.removeIf(List::isEmpty);
        for (int priority = 0; priority < priorities.size(); priority++) {
            addLocalities(assignment, priority, priorities.get(priority));
        }
        return assignment.build().toByteString();
    }

    /** Returns the endpoints that a client in the zone uses, with their shares as weights, and then the others. */
    static List<List<Endpoint>> byZone(List<Endpoint> endpoints, String zone) {
        List<String> zones = endpoints.stream().map(Endpoint::zone).toList();
        long[] given = endpoints.stream().mapToLong(Endpoint::weight).toArray();
        long[] shares = TrafficShares.of(
                zone, zones, given, i -> !endpoints.get(i).site().isEmpty());
        List<Endpoint> used = new ArrayList<>();
        List<Endpoint> spare = new ArrayList<>();
        for (int i = 0; i < shares.length; i++) {
            if (shares[i] > 0) {
                used.add(endpoints.get(i).withWeight(shares[i]));
            } else {
                spare.add(endpoints.get(i));
            }
        }
        return new ArrayList<>(List.of(used, spare));
    }

    private static void addLocalities(
            ClusterLoadAssignment.Builder assignment, int priority, List<Endpoint> endpoints) {
        double total =
                endpoints.stream().mapToDouble(one -> (double) one.weight()).sum();
        double scale = Math.min(1, (double) MAX_TOTAL / total);
        Map<Locality, LocalityEndpoints.Builder> localities = new LinkedHashMap<>();
        for (Endpoint endpoint : endpoints) {
            int weight = (int) Math.max(1, Math.round((double) endpoint.weight() * scale));
            Locality locality = Locality.newBuilder()
                    .setZone(endpoint.zone())
                    .setSubZone(endpoint.group() + (endpoint.site().isEmpty() ? "" : "@" + endpoint.site()))
                    .build();
            LocalityEndpoints.Builder group = localities.computeIfAbsent(
                    locality,
                    key -> assignment.addEndpointsBuilder().setLocality(key).setPriority(priority));
            group.setLoadBalancingWeight(weight(group.getLoadBalancingWeight().getValue() + weight))
                    .addLbEndpoints(encode(endpoint, weight));
        }
    }

    private static LbEndpoint encode(Endpoint endpoint, int weight) {
        LbEndpoint.SocketAddress socket = LbEndpoint.SocketAddress.newBuilder()
                .setAddress(endpoint.address())
                .setPortValue(endpoint.port())
                .build();
        return LbEndpoint.newBuilder()
                .setEndpoint(LbEndpoint.Endpoint.newBuilder()
                        .setAddress(LbEndpoint.Address.newBuilder().setSocketAddress(socket)))
                .setHealthStatus(HEALTHY)
                .setLoadBalancingWeight(weight(weight))
                .build();
    }

    private static Weight weight(int value) {
        return Weight.newBuilder().setValue(value).build();
    }
}
