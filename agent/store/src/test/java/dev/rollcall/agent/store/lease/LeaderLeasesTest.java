package dev.rollcall.agent.store.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.agent.store.peer.message.LeaseRenewalBatch;
import dev.rollcall.agent.store.port.DiscoveryKeys;
import dev.rollcall.raft.core.Role;
import dev.rollcall.raft.core.SoftState;
import dev.rollcall.storage.lease.LeaseExpiry;
import dev.rollcall.storage.lease.LeaseTable;
import dev.rollcall.storage.lease.Lessor;
import dev.rollcall.storage.row.LeaseRow;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Elections with 5,000 agents, as a member sees them that has just started. The agent with the last lease is dead. */
class LeaderLeasesTest {
    private static final long AGENTS = 5_000;
    private static final int TTL = 10;

    private final LeaseTable table = new LeaseTable(new DiscoveryKeys()::marks);
    private final Lessor lessor = new Lessor(table);
    private final List<Long> expired = new ArrayList<>();
    private final LeaderLeases leases = new LeaderLeases(
            lessor, (body, inTerm) -> LeaseExpiry.decode(body).leases().forEach(item -> expired.add(item.leaseId())));
    private long term;

    @BeforeEach
    void register() {
        for (long id = 1; id <= AGENTS; id++) {
            table.grant(new LeaseRow(id, TTL, id));
            table.attach(id, ("rollcall/instances/web/" + id).getBytes(StandardCharsets.US_ASCII));
        }
    }

    @Test
    void batchWithoutRequestsSaysThatAgentsWait() {
        lead();
        for (int second = 0; second < 60; second++) {
            leases.process(term, new LeaseRenewalBatch(second, List.of()), result -> {});
            pass(1, AGENTS - 1);
        }
        pass(TTL - 2, AGENTS - 1);
        assertEquals(List.of(), expired);
        pass(2, AGENTS - 1);
        assertEquals(List.of(AGENTS), expired);
    }

    /** Agents of 0.4.0 ask for no admission, and return within 40 s. */
    @Test
    void agentsThatReturnAtRandomTimesAreAwaited() {
        lead();
        for (int second = 1; second <= 40; second++) {
            pass(1, (AGENTS - 1) * second / 40);
        }
        assertEquals(List.of(), expired);
        pass(TTL, AGENTS - 1);
        assertEquals(List.of(AGENTS), expired);
    }

    @Test
    void usualElectionsDelayNothing() {
        for (int i = 0; i < 6; i++) {
            follow(2, 100);
            follow(0, 2);
        }
        lead();
        pass(TTL / 2 + 1, AGENTS - 2);
        // Leases of an earlier term get their deadlines at 1,000 a second.
        pass(TTL, AGENTS - 1);
        assertEquals(List.of(AGENTS), expired);
    }

    /** @param leader 0 if there is none */
    private void follow(long leader, int seconds) {
        leases.leadership(new SoftState(++term, leader, Role.FOLLOWER));
        pass(seconds, 0);
    }

    private void lead() {
        leases.leadership(new SoftState(++term, 1, Role.LEADER));
        leases.applied(term);
    }

    /** Lets time pass, while the first agents renew their leases. */
    private void pass(int seconds, long renewing) {
        for (int second = 0; second < seconds; second++) {
            LongStream.rangeClosed(1, renewing).forEach(lessor::renew);
            for (int tick = 0; tick < Lessor.TICKS_PER_SECOND; tick++) {
                leases.tick();
            }
        }
    }
}
