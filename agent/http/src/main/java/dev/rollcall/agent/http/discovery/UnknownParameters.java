package dev.rollcall.agent.http.discovery;

import dev.rollcall.registry.model.JsonReader;
import io.vertx.ext.web.RoutingContext;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Names the parameters that a lookup ignores, in a header and in the log. A misspelt condition returns the whole service, but
 * clients of all releases may send parameters of their own, so it cannot be refused. Thread-safe.
 */
final class UnknownParameters {
    private static final Logger LOG = LoggerFactory.getLogger(UnknownParameters.class);
    private static final String HEADER = "X-Rollcall-Unknown-Parameters";
    private static final int MAX_NAMED = 8;
    private static final int MAX_LINES_PER_PERIOD = 20;
    private static final long PERIOD_NANOS = TimeUnit.MINUTES.toNanos(10);

    private final Set<String> logged = new HashSet<>();
    private long periodStartNanos = System.nanoTime();

    void report(RoutingContext context, List<String> known) {
        if (context.request().query() == null) {
            return;
        }
        String names = context.queryParams().names().stream()
                .filter(name -> !known.contains(name.toLowerCase(Locale.ROOT)) && !name.equals("token"))
                .limit(MAX_NAMED)
                .map(name -> URLEncoder.encode(JsonReader.shortened(name), StandardCharsets.UTF_8))
                .collect(Collectors.joining(", "));
        if (!names.isEmpty()) {
            context.response().putHeader(HEADER, names);
            if (isNew(names)) {
                var client = context.request().remoteAddress();
                String route = context.currentRoute().getPath();
                LOG.warn("lookup: ignoring unknown parameters from {}: {}; {} takes {}", client, names, route, known);
            }
        }
    }

    private synchronized boolean isNew(String names) {
        if (System.nanoTime() - periodStartNanos > PERIOD_NANOS) {
            periodStartNanos = System.nanoTime();
            logged.clear();
        }
        return logged.size() < MAX_LINES_PER_PERIOD && logged.add(names);
    }
}
