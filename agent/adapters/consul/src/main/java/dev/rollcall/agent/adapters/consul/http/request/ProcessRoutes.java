package dev.rollcall.agent.adapters.consul.http.request;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/** Routes {@code /v1/agent/metrics} and {@code /v1/agent/host}: the process of this agent and its machine. */
public final class ProcessRoutes {
    private static final DateTimeFormatter GO_TIME =
            DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss Z 'UTC'").withZone(ZoneOffset.UTC);

    private ProcessRoutes() {}

    /** Only the gauges of memory have a counterpart in Consul. Scrape jobs get all metrics, by their own names. */
    public static void metrics(RoutingContext context, String hostName) {
        if (context.request().getParam("format", "").equals("prometheus")) {
            context.reroute("/metrics");
            return;
        }
        Runtime runtime = Runtime.getRuntime();
        String prefix = "consul." + hostName + ".runtime.";
        JsonArray gauges = JsonArray.of(
                gauge(prefix + "alloc_bytes", runtime.totalMemory() - runtime.freeMemory()),
                gauge(prefix + "sys_bytes", runtime.totalMemory()));
        JsonObject metrics = JsonObject.of("Timestamp", GO_TIME.format(Instant.now()), "Gauges", gauges);
        List.of("Points", "Counters", "Samples").forEach(kind -> metrics.put(kind, new JsonArray()));
        ConsulResponse.json(context, metrics);
    }

    private static JsonObject gauge(String name, long value) {
        return JsonObject.of("Name", name, "Value", value, "Labels", new JsonObject());
    }

    public static void host(RoutingContext context, String hostName) {
        JsonObject host = JsonObject.of("hostname", hostName)
                .put("os", System.getProperty("os.name").toLowerCase(Locale.ROOT))
                .put("kernelArch", System.getProperty("os.arch"));
        long nowNanos = TimeUnit.MILLISECONDS.toNanos(System.currentTimeMillis());
        ConsulResponse.json(context, JsonObject.of("Host", host, "CollectionTime", nowNanos, "Errors", null));
    }
}
