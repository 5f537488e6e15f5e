package dev.rollcall.agent.xds;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.net.ResolvedHosts;
import dev.rollcall.agent.xds.XdsProto.ClusterLoadAssignment;
import dev.rollcall.agent.xds.XdsProto.LbEndpoint;
import dev.rollcall.agent.xds.XdsProto.Locality;
import dev.rollcall.agent.xds.XdsProto.LocalityEndpoints;
import dev.rollcall.agent.xds.XdsProto.Weight;
import dev.rollcall.registry.balance.TrafficShares;
import dev.rollcall.registry.model.Instance;
import dev.rollcall.registry.model.Split;
import dev.rollcall.registry.table.ServiceView;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Turns the endpoints of a service into an assignment that Envoy and every gRPC library accept.
 *
 * <p>Envoy obeys the weights of endpoints, gRPC only those of localities. So each zone and weight is a locality, which weighs as
 * much as its endpoints together. Endpoints that the client's zone does not need have the second priority.
 */
final class Assignments {
    private static final int HEALTHY = 1;

    /** Clients reject weights whose sum exceeds 32 bits. Rounding up needs a margin. */
    private static final long MAX_TOTAL = 1L << 30;

    private Assignments() {}

    /**
     * What a client learns of an instance.
     *
     * @param address an IP address in its shortest notation
     * @param weight at least 1
     * @param group the name of its locality within the zone; all endpoints of a group have the same weight
     */
    record Endpoint(String address, int port, String zone, long weight, String group) {}

    /**
     * Returns the endpoints of a view. Those without a port or an IP address are left out, and equal ones are merged.
     *
     * @param hosts returns the IP address of a host name; null if it has none
     */
    static List<Endpoint> endpoints(ServiceView view, Function<String, @Nullable InetAddress> hosts) {
        record Socket(InetAddress address, int port) {}
        Map<Socket, Endpoint> distinct = new LinkedHashMap<>();
        Function<Instance, String> groups = groups(view);
        for (Instance instance : view.endpoints()) {
            String host = instance.address();
            InetAddress address = ResolvedHosts.isName(host) ? hosts.apply(host) : ResolvedHosts.literal(host);
            if (address != null && instance.port() != 0) {
                // Unpaired surrogates are all encoded alike, which must not make two localities equal.
                String zone = new String(instance.zone().getBytes(StandardCharsets.UTF_8), StandardCharsets.UTF_8);
                String text = NetUtil.toAddressString(address);
                Endpoint endpoint =
                        new Endpoint(text, instance.port(), zone, instance.effectiveWeight(), groups.apply(instance));
                distinct.merge(new Socket(address, instance.port()), endpoint, Assignments::merge);
            }
        }
        return List.copyOf(distinct.values());
    }

    private static Endpoint merge(Endpoint first, Endpoint same) {
        long weight = first.weight() + same.weight();
        return new Endpoint(first.address(), first.port(), first.zone(), weight, "sum" + weight);
    }

    /**
     * Names a group by the part and the own weight of its instances. The weights of a split change with each new instance. gRPC
     * would reconnect to a renamed locality, and meanwhile send all calls to the canary.
     */
    private static Function<Instance, String> groups(ServiceView view) {
        Split split = view.rules().split();
        if (split.isEmpty()) {
            return endpoint -> "w" + endpoint.effectiveWeight();
        }
        List<String> tags = List.copyOf(split.percents().keySet());
        Map<String, String> byId = new HashMap<>();
        for (Instance instance : view.instances()) {
            int part = tags.indexOf(split.partOf(instance));
            byId.put(instance.id(), "w" + instance.effectiveWeight() + (part < 0 ? "" : "-part" + part));
        }
        return endpoint -> Objects.requireNonNull(byId.get(endpoint.id()));
    }

    /**
     * Returns an assignment without its name.
     *
     * @param zone of the client; empty for no preference
     */
    static ByteString encode(List<Endpoint> endpoints, String zone) {
        List<String> zones = endpoints.stream().map(Endpoint::zone).toList();
        long[] given = endpoints.stream().mapToLong(Endpoint::weight).toArray();
        long[] shares = TrafficShares.of(zone, zones, given);
        long[] weights = new long[shares.length];
        double[] totals = new double[2];
        for (int i = 0; i < shares.length; i++) {
            weights[i] = shares[i] > 0 ? shares[i] : endpoints.get(i).weight();
            totals[priority(shares[i])] += (double) weights[i];
        }
        ClusterLoadAssignment.Builder assignment = ClusterLoadAssignment.newBuilder();
        Map<Locality, LocalityEndpoints.Builder> localities = new LinkedHashMap<>();
        for (int i = 0; i < shares.length; i++) {
            Endpoint endpoint = endpoints.get(i);
            int priority = priority(shares[i]);
            double scale = Math.min(1, (double) MAX_TOTAL / totals[priority]);
            int weight = (int) Math.max(1, Math.round((double) weights[i] * scale));
            Locality locality = Locality.newBuilder()
                    .setZone(endpoint.zone())
                    .setSubZone(endpoint.group())
                    .build();
            LocalityEndpoints.Builder group = localities.computeIfAbsent(
                    locality,
                    key -> assignment.addEndpointsBuilder().setLocality(key).setPriority(priority));
            group.setLoadBalancingWeight(weight(group.getLoadBalancingWeight().getValue() + weight))
                    .addLbEndpoints(encode(endpoint, weight));
        }
        return assignment.build().toByteString();
    }

    private static int priority(long share) {
        return share > 0 ? 0 : 1;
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
