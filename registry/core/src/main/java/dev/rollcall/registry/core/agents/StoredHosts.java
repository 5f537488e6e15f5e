package dev.rollcall.registry.core.agents;

import dev.rollcall.registry.core.agents.AgentRuns.Run;
import dev.rollcall.registry.core.agents.Nodes.Agent;
import dev.rollcall.registry.core.agents.Nodes.Host;
import dev.rollcall.registry.core.store.KeyValue.Change;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.model.Footprint;
import dev.rollcall.registry.model.KeyBudget;
import dev.rollcall.registry.model.NodeState;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What the records of agents and of external nodes say about their hosts. Confined to one thread. */
final class StoredHosts {
    private static final int ENTRY_BYTES = 140;

    /** Among users, a name belongs to a running agent, then to a trusted one, then to the one that has claimed it first. */
    private static final Comparator<Run<Claim>> FIRST_CLAIM = Comparator.comparing((Run<Claim> run) -> !run.isAlive())
            .thenComparing(run -> !run.isTrusted())
            .thenComparingLong(run -> run.content().since());

    private final AgentRuns<Claim> runs;

    /** @param since revision since which the key has had this name */
    private record Claim(String name, String address, NodeState state, Instant started, long since, boolean client) {
        /** As objects, short texts take several times their size in JSON. */
        long bytes() {
            return ENTRY_BYTES + Footprint.of(name, address) + 4 * Footprint.of(state.encode());
        }
    }

    /** @param maxBytes limit of the memory; above it, hosts of the largest user are left out */
    StoredHosts(long maxBytes) {
        this.runs = new AgentRuns<>(new KeyBudget(maxBytes), StoredHosts::claim, Claim::bytes);
    }

    /** Returns whether a host has changed. Most changes of the record of an agent concern only its services. */
    boolean apply(List<Change> changes) {
        boolean differs = false;
        for (Change change : changes) {
            differs |= runs.apply(change);
        }
        return differs;
    }

    private static @Nullable Claim claim(Pair pair, @Nullable AgentRecord stored) {
        if (pair.key().startsWith(ExternalNode.PREFIX)) {
            ExternalNode node = ExternalNode.decode(pair);
            return node == null ? null : new Claim(node.name(), node.address(), node.state(), Instant.EPOCH, 0, false);
        }
        if (stored == null || stored.started() == null) {
            return null;
        }
        // A key that was created under another name proves no age.
        boolean named = AgentRecord.agentOf(pair.key())
                .endsWith("/" + URLEncoder.encode(stored.id(), StandardCharsets.UTF_8) + "/");
        long since = named ? pair.createRevision() : Long.MAX_VALUE;
        boolean client = stored.role().equals("client");
        return new Claim(stored.id(), stored.address(), stored.node(), stored.started(), since, client);
    }

    private static Host host(Run<Claim> run) {
        Claim claim = run.content();
        Agent absent = run.key().startsWith(ExternalNode.PREFIX) ? Agent.NONE : Agent.VANISHED;
        Agent agent = run.isAlive() ? Agent.ALIVE : absent;
        return new Host(claim.name(), claim.address(), agent, claim.state(), run.revision());
    }

    /** Whether a record was left out. */
    boolean isFull() {
        return runs.budget().hasEvicted();
    }

    boolean hasSpaceAgain() {
        return runs.budget().hasSpaceAgain();
    }

    /** Adds the hosts whose name is not taken, without agents that have vanished long ago. A service's user gets no reserved name. */
    void addTo(Map<String, Host> byName, long nowMs, Predicate<String> reserved) {
        Map<String, Run<Claim>> best = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        runs.listed(nowMs)
                .filter(run -> run.isTrusted() || !reserved.test(run.content().name()))
                .sorted(FIRST_CLAIM)
                .forEach(run -> best.merge(run.content().name(), run, StoredHosts::laterOfOneUser));
        best.values().forEach(run -> byName.putIfAbsent(run.content().name(), host(run)));
    }

    private static Run<Claim> laterOfOneUser(Run<Claim> first, Run<Claim> other) {
        boolean replaces = KeyBudget.ownerOf(first.key()).equals(KeyBudget.ownerOf(other.key()))
                && first.isAlive() == other.isAlive()
                && other.content().started().isAfter(first.content().started());
        return replaces ? other : first;
    }

    /** Returns a member as its record describes it. A voter may have any user, but only a trusted record gives it another address. */
    Host describe(Host member, long nowMs) {
        Optional<Run<Claim>> best = named(member.name())
                .filter(run -> run.isListed(nowMs)
                        && (run.isTrusted() || !run.content().client()))
                .min(Comparator.comparing((Run<Claim> run) -> !run.isTrusted())
                        .thenComparing(run -> !run.isAlive())
                        .thenComparing(run -> run.content().client())
                        .thenComparing(run -> run.content().started(), Comparator.reverseOrder()));
        Host stored = best.map(StoredHosts::host).orElse(member);
        return best.filter(Run::isTrusted).isPresent() && !stored.address().isEmpty()
                ? stored
                : new Host(member.name(), member.address(), stored.agent(), stored.state(), stored.revision());
    }

    /** Returns the keys with the name of a listed host whose agent has vanished, or that are claims which have not got that name. */
    List<String> obsoleteKeys(Host listed) {
        return named(listed.name())
                .filter(run -> !run.isAlive() || (!run.isTrusted() && run.revision() != listed.revision()))
                .map(Run::key)
                .toList();
    }

    private Stream<Run<Claim>> named(String name) {
        return runs.all().stream().filter(run -> run.content().name().equalsIgnoreCase(name));
    }
}
