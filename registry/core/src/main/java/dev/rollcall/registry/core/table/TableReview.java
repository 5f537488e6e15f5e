package dev.rollcall.registry.core.table;

import dev.rollcall.registry.core.liveness.Corrections;
import dev.rollcall.registry.core.liveness.MassLossProtection;
import dev.rollcall.registry.core.liveness.ProbeRound;
import dev.rollcall.registry.core.liveness.Prober;
import dev.rollcall.registry.core.liveness.UnconfirmedRecords;
import dev.rollcall.registry.core.table.records.Freshness;
import dev.rollcall.registry.model.Evidence;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.platform.loop.EventLoop;
import dev.rollcall.registry.platform.pacing.Crowd;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Corrects a table by what this agent knows beyond the store. It runs the {@link ProbeRound}s of the table and of its copies of other
 * sites, and publishes the lists that they change. Confined to their loop, except for the public methods.
 *
 * <p>A review runs every second while anything is unconfirmed. Otherwise it runs only when the table would become old, and finds nothing
 * to do.
 */
public final class TableReview {
    private static final long INTERVAL_MS = 1_000;

    /** Results within this time change a list once. It is the longer one while many endpoints are probed. */
    private static final long MIN_BATCH_MS = 10;

    private static final long MAX_BATCH_MS = 100;

    private final EvidenceReport report = new EvidenceReport();

    private final EndpointTable local;
    private final MassLossProtection protection;
    private final EventLoop loop;
    private final Prober prober;
    private final @Nullable ProbeRound round;
    private volatile long assumedFleetSize;
    private long agents;
    private long timer = -1;
    private long dueMs = Long.MAX_VALUE;
    private boolean closed;

    /**
     * A table at the time of a review.
     *
     * @param site empty for the local table
     */
    record Reviewed(String site, EndpointTable table, ProbeRound.Source source) {
        /** @param alsoUsed whether a service is used in another way than through this table */
        static Reviewed of(
                String site, EndpointTable table, Evidence.Reason reason, Function<String, ClientUses.Use> alsoUsed) {
            Corrections corrections = table.model.corrections;
            boolean confirmed = reason == Evidence.Reason.NONE;
            // What the end of an outage leaves unconfirmed is decided after this, and has results.
            Stream<String> candidates =
                    confirmed ? corrections.unconfirmed().concerned() : table.snapshot().names().stream();
            Map<String, ClientUses.Use> used = new HashMap<>();
            candidates.forEach(service -> used.put(service, table.useOf(service).or(alsoUsed.apply(service))));
            used.values().removeIf(ClientUses.Use.NONE::equals);
            Predicate<String> named = service -> used.get(service) == ClientUses.Use.NAMED;
            return new Reviewed(
                    site,
                    table,
                    new ProbeRound.Source(corrections, reason, confirmed ? 0 : table.ageMs(), used.keySet(), named));
        }

        UnconfirmedRecords records() {
            return source.table().unconfirmed();
        }
    }

    /** @param probeIntervalMs time between two probes of an endpoint */
    TableReview(EndpointTable local, MassLossProtection protection, Prober prober, long probeIntervalMs) {
        this.local = local;
        this.protection = protection;
        this.loop = local.loop;
        this.prober = prober;
        this.round =
                protection.isEnabled() ? new ProbeRound(prober, loop.random(), probeIntervalMs, this::probed) : null;
    }

    /** Returns the rules of a service; null if the table does not hold it. */
    public @Nullable ServiceRules rulesOf(String service) {
        TableSnapshot snapshot = local.snapshot();
        return snapshot.holds(service) ? snapshot.view(service).rules() : null;
    }

    /** Returns the prober of this agent, which the writers of its records use too. */
    public Prober prober() {
        return prober;
    }

    /**
     * Lets the status and the tags of an instance of this agent outrank its stored record, until that agrees.
     *
     * @param written whether the store has them, so that they only replace those of an earlier call
     */
    public void overrule(ServiceInstance latest, boolean written) {
        loop.run(() -> {
            if (local.model.corrections.unconfirmed().overrule(latest, written)) {
                // A table has its lists before it is ready, while it waits for those of other sites.
                local.refresh(Set.of(latest.service()));
                if (local.status().ready().succeeded()) {
                    runSoon();
                }
            }
        });
    }

    /** Sets the instances whose guessed address leads to another container on this host. The table's loop runs the test. */
    public void setHidden(Predicate<ServiceInstance> instances) {
        if (round != null) {
            loop.run(() -> round.setHidden(instances));
        }
    }

    public EvidenceReport report() {
        return report;
    }

