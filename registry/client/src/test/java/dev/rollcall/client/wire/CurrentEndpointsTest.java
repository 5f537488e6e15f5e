package dev.rollcall.client.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.client.Endpoint;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class CurrentEndpointsTest {

    private final CurrentEndpoints<Endpoint> current = new CurrentEndpoints<>(0);

    @Test
    void equalListKeepsItsObject() {
        current.replace(list(1, false, "a"), 0);
        Listing<Endpoint> first = current.get();
        current.replace(list(2, false, "a"), 0);
        assertSame(first, current.get());
    }

    @Test
    void cacheIsUsedOnlyWithoutBetterList() {
        assertTrue(current.useCached(list(1, false, "old"), 500, seconds(10)));
        assertEquals(1_500, current.ageMs(seconds(11)));
        current.replace(list(2, false, "a"), seconds(11));
        assertFalse(current.useCached(list(1, false, "old"), 0, seconds(11)));

        CurrentEndpoints<Endpoint> empty = new CurrentEndpoints<>(0);
        empty.replace(list(1, true), 0);
        assertTrue(empty.useCached(list(1, false, "old"), 0, 0), "the agent has no connection");
        CurrentEndpoints<Endpoint> live = new CurrentEndpoints<>(0);
        live.replace(list(1, false), 0);
        assertFalse(live.useCached(list(1, false, "old"), 0, 0), "the service has no endpoints");
    }

    @Test
    void emptyListKeepsTheLatestReason() {
        current.replace(list(1, false), 0);
        assertEquals(
                "service web has no endpoints",
                Objects.requireNonNull(current.get()).noEndpoints("web"));
        current.replace(
                EndpointList.parse("web", "{\"endpoints\":[],\"message\":\"all are drained\"}", Endpoint::new), 0);
        assertEquals(
                "service web has no endpoints: all are drained",
                Objects.requireNonNull(current.get()).noEndpoints("web"));
    }

    @Test
    void ageCountsFromTheLastConfirmation() {
        current.replace(list(1, false, "a"), 0);
        assertEquals(0, current.ageMs(seconds(100)));
        current.disconnected(seconds(100));
        assertEquals(5_000, current.ageMs(seconds(105)));
        current.replace(list(1, true, "a"), seconds(106));
        assertEquals(60_000, current.ageMs(seconds(106)), "the age that the agent reports");
    }

    @Test
    void copiesOfALostSiteAgeUntilItsLinkReturns() {
        String copies =
                new JsonObject(list(1, false, "a").json()).put("age", 12).encode();
        current.replace(EndpointList.parse("orders@west", copies, Endpoint::new), seconds(100));
        assertEquals(15_000, current.ageMs(seconds(103)));
        current.disconnected(seconds(104));
        assertEquals(17_000, current.ageMs(seconds(105)));
        current.replace(list(1, false, "a"), seconds(106));
        assertEquals(0, current.ageMs(seconds(107)));
    }

    private static long seconds(long seconds) {
        return TimeUnit.SECONDS.toNanos(seconds);
    }

    private static EndpointList<Endpoint> list(long index, boolean stale, String... ids) {
        JsonArray endpoints = new JsonArray();
        for (String id : ids) {
            endpoints.add(JsonObject.of("id", id, "address", "127.0.0.1", "port", 80));
        }
        JsonObject json = new JsonObject().put("index", index).put("endpoints", endpoints);
        return EndpointList.parse(
                "orders", (stale ? json.put("stale", true).put("age", 60) : json).encode(), Endpoint::new);
    }
}
