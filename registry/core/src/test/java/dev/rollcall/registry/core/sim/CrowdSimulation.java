package dev.rollcall.registry.core.sim;

import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.platform.pacing.Crowd;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * One seed of a crowd: hundreds of agents on voters whose calls cost time. The voters are slowed down until the load at rest takes a
 * fifth to a half of their time, and are then started on, restarted and stalled. Two invariants hold:
 *
 * <ul>
 *   <li>After each event the cluster settles, in a time that is proportional to the work that the event has to cause.
 *   <li>No lease with instances expires while its agent runs.
 * </ul>
 */
final class CrowdSimulation {
    private static final int AGENTS_PER_SERVICE = 10;
    /** Of each agent; it uses as many services. */
    private static final int INSTANCES = 4;

    /** Calls that a start or a return may take, beside a list and a watch for each service. */
    private static final int CALLS = 20;

    /** Time for back-offs, probes and a TTL, however many agents there are. */
    private static final long FIXED_MS = 20_000;

    private static final long REST_MS = 30_000;
    private static final long STEP_MS = 500;

    private final long seed;
    private final Vertx vertx;
    private final Events events = new Events();
    private final SplittableRandom random;
    private final CrowdStore store;
    private final List<CrowdAgent> agents = new ArrayList<>();
    private final List<CrowdAgent.Role> roles;
    private final List<String> trace = new ArrayList<>();
    private final CrowdAgent member;
    private double slowdown = 1;
    /** The part of the voters' time that the load at rest takes at full speed. */
    private double restLoad;

    CrowdSimulation(long seed, Vertx vertx) {
        this.seed = seed;
        this.vertx = vertx;
        this.random = new SplittableRandom(seed);
        int size = AGENTS_PER_SERVICE * random.nextInt(20, 36);
        this.store = new CrowdStore(vertx, events, new Crowd(size), this::checkExpiry);
        this.roles = IntStream.range(0, size)
                .mapToObj(i -> new CrowdAgent.Role(
                        "agent-" + i,
                        "10.0." + i / 250 + "." + (1 + i % 250),
                        services(i, size),
                        services(i + 1, size),
                        random.nextInt(4) == 0))
                .toList();
        this.member = new CrowdAgent(vertx, events, random, store, CrowdAgent.Role.MEMBER);
    }

    private static List<String> services(int agent, int size) {
        int group = agent % (size / AGENTS_PER_SERVICE);
        return IntStream.range(0, INSTANCES)
                .mapToObj(i -> "s" + group + "-" + i)
                .toList();
    }

    /** Returns how long each event took to settle. */
    List<String> run() {
        startAgents();
        settle("start", true);
        measureRest();

        setSlowdown(random.nextDouble(0.2, 0.5) / restLoad);
        restartVoters(store.voters, 5_000);
        settle("restart of all voters", false);
        rest();

        restartVoters(store.voters.subList(0, 1), 1_000);
        settle("restart of one voter", false);
        rest();

        agents.forEach(CrowdAgent::kill);
        agents.clear();
        startAgents();
        settle("restart of all agents", true);
        rest();

        stallVoters();
        settle("stall of all voters", false);
        rest();

        setSlowdown(1);
        loseAgentsInTheQueue();
        settle("restart of all voters, while half of the agents freeze", false);
        agents.forEach(CrowdAgent::kill);
        return trace;
    }

    private void startAgents() {
        roles.forEach(role -> agents.add(new CrowdAgent(vertx, events, random, store, role)));
    }

    private void rest() {
        events.run(REST_MS);
    }

    private void measureRest() {
        rest();
        long beforeUs = workUs();
        rest();
        restLoad = (workUs() - beforeUs) / 1e3 / REST_MS / store.voters.size();
    }

    private long workUs() {
        return store.voters.stream().mapToLong(BusyVoter::workUs).sum();
    }

    private void setSlowdown(double factor) {
        slowdown = factor;
        store.voters.forEach(voter -> voter.setSlowdown(factor));
    }

