package dev.rollcall.registry.platform.pacing;

import static dev.rollcall.registry.platform.pacing.AdmissionQueue.MAX_SLOTS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.registry.platform.pacing.AdmissionQueue.Load;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class AdmissionQueueTest {
    private final AdmissionQueue queue = new AdmissionQueue();
    private final List<Integer> admitted = new ArrayList<>();
    private final Map<Integer, Runnable> requests = new HashMap<>();

    @Test
    void admitsInOrderAsSlotsBecomeFree() {
        assertTrue(enter(0), "the first agent starts the ticks");
        IntStream.range(1, MAX_SLOTS).forEach(agent -> assertFalse(enter(agent)));
        assertFalse(enter(100));
        assertFalse(enter(101));
        assertFalse(enter(102));
        leave(101);
        assertEquals(2, queue.waiting());

        leave(5);
        leave(6);
        assertEquals(List.of(100, 102), admitted.subList(MAX_SLOTS, admitted.size()));
        assertEquals(Load.SHORT_WAIT, queue.tick(0));
        admitted.forEach(this::leave);
        assertEquals(Load.NONE, queue.tick(0));
    }

    @Test
    void connectionHasOnePlace() {
        enterAll(MAX_SLOTS);
        IntStream.range(0, 1_000).forEach(request -> queue.enter("greedy", () -> {}));
        enter(100);
        assertEquals(2, queue.waiting());
    }

    @Test
    void agentsWithoutCallsLoseTheirSlots() {
        enterAll(MAX_SLOTS + 10);
        for (int tick = 0; tick < 4; tick++) {
            IntStream.range(3, MAX_SLOTS).forEach(queue::called);
            assertEquals(tick == 0 ? Load.SHORT_WAIT : Load.LONG_WAIT, queue.tick(0));
        }
        assertEquals(7, queue.waiting());
    }

    @Test
    void agentThatNeverFinishesLosesItsSlotAfterAMinute() {
        enterAll(MAX_SLOTS + 1);
        long ms = 0;
        for (; queue.waiting() > 0; ms += AdmissionQueue.TICK_MS) {
            IntStream.range(0, MAX_SLOTS).forEach(queue::called);
            queue.tick(0);
        }
        assertEquals(60_500, ms);
    }

    @Test
    void busyVoterAdmitsFewer() {
        enterAll(3 * MAX_SLOTS);
        queue.tick(1_000);
        queue.tick(1_000);
        IntStream.range(0, MAX_SLOTS).forEach(this::leave);
        assertEquals(MAX_SLOTS + MAX_SLOTS / 4, admitted.size());

        queue.tick(0);
        assertEquals(MAX_SLOTS + MAX_SLOTS / 2, admitted.size());
    }

    private void enterAll(int agents) {
        IntStream.range(0, agents).forEach(this::enter);
    }

    private boolean enter(int agent) {
        Runnable admit = () -> admitted.add(agent);
        requests.put(agent, admit);
        return queue.enter(agent, admit);
    }

    private void leave(int agent) {
        queue.leave(agent, requests.getOrDefault(agent, () -> {}));
    }
}
