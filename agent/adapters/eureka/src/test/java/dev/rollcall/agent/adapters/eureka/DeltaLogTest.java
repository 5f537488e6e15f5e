package dev.rollcall.agent.adapters.eureka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Clients that merge deltas and compare hashes as Eureka's do, against agents whose registry changes. The times are simulated. */
class DeltaLogTest {

    private static final long SEED = Long.getLong("test.seed", 1);
    private static final long POLL_MS = 30_000;

    private final Map<String, SortedMap<String, ServiceInstance>> registry = new TreeMap<>();
    private final Map<String, ServiceView> views = new TreeMap<>();
    private Random random = new Random(SEED);
    private long nowMs = 1_000_000;
    private long revision;

    private final class Agent {
        final DeltaLog log = new DeltaLog(8 << 10, false);
        final Readers readers = new Readers(random, 100);

        DeltaLog.State update() {
            return log.update(List.copyOf(views.values()), nowMs, nowMs);
        }
    }

    private final class Client {
        final String address;
        final Map<String, Listed> known = new TreeMap<>();
        int fullReads;

        Client(String address) {
            this.address = address;
        }

        void poll(Agent agent) {
            DeltaLog.State state = agent.update();
            ApplicationListing delta = agent.readers.takesDelta(address, state.completeFromMs(), nowMs)
                    ? state.delta()
                    : ApplicationListing.reread(nowMs, state.delta().applications());
            merge(delta);
            if (!ApplicationListing.of(0, List.of(new Application("", "", List.copyOf(known.values()))))
                    .hash()
                    .equals(delta.hash())) {
                fullReads++;
                agent.readers.readAll(address, nowMs);
                known.clear();
                merge(state.all());
            }
        }

        private void merge(ApplicationListing listing) {
            listing.applications()
                    .forEach(application -> application
                            .instances()
                            .forEach(one -> known.compute(
                                    application.name() + "/" + one.id(),
                                    (key, earlier) -> one.action() == Listed.Action.DELETED ? null : one)));
        }

        boolean isCurrent() {
            return known.values().stream()
                    .map(Listed::instance)
                    .collect(Collectors.toSet())
                    .equals(registry.values().stream()
                            .flatMap(service -> service.values().stream())
                            .collect(Collectors.toSet()));
        }
    }

    /** @param status null to delete it */
    private void set(String service, String id, @Nullable Status status) {
        SortedMap<String, ServiceInstance> instances = registry.computeIfAbsent(service, first -> new TreeMap<>());
        revision++;
        instances.compute(
                id,
                (same, earlier) -> status == null
                        ? null
                        : ServiceInstance.builder(service, id, new AgentIdentity("a", revision))
                                .address("10.0.0.1", 80)
                                .status(status)
                                .build());
        views.compute(
                service,
                (same, earlier) -> instances.isEmpty()
                        ? null
                        : ServiceView.of(service, revision, List.copyOf(instances.values())));
    }

    private void fill(int instances) {
        IntStream.range(0, instances).forEach(at -> set("s" + at / 10, "i" + at, Status.PASSING));
    }

    /** Leaves the counts as they are. */
    private void replaceAny() {
        String service = List.copyOf(views.keySet()).get(random.nextInt(views.size()));
        ServiceInstance gone =
                Objects.requireNonNull(views.get(service)).instances().get(0);
        set(service, "n" + revision, gone.status());
        set(service, gone.id(), null);
    }

