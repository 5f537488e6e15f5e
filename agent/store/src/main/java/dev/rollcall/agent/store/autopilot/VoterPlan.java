package dev.rollcall.agent.store.autopilot;

import dev.rollcall.agent.transport.net.HostAddress;
import dev.rollcall.registry.platform.settings.HttpUrl;
import dev.rollcall.storage.member.MemberRole;
import dev.rollcall.storage.member.MemberRow;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides the next membership change that brings a cluster closer to its wanted number of voters. Pure: the same input gives
 * the same step. The caller makes one change at a time and asks again when it is applied.
 *
 * <p>A voter is replaced in this order: a new learner catches up, the dead voter is removed, the learner is promoted. The
 * cluster tolerates no fewer failures meanwhile than before, and never has more voters than wanted. A dead voter stays until
 * its replacement is ready, because it may come back.
 */
final class VoterPlan {
    /** Time for which the old member of an agent without data has to be silent, so that it cannot be another process. */
    private static final int LOST_DATA_S = 30;

    /** Minimum of that time. Until it has expired, an offer can be from before the start of a member that has been killed since. */
    private static final int MIN_LOST_DATA_S = AgentOffer.TTL_S + 5;
    /** Minimum time that a running agent has to start its new member. */
    private static final int START_S = 30;
    /** Maximum of that time. Meanwhile no other agent can join, unless more learners are allowed. */
    private static final int MAX_START_S = 120;
    /** Time after an election in which nothing is changed, because not all members have been in contact yet. */
    private static final int SETTLE_S = 10;
    /** A voter is mentioned as unreachable after this time. */
    private static final int UNREACHABLE_S = 5;
    /** Upper 16 bits of the ids of members that the autopilot adds, so that every later leader knows them. */
    private static final long ID_PREFIX = 0xA070;

    /**
     * Flags of the leader.
     *
     * @param voters wanted number of voters, odd; 0 changes nothing
     * @param replaceDeadAfterS seconds after which a silent voter is replaced
     * @param maxLearners limit on the number of learners
     */
    record Settings(int voters, int replaceDeadAfterS, int maxLearners) {}

    /**
     * A member as the leader sees it.
     *
     * @param silentS seconds without contact; 0 if it is in contact
     * @param caughtUp whether it has the leader's log
     */
    record Health(MemberRow row, int silentS, boolean caughtUp) {
        private boolean inContact() {
            return silentS == 0;
        }

        private boolean votes() {
            return row.role() == MemberRole.VOTER;
        }

        private boolean isManagedLearner() {
            return row.role() == MemberRole.LEARNER && isManaged(row.id());
        }

        private String name() {
            return row.started() ? row.name() : "the member at " + String.join(",", row.peerUrls());
        }
    }

    /**
     * The cluster as the leader sees it.
     *
     * @param self id of the leader
     * @param leaderForS seconds since its election
     * @param offers running agents with {@code --role auto}
     * @param failures learners that this leader has removed because they were unreachable: their number by peer URL
     */
    record Cluster(
            long self, int leaderForS, List<Health> members, List<AgentOffer> offers, Map<String, Integer> failures) {}

    /** Kind of a {@link Step}. */
    enum Action {
        /** Change nothing. */
        WAIT,
        /** Add an agent as learner. */
        ADD,
        PROMOTE,
        REMOVE
    }

    /**
     * The next change.
     *
     * @param member id of the member to promote or remove, else 0
     * @param agent the agent to add, else null
     * @param reason what happens and why, for the operator; empty if there is nothing to do
     */
    record Step(Action action, long member, @Nullable AgentOffer agent, String reason) {}

    private final Settings settings;
    private final Cluster cluster;
    private final List<Health> voters;
    private final List<String> notes = new ArrayList<>();

    private VoterPlan(Settings settings, Cluster cluster) {
        this.settings = settings;
        this.cluster = cluster;
        this.voters = cluster.members().stream().filter(Health::votes).toList();
    }

    /** Returns the next step for a cluster. */
    static Step next(Settings settings, Cluster cluster) {
        return new VoterPlan(settings, cluster).next();
    }

    /** Returns the id of a new member. */
    static long managedId(long random) {
        return ID_PREFIX << 48 | random >>> 16;
    }

    static boolean isManaged(long id) {
        return id >>> 48 == ID_PREFIX;
    }

