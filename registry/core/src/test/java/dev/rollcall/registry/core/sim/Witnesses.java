package dev.rollcall.registry.core.sim;

import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.PortProtocol;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.platform.pacing.MissingAgents;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * One seed of faults of single agents, instances and checks, while the store has a quorum. It plays the leader with the real {@link
 * MissingAgents}, and knows which instances really serve.
 */
final class Witnesses {
    private static final String SERVICE = "web";
    private static final long TTL_MS = 10_000;
    private static final long TICK_MS = 50;
    private static final int STEPS = 8;

    /** The simulated network delays some messages, and a change of a list waits for others. */
    private static final long SLACK_MS = StoreLink.MAX_DELAY_MS + 100;

    private final long seed;
    private final SplittableRandom random;
    private final Events events = new Events();
    private final MissingAgents leader = new MissingAgents();
    private final List<Server> servers = new ArrayList<>();
    private final List<String> trace = new ArrayList<>();
    private final SimulatedSite site;
    /** Its probes fail although its gateway reaches the instances, as with a service on UDP. */
    private final SimulatedSite.Node blocked;
    /** Holds the service, and has no client that uses it. */
    private final SimulatedSite.Node idle;

    private final int protectBelow;

    private final class Server {
        final String id;
        long lease;
        long renewedMs;
        /** Since when its process serves and its record is an endpoint. */
        long servesSinceMs = Long.MAX_VALUE;

        boolean agentRuns;

        Server(int number) {
            this.id = "w" + number;
        }

        String key() {
            return InstanceRecord.instanceKey(SERVICE, id);
        }

        void write(Status status, boolean portOpen) {
            leader.ended(lease);
            lease = site.set(SERVICE, id, status, portOpen);
            renewedMs = events.nowMs();
            agentRuns = true;
            site.dead.remove(site.hostPort(SERVICE, id));
            site.deadBehindPort.remove(site.hostPort(SERVICE, id));
            servesSinceMs = status == Status.PASSING ? Math.min(servesSinceMs, events.nowMs()) : Long.MAX_VALUE;
        }

        void loseAgent(boolean connectionCloses) {
            agentRuns = false;
            if (connectionCloses) {
                leader.add(lease, events.nowMs());
            }
        }

        void die(Outcome connections) {
            site.dead.put(site.hostPort(SERVICE, id), connections);
            servesSinceMs = Long.MAX_VALUE;
        }

        void tick(long nowMs) {
            if (agentRuns && nowMs - renewedMs >= TTL_MS / 3 - TICK_MS) {
                renewedMs = nowMs;
                leader.renewed(lease);
            } else if (lease != 0 && nowMs - renewedMs >= TTL_MS) {
                servesSinceMs = Long.MAX_VALUE;
                site.store.keys.expire(lease);
                leader.ended(lease);
                lease = 0;
            } else if (lease != 0 && nowMs - renewedMs >= MissingAgents.overdueAfterMs(TTL_MS, 0)) {
                leader.add(lease, nowMs);
            }
        }
    }

    Witnesses(long seed, Vertx vertx) {
        this.seed = seed;
        this.random = new SplittableRandom(seed);
        this.site = new SimulatedSite("east", vertx, events, random, new TreeMap<>());
        this.blocked = site.new Node(false);
        this.idle = site.new Node(true);
        site.speaks = seed % 3 == 0 ? PortProtocol.UNKNOWN : PortProtocol.HTTP;
        site.speaksFirst = seed % 6 == 0;
        blocked.blocked = random.nextBoolean() ? Outcome.FAIL : Outcome.REFUSED;
        this.protectBelow = List.of(0, 50, 100).get(random.nextInt(3));
        site.store.keys.put(
                ServiceRules.key(SERVICE),
                ServiceRules.NONE.withProtectBelow(protectBelow, "").encode().encode());
        trace.add("protect below " + protectBelow);
        IntStream.rangeClosed(1, 2 + random.nextInt(5)).forEach(number -> servers.add(new Server(number)));
    }

    void run() {
        site.nodes.forEach(node -> node.follow(SERVICE));
        blocked.follow(SERVICE);
        recover();
        tick();
        for (int step = 0; step < STEPS; step++) {
            events.run(random.nextLong(TTL_MS));
            Server hit = servers.get(random.nextInt(servers.size()));
            switch (random.nextInt(7)) {
                case 0 -> killTogether(hit);
                case 4 -> freezeAllBut(hit);
                case 5 -> handOver(hit);
                case 6 -> loseAllBehindAMesh(hit);
                case 3 -> loseAllHostsBut(hit);
                case 1 -> loseAgentAlone(hit);
                default -> failChecks();
            }
            recover();
        }
        returnOneByOne();
        recover();
        freezeSuspects(servers.get(random.nextInt(servers.size())));
        recover();
        guessAddress(servers.get(random.nextInt(servers.size())));
        recover();
        require(idle.table.review().probes() == 0, idle, "has probed a service that it does not use");
    }

