package dev.rollcall.registry.core.store.mirror;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.core.fixture.InMemoryKeyValue;
import dev.rollcall.registry.core.fixture.ManualLoop;
import dev.rollcall.registry.core.store.KeyValueException;
import dev.rollcall.registry.core.store.Pacing;
import dev.rollcall.registry.platform.pacing.Crowd;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The mirrors of one agent and its place in a voter's queue, with a virtual clock. */
class CatchUpTest implements CatchUp.Store {
    private static final Vertx VERTX = Vertx.vertx();
    private static final int MIRRORS = 50;

    private final ManualLoop loop = new ManualLoop(VERTX, 0, new Random(1));
    private final InMemoryKeyValue store = new InMemoryKeyValue(VERTX, () -> loop::run);
    private final CatchUp catchUp = new CatchUp(loop, this);
    private final List<KeyMirror> mirrors = new ArrayList<>();
    private final List<CatchUp.Answers> requests = new ArrayList<>();
    private int places;
    private int lists;

    @Override
    public Pacing.Ticket ask(CatchUp.Answers answers) {
        requests.add(answers);
        places++;
        return () -> places--;
    }

    @Override
    public boolean isOutage(Throwable cause) {
        return KeyValueException.isOutage(cause);
    }

    @Override
    public Crowd crowd() {
        return new Crowd(5_000);
    }

    @BeforeEach
    void startMirrors() {
        store.pacedBy(catchUp);
        IntStream.range(0, MIRRORS).forEach(this::startMirror);
        loop.advance(1);
    }

    @AfterAll
    static void close() {
        Await.value(VERTX.close());
    }

    @Test
    void allWorkWaitsForOneAdmissionAndGivesTheSlotBack() {
        last().queued();
        loop.advance(600_000);
        assertEquals(1, requests.size());
        assertEquals(0, lists);
        assertEquals(600_000, catchUp.queuedMs());
        assertInstanceOf(NotAdmittedException.class, mirrors.get(0).failure());

        admit();
        assertEquals(MIRRORS, lists);
        assertEquals(0, places);
        assertNull(mirrors.get(0).failure());
    }

    @Test
    void laterWorkNeedsNoAdmission() {
        admit();
        startMirror(MIRRORS);
        loop.advance(1);
        assertEquals(MIRRORS + 1, lists);
        assertEquals(1, requests.size());
    }

    @Test
    void outageCostsOneRequestForEachAttempt() {
        admit();
        store.down(true);
        for (int attempt = 1; attempt <= 10; attempt++) {
            loop.advance(3_000);
            assertEquals(1 + attempt, requests.size());
            last().ended(new KeyValueException(14, "no leader"));
        }
        loop.advance(3_000);
        assertEquals("no leader", String.valueOf(mirrors.get(0).failure()).replaceAll(".*: ", ""));

        store.down(false);
        admit();
        assertEquals(2 * MIRRORS, lists);
        assertEquals(0, places);
    }

    @Test
    void storeWithoutAQueueGetsTheWorkAtOnceButWithJitterAfterAnOutage() {
        refuse();
        assertEquals(MIRRORS, lists);

        store.dropWatches();
        loop.advance(3_000);
        refuse();
        assertEquals(2 * MIRRORS, lists, "one lost connection");

        store.dropWatches();
        loop.advance(3_000);
        last().ended(new KeyValueException(14, "no leader"));
        loop.advance(3_000);
        refuse();
        assertEquals(2 * MIRRORS, lists);
        loop.advance(crowd().jitterMs());
        assertEquals(3 * MIRRORS, lists);
    }

    @Test
    void responseThatArrivesDuringAPauseOfTheProcessIsNoTimeout() {
        Promise<String> call = Promise.promise();
        List<Object> outcomes = new ArrayList<>();
        loop.withTimeout(5_000, call.future()).onComplete(outcomes::add, outcomes::add);
        loop.pause(20_000);
        loop.advance(1);
        assertTrue(outcomes.isEmpty());
        call.complete("response");
        loop.advance(5_000);
        assertEquals(List.of("response"), outcomes);
    }

    private void startMirror(int number) {
        KeyMirror mirror = KeyMirror.ofKeys(
                loop, store, List.of("k" + number), (revision, changes) -> {}, (revision, keys) -> lists++);
        mirrors.add(mirror);
        mirror.start();
    }

    private CatchUp.Answers last() {
        return requests.get(requests.size() - 1);
    }

    private void admit() {
        last().queued();
        last().admitted();
        loop.advance(1);
    }

    private void refuse() {
        last().ended(new KeyValueException(2, "mvcc: watcher range is empty"));
        loop.advance(1);
    }
}
