package dev.rollcall.registry.model;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.Locale;

/**
 * What an xDS client does about failing endpoints, as the JSON of Envoy's API. A client chooses a level in the metadata of its
 * node. Served clusters and printed files both come from here; docs/reference/gateways.md states the policy of all gateways.
 */
public enum Resilience {
    OFF,
    /** The client ejects failing endpoints, and gets the standby. */
    ON,
    /** Envoy also gives up on silent hosts early. This is not the default, because it needs Linux and {@link #envoyRetries}. */
    FAST;

    public static final String METADATA_KEY = "rollcall.resilience";

    /** The share of a cluster without a standby that Envoy may eject. */
    public static final int MAX_EJECTION_PERCENT = 50;

    /** The share for a static cluster, which cannot follow the list. See {@link #maxStaticStandby}. */
    public static final int STATIC_EJECTION_PERCENT = ejectionPercent(1, 1);

    /** Replaces the default of 1,024, beyond which streams to a service hang. Users cannot edit a served cluster. */
    private static final int MAX_REQUESTS = 1_000_000;

    /** Envoy's default lets this many requests wait for a connection. With fewer retries, the short timeout would fail some. */
    private static final int MIN_CONCURRENT_RETRIES = 1_024;

    /**
     * Linux repeats a lost SYN after 1 s, and the rest is for the round trip. The socket option is TCP_USER_TIMEOUT. It ends
     * requests to a vanished host, and also an upload that a healthy server does not read for this long.
     */
    private static final String TIMEOUTS = """
            {"connect_timeout": "1.25s",
             "upstream_connection_options": {"tcp_keepalive": {"keepalive_time": 60, "keepalive_interval": 10}},
             "upstream_bind_config": {"socket_options": [{"level": 6, "name": 18, "int_value": 120000}]}}""";

    /** Returns the value of {@link #METADATA_KEY}. */
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }

    /**
     * Returns the share of a cluster that is at most half of its listed endpoints, because Envoy counts the standby too. It has few
     * values, because Envoy closes the idle connections of a cluster that changes.
     */
    public static int ejectionPercent(int endpoints, int standby) {
        int percent = MAX_EJECTION_PERCENT;
        while (endpoints > 0 && percent * (endpoints + standby) > MAX_EJECTION_PERCENT * endpoints) {
            percent /= 2;
        }
        return percent;
    }

    /** Returns how large a standby may be, so that {@link #STATIC_EJECTION_PERCENT} is at most half of the listed endpoints. */
    public static int maxStaticStandby(int endpoints) {
        return endpoints + 1;
    }

    /** Returns the settings of a cluster for Envoy. It counts lost connections and status 500 alike, which callers can provoke. */
    public JsonObject envoyCluster(int ejectionPercent) {
        JsonObject limits = JsonObject.of(
                "max_connections", MAX_REQUESTS, "max_pending_requests", MAX_REQUESTS, "max_requests", MAX_REQUESTS);
        JsonObject cluster = cluster(limits);
        if (this != OFF) {
            cluster.put("outlier_detection", ejection(ejectionPercent).put("consecutive_5xx", 3));
        }
        if (this == FAST) {
            limits.put("retry_budget", JsonObject.of("min_retry_concurrency", MIN_CONCURRENT_RETRIES));
            cluster.mergeIn(new JsonObject(TIMEOUTS));
        }
        return cluster;
    }

    /**
     * Returns the settings of a cluster for gRPC, which ejects an endpoint that fails nearly all calls of an interval. gRPC counts
     * each status but OK, also NOT_FOUND, so the share is low. It always allows one ejection.
     */
    public JsonObject grpcCluster() {
        JsonObject cluster = cluster(JsonObject.of("max_requests", MAX_REQUESTS));
        JsonObject ejection = ejection(10)
                .put("enforcing_failure_percentage", 100)
                .put("failure_percentage_minimum_hosts", 2)
                .put("failure_percentage_request_volume", 3);
        return this == OFF ? cluster : cluster.put("outlier_detection", ejection);
    }

    /**
     * Returns the retry policy of Envoy's routes. A request has two attempts in each priority: the client's zone, the other zones
     * and the standby. Envoy has one count for all causes, so a request that was sent is not repeated: it could crash six
     * instances.
     */
    public static JsonObject envoyRetries() {
        return new JsonObject("""
                {"retry_on": "connect-failure,refused-stream,reset-before-request",
                 "num_retries": 5, "host_selection_retry_max_attempts": 10,
                 "retry_host_predicate": [{"name": "other_hosts", "typed_config": {
                   "@type": "TYPES.host.previous_hosts.v3.PreviousHostsPredicate"}}],
                 "retry_priority": {"name": "other_priorities", "typed_config": {
                   "@type": "TYPES.priority.previous_priorities.v3.PreviousPrioritiesConfig", "update_frequency": 2}}}
                """.replace("TYPES", "type.googleapis.com/envoy.extensions.retry"));
    }

    private static JsonObject cluster(JsonObject limits) {
        return JsonObject.of("circuit_breakers", JsonObject.of("thresholds", JsonArray.of(limits)));
    }

    /** The first ejection is short, because the other endpoints carry its load. Each further one in a row is longer. */
    private static JsonObject ejection(int maxPercent) {
        return JsonObject.of("interval", "2s", "base_ejection_time", "3s", "max_ejection_time", "30s")
                .put("max_ejection_percent", maxPercent)
                .put("enforcing_success_rate", 0);
    }
}
