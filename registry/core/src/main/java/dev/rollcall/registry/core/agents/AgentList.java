package dev.rollcall.registry.core.agents;

import dev.rollcall.registry.core.agents.AgentRuns.Run;
import dev.rollcall.registry.core.agents.AgentRuns.State;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Change;
import dev.rollcall.registry.model.Footprint;
import dev.rollcall.registry.model.KeyBudget;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads the records of all agents, page by page. Thread-safe.
 *
 * @param maxBytes limit of the memory of one list
 */
public record AgentList(KeyValue store, LongSupplier nowMs, long maxBytes) {
    private static final int ENTRY_BYTES = 220;
    private static final Comparator<Entry> ORDER = Comparator.comparing(
                    (Entry entry) -> entry.agent().id())
            .thenComparing(Entry::claimant)
            .thenComparing(entry -> !entry.alive())
            .thenComparing(entry -> Objects.requireNonNull(entry.agent().started()), Comparator.reverseOrder());

    /**
     * An agent, and whether it still renews its lease.
     *
     * @param claimant the user that has written the record, as in its key; empty if the record is trusted
     * @param handedOver whether this run has stopped, and waits for the next one
     */
    public record Entry(AgentRecord agent, boolean alive, String claimant, boolean handedOver) {

        public Entry shown(String role, List<String> services) {
            return new Entry(agent.shown(role, services), alive, claimant, handedOver);
        }

        public JsonObject toJson() {
            JsonObject json =
                    agent.toJson().put("state", alive ? "alive" : agent.started() == null ? "unreachable" : "vanished");
            return handedOver ? json.put("handedOver", true) : json;
        }
    }

    /** @param incomplete whether agents of the largest users are missing, because the list has reached its limit */
    public record Listing(List<Entry> entries, boolean incomplete) {}

    /**
     * Returns agents, ordered by id. Of the runs of an agent, only the last one at each address counts, and none that has vanished
     * if another one is alive. No user hides the agents of another one. A conflict shows that a run is an agent of its own.
     *
     * @param service selects the agents whose clients use it; null for all
     * @param stale whether one member responds, which works without a quorum
     */
    public Future<Listing> read(@Nullable String service, boolean stale) {
        return read(AgentRecord.PREFIX, service, stale);
    }

    /** Like {@link #read(String, boolean)}, for the keys with a prefix. */
    public Future<Listing> read(String prefix, @Nullable String service, boolean stale) {
        KeyBudget budget = new KeyBudget(maxBytes);
        AgentRuns<AgentRecord> runs = new AgentRuns<>(budget, (pair, agent) -> keep(agent, service), AgentList::bytes);
        return store.scan(prefix, stale, page -> page.forEach(pair -> runs.apply(new Change(pair, false))))
                .map(end -> runs.listed(nowMs.getAsLong())
                        .filter(run -> service == null || run.isAlive())
                        .map(AgentList::entry)
                        .sorted(ORDER)
                        .toList())
                .map(entries -> new Listing(withoutEarlierRuns(entries), budget.hasEvicted()));
    }

    private static @Nullable AgentRecord keep(@Nullable AgentRecord agent, @Nullable String service) {
        return agent != null
                        && (service == null || agent.usesMore() || agent.uses().contains(service))
                ? agent.shown(agent.role(), agent.services())
                : null;
    }

    private static long bytes(AgentRecord agent) {
        return ENTRY_BYTES
                + agent.trust().heapBytes()
                + Footprint.of(agent.id(), agent.address(), agent.role(), agent.zone(), agent.version())
                + Footprint.of(Objects.toString(agent.datacenter(), ""), agent.seenAs())
                + Footprint.of(agent.services().toArray(String[]::new))
                + Footprint.of(agent.conflicts().toArray(String[]::new));
    }

    private static Entry entry(Run<AgentRecord> run) {
        String claimant = run.isTrusted() ? "" : KeyBudget.ownerOf(run.key());
        return new Entry(run.content(), run.isAlive(), claimant, run.state() == State.HANDED_OVER);
    }

    private static List<Entry> withoutEarlierRuns(List<Entry> sorted) {
        List<Entry> shown = new ArrayList<>();
        Set<List<String>> seen = new HashSet<>();
        for (Entry entry : sorted) {
            AgentRecord agent = entry.agent();
            boolean first = seen.add(List.of(entry.claimant(), agent.id()));
            boolean firstAtAddress = seen.add(List.of(entry.claimant(), agent.id(), agent.address()));
            if (first || (entry.alive() && (firstAtAddress || !agent.conflicts().isEmpty()))) {
                shown.add(entry);
            }
        }
        return shown;
    }
}
