package dev.rollcall.registry.core.sim;

import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import dev.rollcall.registry.core.table.AllServices;
import dev.rollcall.registry.core.table.Protection;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.model.Evidence;
import dev.rollcall.registry.model.Failover;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.model.Split;
import dev.rollcall.registry.model.Status;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * One seed of lost hosts, quorums and links at three sites. It knows which instances really serve, and compares the lists of the
 * agents at east with that.
 */
final class Disasters {

    /** The slowest chain: an importer is lost, its link counts as lost, and a probe times out. */
    private static final long BOUND_MS = 30_000;

    /** All steps together are shorter than the time of a suspect. */
    private static final int STEPS = 14;

    private static final long TTL_MS = 10_000;
    private static final String SERVICE = "web";
    private static final String CANARY = "canary";

    private final long seed;
    private final SplittableRandom random;
    private final Events events = new Events();
    private final Map<String, SimulatedSite> sites = new TreeMap<>();
    private final List<Server> servers = new ArrayList<>();
    private final Set<SimulatedSite> withoutQuorum = new HashSet<>();
    private final List<String> trace = new ArrayList<>();
    private final SimulatedSite east;
    private final SimulatedSite.Node blocked;
    private final List<String> ruled;
    private boolean blockedHasEndpoints;

    /** An instance with its agent. */
    private final class Server {
        final SimulatedSite site;
        final String id;
        final String tag;
        long lease;
        boolean agentRuns = true;
        long expiresAtMs;

        Server(SimulatedSite site, int number) {
            this.site = site;
            this.id = site.name + number;
            this.tag = random.nextInt(4) == 0 ? CANARY : "stable";
        }

        /** @param outcome {@link Outcome#PASS} if only the agent dies */
        void die(Outcome outcome) {
            site.dead.put(site.hostPort(SERVICE, id), outcome);
            agentRuns = false;
            expiresAtMs = events.nowMs() + random.nextLong(TTL_MS * 2 / 3, TTL_MS);
        }

        void start() {
            site.dead.remove(site.hostPort(SERVICE, id));
            agentRuns = true;
        }

        void keepLease() {
            events.after(500, this::keepLease);
            if (withoutQuorum.contains(site)) {
                expiresAtMs = events.nowMs() + TTL_MS;
            } else if (agentRuns && lease == 0) {
                lease = site.set(SERVICE, id, Status.PASSING, tag);
            } else if (!agentRuns && lease != 0 && events.nowMs() >= expiresAtMs) {
                site.store.keys.expire(lease);
                lease = 0;
            } else if (!agentRuns && lease != 0) {
                site.store.announce(List.of(InstanceRecord.instanceKey(SERVICE, id)), true);
            }
        }
    }

    Disasters(long seed, Vertx vertx) {
        this.seed = seed;
        this.random = new SplittableRandom(seed);
        this.east = new SimulatedSite("east", vertx, events, random, sites);
        for (String name : List.of("west", "north")) {
            east.link(new SimulatedSite(name, vertx, events, random, sites).name);
        }
        east.protection = any(List.of(Protection.ON, Protection.ALWAYS));
        this.blocked = east.new Node(false);
        blocked.blocked = any(List.of(Outcome.FAIL, Outcome.REFUSED));
        east.nodes.add(east.new Node(false));
        this.ruled = any(List.of(List.of(), List.of("west"), List.of("west", "north")));
        Failover rule = new Failover(ruled, 1 + random.nextInt(2), Duration.ofSeconds(30), List.of());
        Split split = any(List.of(Split.NONE, new Split(Map.of(CANARY, 0)), new Split(Map.of(CANARY, 10))));
        String rules = new ServiceRules(split, rule, "", "", 0).encode().encode();
        east.store.keys.put(ServiceRules.key(SERVICE), rules);
        trace.add(rules);
        for (SimulatedSite site : sites.values()) {
            IntStream.rangeClosed(1, 1 + random.nextInt(4)).forEach(number -> servers.add(new Server(site, number)));
        }
    }

    void run() {
        servers.forEach(Server::keepLease);
        east.nodes.forEach(node -> node.follow(SERVICE));
        blocked.table.subscribe(SERVICE, (view, reset) -> checkNotEmptied(view));
        events.run(BOUND_MS);
        for (int step = 0; step < STEPS; step++) {
            for (int faults = 1 + random.nextInt(3); faults > 0; faults--) {
                events.run(random.nextLong(4_000));
                trace.add(events.nowMs() + " ms: " + inject());
            }
            events.run(BOUND_MS);
            east.nodes.forEach(this::checkServes);
            checkBlockedKeepsEndpoints();
        }
        for (SimulatedSite site : sites.values()) {
            setQuorum(site, true);
            east.setCut(site.name, false);
        }
        east.unreachable.clear();
        east.nodes.add(blocked);
        east.nodes.forEach(node -> node.link.setCut(false));
        servers.forEach(Server::start);
        events.run(3 * BOUND_MS);
        east.nodes.forEach(this::checkEqualsStore);
    }