    private Step next() {
        if (settings.voters() == 0) {
            String why =
                    "agents with --role auto do not become voters, because the leader runs with --voters 0: start all"
                            + " voters with --voters 3";
            return new Step(Action.WAIT, 0, null, cluster.offers().isEmpty() ? "" : why);
        }
        boolean changing = count(member -> !member.votes() && member.row().role() != MemberRole.LEARNER) > 0;
        if (changing || cluster.leaderForS() < Math.min(SETTLE_S, settings.replaceDeadAfterS())) {
            return new Step(Action.WAIT, 0, null, "");
        }
        List<Supplier<@Nullable Step>> rules = List.of(
                this::removeLostMember,
                this::removeDeadLearner,
                this::promote,
                this::removeDeadVoter,
                this::addLearner);
        for (Supplier<@Nullable Step> rule : rules) {
            Step step = rule.get();
            if (step != null) {
                return step;
            }
        }
        return new Step(Action.WAIT, 0, null, String.join("; ", notes));
    }

    /** An agent that runs without data cannot be the member that it was: that member's votes and log are lost. */
    private @Nullable Step removeLostMember() {
        for (AgentOffer agent : cluster.offers()) {
            Health old = agent.member() == 0 ? memberOf(agent) : null;
            if (old == null || !old.row().started()) {
                continue; // a new member, which the agent is about to start
            }
            int after = Math.min(LOST_DATA_S, Math.max(MIN_LOST_DATA_S, settings.replaceDeadAfterS()));
            if (old.inContact() || old.row().id() == cluster.self()) {
                if (Collections.disjoint(old.row().peerUrls(), agent.peerUrls())) {
                    notes.add("two agents have the name " + agent.name() + ": change --name of the one at "
                            + String.join(",", agent.peerUrls()));
                }
            } else if (old.silentS() < after) {
                notes.add(agent.name() + " runs without its data: its old member will be removed after "
                        + duration(after) + " without contact");
            } else if (mayRemove(old)) {
                return remove(old, agent.name() + " has lost its data: removing its old member, so that it can rejoin");
            } else {
                notes.add(agent.name() + " has lost its data, but its old member cannot be removed: the other voters"
                        + " in contact would not be a quorum");
            }
        }
        return null;
    }

    private @Nullable Step removeDeadLearner() {
        for (Health learner : cluster.members()) {
            int after = settings.replaceDeadAfterS();
            if (!learner.row().started()) {
                boolean starting = cluster.offers().stream().anyMatch(agent -> learner.equals(memberOf(agent)));
                after = starting ? Math.min(MAX_START_S, Math.max(START_S, after)) : Math.min(START_S, after);
            }
            if (learner.isManagedLearner() && learner.silentS() >= after) {
                String name = (learner.row().started() ? "the learner " : "") + learner.name();
                return remove(learner, "removing " + name + ", which has been unreachable for " + duration(after));
            }
        }
        return null;
    }

    private @Nullable Step promote() {
        Health learner = readyLearner();
        int missing = settings.voters() - voters.size();
        if (learner == null || missing <= 0) {
            return null;
        }
        int next = voters.size() + 1;
        long inContact = voters.stream().filter(this::isInContact).count() + 1;
        if (inContact < quorum(next)) {
            notes.add(learner.name() + " stays a learner until more voters are in contact");
            return null;
        }
        // An even number of voters tolerates no more failures than one less, so it is only a step to the next odd one.
        boolean more = !candidates().isEmpty()
                || count(other -> !other.equals(learner) && other.isManagedLearner() && other.inContact()) > 0;
        if (next % 2 == 0 && !(missing > 1 && more)) {
            notes.add(learner.name() + " stays a learner, because " + next + " voters tolerate no more failures than "
                    + voters.size() + ": start another agent with --role auto or an invitation for a voter");
            return null;
        }
        String reason = "promoting " + learner.name() + " to voter " + next + " of " + settings.voters();
        return new Step(Action.PROMOTE, learner.row().id(), null, reason);
    }

    private @Nullable Step removeDeadVoter() {
        Health dead = voters.stream()
                .filter(this::isDead)
                .max(Comparator.comparingInt(Health::silentS))
                .orElse(null);
        Health replacement = readyLearner();
        if (dead == null || replacement == null) {
            return null;
        }
        if (!mayRemove(dead)) {
            notes.add(dead.name() + " is unreachable, but cannot be removed: the other voters in contact would not be a"
                    + " quorum");
            return null;
        }
        String reason = "removing " + dead.name() + ", which has been unreachable for "
                + duration(settings.replaceDeadAfterS())
                + ": " + replacement.name() + " will replace it";
        return remove(dead, reason);
    }

