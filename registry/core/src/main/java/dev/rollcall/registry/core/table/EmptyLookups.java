package dev.rollcall.registry.core.table;

import dev.rollcall.registry.model.EmptyReason;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/** Counts the lookups that found no endpoints. Thread-safe. */
public final class EmptyLookups {
    static final int MAX_OF_SERVICES = 1_000;

    /** Callers can invent any number of names, which must not displace those of services. */
    static final int MAX_OF_UNKNOWN_NAMES = 100;

    private static final long KEPT_MS = 3_600_000;

    private final LongSupplier clockMs;
    private final Map<EmptyReason.Kind, LongAdder> totals = new EnumMap<>(EmptyReason.Kind.class);
    private final Map<Series, Count> ofServices = new ConcurrentHashMap<>();
    private final Map<Series, Count> ofUnknownNames = new ConcurrentHashMap<>();

    /** @param service the label */
    public record Series(String service, EmptyReason.Kind reason) {}

    private record Count(long lookups, long lastMs) {}

    EmptyLookups(LongSupplier clockMs) {
        this.clockMs = clockMs;
        Stream.of(EmptyReason.Kind.values()).forEach(reason -> totals.put(reason, new LongAdder()));
    }

    /** Beyond the limits, or without a name, a lookup counts only in the {@link #total}. */
    public void add(String service, EmptyReason.Kind reason) {
        Objects.requireNonNull(totals.get(reason)).increment();
        boolean isUnknown = reason == EmptyReason.Kind.NOT_REGISTERED || reason == EmptyReason.Kind.NO_SUCH_SITE;
        Map<Series, Count> counts = isUnknown ? ofUnknownNames : ofServices;
        Series series = new Series(service, reason);
        int max = isUnknown ? MAX_OF_UNKNOWN_NAMES : MAX_OF_SERVICES;
        if (!service.isEmpty() && (counts.size() < max || counts.containsKey(series))) {
            counts.merge(
                    series,
                    new Count(1, clockMs.getAsLong()),
                    (earlier, now) -> new Count(earlier.lookups + 1, now.lastMs));
        }
    }

    public long total(EmptyReason.Kind reason) {
        return Objects.requireNonNull(totals.get(reason)).sum();
    }

    /** Returns the counts that have grown in the last hour, and forgets the others. */
    public Map<Series, Long> recent() {
        long oldestMs = clockMs.getAsLong() - KEPT_MS;
        Map<Series, Long> recent = new HashMap<>();
        for (Map<Series, Count> counts : List.of(ofServices, ofUnknownNames)) {
            counts.values().removeIf(count -> count.lastMs < oldestMs);
            counts.forEach((series, count) -> recent.put(series, count.lookups));
        }
        return recent;
    }
}
