package dev.rollcall.agent.transport.http.body;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.client.fixture.RetainedHeap;
import io.vertx.core.buffer.Buffer;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SharedListsTest {
    private final SharedLists lists = new SharedLists();
    private int encoded;

    /** Returns the length of a list with parts of this size. */
    private int length(String query, Object state, int partBytes, int parts) {
        Iterator<Buffer> list = lists.get(query, state, () -> {
                    encoded++;
                    return Stream.generate(() -> Buffer.buffer(new byte[partBytes]))
                            .limit(parts)
                            .iterator();
                })
                .parts();
        int length = 0;
        while (list.hasNext()) {
            length += list.next().length();
        }
        return length;
    }

    @Test
    void encodesEachStateOnce() {
        Object first = new Object();
        Object second = new Object();
        for (Object state : List.of(first, first, second, second)) {
            assertEquals(30, length("a", state, 10, 3));
        }
        assertEquals(2, encoded);
        assertEquals(20, length("b", second, 10, 2));
        assertEquals(3, encoded);
    }

    @Test
    void keepsNoLongLists() {
        Object state = new Object();
        for (int i = 0; i < 2; i++) {
            assertEquals(3 * SharedLists.MAX_LIST_BYTES, length("a", state, SharedLists.MAX_LIST_BYTES / 2, 6));
        }
        assertEquals(2, encoded);
    }

    @Test
    void dropsLeastRecentlyUsedLists() {
        Object state = new Object();
        int bytes = SharedLists.MAX_LIST_BYTES / 2;
        for (int i = 0; i < 10; i++) {
            length("list " + i, state, bytes, 1);
        }
        length("list 9", state, bytes, 1);
        assertEquals(10, encoded);
        length("list 0", state, bytes, 1);
        assertEquals(11, encoded);
    }

    @Test
    void keepsAListThatIsReadAgainWhileOthersPass() {
        Object state = new Object();
        for (int i = 0; i < 50; i++) {
            length("used", state, 10, 1);
            length("list " + i, state, SharedLists.MAX_LIST_BYTES / 2, 1);
            assertTrue(lists.bytes() <= SharedLists.MAX_BYTES);
        }
        assertEquals(51, encoded);
        assertEquals(49, lists.hits());
    }

    @Test
    void realMemoryStaysWithinTheLimit() {
        RetainedHeap heap = new RetainedHeap(lists);
        for (int partBytes : List.of(10, 1_000, 10_000)) {
            for (int i = 0; i < 5_000; i++) {
                length("list " + i, new Object(), partBytes, 2);
            }
            heap.assertWithin(SharedLists.MAX_BYTES);
        }
    }
}
