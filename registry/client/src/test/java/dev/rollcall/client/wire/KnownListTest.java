package dev.rollcall.client.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

class KnownListTest {
    @Test
    void aLossInTheFirstListOfAStreamWaitsForItsConfirmation() {
        KnownList<String> list = new KnownList<>(false, true);
        assertTrue(list.offer(List.of()));
        assertNull(list.get());
        list.offer(List.of("a"));

        list.distrust();
        list.offerUnreliable(List.of("b"));
        assertTrue(list.offer(List.of()));
        list.distrust();
        list.confirm();
        assertEquals(List.of("a"), list.get());

        list.offer(List.of("a"));
        list.offer(List.of());
        assertEquals(List.of(), list.get());
    }

    @Test
    void aMissingServiceIsALoss() {
        KnownList<String> names = new KnownList<>(true, false);
        names.offer(List.of("a", "b"));
        names.distrust();
        names.offer(List.of("a"));
        assertEquals(List.of("a", "b"), names.get());
        names.confirm();
        assertEquals(List.of("a"), names.get());
    }
}
