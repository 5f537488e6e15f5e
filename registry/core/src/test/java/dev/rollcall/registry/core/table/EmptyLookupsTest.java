package dev.rollcall.registry.core.table;

import static dev.rollcall.registry.model.EmptyReason.Kind.ALL_DRAINED;
import static dev.rollcall.registry.model.EmptyReason.Kind.NOT_REGISTERED;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class EmptyLookupsTest {
    @Test
    void inventedNamesAreLimitedAndDisplaceNoService() {
        AtomicLong nowMs = new AtomicLong();
        EmptyLookups lookups = new EmptyLookups(nowMs::get);
        for (int i = 0; i < 5_000; i++) {
            lookups.add("typo" + i, NOT_REGISTERED);
        }
        lookups.add("web", ALL_DRAINED);
        assertEquals(EmptyLookups.MAX_OF_UNKNOWN_NAMES + 1, lookups.recent().size());

        nowMs.set(3_000_000);
        lookups.add("web", ALL_DRAINED);
        nowMs.set(4_000_000);
        assertEquals(Map.of(new EmptyLookups.Series("web", ALL_DRAINED), 2L), lookups.recent());
        assertEquals(5_000, lookups.total(NOT_REGISTERED));

        for (int i = 0; i < 5_000; i++) {
            lookups.add("service" + i, ALL_DRAINED);
        }
        assertEquals(EmptyLookups.MAX_OF_SERVICES, lookups.recent().size());
    }
}
