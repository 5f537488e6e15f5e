package dev.rollcall.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.client.CurrentEndpoints.Outcome;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class CurrentEndpointsTest {

    private final CurrentEndpoints current = new CurrentEndpoints(0);

    @Test
    void staleListReplacesOnlyOlderOnes() {
        assertEquals(Outcome.REPLACED, current.offer(list(5, false, "a"), 0));
        assertEquals(Outcome.KEPT, current.offer(list(4, true, "b"), 0));
        assertEquals(Outcome.KEPT, current.offer(list(6, true), 0));
        assertEquals(Outcome.REPLACED, current.offer(list(6, true, "b"), 0));
        assertEquals(Outcome.REPLACED, current.offer(list(1, false, "c"), 0));
    }

    @Test
    void emptyListIsDoubtfulOnlyAtTheBeginningOfStream() {
        assertEquals(Outcome.REPLACED, current.offer(list(1, false), 0));
        assertEquals(Outcome.REPLACED, current.offer(list(2, false, "a"), 0));
        assertEquals(Outcome.REPLACED, current.offer(list(3, false), 0));
        assertEquals(Outcome.REPLACED, current.offer(list(4, false, "a"), 0));
        current.disconnected(0);
        assertEquals(Outcome.DOUBTFUL, current.offer(list(5, false), 0));
        assertEquals(1, size());
        current.replace(list(5, false), 0);
        assertEquals(0, size());
    }

    @Test
    void equalListKeepsItsObject() {
        current.offer(list(1, false, "a"), 0);
        List<Endpoint> first = current.get();
        current.offer(list(2, false, "a"), 0);
        assertSame(first, current.get());
    }

    @Test
    void cacheIsUsedOnlyWithoutBetterList() {
        assertTrue(current.useCached(list(1, false, "old"), 500, seconds(10)));
        assertEquals(1_500, current.ageMs(seconds(11)));
        assertEquals(Outcome.DOUBTFUL, current.offer(list(2, false), seconds(11)));
        assertEquals(Outcome.REPLACED, current.offer(list(2, false, "a"), seconds(11)));
        assertFalse(current.useCached(list(1, false, "old"), 0, seconds(11)));

        CurrentEndpoints empty = new CurrentEndpoints(0);
        empty.offer(list(1, true), 0);
        assertTrue(empty.useCached(list(1, false, "old"), 0, 0), "the agent has no connection");
        CurrentEndpoints live = new CurrentEndpoints(0);
        live.offer(list(1, false), 0);
        assertFalse(live.useCached(list(1, false, "old"), 0, 0), "the service has no endpoints");
    }

    @Test
    void ageCountsFromTheLastConfirmation() {
        current.offer(list(1, false, "a"), 0);
        assertEquals(0, current.ageMs(seconds(100)));
        current.disconnected(seconds(100));
        assertEquals(5_000, current.ageMs(seconds(105)));
        current.offer(list(1, true, "a"), seconds(106));
        assertEquals(60_000, current.ageMs(seconds(106)), "the age that the agent reports");
    }

    @Test
    void copiesOfALostSiteAgeUntilItsLinkReturns() {
        String copies =
                new JsonObject(list(1, false, "a").json()).put("age", 12).encode();
        current.offer(EndpointList.parse("orders@west", copies), seconds(100));
        assertEquals(15_000, current.ageMs(seconds(103)));
        current.disconnected(seconds(104));
        assertEquals(17_000, current.ageMs(seconds(105)));
        current.offer(list(1, false, "a"), seconds(106));
        assertEquals(0, current.ageMs(seconds(107)));
    }

    private int size() {
        List<Endpoint> endpoints = current.get();
        assertNotNull(endpoints);
        return endpoints.size();
    }

    private static long seconds(long seconds) {
        return TimeUnit.SECONDS.toNanos(seconds);
    }

    private static EndpointList list(long index, boolean stale, String... ids) {
        JsonArray endpoints = new JsonArray();
        for (String id : ids) {
            endpoints.add(JsonObject.of("id", id, "address", "127.0.0.1", "port", 80));
        }
        JsonObject json = new JsonObject().put("index", index).put("endpoints", endpoints);
        return EndpointList.parse("orders", (stale ? json.put("stale", true).put("age", 60) : json).encode());
    }
}
