package dev.rollcall.agent.http.consul;

import dev.rollcall.agent.http.consul.common.ConsulResponse;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/** Routes {@code /v1/agent/metrics} and {@code /v1/agent/host}: the process of this agent and its machine. */
final class ProcessRoutes {
    private static final DateTimeFormatter GO_TIME =
            DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss Z 'UTC'").withZone(ZoneOffset.UTC);

    private ProcessRoutes() {}

    /** Only the gauges of memory have a counterpart in Consul. Scrape jobs get all metrics, by their own names. */
    static void metrics(RoutingContext context, String hostName) {
        if (context.request().getParam("format", "").equals("prometheus")) {
            context.reroute("/metrics");
            return;
        }
        Runtime runtime = Runtime.getRuntime();
        String prefix = "consul." + hostName + ".runtime.";
        JsonArray gauges = JsonArray.of(
                gauge(prefix + "alloc_bytes", runtime.totalMemory() - runtime.freeMemory()),
                gauge(prefix + "sys_bytes", runtime.totalMemory()));
        ConsulResponse.json(
                context,
                new JsonObject()
                        .put("Timestamp", GO_TIME.format(Instant.now()))
                        .put("Gauges", gauges)
                        .put("Points", new JsonArray())
                        .put("Counters", new JsonArray())
                        .put("Samples", new JsonArray()));
    }

    private static JsonObject gauge(String name, long value) {
        return JsonObject.of("Name", name, "Value", value, "Labels", new JsonObject());
    }

    static void host(RoutingContext context, String hostName) {
        JsonObject host = new JsonObject()
                .put("hostname", hostName)
                .put("os", System.getProperty("os.name").toLowerCase(Locale.ROOT))
                .put("kernelArch", System.getProperty("os.arch"));
        ConsulResponse.json(
                context,
                new JsonObject()
                        .put("Host", host)
                        .put("CollectionTime", TimeUnit.MILLISECONDS.toNanos(System.currentTimeMillis()))
                        .putNull("Errors"));
    }
}