    private @Nullable Step addLearner() {
        List<AgentOffer> candidates = candidates();
        boolean replaceable =
                !candidates.isEmpty() || count(member -> member.isManagedLearner() && !isDead(member)) > 0;
        for (Health voter : voters) {
            if (!isInContact(voter) && voter.silentS() >= UNREACHABLE_S) {
                String then = !replaceable
                        ? "no other agent with --role auto can replace it"
                        : isDead(voter)
                                ? "it will be replaced when a learner has caught up"
                                : "it will be replaced after " + duration(settings.replaceDeadAfterS());
                notes.add(voter.name() + " is unreachable: " + then);
            }
        }
        long available = count(member -> member.isManagedLearner() || (member.votes() && !isDead(member)));
        if (candidates.isEmpty() || available >= settings.voters()) {
            return null;
        }
        AgentOffer best = candidates.get(0);
        for (Health member : cluster.members()) {
            if (isOnLoopback(member.row().peerUrls()) && !isOnLoopback(best.peerUrls())) {
                notes.add(best.name() + " cannot join, because it cannot reach " + member.name() + " at "
                        + String.join(",", member.row().peerUrls()) + ": change that with 'rollcall member update'");
                return null;
            }
        }
        long learners = count(member -> member.row().role() == MemberRole.LEARNER);
        if (learners >= settings.maxLearners()) {
            if (notes.isEmpty()) {
                notes.add(best.name() + " will join when another learner has been promoted (--max-learners "
                        + settings.maxLearners() + ")");
            }
            return null;
        }
        String reason = "adding " + best.name() + " as a learner: " + available + " of " + settings.voters()
                + " voters are available";
        return new Step(Action.ADD, 0, best, reason);
    }

    private static boolean isOnLoopback(List<String> urls) {
        return urls.stream().map(url -> HttpUrl.of(url).host()).allMatch(HostAddress::isLoopback);
    }

    private static Step remove(Health member, String reason) {
        return new Step(Action.REMOVE, member.row().id(), null, reason);
    }

    /**
     * Agents without a member, those in the zones with the fewest members first. An agent that could not keep its member
     * running comes last, so that it does not keep others from joining.
     */
    private List<AgentOffer> candidates() {
        return cluster.offers().stream()
                .filter(agent -> agent.member() == 0 && memberOf(agent) == null)
                .sorted(Comparator.comparingInt(this::failures)
                        .thenComparingLong(agent -> membersIn(agent.zone()))
                        .thenComparing(AgentOffer::name))
                .toList();
    }

    private int failures(AgentOffer agent) {
        return agent.peerUrls().stream()
                .mapToInt(url -> cluster.failures().getOrDefault(url, 0))
                .max()
                .orElse(0);
    }

    private @Nullable Health readyLearner() {
        return cluster.members().stream()
                .filter(member ->
                        member.isManagedLearner() && member.row().started() && member.inContact() && member.caughtUp())
                .min(Comparator.comparingLong((Health learner) -> membersIn(zoneOf(learner)))
                        .thenComparing(learner -> learner.row().id()))
                .orElse(null);
    }

    private long count(Predicate<Health> condition) {
        return cluster.members().stream().filter(condition).count();
    }

    private long membersIn(String zone) {
        return count(member -> !isDead(member) && zoneOf(member).equals(zone));
    }

    private String zoneOf(Health member) {
        return cluster.offers().stream()
                .filter(agent -> agent.member() == member.row().id())
                .map(AgentOffer::zone)
                .findFirst()
                .orElse("");
    }

    /** The member with the name or a URL of this agent. */
    private @Nullable Health memberOf(AgentOffer agent) {
        return cluster.members().stream()
                .filter(member -> Objects.equals(member.row().name(), agent.name())
                        || !Collections.disjoint(member.row().peerUrls(), agent.peerUrls()))
                .findFirst()
                .orElse(null);
    }

    private boolean isInContact(Health member) {
        return member.row().id() == cluster.self() || member.inContact();
    }

    private boolean isDead(Health member) {
        return !isInContact(member) && member.silentS() >= settings.replaceDeadAfterS();
    }

    /** Whether the remaining voters in contact are a quorum. */
    private boolean mayRemove(Health member) {
        if (!member.votes()) {
            return true;
        }
        long rest = count(other -> other.votes() && !other.equals(member) && isInContact(other));
        return member.row().id() != cluster.self() && rest >= quorum(voters.size() - 1);
    }

    private static int quorum(int voters) {
        return voters / 2 + 1;
    }

    private static String duration(int seconds) {
        return seconds % 60 == 0 ? seconds / 60 + "m" : seconds + "s";
    }
}