    private void restartVoters(List<BusyVoter> voters, long downMs) {
        voters.forEach(voter -> voter.setUp(false));
        member.link.review();
        agents.forEach(agent -> agent.link.review());
        events.run(downMs);
        voters.forEach(voter -> voter.setUp(true));
    }

    /** Longer than any call takes otherwise, and short enough that a renewal which waits for it is still in time. */
    private void stallVoters() {
        long stallMs = 4_000;
        store.voters.forEach(voter -> voter.add((long) (stallMs * 1_000 / slowdown), () -> {}));
        events.run(stallMs);
    }

    /** Frozen agents keep their connections, and the places that they have asked for. Their instances have to expire. */
    private void loseAgentsInTheQueue() {
        restartVoters(store.voters, 5_000);
        List<CrowdAgent> frozen =
                agents.stream().filter(agent -> random.nextBoolean()).toList();
        frozen.forEach(agent -> agent.link.afterNextRequest(agent.process::pause));
        agents.removeAll(frozen);
    }

    /** @param starts whether the agents list and register, instead of only resuming */
    private void settle(String event, boolean starts) {
        long beganMs = events.nowMs();
        long beforeUs = workUs();
        // One voter may be left without agents.
        double voterMs = neededUs(starts) / 1e3 / (store.voters.size() - 1);
        long limitMs = FIXED_MS + (long) (voterMs * slowdown / (1 - 1.5 * restLoad * slowdown));
        while (!isSettled(events.nowMs() - beganMs)) {
            if (events.nowMs() - beganMs > limitMs) {
                throw violation(event + ": the cluster has not settled within " + limitMs + " ms");
            }
            events.run(STEP_MS);
        }
        trace.add("%s: %d ms of %d, with %d ms of work, %.0f times slower"
                .formatted(event, events.nowMs() - beganMs, limitMs, (workUs() - beforeUs) / 1_000, slowdown));
    }

    /** Each agent makes a fixed number of calls. At its start, it gets each record that it holds in a list, and again as a change. */
    private long neededUs(boolean starts) {
        long sum = 0;
        for (CrowdAgent.Role role : roles) {
            long writers = role.holdsAll() ? roles.size() : AGENTS_PER_SERVICE;
            long messages = role.holdsAll() ? writers : writers * INSTANCES;
            sum += VoterLink.CONNECT_US + (CALLS + 2 * INSTANCES) * VoterLink.CALL_US;
            sum += starts ? 2 * writers * INSTANCES * VoterLink.PAIR_US + messages * VoterLink.MESSAGE_US : 0;
        }
        return sum;
    }

    private boolean isSettled(long sinceMs) {
        if (!agents.stream().allMatch(agent -> agent.isCurrent(sinceMs) && isRegistered(agent))) {
            return false;
        }
        Map<String, Long> instances = agents.stream()
                .flatMap(agent -> agent.role.offered().stream())
                .collect(Collectors.groupingBy(service -> service, Collectors.counting()));
        return agents.stream()
                .allMatch(agent -> agent.role.used().stream()
                        .allMatch(service -> agent.passing(service) == instances.getOrDefault(service, 0L)));
    }

    private boolean isRegistered(CrowdAgent agent) {
        return agent.role.offered().stream().allMatch(service -> {
            Pair record = store.keys.pair(InstanceRecord.instanceKey(service, agent.role.name()));
            return record != null && agent.hasWritten(record);
        });
    }

    private void checkExpiry(long lease) {
        for (CrowdAgent agent : agents) {
            Pair record = store.keys.pair(
                    InstanceRecord.instanceKey(agent.role.offered().get(0), agent.role.name()));
            if (record != null && record.lease() == lease && agent.hasWritten(record)) {
                throw violation("the lease of " + agent.role.name() + " expires, although it runs");
            }
        }
    }

    private AssertionError violation(String what) {
        return new AssertionError("%s%nat %d ms, with %d agents; repeat with -Dsim.seed=%d%n%s"
                .formatted(what, events.nowMs(), roles.size(), seed, String.join("\n", trace)));
    }
}
