package dev.rollcall.agent.store.etcd.serving;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import org.junit.jupiter.api.Test;

class ReadBudgetTest {
    private static final int MIB = 1 << 20;

    private final ReadBudget budget = new ReadBudget(4 * MIB);

    @Test
    void countsResponseTwiceUntilClosed() {
        try (ReadBudget.Share share = budget.new Share()) {
            share.add(MIB);
            assertTrue(budget.takenBytes() >= 2 * MIB);
        }
        assertEquals(0, budget.takenBytes());
    }

    @Test
    void refusesResponseAboveLimit() {
        try (ReadBudget.Share share = budget.new Share()) {
            share.add(MIB);
            EtcdException refusal = assertThrows(EtcdException.class, () -> share.add(MIB + 1));
            assertEquals(8, refusal.code());
            assertTrue(refusal.text().contains("read it in parts"), refusal.text());
        }
        assertEquals(0, budget.takenBytes());
    }

    @Test
    void refusesResponsesWhileBudgetIsUsed() {
        ReadBudget.Share first = budget.new Share();
        first.add(3 * MIB / 2);
        ReadBudget.Share rest = budget.new Share();
        rest.add(MIB / 4);
        try (ReadBudget.Share second = budget.new Share()) {
            EtcdException refusal = assertThrows(EtcdException.class, () -> second.add(MIB));
            assertEquals(EtcdError.TOO_MANY_REQUESTS.text(), refusal.text());
        }
        try (ReadBudget.Share small = budget.new Share()) {
            small.add(1_000);
        }
        first.close();
        rest.close();
        try (ReadBudget.Share third = budget.new Share()) {
            third.add(MIB);
        }
        assertEquals(0, budget.takenBytes());
    }
}
