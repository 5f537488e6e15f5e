package dev.rollcall.agent.transport.http.body;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class BodyMemoryTest {
    private final BodyMemory memory = new BodyMemory(100);
    private final List<String> begun = new ArrayList<>();

    private Promise<Void> hold(String name, long bytes) {
        Promise<Void> end = Promise.promise();
        memory.hold(bytes, () -> {
            begun.add(name);
            return end.future();
        });
        return end;
    }

    @Test
    void queuesRequestsThatDoNotFit() {
        Promise<Void> a = hold("a", 60);
        Promise<Void> b = hold("b", 40);
        assertEquals(0, memory.queued());
        Promise<Void> c = hold("c", 50);
        Promise<Void> d = hold("d", 1);
        assertEquals(2, memory.queued());
        assertEquals(List.of("a", "b"), begun);
        b.complete();
        assertEquals(List.of("a", "b"), begun);
        a.fail("client disconnected");
        assertEquals(List.of("a", "b", "c", "d"), begun);
        assertEquals(0, memory.queued());
        c.complete();
        d.complete();
        assertEquals(0, memory.heldBytes());
    }

    @Test
    void acceptsALoneRequestOfAnySize() {
        Promise<Void> large = hold("large", 1_000);
        Promise<Void> small = hold("small", 1);
        assertEquals(List.of("large"), begun);
        large.complete();
        assertEquals(List.of("large", "small"), begun);
        small.complete();
    }

    @Test
    void releasesTheMemoryOfATaskThatThrows() {
        Future<Void> failed = memory.hold(50, () -> {
            throw new IllegalStateException("expected");
        });
        assertTrue(failed.failed());
        assertEquals(0, memory.heldBytes());
    }
}
