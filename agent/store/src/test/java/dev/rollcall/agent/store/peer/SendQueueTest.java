package dev.rollcall.agent.store.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.vertx.core.buffer.Buffer;
import java.util.List;
import org.junit.jupiter.api.Test;

class SendQueueTest {
    private final SendQueue queue = new SendQueue(100);

    private static List<Buffer> frame(String letter, int bytes) {
        return List.of(Buffer.buffer(letter.repeat(bytes)));
    }

    @Test
    void limitsSizeWithReserveForUrgentFrames() {
        assertTrue(queue.offer(frame("a", 60), false));
        assertTrue(queue.offer(frame("b", 40), false));
        assertFalse(queue.offer(frame("c", 1), false));
        assertTrue(queue.offer(frame("u", 50), true));
        assertFalse(queue.offer(frame("v", 1), true));
    }

    @Test
    void returnsUrgentFramesFirstAndFreesSpace() {
        queue.offer(frame("a", 100), false);
        queue.offer(frame("u", 50), true);
        assertEquals("u".repeat(50), String.valueOf(queue.poll(50)));
        assertFalse(queue.offer(frame("b", 1), false));
        assertEquals("a".repeat(100), String.valueOf(queue.poll(50)));
        assertTrue(queue.offer(frame("c", 100), false));
        queue.clear();
        assertNull(queue.poll(50));
        assertTrue(queue.offer(frame("d", 100), false));
    }

    @Test
    void acceptsLargeMessageInEmptyQueueAndUrgentFramesBetweenPieces() {
        List<Buffer> pieces = List.of(Buffer.buffer("1".repeat(80)), Buffer.buffer("2".repeat(80)));
        assertTrue(queue.offer(frame("a", 1), false));
        assertFalse(queue.offer(pieces, false));
        assertEquals("a", String.valueOf(queue.poll(50)));
        assertTrue(queue.offer(pieces, true));
        assertFalse(queue.offer(frame("b", 1), false));
        assertEquals("1".repeat(80), String.valueOf(queue.poll(50)));
        assertTrue(queue.offer(frame("u", 50), true));
        assertEquals("u".repeat(50), String.valueOf(queue.poll(50)));
        assertEquals("2".repeat(80), String.valueOf(queue.poll(50)));
        assertNull(queue.poll(50));
    }
}
