package dev.rollcall.storage.lease;

import java.util.Map;
import java.util.TreeMap;

/** Spreads the deadlines that an election sets, so that only so many leases can expire in each second. */
final class ExpirySlots {
    private final int perSecond;

    /** Runs of taken slots, from the first to the one after the last. Adjacent runs are merged. */
    private final TreeMap<Long, Long> taken = new TreeMap<>();

    ExpirySlots(int perSecond) {
        this.perSecond = perSecond;
    }

    /** Takes the first free slot at or after a second, and returns the second of that slot. */
    long take(long earliestSecond) {
        long first = earliestSecond * perSecond;
        long slot = first;
        Map.Entry<Long, Long> run = taken.floorEntry(first);
        if (run != null && run.getValue() >= first) {
            first = run.getKey();
            slot = run.getValue();
        }
        Long endOfNext = taken.remove(slot + 1);
        taken.put(first, endOfNext == null ? slot + 1 : endOfNext);
        return slot / perSecond;
    }

    void clear() {
        taken.clear();
    }
}
