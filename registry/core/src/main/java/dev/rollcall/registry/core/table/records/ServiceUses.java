package dev.rollcall.registry.core.table.records;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** When the services of a table were last looked up. Its clock is advanced in steps, so that a lookup seldom writes. */
public final class ServiceUses {
    private final Map<String, Long> lastUse = new ConcurrentHashMap<>();
    private final int maxServices;
    private volatile long nowMs = Long.MIN_VALUE;

    public ServiceUses(int maxServices) {
        this.maxServices = maxServices;
    }

    public Set<String> names() {
        return lastUse.keySet();
    }

    /** Returns whether the service is added. Thread-safe. */
    public boolean touch(String service) {
        Long last = lastUse.get(service);
        long now = nowMs;
        boolean writes = last == null ? lastUse.size() < maxServices : last != now;
        return writes && lastUse.put(service, now) == null;
    }

    /** Whether the last use of a service was in a step that began at this time or later. */
    public boolean isUsedSince(String service, long timeMs) {
        Long last = lastUse.get(service);
        return last != null && last >= timeMs;
    }

    /** Later uses count as more recent than all before. */
    public void advance(long timeMs) {
        nowMs = Math.max(nowMs + 1, timeMs);
    }

    public void forgetBefore(long timeMs) {
        lastUse.values().removeIf(last -> last < timeMs);
    }

    void forget(String service) {
        lastUse.remove(service);
    }

    /** Returns {@link Long#MIN_VALUE} for a service without a known use. */
    long lastMs(String service) {
        return lastUse.getOrDefault(service, Long.MIN_VALUE);
    }

    List<String> mostRecent(int count) {
        return lastUse.entrySet().stream()
                .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
                .limit(count)
                .map(Map.Entry::getKey)
                .toList();
    }
}
