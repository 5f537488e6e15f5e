package dev.rollcall.registry.table;

import dev.rollcall.registry.check.CheckResult.Outcome;
import dev.rollcall.registry.check.Probes;
import dev.rollcall.registry.loop.EventLoopExecutor;
import dev.rollcall.registry.model.Doubt;
import dev.rollcall.registry.model.Instance;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the {@link Doubts} of a table, and those of its copies of other sites, up to date. Confined to their loop.
 *
 * <p>Each review starts from the tables: it collects the unconfirmed endpoints of the services in use, gives their addresses to the
 * {@link Prober}, and marks the lists whose results have changed. It runs every second while anything is unconfirmed. Otherwise
 * it runs only when the table would become outdated, and finds nothing to do.
 */
final class DoubtReview {

    private static final Logger LOG = LoggerFactory.getLogger(DoubtReview.class);

    static final int MAX_ADDRESSES = 10_000;

    /** A probed instance needs about a quarter of this, so that all of them fit into the spare memory of the table. */
    private static final long TABLE_BYTES_PER_ADDRESS = 2_048;

    private static final long INTERVAL_MS = 1_000;

    /** Results within this time change a list once. */
    private static final long BATCH_MS = 100;

    final DoubtReport report = new DoubtReport();
    private final EndpointTable local;
    private final EventLoopExecutor loop;
    private final @Nullable Prober prober;
    private long agents;
    private long timer = -1;
    private long dueMs = Long.MAX_VALUE;
    private boolean limited;
    private boolean closed;

    /**
     * A table at the time of a review.
     *
     * @param site empty for the local table
     * @param reason why all its records are unconfirmed
     * @param used the services that clients use, and that may have unconfirmed endpoints
     */
    record Source(String site, EndpointTable table, Doubt.Reason reason, Set<String> used) {
        static Source local(EndpointTable table) {
            TableModel model = table.parts.model();
            Set<String> withSuspects = model.doubts.servicesWithSuspects();
            if (table.isOfAnotherSite()) {
                // A whole site uses what its importer holds. After a loss of the link, its own agents probe.
                return new Source(table.parts.protection().site, table, Doubt.Reason.NONE, Set.copyOf(withSuspects));
            }
            Doubt.Reason ofStore = table.isUnconfirmed() ? Doubt.Reason.NO_STORE : Doubt.Reason.NONE;
            Doubt.Reason reason = table.isFromDisk() ? Doubt.Reason.SAVED : ofStore;
            return of("", table, reason, () -> withSuspects.stream().filter(model::isLookedUp));
        }

        /** @param alsoUsed the services that are used in other ways than {@link EndpointTable#used} */
        static Source of(String site, EndpointTable table, Doubt.Reason reason, Supplier<Stream<String>> alsoUsed) {
            boolean confirmed = reason == Doubt.Reason.NONE;
            Set<String> withSuspects = table.parts.model().doubts.servicesWithSuspects();
            Set<String> names = confirmed && withSuspects.isEmpty()
                    ? Set.of()
                    : Stream.concat(table.used(), alsoUsed.get())
                            .filter(name -> !confirmed || withSuspects.contains(name))
                            .collect(Collectors.toSet());
            return new Source(site, table, reason, names);
        }

        Doubts doubts() {
            return table.parts.model().doubts;
        }
    }

    /** The unconfirmed endpoints of one service at one site. */
    private record Group(Doubts doubts, String service, List<String> addresses) {}

    /** @param newProbes null if nothing may be probed */
    DoubtReview(EndpointTable local, @Nullable Function<EventLoopExecutor, Probes> newProbes, long probeIntervalMs) {
        this.local = local;
        this.loop = local.parts.loop();
        this.prober = newProbes == null ? null : new Prober(loop, newProbes, probeIntervalMs, this::probed);
    }

    /** Thread-safe. */
    long probes() {
        return prober == null ? 0 : prober.started();
    }

    void runSoon() {
        runWithin(BATCH_MS);
    }

    void close() {
        closed = true;
        loop.cancel(timer);
        if (prober != null) {
            prober.close();
        }
    }

    private void runWithin(long delayMs) {
        if (!closed && loop.monotonicMs() + delayMs < dueMs) {
            loop.cancel(timer);
            dueMs = loop.monotonicMs() + delayMs;
            timer = loop.after(delayMs, this::run);
        }
    }

    private void run() {
        dueMs = Long.MAX_VALUE;
        Source own = Source.local(local);
        List<Source> sources = new ArrayList<>(local.sites().sources(own.reason()));
        // The copies come first, so that a list fails over only to endpoints whose results it has.
        sources.add(own);
        // Members that survive an outage count only the agents that still reach them.
        agents = Math.max(local.fleetSize(), local.isOutdated() ? agents : 0);
        Map<Doubts, Doubts.Reaches> reaches = prober == null ? Map.of() : probe(prober, sources);
        for (Source source : sources) {
            source.table().uses().advance(loop.monotonicMs());
            source.table().applyDoubts(source.reason(), reaches.getOrDefault(source.doubts(), Doubts.Reaches.NONE));
        }
        own.doubts().forgetAgreed(local.snapshot());
        report.update(sources, loop.monotonicMs());
        boolean calm = !report.isPending()
                && sources.stream().allMatch(source -> source.doubts().isEmpty());
        long untilOutdatedMs = Currency.OUTDATED_AFTER_MS + 1 - local.ageMs();
        runWithin(calm && untilOutdatedMs > 0 ? untilOutdatedMs : INTERVAL_MS);
    }

