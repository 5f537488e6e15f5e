package dev.rollcall.registry.agents;

import dev.rollcall.registry.model.Footprint;
import dev.rollcall.registry.model.KeyBudget;
import dev.rollcall.registry.port.KeyValue;
import dev.rollcall.registry.port.KeyValue.Pair;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.LongSupplier;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** Reads the records of all agents, page by page. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class AgentList {
    private static final int ENTRY_BYTES = 400;

    private final KeyValue store;
    private final LongSupplier nowMs;
    private final long maxBytes;

    /**
     * An agent, and whether it still renews its lease.
     *
     * @param claimant the user that has written the record, as in its key; empty if the record is trusted
     * @param handedOver whether this run has stopped, and waits for the next one
     */
    public record Entry(AgentRecord agent, boolean alive, String claimant, boolean handedOver) {
        public Entry(AgentRecord agent, boolean alive, String claimant) {
            this(agent, alive, claimant, false);
        }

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

    /** @param maxBytes limit of the memory of one list */
    public AgentList(KeyValue store, LongSupplier nowMs, long maxBytes) {
        this.store = store;
        this.nowMs = nowMs;
        this.maxBytes = maxBytes;
    }

    /**
     * Returns agents, ordered by id. Of the runs of an agent, only the last one at each address counts, and none that has vanished
     * if another one is alive. No user hides the agents of another one. A conflict shows that a run is an agent of its own.
     *
     * @param service selects the agents whose clients use it; null for all
     * @param stale whether one member responds, which works without a quorum
     */
    public Future<Listing> read(@Nullable String service, boolean stale) {
        Scan scan = new Scan(service);
        return store.scan(AgentRecord.PREFIX, stale, page -> page.forEach(scan::add))
                .map(end -> scan.result());
    }

    private final class Scan {
        private final @Nullable String service;
        private final Instant oldest = Instant.ofEpochMilli(nowMs.getAsLong()).minus(AgentRecord.VANISHED_FOR);
        private final Map<String, Entry> byKey = new HashMap<>();
        private final KeyBudget budget = new KeyBudget(maxBytes);

        Scan(@Nullable String service) {
            this.service = service;
        }

        /** The key with the lease follows that of its record. */
        void add(Pair pair) {
            String key = pair.key();
            if (key.endsWith(AgentRecord.ALIVE)) {
                byKey.computeIfPresent(
                        key.substring(0, key.length() - AgentRecord.ALIVE.length()),
                        (record, entry) -> new Entry(
                                entry.agent(),
                                true,
                                entry.claimant(),
                                pair.value().equals(AgentRecord.HANDED_OVER)));
                return;
            }
            AgentRecord agent = AgentRecord.decode(pair.value());
            if (agent != null && isWanted(agent)) {
                String claimant = AgentRecord.isTrusted(key) ? "" : KeyBudget.ownerOf(key);
                byKey.put(key, new Entry(agent.shown(agent.role(), agent.services()), false, claimant));
                long bytes = ENTRY_BYTES
                        + Footprint.of(key, agent.id(), agent.address(), agent.role(), agent.zone(), agent.version())
                        + Footprint.of(agent.services().toArray(String[]::new))
                        + Footprint.of(agent.conflicts().toArray(String[]::new));
                budget.put(key, bytes).forEach(byKey::remove);
            }
        }

        private boolean isWanted(AgentRecord agent) {
            return (agent.vanished() == null || agent.vanished().isAfter(oldest))
                    && (service == null || agent.usesMore() || agent.uses().contains(service));
        }

        Listing result() {
            List<Entry> entries = new ArrayList<>(byKey.values());
            entries.sort(Comparator.comparing((Entry entry) -> entry.agent().id())
                    .thenComparing(Entry::claimant)
                    .thenComparing(entry -> !entry.alive())
                    .thenComparing(
                            entry -> Objects.requireNonNull(entry.agent().started()), Comparator.reverseOrder()));
            List<Entry> shown = new ArrayList<>();
            Set<String> addresses = new HashSet<>();
            List<String> previous = List.of();
            for (Entry entry : entries) {
                List<String> identity = List.of(entry.claimant(), entry.agent().id());
                boolean first = !identity.equals(previous);
                if (first) {
                    previous = identity;
                    addresses.clear();
                }
                if ((addresses.add(entry.agent().address())
                                || !entry.agent().conflicts().isEmpty())
                        && (first || entry.alive())
                        && (service == null || entry.alive())) {
                    shown.add(entry);
                }
            }
            return new Listing(shown, budget.hasEvicted());
        }
    }
}
