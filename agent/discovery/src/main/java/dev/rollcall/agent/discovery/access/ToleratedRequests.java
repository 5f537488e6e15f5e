package dev.rollcall.agent.discovery.access;

import dev.rollcall.agent.api.http.request.ApiRequest;
import dev.rollcall.common.text.PlainText;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the faults of requests that were served because a release has accepted them, and keeps the latest ones for {@code
 * doctor}. Thread-safe.
 */
public final class ToleratedRequests {
    static final int MAX_WARNINGS = 32;

    private static final Logger LOG = LoggerFactory.getLogger(ToleratedRequests.class);
    private static final Set<Integer> REFUSED = Set.of(400, 401, 403);
    private static final int MAX_TEXT = 300;
    private static final Duration KEPT = Duration.ofDays(1);
    /** A warning gives way to another one only after this time, which limits the rate of the log. */
    private static final Duration MIN_KEPT = Duration.ofMinutes(1);

    private final InstantSource clock;
    /** By text; the least recent one is first. */
    private final Map<String, Seen> warnings = new LinkedHashMap<>();

    private record Seen(String address, Instant time) {}

    ToleratedRequests(InstantSource clock) {
        this.clock = clock;
    }

    /** Returns the receiver of the warnings of a request that has this object attached. They count unless the request is refused. */
    public static Consumer<String> of(ApiRequest request) {
        ToleratedRequests tolerated = Objects.requireNonNull(request.attached(ToleratedRequests.class));
        return text -> request.onStatus(status -> {
            if (!REFUSED.contains(status)) {
                tolerated.add(text, request.caller(false).address());
            }
        });
    }

    synchronized void add(String given, String address) {
        String text = PlainText.escape(given.length() > MAX_TEXT ? given.substring(0, MAX_TEXT) + "..." : given);
        expire(KEPT);
        if (warnings.remove(text) == null) {
            if (warnings.size() == MAX_WARNINGS) {
                expire(MIN_KEPT);
            }
            if (warnings.size() == MAX_WARNINGS) {
                return;
            }
            LOG.warn("Consul API: ignored a part of a request from {}: {}", address, text);
        }
        warnings.put(text, new Seen(address, clock.instant()));
    }

    private void expire(Duration age) {
        Instant oldest = clock.instant().minus(age);
        warnings.values().removeIf(seen -> seen.time().isBefore(oldest));
    }

    /** Returns each warning with the client and the time of its last request. */
    public synchronized JsonArray toJson() {
        expire(KEPT);
        JsonArray all = new JsonArray();
        warnings.forEach((text, seen) -> all.add(JsonObject.of(
                "warning", text, "client", seen.address(), "time", seen.time().toString())));
        return all;
    }
}
