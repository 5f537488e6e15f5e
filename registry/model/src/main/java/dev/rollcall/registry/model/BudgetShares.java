package dev.rollcall.registry.model;

import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Counts how much of a common budget each service uses, and tells which one gives way when the budget runs out. That is the largest
 * service, if it has more than an eighth. Otherwise it is a family: services with a common prefix that have more than half together,
 * because one user can own any number of them. Confined to one thread.
 */
public final class BudgetShares {
    /** Unrelated services share shorter prefixes. */
    private static final int MIN_PREFIX = 3;
    /** A search visits all services, so its result is kept until this fraction of the total has changed. */
    private static final int SEARCH_FRACTION = 64;

    private final NavigableMap<String, Long> amounts = new TreeMap<>();
    private long total;
    private long changedSinceSearch;
    private @Nullable Largest largest;
    /** The services of a family give way in rotation, so that each keeps a part. */
    private String lastOfFamily = "";

    /** The service with this name, or the family with this prefix. */
    public record Largest(String name, boolean family, long amount) {
        public boolean includes(String service) {
            return family ? service.startsWith(name) : service.equals(name);
        }
    }

    /** @param amount negative for what the service no longer uses */
    public void add(String service, long amount) {
        amounts.merge(service, amount, (before, more) -> before + more == 0 ? null : before + more);
        total += amount;
        changedSinceSearch += Math.abs(amount);
    }

    public long of(String service) {
        return amounts.getOrDefault(service, 0L);
    }

    /** Returns the service or family that gives way; null if the budget is spread evenly. */
    public @Nullable Largest largest() {
        if (changedSinceSearch > total / SEARCH_FRACTION) {
            changedSinceSearch = 0;
            largest = amounts.entrySet().stream()
                    .max(Map.Entry.comparingByValue())
                    .filter(service -> service.getValue() > total / 8)
                    .map(service -> new Largest(service.getKey(), false, service.getValue()))
                    .orElseGet(this::largestFamily);
        }
        return largest;
    }

    /** Returns a service that has to give up a part, so that another one can grow by this amount; null if there is none. */
    public @Nullable String givingWayTo(String service, long amount) {
        Largest other = largest();
        if (other == null || other.includes(service) || other.amount() <= of(service) + amount) {
            return null;
        }
        if (!other.family()) {
            return other.name();
        }
        NavigableMap<String, Long> family = withPrefix(other.name());
        String next = family.higherKey(lastOfFamily);
        lastOfFamily = next == null ? family.firstKey() : next;
        return lastOfFamily;
    }

    /** Finds the longest prefix with more than half. Each such prefix includes the service in the middle. */
    private @Nullable Largest largestFamily() {
        String middle = "";
        long before = 0;
        for (Map.Entry<String, Long> service : amounts.entrySet()) {
            middle = before <= total / 2 ? service.getKey() : middle;
            before += service.getValue();
        }
        for (int length = middle.length(); length >= MIN_PREFIX || middle.startsWith("-", length - 1); length--) {
            String prefix = middle.substring(0, length);
            long amount = withPrefix(prefix).values().stream()
                    .mapToLong(Long::longValue)
                    .sum();
            if (amount > total / 2) {
                return new Largest(prefix, true, amount);
            }
        }
        return null;
    }

    private NavigableMap<String, Long> withPrefix(String prefix) {
        return amounts.subMap(prefix, true, prefix + Character.MAX_VALUE, false);
    }
}