    /** Invariant: an instance that dies with its agent leaves the lists within seconds, although its lease lasts. */
    private void killTogether(Server server) {
        int kind = random.nextInt(3);
        trace(server.id
                + List.of(" is killed with its agent", " is killed, and its address vanishes", "'s host vanishes")
                        .get(kind));
        server.loseAgent(kind != 2);
        events.run(kind == 0 ? random.nextLong(150) : 0);
        server.die(kind == 0 ? Outcome.REFUSED : Outcome.FAIL);
        events.run(List.of(1_000, 3_000, 6_000).get(kind) + SLACK_MS);
        site.nodes.forEach(node -> require(!listed(node).contains(server.id), node, "still lists " + server.id));
        events.run(random.nextLong(TTL_MS));
    }

    /** Invariant: a dead instance that has left does not return as a suspect when its lease ends. */
    private void loseAllHostsBut(Server survivor) {
        trace("all hosts vanish except that of " + survivor.id);
        for (Server server : servers) {
            if (!server.equals(survivor)) {
                server.loseAgent(false);
                server.die(Outcome.FAIL);
                server.renewedMs = events.nowMs() - random.nextLong(TTL_MS / 3);
            }
        }
        requireOnly(survivor, site.nodes, 6_000);
    }

    /** Invariant: a guessed address loses its traffic where probes fail, and has it wherever and whenever they succeed. */
    private void guessAddress(Server server) {
        trace(server.id + " guesses its address");
        site.guessed.add(server.id);
        server.write(Status.PASSING, false);
        events.run(TTL_MS);
        trace(server.id + " has no route");
        server.die(random.nextBoolean() ? Outcome.FAIL : Outcome.REFUSED);
        events.run(6_000 + SLACK_MS + random.nextLong(2 * TTL_MS));
        site.nodes.forEach(node -> require(!listed(node).contains(server.id), node, "still lists " + server.id));
        trace(server.id + " has a route");
        site.dead.remove(site.hostPort(SERVICE, server.id));
        server.servesSinceMs = events.nowMs();
        events.run(TTL_MS);
        site.guessed.remove(server.id);
        server.write(Status.PASSING, false);
    }

    /** Invariant: an open port keeps no instance whose check would fail, neither while its lease lasts nor as a suspect. */
    private void freezeAllBut(Server survivor) {
        Outcome requests = random.nextBoolean() ? Outcome.SILENT : Outcome.DROPPED;
        trace("all ports except that of " + survivor.id + " stay open, and requests get " + requests);
        for (Server server : servers) {
            if (!server.equals(survivor)) {
                server.loseAgent(false);
                server.servesSinceMs = Long.MAX_VALUE;
                site.deadBehindPort.put(site.hostPort(SERVICE, server.id), requests);
            }
        }
        requireOnly(survivor, site.nodes, site.speaks.isRequest() ? 7_500 : TTL_MS + 3_500);
    }

    /** Invariant: a suspect that freezes after it has passed probes leaves too. */
    private void freezeSuspects(Server survivor) {
        List<Server> others =
                servers.stream().filter(server -> !server.equals(survivor)).toList();
        trace("all agents end except that of " + survivor.id);
        others.forEach(server -> server.loseAgent(true));
        events.run(2 * TTL_MS);
        trace("their instances freeze");
        others.forEach(server -> site.deadBehindPort.put(site.hostPort(SERVICE, server.id), Outcome.SILENT));
        requireOnly(survivor, site.nodes, 6_000);
    }

    private void requireOnly(Server survivor, List<SimulatedSite.Node> nodes, long afterMs) {
        events.run(afterMs + SLACK_MS);
        for (long ms = 0; ms < TTL_MS; ms += TICK_MS) {
            nodes.forEach(node -> require(listed(node).equals(Set.of(survivor.id)), node, "lists a dead instance"));
            events.run(TICK_MS);
        }
    }

    /** Invariant: an agent whose connections a mesh accepts keeps no suspect for that. */
    private void loseAllBehindAMesh(Server survivor) {
        trace("every port seems open, and all hosts vanish except that of " + survivor.id);
        site.sidecar().blocked = Outcome.PASS;
        servers.stream().filter(server -> !server.equals(survivor)).forEach(server -> {
            server.loseAgent(false);
            server.die(Outcome.FAIL);
        });
        requireOnly(survivor, List.of(site.sidecar()), TTL_MS + 500);
        site.sidecar().blocked = null;
    }

