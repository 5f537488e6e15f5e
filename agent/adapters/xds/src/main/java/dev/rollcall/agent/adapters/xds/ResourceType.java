package dev.rollcall.agent.adapters.xds;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.adapters.xds.XdsProto.Any;
import org.jspecify.annotations.Nullable;

/** The kinds of resource that an agent serves. */
enum ResourceType {
    LISTENER("config.listener.v3.Listener"),
    CLUSTER("config.cluster.v3.Cluster"),
    ASSIGNMENT("config.endpoint.v3.ClusterLoadAssignment");

    static final String URL_PREFIX = "type.googleapis.com/envoy.";

    private final String url;

    ResourceType(String name) {
        this.url = URL_PREFIX + name;
    }

    /** Returns null for any other type. */
    static @Nullable ResourceType of(String url) {
        for (ResourceType type : values()) {
            if (type.url.equals(url)) {
                return type;
            }
        }
        return null;
    }

    String url() {
        return url;
    }

    Any pack(ByteString resource) {
        return Any.newBuilder().setTypeUrl(url).setValue(resource).build();
    }
}
