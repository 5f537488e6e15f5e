package dev.rollcall.agent.adapters.xds;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.adapters.xds.XdsProto.Any;
import dev.rollcall.agent.adapters.xds.XdsProto.Cluster;
import dev.rollcall.agent.adapters.xds.XdsProto.ClusterLoadAssignment;
import dev.rollcall.agent.adapters.xds.XdsProto.Empty;
import dev.rollcall.agent.adapters.xds.XdsProto.HttpConnectionManager;
import dev.rollcall.agent.adapters.xds.XdsProto.HttpProtocolOptions;
import dev.rollcall.agent.adapters.xds.XdsProto.Listener;
import dev.rollcall.registry.model.Resilience;
import io.vertx.core.json.JsonObject;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Encodes the resources of a name. Its listener routes calls to its cluster or to its {@link Parts}, whose endpoints come on the same stream. */
final class Resources {
    private static final int DISCOVERY_BY_EDS = 3;
    private static final String PROTOCOL_OPTIONS = "extensions.upstreams.http.v3.HttpProtocolOptions";
    private static final String MANAGER = "extensions.filters.network.http_connection_manager.v3.HttpConnectionManager";
    private static final Empty EMPTY = Empty.getDefaultInstance();

    /** Envoy uses new weights at once for it, and drops a removed instance even while its own check of it passes. */
    private static final Cluster CLUSTER = Cluster.newBuilder()
            .setType(DISCOVERY_BY_EDS)
            .setEdsClusterConfig(Cluster.EdsClusterConfig.newBuilder()
                    .setEdsConfig(Cluster.ConfigSource.newBuilder().setAds(EMPTY)))
            .setCommonLbConfig(Cluster.CommonLbConfig.newBuilder().setUpdateMergeWindow(EMPTY))
            .setIgnoreHealthOnHostRemoval(true)
            .build();

    /** The few distinct settings, encoded once for lists of thousands of clusters. */
    private static final Map<Settings, ByteString> ENCODED = new ConcurrentHashMap<>();

    private Resources() {}

    /** What a named cluster depends on. The cluster is sent again when that changes. */
    record Traits(Protocol protocol, boolean hasSeveralEndpoints) {
        static final Traits NONE = new Traits(Protocol.HTTP, false);
    }

    private record Settings(Resilience resilience, boolean forGrpc, int ejectionPercent) {
        ByteString encode() {
            JsonObject json = forGrpc ? resilience.grpcCluster() : resilience.envoyCluster(ejectionPercent);
            return ProtoJson.message(Cluster.getDescriptor(), json).toByteString();
        }
    }

    static Any listener(String name, Map<String, Integer> parts) {
        HttpConnectionManager.Builder manager = HttpConnectionManager.newBuilder();
        var host = manager.getRouteConfigBuilder().addVirtualHostsBuilder().addDomains("*");
        HttpConnectionManager.Route.Builder route = host.addRoutesBuilder();
        route.getMatchBuilder().setPrefix("");
        if (parts.isEmpty()
                || parts.keySet().stream()
                        .anyMatch(part -> Parts.cluster(name, part).length() > XdsRequests.MAX_NAME_LENGTH)) {
            route.getRouteBuilder().setCluster(name);
        } else {
            var clusters = route.getRouteBuilder().getWeightedClustersBuilder();
            parts.forEach((part, weight) -> clusters.addClustersBuilder()
                    .setName(Parts.cluster(name, part))
                    .getWeightBuilder()
                    .setValue(weight));
            clusters.getTotalWeightBuilder()
                    .setValue(
                            parts.values().stream().mapToInt(Integer::intValue).sum());
        }
        Any router = extension("extensions.filters.http.router.v3.Router", ByteString.EMPTY);
        manager.addHttpFiltersBuilder().setName("router").setTypedConfig(router);
        Any api = extension(MANAGER, manager.build().toByteString());
        return ResourceType.LISTENER.pack(Listener.newBuilder()
                .setName(name)
                .setApiListener(Listener.ApiListener.newBuilder().setApiListener(api))
                .build()
                .toByteString());
    }

    /** Returns a cluster for the list of all clusters, which only Envoy asks for. */
    static Any listedCluster(String name, Protocol protocol, Resilience resilience, int ejectionPercent) {
        return cluster(name, protocol, new Settings(resilience, false, ejectionPercent));
    }

    /** Returns a cluster that was asked for by name, as gRPC does. */
    static Any namedCluster(String name, Traits traits, Resilience resilience) {
        // gRPC has no panic mode. If only an ejected endpoint is left, a cluster without ejection brings it back.
        Resilience applied = traits.hasSeveralEndpoints() ? resilience : Resilience.OFF;
        return cluster(name, traits.protocol(), new Settings(applied, true, 0));
    }

    private static Any cluster(String name, Protocol protocol, Settings settings) {
        Cluster.Builder cluster = CLUSTER.toBuilder().setName(name);
        if (protocol != Protocol.HTTP) {
            var versions = HttpProtocolOptions.Versions.newBuilder().setHttp2ProtocolOptions(EMPTY);
            HttpProtocolOptions.Builder options = protocol == Protocol.HTTP2
                    ? HttpProtocolOptions.newBuilder().setExplicitHttpConfig(versions)
                    : HttpProtocolOptions.newBuilder()
                            .setUseDownstreamProtocolConfig(versions.setHttpProtocolOptions(EMPTY));
            cluster.addTypedExtensionProtocolOptions(Cluster.Extension.newBuilder()
                    .setKey("envoy." + PROTOCOL_OPTIONS)
                    .setValue(extension(PROTOCOL_OPTIONS, options.build().toByteString())));
        }
        ByteString encoded = ENCODED.computeIfAbsent(settings, Settings::encode);
        return ResourceType.CLUSTER.pack(cluster.build().toByteString().concat(encoded));
    }

    /** @param localities from {@link Assignments#encode}. Concatenated messages are one message */
    static Any assignment(String name, ByteString localities) {
        ClusterLoadAssignment.Builder named = ClusterLoadAssignment.newBuilder().setClusterName(name);
        return ResourceType.ASSIGNMENT.pack(named.build().toByteString().concat(localities));
    }

    private static Any extension(String type, ByteString value) {
        String url = ResourceType.URL_PREFIX + type;
        return Any.newBuilder().setTypeUrl(url).setValue(value).build();
    }
}
