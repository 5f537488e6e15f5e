package dev.rollcall.agent.discovery.access;

import dev.rollcall.client.syntax.PlainText;
import dev.rollcall.registry.platform.metrics.Counter;
import dev.rollcall.registry.platform.metrics.Metrics;
import io.vertx.core.Future;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Counts refused requests and logs some of them, and keeps the services that this agent could not register. Thread-safe. */
public final class Refusals {
    static final int LINES_PER_MINUTE = 20;

    private static final Logger LOG = LoggerFactory.getLogger(Refusals.class);
    private static final int MAX_TEXT = 200;
    private static final int MAX_SERVICES = 16;
    private static final Duration SERVICES_KEPT = Duration.ofMinutes(10);

    private final Counter unauthenticated;
    private final Counter denied;
    private final LongSupplier nanos;
    private final Map<String, Registration> registrations = new LinkedHashMap<>();
    private long minuteNanos;
    private int lines;
    private long omitted;

    /** A registration that was refused, because the user of this agent may not write the service. */
    public record Registration(String service, String reason, Instant time) {}

    Refusals(Metrics metrics, LongSupplier nanos) {
        String name = "rollcall_access_refusals_total";
        String help = "Refused requests, by reason: unauthenticated or denied.";
        this.unauthenticated = metrics.counter(name, help, "reason", "unauthenticated");
        this.denied = metrics.counter(name, help, "reason", "denied");
        this.nanos = nanos;
        this.minuteNanos = nanos.getAsLong();
    }

    /**
     * @param route without parameters, which can contain a token
     * @param user asked only if a line is logged
     */
    void add(int status, String route, String address, Supplier<Future<String>> user, String reason) {
        (status == 401 ? unauthenticated : denied).increment();
        long before = admit();
        if (before >= 0) {
            String omission = before == 0 ? "" : " (" + before + " earlier refusals were not logged)";
            String why = PlainText.escape(reason);
            user.get().otherwise("").onSuccess(name -> {
                String who = name.isEmpty() ? "an unknown user" : "user " + text(name);
                LOG.warn("access: refused {} from {} for {}: {}{}", text(route), address, who, why, omission);
            });
        }
    }

    private static String text(String given) {
        return PlainText.escape(given.length() > MAX_TEXT ? given.substring(0, MAX_TEXT) + "..." : given);
    }

    /** Returns the number of refusals that were left out since the last line; -1 if this one is left out too. */
    private synchronized long admit() {
        long now = nanos.getAsLong();
        if (now - minuteNanos >= TimeUnit.MINUTES.toNanos(1)) {
            minuteNanos = now;
            lines = 0;
        }
        if (lines >= LINES_PER_MINUTE) {
            omitted++;
            return -1;
        }
        lines++;
        long before = omitted;
        omitted = 0;
        return before;
    }

    /** @param reason null if the service was registered */
    synchronized void registered(String service, @Nullable String reason) {
        registrations.remove(service);
        if (reason != null) {
            registrations.put(service, new Registration(service, reason, Instant.now()));
            if (registrations.size() > MAX_SERVICES) {
                registrations.remove(registrations.keySet().iterator().next());
            }
        }
    }

    /** Returns the refused registrations of the last minutes. */
    public synchronized List<Registration> registrations() {
        Instant oldest = Instant.now().minus(SERVICES_KEPT);
        registrations.values().removeIf(refused -> refused.time().isBefore(oldest));
        return List.copyOf(registrations.values());
    }
}
