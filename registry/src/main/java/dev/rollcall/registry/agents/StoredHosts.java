package dev.rollcall.registry.agents;

import dev.rollcall.registry.agents.Nodes.Agent;
import dev.rollcall.registry.agents.Nodes.Host;
import dev.rollcall.registry.model.Footprint;
import dev.rollcall.registry.model.KeyBudget;
import dev.rollcall.registry.port.KeyValue.Change;
import dev.rollcall.registry.port.KeyValue.Pair;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What the records of agents and of external nodes say about their hosts. Confined to one thread. */
final class StoredHosts {
    private static final int ENTRY_BYTES = 320;

    /** Among users, a name belongs to a running agent, then to a trusted one, then to the one that has claimed it first. */
    private static final Comparator<Run> FIRST_CLAIM = Comparator.comparing(
                    (Run run) -> run.host().agent())
            .thenComparing(run -> !AgentRecord.isTrusted(run.key()))
            .thenComparingLong(Run::claimedAt);

    private final Map<String, Run> runs = new HashMap<>();
    private final KeyBudget budget;

    /** @param claimedAt revision since which the key has had this name */
    private record Run(
            String key,
            Host host,
            Instant started,
            @Nullable Instant vanished,
            long claimedAt,
            boolean client) {
        Run with(Agent agent, long revision) {
            return new Run(
                    key,
                    new Host(host.name(), host.address(), agent, host.state(), revision),
                    started,
                    vanished,
                    claimedAt,
                    client);
        }

        /** As objects, short texts take several times their size in JSON. */
        long bytes() {
            return ENTRY_BYTES
                    + Footprint.of(key, host.name(), host.address())
                    + 4 * Footprint.of(host.state().encode());
        }
    }

    /** @param maxBytes limit of the memory; above it, hosts of the largest user are left out */
    StoredHosts(long maxBytes) {
        this.budget = new KeyBudget(maxBytes);
    }

    /** Returns whether a host has changed. Most changes of the record of an agent concern only its services. */
    boolean apply(List<Change> changes) {
        boolean differs = false;
        for (Change change : changes) {
            differs |= apply(change);
        }
        return differs;
    }

    private boolean apply(Change change) {
        Pair pair = change.pair();
        boolean isLease =
                pair.key().startsWith(AgentRecord.PREFIX) && pair.key().endsWith(AgentRecord.ALIVE);
        String key = isLease ? pair.key().substring(0, pair.key().length() - AgentRecord.ALIVE.length()) : pair.key();
        Run before = runs.get(key);
        Run after;
        if (isLease) {
            after = before == null
                    ? null
                    : before.with(change.deleted() ? Agent.VANISHED : Agent.ALIVE, pair.modRevision());
        } else {
            after = change.deleted()
                    ? null
                    : decode(
                            pair,
                            before == null ? Agent.VANISHED : before.host().agent());
        }
        if (after != null
                && before != null
                && after.with(after.host().agent(), before.host().revision()).equals(before)) {
            return false;
        }
        if (after == null) {
            budget.remove(key);
            return runs.remove(key) != null;
        }
        boolean wasFull = isFull();
        runs.put(key, after);
        List<String> evicted = budget.put(key, after.bytes());
        evicted.forEach(runs::remove);
        return before != null || !wasFull || !evicted.equals(List.of(key));
    }

    /** @param agent as far as it is known: the key with the lease follows that of the record */
    private static @Nullable Run decode(Pair pair, Agent agent) {
        if (pair.key().startsWith(ExternalNode.PREFIX)) {
            ExternalNode node = ExternalNode.decode(pair);
            return node == null
                    ? null
                    : new Run(
                            pair.key(),
                            new Host(node.name(), node.address(), Agent.NONE, node.state(), pair.modRevision()),
                            Instant.EPOCH,
                            null,
                            0,
                            false);
        }
        AgentRecord stored = AgentRecord.decode(pair.value());
        if (stored == null || stored.started() == null) {
            return null;
        }
        // A key that was created under another name proves no age.
        boolean named = AgentRecord.agentOf(pair.key())
                .endsWith("/" + URLEncoder.encode(stored.id(), StandardCharsets.UTF_8) + "/");
        return new Run(
                pair.key(),
                new Host(stored.id(), stored.address(), agent, stored.node(), pair.modRevision()),
                stored.started(),
                stored.vanished(),
                named ? pair.createRevision() : Long.MAX_VALUE,
                stored.role().equals("client"));
    }

    /** Whether a record was left out. */
    boolean isFull() {
        return budget.hasEvicted();
    }

    boolean hasSpaceAgain() {
        return budget.hasSpaceAgain();
    }

    /** Adds the hosts whose name is not taken, without agents that have vanished long ago. */
    void addTo(Map<String, Host> byName, long nowMs) {
        addTo(byName, nowMs, name -> false);
    }

    /** @param reserved selects the names for which the record of a service's user does not count */
    void addTo(Map<String, Host> byName, long nowMs, Predicate<String> reserved) {
        Instant oldest = Instant.ofEpochMilli(nowMs).minus(AgentRecord.VANISHED_FOR);
        Map<String, Run> best = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        runs.values().stream()
                .filter(run -> run.vanished() == null || run.vanished().isAfter(oldest))
                .filter(run -> AgentRecord.isTrusted(run.key())
                        || !reserved.test(run.host().name()))
                .sorted(FIRST_CLAIM)
                .forEach(run -> best.merge(run.host().name(), run, StoredHosts::laterOfOneUser));
        best.values().forEach(run -> byName.putIfAbsent(run.host().name(), run.host()));
    }

    private static Run laterOfOneUser(Run first, Run other) {
        boolean replaces = KeyBudget.ownerOf(first.key()).equals(KeyBudget.ownerOf(other.key()))
                && first.host().agent() == other.host().agent()
                && other.started().isAfter(first.started());
        return replaces ? other : first;
    }

    /** Returns a member as its record describes it. A voter may have any user, but only a trusted record gives it another address. */
    Host describe(Host member) {
        return named(member.name())
                .filter(run -> AgentRecord.isTrusted(run.key()) || !run.client())
                .min(Comparator.comparing((Run run) -> !AgentRecord.isTrusted(run.key()))
                        .thenComparing(run -> run.host().agent())
                        .thenComparing(Run::client)
                        .thenComparing(Run::started, Comparator.reverseOrder()))
                .map(run -> {
                    Host stored = run.host();
                    return AgentRecord.isTrusted(run.key()) && !stored.address().isEmpty()
                            ? stored
                            : new Host(
                                    member.name(), member.address(), stored.agent(), stored.state(), stored.revision());
                })
                .orElse(member);
    }

    /** Returns the keys with the name of a listed host whose agent has vanished, or that are claims which have not got that name. */
    List<String> obsoleteKeys(Host listed) {
        return named(listed.name())
                .filter(run -> run.host().agent() == Agent.VANISHED
                        || (!AgentRecord.isTrusted(run.key()) && run.host().revision() != listed.revision()))
                .map(Run::key)
                .toList();
    }

    private Stream<Run> named(String name) {
        return runs.values().stream().filter(run -> run.host().name().equalsIgnoreCase(name));
    }
}
