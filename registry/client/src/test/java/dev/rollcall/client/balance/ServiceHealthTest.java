package dev.rollcall.client.balance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.registry.balance.EjectionPolicy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ServiceHealthTest {

    private static final EjectionPolicy POLICY = new EjectionPolicy(1, 3, Duration.ofSeconds(1), Duration.ofSeconds(5));

    private final ServiceHealth service = new ServiceHealth(POLICY);
    private final List<ServerHealth> servers =
            IntStream.range(0, 4).mapToObj(i -> service.server("s" + i)).toList();
    private final ServerHealth first = servers.get(0);
    private long nanos;

    @Test
    void ejectsAfterConsecutiveErrors() {
        errors(first, 2);
        respond(first, 200);
        errors(first, 2);
        assertFalse(first.isEjected());
        errors(first, 1);
        assertTrue(first.isEjected());
        assertEquals(1, service.ejected());
    }

    @Test
    void ejectsAfterConsecutiveInterruptedRequests() {
        interrupt(first, 2);
        service.responded(first, first.generation(), nanos);
        interrupt(first, 2);
        assertFalse(first.isEjected());
        interrupt(first, 1);
        assertTrue(first.isEjected());
    }

    @Test
    void ejectionTimeDoublesUntilTheServerHasWorkedForTheMaximum() {
        List<Integer> expected = List.of(1, 2, 4, 5, 5);
        refuse(first);
        for (int seconds : expected) {
            advance(seconds * 1_000L - 1);
            assertEquals(-1, trial());
            advance(1);
            assertEquals(0, trial());
            assertEquals(-1, trial(), "one trial only");
            refuse(first);
        }
        advance(5_000);
        assertEquals(0, trial());
        respond(first, 200);
        assertFalse(first.isEjected());

        advance(4_999);
        refuse(first);
        advance(4_999);
        assertEquals(-1, trial(), "relapse");
        advance(1);
        assertEquals(0, trial());
        respond(first, 200);

        advance(5_000);
        refuse(first);
        advance(1_000);
        assertEquals(0, trial(), "starts with the shortest time again");
    }

    @Test
    void trialWithErrorStatusFails() {
        errors(first, 3);
        advance(1_000);
        assertEquals(0, trial());
        errors(first, 1);
        assertTrue(first.isEjected());
        advance(1_999);
        assertEquals(-1, trial());
    }

    /** A gateway may process the status only after the whole response has arrived. */
    @Test
    void trialFailsIfStatusIsReportedLate() {
        errors(first, 3);
        advance(1_000);
        assertEquals(0, trial());
        int generation = first.generation();
        service.responded(first, generation, nanos);
        assertFalse(first.isEjected());
        service.returned(first, 500, nanos);
        assertTrue(first.isEjected());
    }

    @Test
    void repeatsTrialWithoutOutcome() {
        refuse(first);
        advance(1_000);
        assertEquals(0, trial());
        advance(999);
        assertEquals(-1, trial());
        advance(1);
        assertEquals(0, trial());
    }

    @Test
    void ignoresOutcomesOfRequestsFromBeforeTheEjection() {
        int before = first.generation();
        refuse(first);
        service.responded(first, before, nanos);
        assertTrue(first.isEjected());
        service.connectFailed(first, before, nanos);
        advance(1_000);
        assertEquals(0, trial(), "the ejection was not extended");
    }

    @Test
    void ejectsAtMostHalfOfTheServersForErrors() {
        servers.forEach(server -> errors(server, 3));
        assertEquals(2, service.ejected());
        ServiceHealth single = new ServiceHealth(POLICY);
        ServerHealth last = single.server("s");
        for (int i = 0; i < 10; i++) {
            single.returned(last, 503, nanos);
        }
        assertEquals(0, single.ejected());
    }

    @Test
    void atMostHalfStayEjectedWhenTheListShrinks() {
        errors(first, 3);
        errors(servers.get(1), 3);
        service.retain(List.of("s0", "s1", "s2"));
        assertEquals(1, service.ejected());
        service.retain(List.of("s0", "s1"));
        assertEquals(1, service.ejected());
        service.retain(List.of(first.isEjected() ? "s0" : "s1"));
        assertEquals(0, service.ejected());
    }

    @Test
    void theServersOfAnotherSiteDoNotCountTowardTheHalf() {
        service.place(
                Map.of("s0", Placement.LOCAL, "s1", Placement.LOCAL, "s2", Placement.REMOTE, "s3", Placement.REMOTE));
        errors(first, 3);
        errors(servers.get(1), 3);
        assertEquals(1, service.ejected());
    }

    @Test
    void ejectionsDoNotGrowWhileAllServersFail() {
        servers.forEach(server -> errors(server, 3));
        for (int second = 0; second < 10; second++) {
            advance(1_000);
            for (int i = 0; i < 2; i++) {
                int trial = trial();
                assertTrue(trial >= 0, "a trial in second " + second);
                errors(servers.get(trial), 1);
            }
        }
    }

    @Test
    void ejectsAllUnreachableServers() {
        servers.forEach(this::refuse);
        assertEquals(4, service.ejected());
        assertEquals(4, service.ejections());
    }

    @Test
    void forgetsRemovedServers() {
        refuse(first);
        service.retain(List.of("s1", "s2"));
        assertEquals(0, service.ejected());
        assertFalse(service.server("s0").isEjected());
    }

    @Test
    void rejectsInvalidPolicies() {
        Duration second = Duration.ofSeconds(1);
        assertThrows(IllegalArgumentException.class, () -> new EjectionPolicy(0, 1, second, second));
        assertThrows(IllegalArgumentException.class, () -> new EjectionPolicy(1, 1, second, Duration.ofMillis(1)));
        assertThrows(IllegalArgumentException.class, () -> new EjectionPolicy(1, 1, Duration.ZERO, second));
    }

    private void advance(long ms) {
        nanos += Duration.ofMillis(ms).toNanos();
    }

    private int trial() {
        return service.trial(servers, nanos);
    }

    private void refuse(ServerHealth server) {
        service.connectFailed(server, server.generation(), nanos);
    }

    private void interrupt(ServerHealth server, int times) {
        for (int i = 0; i < times; i++) {
            service.requestFailed(server, server.generation(), nanos);
        }
    }

    private void errors(ServerHealth server, int times) {
        for (int i = 0; i < times; i++) {
            respond(server, 503);
        }
    }

    /** Reports a response in the usual order: its status when the headers arrive, then its end. */
    private void respond(ServerHealth server, int status) {
        int generation = server.generation();
        service.returned(server, status, nanos);
        service.responded(server, generation, nanos);
    }
}
