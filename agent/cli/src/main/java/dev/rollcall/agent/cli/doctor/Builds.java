package dev.rollcall.agent.cli.doctor;

import dev.rollcall.agent.cli.http.HttpResult;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.util.Map;

/** Names the build that an agent runs. The name includes the commit. */
public final class Builds {
    private Builds() {}

    /** Returns the build of an agent; empty if it does not respond over HTTP or is not an agent of Rollcall. */
    public static String of(AgentApi api, StoreEndpoint endpoint) {
        try {
            HttpResult version = api.get(endpoint, "/version");
            HttpResult metrics = api.get(endpoint, "/metrics");
            String name = name(version, MetricSamples.parse(metrics.body()));
            return name.startsWith(AgentReport.ETCD) ? "" : name;
        } catch (IOException e) {
            return "";
        }
    }

    /** Returns the value of {@link AgentReport#version} for a response of {@code /version}. */
    static String name(HttpResult response, MetricSamples metrics) {
        JsonObject versions = response.ok() ? response.json().source() : new JsonObject();
        // A client agent has no versions while the store refuses its user.
        Map<String, Double> built = metrics.byLabel("rollcall_build_info", "version");
        if (!response.ok() && built.size() == 1) {
            Map<String, Double> commits = metrics.byLabel("rollcall_build_info", "commit");
            return built.keySet().iterator().next() + " (commit " + String.join("", commits.keySet()) + ")";
        }
        if (!(versions.getValue("rollcall") instanceof String version)) {
            return versions.getValue("etcdserver") instanceof String etcd ? AgentReport.ETCD + etcd : "";
        }
        return versions.getValue("commit") instanceof String commit ? version + " (commit " + commit + ")" : version;
    }
}