    private String inject() {
        SimulatedSite site = random.nextBoolean() ? east : any(List.copyOf(sites.values()));
        List<Server> ofSite =
                servers.stream().filter(one -> one.site.equals(site)).toList();
        List<Server> hit = random.nextBoolean() ? ofSite : List.of(any(ofSite));
        List<String> ids = hit.stream().map(one -> one.id).toList();
        boolean on = random.nextBoolean();
        return switch (random.nextInt(8)) {
            case 0, 1 -> {
                Outcome outcome = any(List.of(Outcome.FAIL, Outcome.REFUSED, Outcome.PASS));
                hit.forEach(one -> one.die(outcome));
                yield ids + " lose their agents, and connections get " + outcome;
            }
            case 2, 3 -> {
                hit.forEach(Server::start);
                yield ids + " start";
            }
            case 4, 5 -> {
                setQuorum(site, on);
                yield site.name + " has a quorum: " + on;
            }
            case 6 -> {
                String other = any(List.of("west", "north"));
                east.setCut(other, on);
                east.unreachable.remove(other);
                if (on && random.nextBoolean()) {
                    east.unreachable.add(other);
                }
                yield "the link to " + other + " is cut: " + on + "; unreachable: " + east.unreachable;
            }
            default -> {
                SimulatedSite.Node node = any(east.nodes);
                node.link.setCut(on);
                yield node.id + " is cut off: " + on;
            }
        };
    }

    private void setQuorum(SimulatedSite site, boolean exists) {
        site.store.setDown(!exists);
        var unused = exists ? withoutQuorum.remove(site) : withoutQuorum.add(site);
    }

    private boolean serves(ServiceInstance instance) {
        return east.connectTo(instance.hostPort()) == Outcome.PASS;
    }

    /** Returns the instances that an agent holds of the sites that the rule allows. */
    private List<ServiceInstance> known(SimulatedSite.Node node) {
        Stream<AllServices> copies =
                ruled.stream().map(site -> node.table.sites().copies(site).result());
        return Stream.concat(Stream.of(node.table.all()), copies)
                .flatMap(all -> all.snapshot().service(SERVICE).instances().stream())
                .toList();
    }

    private static ServiceView list(SimulatedSite.Node node) {
        return node.table.all().snapshot().service(SERVICE).routed();
    }

    /** Invariant: if an allowed instance that an agent knows serves, its list has such instances and no others. */
    private void checkServes(SimulatedSite.Node node) {
        ServiceView list = list(node);
        List<ServiceInstance> serving =
                known(node).stream().filter(this::serves).toList();
        boolean right = !list.endpoints().isEmpty() && list.endpoints().stream().allMatch(this::serves);
        require(serving.isEmpty() || right, node, "has not found the instances that serve");
        // The agent cannot know that the program at a reopened address is the same one.
        List<ServiceInstance> trusted = serving.stream()
                .filter(one -> one.evidence().finding() != Evidence.Finding.REOPENED)
                .toList();
        require(
                trusted.stream().allMatch(one -> isWithdrawn(list, one))
                        || list.endpoints().stream().noneMatch(one -> isWithdrawn(list, one)),
                node,
                "uses a part at 0 % without need");
        require(
                trusted.stream().allMatch(one -> isWithdrawn(list, one) || one.status() == Status.SUSPECT)
                        || list.endpoints().stream().anyMatch(one -> one.status() != Status.SUSPECT),
                node,
                "lets suspects hold back a failover");
        require(list.standby().endpoints().stream().allMatch(this::serves), node, "has a dead standby");
    }

    private static boolean isWithdrawn(ServiceView list, ServiceInstance instance) {
        return instance.hasTag(CANARY) && list.rules().split().percents().getOrDefault(CANARY, 1) == 0;
    }

    /** Invariant: an agent whose probes are all blocked empties no list during an outage. */
    private void checkNotEmptied(ServiceView view) {
        boolean had = blockedHasEndpoints;
        blockedHasEndpoints = !view.routed().endpoints().isEmpty();
        boolean outage = withoutQuorum.contains(east) && blocked.table.status().isOutdated();
        require(blockedHasEndpoints || !had || !outage, blocked, "has emptied its list during an outage");
    }

    /** Invariant: an agent whose probes are all blocked keeps every confirmed endpoint. */
    private void checkBlockedKeepsEndpoints() {
        ServiceView list = list(blocked);
        List<String> confirmed = east.store.instances().values().stream()
                .filter(one -> !withoutQuorum.contains(east) && !isWithdrawn(list, one))
                .map(ServiceInstance::id)
                .toList();
        Set<String> listed = list.endpoints().stream().map(ServiceInstance::id).collect(Collectors.toSet());
        require(listed.containsAll(confirmed), blocked, "lacks some of the confirmed " + confirmed);
    }

    /** Invariant: once the faults have stopped, an agent equals the store, and probes nothing. */
    private void checkEqualsStore(SimulatedSite.Node node) {
        ServiceView view = node.table.all().snapshot().service(SERVICE);
        boolean equal = Set.copyOf(view.instances())
                        .equals(Set.copyOf(east.store.instances().values()))
                && known(node).stream().allMatch(one -> one.evidence().isConfirmed());
        require(equal, node, "differs from the store");
        long before = node.table.review().probes();
        events.run(TTL_MS);
        require(node.table.review().probes() == before, node, "still probes");
    }

    private void require(boolean holds, SimulatedSite.Node node, String violation) {
        if (!holds) {
            throw new AssertionError(
                    node.id + " " + violation + ", and lists: " + SimulatedSite.ids(list(node)) + "\nat "
                            + events.nowMs() + " ms; repeat with -Dsim.seed=" + seed + "\n" + String.join("\n", trace));
        }
    }

    private <T> T any(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