    /** Invariant: an instance that dies during a handover leaves with the next probe. */
    private void handOver(Server server) {
        trace(server.id + " is handed over, and dies");
        site.handedOver.add(server.id);
        server.write(Status.PASSING, false);
        events.run(random.nextLong(2 * TTL_MS));
        server.die(Outcome.REFUSED);
        events.run(3_000 + SLACK_MS);
        site.nodes.forEach(node -> require(!listed(node).contains(server.id), node, "still lists " + server.id));
        site.handedOver.clear();
    }

    /** Invariant: if all agents are missing at once, the first that returns takes no traffic from the others, also behind a firewall. */
    private void returnOneByOne() {
        trace("all agents are missing, and return one by one");
        servers.forEach(server -> {
            server.renewedMs = events.nowMs();
            server.loseAgent(true);
        });
        events.run(TTL_MS / 2);
        for (Server server : servers) {
            server.agentRuns = true;
            events.run(random.nextLong(500));
        }
    }

    private void loseAgentAlone(Server server) {
        trace(server.id + " loses its agent");
        server.loseAgent(random.nextBoolean());
        events.run(random.nextLong(2 * TTL_MS));
    }

    /** Invariant: failing instances get traffic exactly while too few pass, and only those that had passed and accept connections. */
    private void failChecks() {
        Set<String> passing = new TreeSet<>();
        Set<String> open = new TreeSet<>();
        int counted = 0;
        for (Server server : servers) {
            Status status = List.of(
                            Status.PASSING,
                            Status.CRITICAL,
                            Status.CRITICAL,
                            Status.CRITICAL,
                            Status.DRAINING,
                            Status.STARTING)
                    .get(random.nextInt(6));
            boolean isOpen = status == Status.CRITICAL && random.nextInt(4) > 0;
            server.write(status, isOpen);
            trace(server.id + " is " + status + (isOpen ? " with an open port" : ""));
            counted += status == Status.PASSING || status == Status.CRITICAL ? 1 : 0;
            if (isOpen || status == Status.PASSING) {
                (isOpen ? open : passing).add(server.id);
            }
        }
        events.run(SLACK_MS);
        Set<String> expected = new TreeSet<>(passing);
        expected.addAll(100 * passing.size() < protectBelow * counted ? open : Set.of());
        site.nodes.forEach(node -> require(listed(node).equals(expected), node, "does not list exactly " + expected));
    }

    /** Invariant: nothing is probed once all agents are back. */
    private void recover() {
        trace("all start");
        for (Server server : servers) {
            if (server.lease != 0 && server.servesSinceMs != Long.MAX_VALUE) {
                server.agentRuns = true;
            } else {
                server.write(Status.PASSING, false);
            }
        }
        events.run(MissingAgents.NOTICE_MS + 2_000);
        SimulatedSite.Node node = site.sidecar();
        long probes = node.table.review().probes();
        events.run(TTL_MS / 2);
        require(node.table.review().probes() == probes, node, "probes at rest");
    }

    private void tick() {
        events.after(TICK_MS, this::tick);
        servers.forEach(server -> server.tick(events.nowMs()));
        leader.takeNotices(events.nowMs())
                .forEach((lease, missing) -> servers.stream()
                        .filter(server -> server.lease == lease)
                        .forEach(server -> site.store.announce(List.of(server.key()), missing)));
        Stream.concat(site.nodes.stream(), Stream.of(blocked, idle)).forEach(this::checkServingAreListed);
    }

    /**
     * Invariant: an instance that serves, and that the gateway reaches, stays listed for as long as the store has it as an endpoint. That is
     * how long 0.4.0 lists it. One that has just started may have to wait for the next probe.
     */
    private void checkServingAreListed(SimulatedSite.Node node) {
        Set<String> listed = listed(node);
        for (Server server : servers) {
            boolean due = events.nowMs() - server.servesSinceMs
                    > (node.equals(blocked) ? MissingAgents.NOTICE_MS + 1_000 : 4_500);
            require(!due || listed.contains(server.id), node, "has dropped " + server.id + ", which serves");
        }
    }

    private static Set<String> listed(SimulatedSite.Node node) {
        // Unlike a lookup, this does not count as a use.
        return node.table.all().snapshot().services().stream()
                .flatMap(view -> view.endpoints().stream())
                .map(ServiceInstance::id)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private void trace(String event) {
        trace.add(events.nowMs() + " ms: " + event);
    }

    private void require(boolean holds, SimulatedSite.Node node, String violation) {
        if (!holds) {
            throw new AssertionError(node.id + " " + violation + ", and lists: " + listed(node) + "\nat "
                    + events.nowMs() + " ms; repeat with -Dsim.seed=" + seed + "\n" + String.join("\n", trace));
        }
    }
}
