package dev.rollcall.agent.server;

import dev.rollcall.agent.adapters.http.operator.MetricsPage;
import dev.rollcall.agent.discovery.access.Gate;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import dev.rollcall.registry.core.table.AllServices;
import dev.rollcall.registry.core.table.ClientUses;
import dev.rollcall.registry.core.table.EmptyLookups;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.core.table.TableSnapshot;
import dev.rollcall.registry.model.EmptyReason;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.platform.metrics.Metrics;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The metrics that name a service. A scrape gets those of the services that it could look up. */
final class ServiceMetrics {
    private static final int MAX_SERVICES = 1_000;

    /** A scrape must not fail while the store cannot check its token. */
    private static final long SCOPE_TIMEOUT_MS = 1_000;

    private final Vertx vertx;
    private final AllServices table;
    private final ClientUses uses;
    private final EmptyLookups emptyLookups;
    private final Gate gate;
    private final BooleanSupplier reportsAll;
    private final MetricsPage complete;

    /** @param reportsAll false for an agent that leaves the services of other clients to the members */
    ServiceMetrics(
            Vertx vertx,
            AllServices table,
            ClientUses uses,
            EmptyLookups emptyLookups,
            Gate gate,
            BooleanSupplier reportsAll,
            Metrics metrics) {
        this.vertx = vertx;
        this.table = table;
        this.uses = uses;
        this.emptyLookups = emptyLookups;
        this.gate = gate;
        this.reportsAll = reportsAll;
        this.complete = new MetricsPage(vertx, () -> text(service -> true));
        for (EmptyReason.Kind reason : EmptyReason.Kind.values()) {
            metrics.counter(
                            "rollcall_empty_lookups_total",
                            () -> (double) emptyLookups.total(reason),
                            "reason",
                            reason.text())
                    .help("Lookups of /v1 and DNS that found no endpoints, by reason.");
        }
    }

    /** Never fails. */
    Future<Buffer> page(ApiRequest request) {
        return gate.scopeOfScrape(request)
                .compose(scope -> scope.coversAll()
                        .compose(all -> all
                                ? complete.get()
                                : scope.select(this::names)
                                        .compose(some -> new MetricsPage(vertx, () -> text(some)).get())))
                .timeout(SCOPE_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                .otherwise(Buffer.buffer());
    }

    private List<String> names() {
        return Stream.concat(
                        table.snapshot().services().stream().map(ServiceView::name),
                        emptyLookups.recent().keySet().stream().map(EmptyLookups.Series::service))
                .toList();
    }

    private String text(Predicate<String> readable) {
        if (!table.status().ready().succeeded()) {
            return "";
        }
        TableSnapshot snapshot = table.snapshot();
        List<ServiceView> all = snapshot.services();
        boolean alsoUnused = reportsAll.getAsBoolean();
        Set<String> used = Set.copyOf(uses.names());
        List<ServiceView> shown = all.stream()
                .filter(view -> (alsoUnused || used.contains(view.name())) && readable.test(view.name()))
                .filter(view -> !snapshot.isIncomplete(view.name()))
                .sorted(Comparator.comparing(ServiceMetrics::isServed))
                .limit(MAX_SERVICES)
                .toList();
        Metrics page = Metrics.empty();
        shown.forEach(view -> add(view, page));
        page.flag(
                        "rollcall_service_metrics_complete",
                        () -> alsoUnused
                                && snapshot.holdsAll()
                                && !snapshot.isIncomplete()
                                && shown.size() == all.size())
                .help("1 if this scrape has every service.");
        emptyLookups.recent().forEach((series, lookups) -> {
            if (readable.test(series.service())) {
                page.counter(
                                "rollcall_service_empty_lookups_total",
                                () -> (double) lookups,
                                "service",
                                series.service(),
                                "reason",
                                series.reason().text())
                        .help("Lookups that found no endpoints, by service and reason.");
            }
        });
        return page.text();
    }

    private static boolean isServed(ServiceView view) {
        return !view.routed().endpoints().isEmpty();
    }

    private static void add(ServiceView view, Metrics page) {
        page.gauge(
                        "rollcall_service_endpoints",
                        "Instances that get traffic, including those of other sites, by service.",
                        "service",
                        view.name())
                .set(view.routed().endpoints().size());
        Map<Status, Long> counts = view.instances().stream()
                .collect(Collectors.groupingBy(ServiceInstance::status, Collectors.counting()));
        for (Status status : Status.values()) {
            page.gauge(
                            "rollcall_service_instances",
                            "Instances of this site, by service and status.",
                            "service",
                            view.name(),
                            "status",
                            status.text())
                    .set(counts.getOrDefault(status, 0L).doubleValue());
        }
    }
}
