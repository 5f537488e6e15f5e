package dev.rollcall.registry.core.history;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import dev.rollcall.client.fixture.RetainedHeap;
import dev.rollcall.registry.core.fixture.Records;
import dev.rollcall.registry.core.store.KeyValue.Change;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.model.Status;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class HistoryMemoryTest {
    @Test
    void instanceBeyondTheLimitCausesNoWrongEvent() {
        InstanceTracker tracker = new InstanceTracker(1);
        assertNotNull(tracker.apply(put("a", 2, 2)));
        assertNotNull(tracker.apply(put("b", 3, 3)));
        assertEquals(1, tracker.size());
        InstanceChange earlier = new InstanceChange(
                3, "orders", "b", "h:1", EventType.REGISTERED, Status.PASSING, "agent", "", "", "", "");
        assertEquals(List.of(), tracker.changesSince(new Position(3, 0, 1, 2), 3, Map.of(earlier.key(), earlier)));
        tracker.apply(new Change(new Pair(Records.key("orders", "a"), "", 0, 4, 0), true));
        assertNull(
                Objects.requireNonNull(tracker.apply(put("b", 3, 5))).change(),
                "a known instance is not registered again");
    }

    @Test
    void realMemoryStaysWithinTheLimit() {
        InstanceTracker tracker = new InstanceTracker(500);
        RetainedHeap heap = new RetainedHeap(tracker);
        for (int i = 1; i <= 5_000; i++) {
            tracker.apply(put("i" + i, 2L * i, 2L * i));
            tracker.apply(new Change(new Pair(Records.key("orders", "i" + (i - 499)), "", 0, 2L * i + 1, 0), true));
        }
        heap.assertWithin(tracker.size() * HistoryMemory.MAX_BYTES / HistoryMemory.MAX_ENTRIES);
    }

    private static Change put(String id, long createRevision, long modRevision) {
        String value = Records.value(Records.instance("orders", id, Status.PASSING));
        return new Change(new Pair(Records.key("orders", id), value, createRevision, modRevision, 0), false);
    }
}
