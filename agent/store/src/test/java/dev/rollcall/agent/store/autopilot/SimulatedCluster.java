package dev.rollcall.agent.store.autopilot;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.storage.member.MemberRole;
import dev.rollcall.storage.member.MemberRow;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;

/** A cluster in memory that performs the steps of {@link VoterPlan}. One check is one second. */
final class SimulatedCluster {
    private static final int CATCH_UP_S = 3;

    /** A process. */
    private static final class Agent {
        final String name;
        final String zone;
        boolean running = true;
        /** Whether it runs with {@code --role auto}. */
        boolean auto = true;
        /** Whether it can start a member. */
        boolean able = true;
        /** Member whose files it has; 0 for none. */
        long member;

        Agent(String name, String zone) {
            this.name = name;
            this.zone = zone;
        }

        String url() {
            return "http://" + name + ":2380";
        }
    }

    private final VoterPlan.Settings settings;
    private final Map<String, Agent> agents = new TreeMap<>();
    private final Map<Long, MemberRow> rows = new TreeMap<>();
    private final Map<Long, Integer> ages = new HashMap<>();
    private final Map<Long, Integer> silentS = new HashMap<>();
    private final Map<String, Integer> failures = new HashMap<>();
    private final List<AgentOffer> otherOffers = new ArrayList<>();
    private long leader;
    private int leaderForS;
    private long lastId;
    private String reason = "";

    SimulatedCluster(int voters, int replaceDeadAfterS, int maxLearners) {
        this.settings = new VoterPlan.Settings(voters, replaceDeadAfterS, maxLearners);
    }

    /** Adds a running agent that is not a member. */
    void agent(String name, String zone) {
        agents.put(name, new Agent(name, zone));
    }

    /** Adds a running agent that cannot start a member, for example because its peer port is in use. */
    void agentWithoutPort(String name) {
        agent(name, "");
        agentNamed(name).able = false;
    }

    /** Adds a running agent that is a voter. The first one is the leader. */
    void voter(String name, String zone) {
        agent(name, zone);
        add(name, ++lastId, MemberRole.VOTER);
        leader = leader == 0 ? lastId : leader;
    }

    /** Adds a learner that the autopilot did not add. */
    void learner(String name) {
        agent(name, "");
        agentNamed(name).auto = false;
        add(name, ++lastId, MemberRole.LEARNER);
    }

    void offer(AgentOffer offer) {
        otherOffers.add(offer);
    }

    private void add(String name, long id, MemberRole role) {
        Agent agent = agentNamed(name);
        agent.member = agent.able ? id : 0;
        rows.put(id, new MemberRow(id, agent.able ? name : "", role, List.of(agent.url()), List.of()));
    }

    private Agent agentNamed(String name) {
        return Objects.requireNonNull(agents.get(name), name);
    }

    void kill(String name) {
        agentNamed(name).running = false;
    }

    void stop(String name) {
        kill(name);
    }

    void restart(String name) {
        agentNamed(name).running = true;
    }

    void restartWithoutData(String name) {
        agentNamed(name).member = 0;
        restart(name);
    }

    long memberOf(String name) {
        return agentNamed(name).member;
    }

    List<String> voters() {
        return rows.values().stream()
                .filter(row -> row.role() == MemberRole.VOTER)
                .map(MemberRow::name)
                .sorted()
                .toList();
    }

    boolean allVotersInContact() {
        return rows.values().stream()
                .filter(row -> row.role() == MemberRole.VOTER)
                .allMatch(this::isRunning);
    }

    /** What the last check reported. */
    String reason() {
        return reason;
    }

    /** Starts a new term of the leader, or elects a running voter if it is dead. */
    void elect() {
        leader = rows.values().stream()
                .filter(row -> row.role() == MemberRole.VOTER && isRunning(row))
                .findFirst()
                .orElseThrow()
                .id();
        leaderForS = 0;
        silentS.clear();
        failures.clear();
    }

