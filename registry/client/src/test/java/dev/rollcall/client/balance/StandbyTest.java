package dev.rollcall.client.balance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.registry.balance.EjectionPolicy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class StandbyTest {
    private static final long SECOND = Duration.ofSeconds(1).toNanos();
    private static final List<String> KEYS = List.of("a", "b", "x", "y");

    private final ServiceHealth health = new ServiceHealth(EjectionPolicy.DEFAULT);
    private final ServerSelection selection;
    private long nanos;

    StandbyTest() {
        health.place(
                Map.of("a", Placement.LOCAL, "b", Placement.LOCAL, "x", Placement.STANDBY, "y", Placement.STANDBY));
        List<ServerSelection.Server> servers = KEYS.stream()
                .map(key -> new ServerSelection.Server(key, "", 1, health.server(key)))
                .toList();
        selection = new ServerSelection(health, "", servers, 0, () -> nanos);
    }

    @Test
    void errorsEjectHalfOfTheEndpointsAndNeverLeadToTheStandby() {
        for (int i = 0; i < 10; i++) {
            health.returned(health.server("a"), 500, nanos);
            health.returned(health.server("b"), 500, nanos);
        }
        assertEquals(Set.of("b"), picked());
        refuse("b");
        assertEquals(Set.of("a"), picked());
        refuse("a");
        assertEquals(Set.of("x", "y"), picked());
    }

    @Test
    void theStandbyGetsNoTrialAfterAnEndpointHasReturned() {
        List.of("a", "b", "x").forEach(this::refuse);
        nanos += SECOND;
        assertEquals("y", KEYS.get(selection.forRetry("", server -> false)));
        assertEquals("a", KEYS.get(selection.next()));
        health.responded(health.server("a"), health.server("a").generation(), nanos);
        assertEquals(Set.of("a", "b"), picked());
    }

    @Test
    void retriesEndWhenEveryServerHasFailed() {
        Retries retries = new Retries();
        for (String key : KEYS) {
            refuse(key);
            assertEquals(!key.equals("y"), retries.afterConnectFailure(health));
        }
    }

    @Test
    void attemptsThatTimeOutGoOnForAsLongAsTheReplacedTimeout() {
        health.retain(Set.of("a"));
        refuse("a");
        Retries retries = new Retries(0, 30_000);
        for (int second = 1; second < 30; second++) {
            assertTrue(retries.afterConnectTimeout(health, second * SECOND));
        }
        assertFalse(retries.afterConnectTimeout(health, 30 * SECOND));
        assertFalse(new Retries(0, 30_000).afterConnectFailure(health), "a refusal");
        assertFalse(new Retries().afterConnectTimeout(health, SECOND), "the application's own timeout");
    }

    @Test
    void aTimeoutEjectsNoServerThatRespondsToOtherRequests() {
        ServerHealth busy = health.server("a");
        health.responseBegan(busy, busy.generation(), 0);
        health.connectTimedOut(busy, busy.generation(), SECOND);
        assertEquals(0, health.ejected());
        assertEquals("b", KEYS.get(selection.forRetry("", server -> false)));
        health.connectTimedOut(busy, busy.generation(), 2 * SECOND);
        assertEquals(1, health.ejected());
        health.responseBegan(busy, busy.generation(), 3 * SECOND);
        assertEquals(0, health.ejected(), "the response may be a stream without an end");
    }

    @Test
    void sentRequestsAreRepeatedOnceAndForAFifthOfTheRecentRequests() {
        Retries once = new Retries();
        assertTrue(once.afterSentFailure(health, nanos));
        assertFalse(once.afterSentFailure(health, nanos));
        assertFalse(once.afterUncertainFailure(health));
        for (int i = 0; i < 10_000; i++) {
            selection.next();
        }
        nanos += 60 * SECOND;
        int repeated = 0;
        for (int i = 0; i < 500; i++) {
            selection.next();
            repeated += new Retries().afterSentFailure(health, nanos) ? 1 : 0;
        }
        assertEquals(110, repeated);
        assertEquals(390, health.refusedRetries());
    }

    @Test
    void requestsReturnFromTheStandbyWithinSecondsHoweverLongTheOutageWas() {
        int trials = 0;
        List.of("a", "b").forEach(this::refuse);
        for (int tenths = 0; tenths < 400; tenths++) {
            nanos += SECOND / 10;
            String key = KEYS.get(selection.next());
            if (key.equals("a") || key.equals("b")) {
                trials++;
                refuse(key);
            }
        }
        assertEquals(40, trials, "one trial a second for the whole service");
        for (int tenths = 0; tenths < 20; tenths++) {
            nanos += SECOND / 10;
            ServerHealth server = health.server(KEYS.get(selection.next()));
            health.responded(server, server.generation(), nanos);
        }
        assertEquals(Set.of("a", "b"), picked());
    }

    @Test
    void aRetryReachesAnEjectedStandbyIfNothingElseIsLeft() {
        List.of("x", "y", "a", "b").forEach(this::refuse);
        assertEquals(Set.of("a", "b"), picked());
        assertEquals("x", KEYS.get(selection.forRetry("", server -> false)));
    }

    private void refuse(String key) {
        health.connectFailed(health.server(key), health.server(key).generation(), nanos);
    }

    private Set<String> picked() {
        return Set.copyOf(
                Stream.generate(selection::next).limit(10).map(KEYS::get).toList());
    }
}