    /** Returns the results for each table. */
    private Map<Doubts, Doubts.Reaches> probe(Prober running, List<Source> sources) {
        List<Group> groups = groupsOf(sources);
        Set<String> addresses = new LinkedHashSet<>();
        groups.forEach(group -> addresses.addAll(group.addresses()));
        running.follow(addresses, agents);

        // Until a probe of a service succeeds, this agent may be the one that is cut off. If failures counted
        // one by one, all traffic would go to the endpoints that happen to be probed last.
        Set<String> undecided = servicesWith(groups, address -> running.reach(address) == null);
        undecided.removeAll(servicesWith(groups, address -> running.reach(address) == Doubt.Reach.REACHED));

        Map<Doubts, Doubts.Reaches> byTable = new HashMap<>();
        for (Group group : groups) {
            Map<String, Doubt.Reach> results = new HashMap<>();
            for (String address : group.addresses()) {
                Doubt.Reach reach = running.reach(address);
                if (reach == null || undecided.contains(group.service())) {
                    reach = group.doubts().reaches().of(group.service(), address);
                }
                results.put(address, reach);
            }
            resultsOf(group.doubts(), byTable).put(group.service(), results);
        }
        keepFailures(sources, byTable);
        return byTable;
    }

    /** Keeps the failures in services that are no longer probed. A client that looks up rarely would get them each time. */
    private void keepFailures(List<Source> sources, Map<Doubts, Doubts.Reaches> byTable) {
        long left = maxAddresses();
        for (Source source : sources) {
            for (var last : source.doubts().reaches().byService().entrySet()) {
                boolean idle =
                        source.reason() != Doubt.Reason.NONE && !source.used().contains(last.getKey());
                Collection<Doubt.Reach> results = last.getValue().values();
                if (idle && results.size() <= left && results.stream().anyMatch(Doubt.Reach::hasFailed)) {
                    left -= results.size();
                    resultsOf(source.doubts(), byTable).put(last.getKey(), last.getValue());
                }
            }
        }
    }

    private static Map<String, Map<String, Doubt.Reach>> resultsOf(Doubts table, Map<Doubts, Doubts.Reaches> byTable) {
        return byTable.computeIfAbsent(table, first -> new Doubts.Reaches(new HashMap<>()))
                .byService();
    }

    private long maxAddresses() {
        return Math.min(MAX_ADDRESSES, local.maxBytes() / TABLE_BYTES_PER_ADDRESS);
    }

    private static Set<String> servicesWith(List<Group> groups, Predicate<String> address) {
        return groups.stream()
                .filter(group -> group.addresses().stream().anyMatch(address))
                .map(Group::service)
                .collect(Collectors.toCollection(HashSet::new));
    }

    /** Returns the smallest services first, so that the largest ones give way at the limit. */
    private List<Group> groupsOf(List<Source> sources) {
        record Used(Source source, ServiceView view) {}
        List<Used> all = sources.stream()
                .flatMap(source -> source.used().stream()
                        .map(name -> new Used(source, source.table().snapshot().view(name))))
                .sorted(Comparator.comparingInt(
                                (Used one) -> one.view().instances().size())
                        .thenComparing(one -> one.view().name()))
                .toList();
        long limit = maxAddresses();
        long left = limit;
        List<Group> groups = new ArrayList<>();
        for (Used used : all) {
            Source source = used.source();
            List<String> addresses = used.view().instances().stream()
                    .filter(one -> one.isEndpoint() && one.port() != 0)
                    .filter(one -> Doubts.reasonOf(one, source.reason()) != Doubt.Reason.NONE)
                    .limit(left)
                    .map(Instance::hostPort)
                    .toList();
            left -= addresses.size();
            if (!addresses.isEmpty()) {
                groups.add(new Group(source.doubts(), used.view().name(), addresses));
            }
        }
        if (left == 0 && !limited && !all.isEmpty()) {
            LOG.warn(
                    "probes: the limit of {} unconfirmed endpoints is reached; the largest services keep dead endpoints",
                    limit);
        }
        limited = left == 0;
        return groups;
    }

    private void probed(String address, Outcome outcome, boolean changed) {
        // Without the store, a failure may be this agent's own. The suspect then stays as the last resort.
        if (outcome == Outcome.PASS || !local.isOutdated()) {
            local.parts.protection().probed(address, outcome, loop.monotonicMs());
            local.parts.events().protectionChanged();
        }
        if (changed) {
            runSoon();
        }
    }
}