    private boolean isRunning(MemberRow row) {
        return agents.values().stream().anyMatch(agent -> agent.running && agent.member == row.id());
    }

    /** Runs for this time and returns the changes. */
    List<String> run(int seconds) {
        List<String> changes = new ArrayList<>();
        for (int i = 0; i < seconds; i++) {
            leaderForS++;
            VoterPlan.Step step = VoterPlan.next(
                    settings, new VoterPlan.Cluster(leader, leaderForS, health(), offers(), Map.copyOf(failures)));
            reason = step.reason();
            if (step.action() != VoterPlan.Action.WAIT) {
                changes.add(perform(step));
            }
        }
        return changes;
    }

    private List<VoterPlan.Health> health() {
        List<VoterPlan.Health> health = new ArrayList<>();
        for (MemberRow row : rows.values()) {
            int silent = isRunning(row) ? 0 : silentS.getOrDefault(row.id(), 0) + 1;
            silentS.put(row.id(), silent);
            int age = ages.getOrDefault(row.id(), 0) + 1;
            ages.put(row.id(), age);
            health.add(new VoterPlan.Health(row, silent, age > CATCH_UP_S));
        }
        return health;
    }

    private List<AgentOffer> offers() {
        List<AgentOffer> offers = new ArrayList<>(otherOffers);
        for (Agent agent : agents.values()) {
            if (agent.running && agent.auto) {
                boolean removed = agent.member != 0 && !rows.containsKey(agent.member);
                agent.member = removed ? 0 : agent.member;
                offers.add(new AgentOffer(agent.name, List.of(agent.url()), agent.zone, agent.member));
            }
        }
        return offers;
    }

    private String perform(VoterPlan.Step step) {
        String change;
        switch (step.action()) {
            case ADD -> {
                String name = Objects.requireNonNull(step.agent()).name();
                assertTrue(
                        rows.values().stream().noneMatch(other -> other.name().equals(name)), name + " is a member");
                add(name, VoterPlan.managedId(++lastId << 16), MemberRole.LEARNER);
                change = "add " + name;
            }
            case PROMOTE -> {
                MemberRow row = Objects.requireNonNull(rows.get(step.member()));
                rows.put(row.id(), row.withRole(MemberRole.VOTER));
                change = "promote " + row.name();
            }
            default -> {
                MemberRow row = Objects.requireNonNull(rows.remove(step.member()));
                if (row.role() == MemberRole.LEARNER) {
                    row.peerUrls().forEach(url -> failures.merge(url, 1, Integer::sum));
                }
                change = "remove " + row.name();
            }
        }
        List<MemberRow> voters =
                rows.values().stream().filter(r -> r.role() == MemberRole.VOTER).toList();
        long inContact = voters.stream().filter(this::isRunning).count();
        assertTrue(inContact > voters.size() / 2, () -> "no quorum after " + change + ": " + this);
        assertTrue(voters.size() <= settings.voters(), () -> "too many voters after " + change + ": " + this);
        return change;
    }

    /** Kills, restarts and wipes agents at random, but never so many voters that the quorum is lost. */
    void failRandomly(SplittableRandom random, int failures) {
        for (int i = 0; i < failures; i++) {
            Agent agent = List.copyOf(agents.values()).get(random.nextInt(agents.size()));
            if (!agent.running) {
                if (random.nextInt(3) == 0) {
                    agent.member = 0;
                }
                agent.running = true;
            } else {
                agent.running = false;
                List<String> voters = voters();
                long running = rows.values().stream()
                        .filter(row -> row.role() == MemberRole.VOTER && isRunning(row))
                        .count();
                agent.running = running <= voters.size() / 2;
                if (!agent.running && agent.member == leader) {
                    elect();
                }
            }
            run(random.nextInt(2 * settings.replaceDeadAfterS()));
        }
        agents.values().forEach(agent -> agent.running = true);
    }

    @Override
    public String toString() {
        return rows.values() + ", " + reason;
    }
}
