package dev.rollcall.registry.core.store.mirror;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.core.fixture.InMemoryKeyValue;
import dev.rollcall.registry.core.fixture.ManualLoop;
import dev.rollcall.registry.core.store.KeyValue.Change;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A mirror and a lease keeper on the in-memory store, with a virtual clock. */
class KeyMirrorTest {
    private static final Vertx VERTX = Vertx.vertx();

    private final ManualLoop loop = new ManualLoop(VERTX, 0, new Random(1));
    private final InMemoryKeyValue store = new InMemoryKeyValue(VERTX, () -> Runnable::run);
    private final Content content = new Content();
    private final KeyMirror mirror = KeyMirror.ofRange(loop, store, "k/", content, content::load);

    @AfterAll
    static void close() {
        Await.value(VERTX.close());
    }

    @Test
    void noticesOtherValueAtTheSameKeyAndRevision() {
        Runnable backup = store.backup();
        store.put("k/a", "lost");
        store.put("k/b", "same");
        start();
        store.restore(backup);
        store.put("k/a", "new");
        store.put("k/b", "same");
        store.put("k/c", "later");
        loop.advance(1_000);
        assertEquals(Map.of("k/a", "new", "k/b", "same", "k/c", "later"), content.values);
        assertEquals(List.of(), content.events, "no change of the other history is added to the old content");
    }

    @Test
    void noticesOldKeyThatOnlyTheOtherHistoryHasChangedOrDeleted() {
        fill(1_000);
        for (Runnable change : List.<Runnable>of(() -> store.put("k/0", "new"), () -> store.delete("k/1"))) {
            Runnable backup = store.backup();
            store.put("other", "x");
            start();
            store.restore(backup);
            change.run();
            loop.advance(4_000);
        }
        assertEquals("new", content.values.get("k/0"));
        assertNull(content.values.get("k/1"));
    }

    @Test
    void noticesRestoreBetweenListAndWatch() {
        Runnable backup = store.backup();
        store.put("k/a", "lost");
        mirror.start();
        store.restore(backup);
        store.put("k/b", "new");
        loop.advance(1_000);
        assertEquals(Map.of("k/b", "new"), content.values);
    }

    @Test
    void partNoticesRestoreDuringAPauseBetweenListAndWatch() {
        Runnable backup = store.backup();
        store.put("k/a", "lost");
        KeyMirror.ofPart(loop, store, "k/", content, content::load).start();
        loop.pause(3_000);
        store.restore(backup);
        store.put("k/b", "new");
        store.put("k/c", "later");
        loop.advance(1_000);
        assertEquals(Map.of("k/b", "new", "k/c", "later"), content.values);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void partNoticesThatTheOtherHistoryHasDeletedAnotherKey(boolean changedLater) {
        fill(10);
        Runnable backup = store.backup();
        store.delete("k/0");
        KeyMirror.ofPart(loop, store, "k/", content, content::load).start();
        loop.advance(1_000);
        store.restore(backup);
        store.delete("k/1");
        store.put(changedLater ? "k/9" : "other", "later");
        loop.advance(3_000);
        assertEquals(Set.copyOf(store.keys("k/")), content.values.keySet());
    }

    @Test
    void noticesRestoreAfterEmptyValue() {
        Runnable backup = store.backup();
        store.put("k/a", "lost");
        store.put("k/empty", "");
        mirror.start();
        loop.advance(1_000);
        store.restore(backup);
        store.put("k/b", "new");
        store.put("k/empty", "");
        loop.advance(1_000);
        assertEquals(Map.of("k/b", "new", "k/empty", ""), content.values);
    }

    @Test
    void noticesOtherIdWithoutKnowingAnyKey() {
        store.identified();
        Runnable backup = store.backup();
        store.put("other", "x");
        KeyMirror.ofChanges(loop, store, "k/", content, store.revision()).start();
        loop.advance(1);
        store.restore(backup);
        store.put("k/a", "missed");
        loop.advance(1_000);
        assertEquals(1, content.losses);
        assertEquals(0, store.openWatches());
    }

    @Test
    void resumesWithTwoSmallReadsAndMissesNoChange() {
        fill(1_000);
        start();
        int samples = store.samples();
        store.dropWatches();
        store.put("k/new", "v");
        store.delete("k/new");
        loop.advance(1_000);
        assertEquals(List.of("k/new", "k/new"), content.events);
        assertEquals(1, store.listings());
        assertEquals(samples + 2, store.samples());
    }

    @Test
    void quietRangeSurvivesCompaction() {
        fill(3);
        start();
        store.put("other", "1");
        store.put("other", "2");
        loop.advance(6_000);
        store.compact();
        store.dropWatches();
        loop.advance(1_000);
        assertEquals(1, store.openWatches());
        assertEquals(1, store.listings());
    }

    @Test
    void eventThatWaitedInPausedProcessDoesNotResetAge() {
        start();
        store.put("k/a", "before the pause");
        store.down(true);
        loop.pause(60_000);
        loop.advance(0);
        assertEquals(List.of("k/a"), content.events);
        assertTrue(mirror.ageMs() >= 60_000, "age " + mirror.ageMs());
        store.down(false);
        loop.advance(1_000);
        assertTrue(mirror.ageMs() <= 1_000, "age " + mirror.ageMs());
    }

    @Test
    void silentWatchAgesAndIsOpenedAgain() {
        fill(3);
        start();
        store.silenceWatches();
        store.delete("k/0");
        loop.advance(9_000);
        assertTrue(mirror.ageMs() >= 9_000, "age " + mirror.ageMs());
        loop.advance(3_000);
        assertEquals(List.of("k/0"), content.events);
        assertTrue(mirror.ageMs() <= 5_000, "age " + mirror.ageMs());
    }

    @Test
    void leaseIsRenewedSoonAfterFailureAndItsLossIsReportedOnce() {
        long lease = store.grant(12).result().leaseId();
        new LeaseKeeper(loop, 12, () -> store.renew(lease), () -> content.losses++).start();
        store.down(true);
        loop.advance(4_000);
        store.down(false);
        loop.advance(1_000);
        assertEquals(1, store.renewals(lease));
        store.expire(lease);
        loop.advance(60_000);
        assertEquals(2, store.renewals(lease));
        assertEquals(1, content.losses);
    }

    private void start() {
        mirror.start();
        loop.advance(1);
        assertEquals(1, store.openWatches());
    }

    private void fill(int keys) {
        for (int i = 0; i < keys; i++) {
            store.put("k/" + i, "v");
        }
    }

    private static final class Content implements KeyMirror.Listener {
        final Map<String, String> values = new TreeMap<>();
        final List<String> events = new ArrayList<>();
        int losses;

        KeyMirror.Load load() {
            List<Change> listed = new ArrayList<>();
            return new KeyMirror.Load() {
                @Override
                public void add(List<Change> page) {
                    listed.addAll(page);
                }

                @Override
                public void complete(long revision) {
                    values.clear();
                    listed.forEach(Content.this::apply);
                }
            };
        }

        @Override
        public void changed(long revision, List<Change> changes) {
            changes.forEach(this::apply);
            changes.forEach(change -> events.add(change.pair().key()));
        }

        private void apply(Change change) {
            if (change.deleted()) {
                values.remove(change.pair().key());
            } else {
                values.put(change.pair().key(), change.pair().value());
            }
        }

        @Override
        public void lost(String reason) {
            losses++;
        }
    }
}
