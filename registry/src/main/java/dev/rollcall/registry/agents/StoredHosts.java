package dev.rollcall.registry.agents;

import dev.rollcall.registry.agents.Nodes.Agent;
import dev.rollcall.registry.agents.Nodes.Host;
import dev.rollcall.registry.model.Footprint;
import dev.rollcall.registry.port.KeyValue.Change;
import dev.rollcall.registry.port.KeyValue.Pair;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** What the records of agents and of external nodes say about their hosts. Confined to one thread. */
final class StoredHosts {
    private static final int ENTRY_BYTES = 240;

    /** The run of an agent that is alive comes first, then the last one. */
    private static final Comparator<Run> PREFERRED = Comparator.comparing(
                    (Run run) -> run.host().agent())
            .thenComparing(Run::started, Comparator.reverseOrder());

    private final Map<String, Run> runs = new HashMap<>();
    private final long maxBytes;
    private long bytes;
    private boolean full;

    private record Run(Host host, Instant started, @Nullable Instant vanished, long bytes) {
        Run with(Agent agent, long revision) {
            return new Run(
                    new Host(host.name(), host.address(), agent, host.state(), revision), started, vanished, bytes);
        }
    }

    /** @param maxBytes limit of the memory; further hosts are left out */
    StoredHosts(long maxBytes) {
        this.maxBytes = maxBytes;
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
        long added = (after == null ? 0 : after.bytes()) - (before == null ? 0 : before.bytes());
        if (after != null
                && before != null
                && after.with(after.host().agent(), before.host().revision()).equals(before)) {
            return false;
        }
        if (added > 0 && bytes + added > maxBytes) {
            boolean first = !full;
            full = true;
            return first;
        }
        bytes += added;
        if (after == null) {
            return runs.remove(key) != null;
        }
        runs.put(key, after);
        return true;
    }

    /** @param agent as far as it is known: the key with the lease follows that of the record */
    private static @Nullable Run decode(Pair pair, Agent agent) {
        if (pair.key().startsWith(ExternalNode.PREFIX)) {
            ExternalNode node = ExternalNode.decode(pair);
            return node == null
                    ? null
                    : run(
                            pair,
                            new Host(node.name(), node.address(), Agent.NONE, node.state(), pair.modRevision()),
                            Instant.EPOCH,
                            null);
        }
        AgentRecord stored = AgentRecord.decode(pair.value());
        return stored == null || stored.started() == null
                ? null
                : run(
                        pair,
                        new Host(stored.id(), stored.address(), agent, stored.node(), pair.modRevision()),
                        stored.started(),
                        stored.vanished());
    }

    private static Run run(Pair pair, Host host, Instant started, @Nullable Instant vanished) {
        // As objects, short texts take several times their size in JSON.
        long state = 4 * Footprint.of(host.state().encode());
        return new Run(
                host, started, vanished, ENTRY_BYTES + Footprint.of(pair.key(), host.name(), host.address()) + state);
    }

    /** Whether a record was left out. */
    boolean isFull() {
        return full;
    }

    /** Adds the hosts whose name is not taken, without agents that have vanished long ago. */
    void addTo(Map<String, Host> byName, long nowMs) {
        Instant oldest = Instant.ofEpochMilli(nowMs).minus(AgentRecord.VANISHED_FOR);
        runs.values().stream()
                .filter(run -> run.vanished() == null || run.vanished().isAfter(oldest))
                .sorted(PREFERRED)
                .forEach(run -> byName.putIfAbsent(run.host().name(), run.host()));
    }

    List<String> vanishedKeys(String name) {
        return runs.entrySet().stream()
                .filter(run -> run.getValue().host().agent() == Agent.VANISHED
                        && run.getValue().host().name().equalsIgnoreCase(name))
                .map(Map.Entry::getKey)
                .toList();
    }
}
