package dev.rollcall.registry.agents;

import dev.rollcall.registry.model.Footprint;
import dev.rollcall.registry.port.KeyValue;
import dev.rollcall.registry.port.KeyValue.Pair;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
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

    /** An agent, and whether it still renews its lease. */
    public record Entry(AgentRecord agent, boolean alive) {
        public JsonObject toJson() {
            return agent.toJson().put("state", alive ? "alive" : agent.started() == null ? "unreachable" : "vanished");
        }
    }

    /** Thrown if a list does not fit into its memory. */
    public static final class TooLargeException extends RuntimeException {
        TooLargeException(long maxBytes) {
            super(
                    "the list of agents needs more than the " + maxBytes
                            + " bytes that this agent has for it: ask an agent with more memory",
                    null,
                    false,
                    false);
        }
    }

    /** @param maxBytes limit of the memory of one list */
    public AgentList(KeyValue store, LongSupplier nowMs, long maxBytes) {
        this.store = store;
        this.nowMs = nowMs;
        this.maxBytes = maxBytes;
    }

    /**
     * Returns agents, ordered by id. Of the runs of an agent, only the last one at each address counts, and none that has vanished
     * if another one is alive.
     *
     * @param service selects the agents whose clients use it; null for all
     * @param stale whether one member responds, which works without a quorum
     */
    public Future<List<Entry>> read(@Nullable String service, boolean stale) {
        Scan scan = new Scan(service);
        return store.scan(AgentRecord.PREFIX, stale, page -> page.forEach(scan::add))
                .map(end -> scan.result());
    }

    private final class Scan {
        private final @Nullable String service;
        private final Instant oldest = Instant.ofEpochMilli(nowMs.getAsLong()).minus(AgentRecord.VANISHED_FOR);
        private final List<Entry> entries = new ArrayList<>();
        private String lastKey = "";
        private long bytes;

        Scan(@Nullable String service) {
            this.service = service;
        }

        /** The key with the lease follows that of its record. */
        void add(Pair pair) {
            if (pair.key().endsWith(AgentRecord.ALIVE)) {
                if (pair.key().equals(lastKey + AgentRecord.ALIVE)) {
                    entries.set(
                            entries.size() - 1,
                            new Entry(entries.get(entries.size() - 1).agent(), true));
                }
                return;
            }
            AgentRecord agent = bytes > maxBytes ? null : AgentRecord.decode(pair.value());
            if (agent != null && isWanted(agent)) {
                lastKey = pair.key();
                entries.add(new Entry(agent.shown(agent.role(), agent.services()), false));
                bytes += ENTRY_BYTES
                        + Footprint.of(agent.id(), agent.address(), agent.role(), agent.zone(), agent.version())
                        + Footprint.of(agent.services().toArray(String[]::new));
            }
        }

        private boolean isWanted(AgentRecord agent) {
            return (agent.vanished() == null || agent.vanished().isAfter(oldest))
                    && (service == null || agent.usesMore() || agent.uses().contains(service));
        }

        List<Entry> result() {
            if (bytes > maxBytes) {
                throw new TooLargeException(maxBytes);
            }
            entries.sort(Comparator.comparing((Entry entry) -> entry.agent().id())
                    .thenComparing(entry -> !entry.alive())
                    .thenComparing(
                            entry -> Objects.requireNonNull(entry.agent().started()), Comparator.reverseOrder()));
            List<Entry> shown = new ArrayList<>();
            Set<String> addresses = new HashSet<>();
            String id = "";
            for (Entry entry : entries) {
                boolean first = !entry.agent().id().equals(id);
                if (first) {
                    id = entry.agent().id();
                    addresses.clear();
                }
                if (addresses.add(entry.agent().address())
                        && (first || entry.alive())
                        && (service == null || entry.alive())) {
                    shown.add(entry);
                }
            }
            return shown;
        }
    }
}