    @Test
    void clientWithItsOwnAddressIsCurrentAfterEachPoll() {
        for (long seed = SEED; seed < SEED + 5; seed++) {
            random = new Random(seed);
            registry.clear();
            views.clear();
            fill(100);
            Agent[] agents = {new Agent(), new Agent()};
            List<Client> clients = IntStream.range(0, 4)
                    .mapToObj(at -> new Client("10.0.1." + at))
                    .toList();
            for (int step = 0; step < 300; step++) {
                nowMs += random.nextInt(10) == 0 ? random.nextInt(600_000) : 1_000;
                for (int left = random.nextInt(10) == 0 ? 60 : random.nextInt(2); left > 0; left--) {
                    int any = random.nextInt(100);
                    if (step % 3 == 0) {
                        replaceAny();
                    } else {
                        set(
                                "s" + any / 10,
                                "i" + any,
                                step % 3 == 1 || any % 10 == 0
                                        ? Status.PASSING
                                        : any % 2 == 0 ? Status.CRITICAL : null);
                    }
                }
                if (random.nextInt(30) == 0) {
                    agents[random.nextInt(2)] = new Agent();
                }
                Stream.of(agents).forEach(Agent::update);
                Client client = clients.get(random.nextInt(clients.size()));
                client.poll(agents[random.nextInt(2)]);
                assertTrue(client.isCurrent(), "seed " + seed + ", step " + step);
            }
        }
    }

    @Test
    void pollWithoutChangesIsSmallAndShared() {
        fill(10_000);
        Agent agent = new Agent();
        Client client = new Client("10.0.1.1");
        client.poll(agent);
        DeltaLog.State first = agent.update();
        for (int poll = 0; poll < 40; poll++) {
            nowMs += POLL_MS;
            client.poll(agent);
        }
        assertEquals(1, client.fullReads);
        assertSame(first, agent.update());
        assertEquals(
                DeltaLog.LAST_ADDITIONS,
                first.delta().applications().stream()
                        .mapToInt(one -> one.instances().size())
                        .sum());
        replaceAny();
        client.poll(agent);
        assertTrue(client.isCurrent());
        assertEquals(1, client.fullReads);
        assertTrue(agent.update().delta().version() > first.delta().version());
    }

    /** Node's client ignores the addition of an instance that it has, and would keep it drained. */
    @Test
    void instanceThatReturnsBetweenTwoPollsIsModified() {
        Agent agent = new Agent();
        agent.update();
        assertEquals(List.of(Listed.Action.ADDED), deltaAfter(agent, Status.PASSING));
        assertEquals(List.of(Listed.Action.MODIFIED), deltaAfter(agent, Status.DRAINING));
        assertEquals(List.of(Listed.Action.DELETED), deltaAfter(agent, null));
        assertEquals(List.of(Listed.Action.MODIFIED), deltaAfter(agent, Status.PASSING));
    }

    private List<Listed.Action> deltaAfter(Agent agent, @Nullable Status status) {
        set("web", "a", status);
        return agent.update().delta().applications().stream()
                .flatMap(application -> application.instances().stream())
                .map(Listed::action)
                .toList();
    }

    @ParameterizedTest
    @CsvSource({"1, false", "100, false", "1, true", "100, true"})
    void clientThatSharesItsAddressNoticesMissedReplacements(int replaced, boolean agentRestarts) {
        fill(1_000);
        Agent agent = new Agent();
        Client neighbour = new Client("10.0.1.1");
        Client away = new Client("10.0.1.1");
        away.poll(agent);
        IntStream.range(0, replaced).forEach(at -> replaceAny());
        agent = agentRestarts ? new Agent() : agent;
        for (int poll = 0; poll < 20; poll++) {
            nowMs += POLL_MS;
            neighbour.poll(agent);
        }
        away.poll(agent);
        assertTrue(away.isCurrent());
    }

    @Test
    void missedModificationsReachEachClientOfAnAddressInTheEnd() {
        fill(100);
        Agent agent = new Agent();
        List<Client> clients = List.of(new Client("10.0.1.1"), new Client("10.0.1.1"));
        clients.forEach(client -> client.poll(agent));
        fill(100);
        for (int poll = 0; poll < 1_000; poll++) {
            nowMs += POLL_MS / 2;
            clients.get(poll < 20 ? 0 : poll % 2).poll(agent);
            assertTrue(poll != 21 || !clients.get(1).isCurrent(), "no delta and no hash reveals these changes");
        }
        assertTrue(clients.get(1).isCurrent());
    }
}