    /** Returns how many probes of unconfirmed endpoints this table has made. */
    public long probes() {
        return round == null ? 0 : round.probes();
    }

    /** Returns an estimate of the number of agents, which paces the probes. */
    long fleetSize() {
        return Math.max(assumedFleetSize, local.store.pacing().crowd().agents());
    }

    /** Sets the number of agents, which paces the probes, for as long as the store does not tell it. */
    public void assumeFleetSize(long estimate) {
        assumedFleetSize = estimate;
    }

    /** Ends the probes of unconfirmed endpoints for good, in a benchmark that runs thousands of agents on one host. */
    public void stopProbing() {
        loop.run(this::close);
    }

    /** Asks the store for its notices of missing agents, unless no probe could follow them. */
    void start() {
        if (round != null && !closed && !local.isOfAnotherSite()) {
            local.store.onMissingAgents((keys, missing) -> loop.run(() -> agentsMissing(keys, missing)));
        }
    }

    private void agentsMissing(List<String> keys, boolean missing) {
        UnconfirmedRecords records = local.model.corrections.unconfirmed();
        for (String key : keys) {
            if (!closed && records.agentMissing(key, missing, loop.monotonicMs())) {
                runSoon();
            }
        }
    }

    void runSoon() {
        runWithin(Math.min(MAX_BATCH_MS, MIN_BATCH_MS + (round == null ? 0 : round.ports())));
    }

    void close() {
        closed = true;
        loop.cancel(timer);
        if (round != null) {
            round.close();
        }
    }

    private void runWithin(long delayMs) {
        if (!closed && loop.monotonicMs() + delayMs < dueMs) {
            loop.cancel(timer);
            dueMs = loop.monotonicMs() + delayMs;
            timer = loop.after(delayMs, this::run);
        }
    }

    private Reviewed ofLocal(Freshness freshness) {
        Set<String> withSuspects = local.model.corrections.unconfirmed().servicesWithSuspects();
        if (local.isOfAnotherSite()) {
            // A whole site uses what its importer holds. After a loss of the link, its own agents probe.
            var source = new ProbeRound.Source(
                    local.model.corrections, Evidence.Reason.NONE, 0, Set.copyOf(withSuspects), any -> true);
            return new Reviewed(protection.site(), local, source);
        }
        Evidence.Reason reason = switch (freshness) {
            case CURRENT, INTERRUPTED -> Evidence.Reason.NONE;
            case OLD, STALE -> Evidence.Reason.NO_STORE;
            case SAVED -> Evidence.Reason.SAVED;
        };
        return Reviewed.of(
                "",
                local,
                reason,
                service -> local.model.isLookedUp(service) ? ClientUses.Use.NAMED : ClientUses.Use.NONE);
    }

    private void run() {
        dueMs = Long.MAX_VALUE;
        long nowMs = loop.monotonicMs();
        Freshness freshness = local.freshness();
        Reviewed own = ofLocal(freshness);
        List<Reviewed> tables =
                new ArrayList<>(local.sites().reviewed(own.source().reason()));
        // The copies come first, so that a list fails over only to endpoints whose results it has.
        tables.add(own);
        // Members that survive an outage count only the agents that still reach them.
        agents = Math.max(fleetSize(), freshness == Freshness.CURRENT ? 0 : agents);
        if (freshness == Freshness.OLD || freshness == Freshness.SAVED) {
            protection.awaitOthersUntil(nowMs + INTERVAL_MS + new Crowd(agents).returnMs());
        }
        List<ProbeRound.Source> sources = tables.stream().map(Reviewed::source).toList();
        ProbeRound.begin(sources, nowMs);
        if (round != null) {
            round.run(
                    sources,
                    service -> local.directory().users().of(service, agents),
                    local.status().maxBytes(),
                    nowMs);
        }
        for (Reviewed reviewed : tables) {

            reviewed.table().uses().advance(nowMs);
            reviewed.table().refresh(reviewed.records().takeChanged());
        }
        report.update(tables, nowMs);
        boolean calm = !report.isPending()
                && tables.stream().allMatch(reviewed -> reviewed.records().isEmpty());
        long untilOldMs = Freshness.OLD_AFTER_MS + 1 - local.ageMs();
        runWithin(calm && untilOldMs > 0 ? untilOldMs : INTERVAL_MS);
    }

    private void probed(String address, Evidence.Finding finding, boolean changed) {
        // Without the store, a failure may be this agent's own. The suspect then stays as the last resort.
        if (finding == Evidence.Finding.REACHED || local.freshness() == Freshness.CURRENT) {
            protection.probed(address, finding, loop.monotonicMs());
            local.suspectsChanged();
        }
        if (changed) {
            runSoon();
        }
    }
}
