package dev.rollcall.agent.discovery.catalog;

import dev.rollcall.agent.discovery.access.ReadScope;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import dev.rollcall.registry.core.agents.AgentList;
import dev.rollcall.registry.core.agents.AgentRecord;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.core.table.Sites;
import dev.rollcall.registry.core.table.TableStatus;
import dev.rollcall.registry.model.Evidence;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.SiteDirectory;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The effects of a {@link ZoneLoss} on all services that a request may read.
 *
 * @param zones the zones that have an agent or an instance, beginning with the lost ones
 * @param examined the number of services
 * @param gaps why effects may be missing
 */
public record ZoneForecast(List<String> zones, int examined, List<ZoneLoss.Effect> effects, List<String> gaps) {
    /** Maximum number of lost zones, and of {@link #zones}. */
    public static final int MAX_ZONES = 100;

    private static final int MAX_EFFECTS = 10_000;

    /** Collects the lists for one request, one after the other. */
    public static final class Query {
        private final TableStatus table;
        private final Sites linked;
        private final Catalog catalog;
        private final ApiRequest request;
        private final SiteDirectory sites;
        private final Set<String> lost = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
        private final Map<String, ServiceView> local = new TreeMap<>();
        private final Map<String, Map<String, ServiceView>> copiesBySite = new HashMap<>();
        private final Set<String> gaps = new LinkedHashSet<>();
        /** Memory of the instances that were read from the store. */
        private long scannedBytes;

        public Query(TableStatus table, Sites linked, Catalog catalog, ApiRequest request, List<String> lostZones) {
            this.table = table;
            this.linked = linked;
            this.catalog = catalog;
            this.request = request;
            this.sites = linked.directory();
            lost.addAll(lostZones);
        }

        public Future<ZoneForecast> run(AgentList.Listing agents) {
            gapIf(table.isOutdated(), "the agent reaches no quorum, so its lists may be outdated");
            gapIf(agents.incomplete(), "the agent cannot list all agents, whose instances end with them");
            Future<Void> read = ReadScope.of(request).coversAll().compose(all -> {
                gapIf(!all, "the user may not read all services");
                return read(catalog, view -> !view.instances().isEmpty(), local);
            });
            for (String site : sites.links().keySet()) {
                read = read.compose(previous -> readCopies(site));
            }
            List<AgentRecord> records = agents.entries().stream()
                    .filter(entry -> entry.alive() || entry.handedOver())
                    .map(AgentList.Entry::agent)
                    .toList();
            return read.compose(all -> catalog.run(deadline -> forecast(records, deadline)));
        }

        private void gapIf(boolean condition, String gap) {
            if (condition) {
                gaps.add(gap);
            }
        }

        private Future<Void> readCopies(String site) {
            Set<String> services = local.values().stream()
                    .filter(view -> sites.failoverOf(view.rules()).to().contains(site))
                    .map(ServiceView::name)
                    .collect(Collectors.toSet());
            if (services.isEmpty()) {
                return Future.succeededFuture();
            }
            Map<String, ServiceView> copies = new HashMap<>();
            copiesBySite.put(site, copies);
            return catalog.site(site).compose(other -> read(other, view -> services.contains(view.name()), copies));
        }

        private Future<Void> read(Catalog source, Predicate<ServiceView> wanted, Map<String, ServiceView> into) {
            return source.all(request).compose(all -> {
                if (all.paged()) {
                    return source.scans()
                            .forEach(
                                    request,
                                    page -> page.stream().filter(wanted).forEach(part -> add(part, into)));
                }
                gapIf(all.incomplete(), "the agent lacks the memory for all instances");
                all.services().stream().filter(wanted).forEach(view -> into.put(view.name(), view));
                return Future.succeededFuture();
            });
        }

        /** A service can continue on the next page. */
        private void add(ServiceView part, Map<String, ServiceView> into) {
            scannedBytes += part.instances().stream()
                    .mapToLong(ServiceInstance::heapBytes)
                    .sum();
            catalog.scans().requireRoom(scannedBytes);
            into.merge(
                    part.name(),
                    part,
                    (first, next) -> first.with(Stream.concat(first.instances().stream(), next.instances().stream())
                            .toList()));
        }

        private ZoneForecast forecast(List<AgentRecord> agents, Runnable deadline) {
            Set<String> lostAgents = agents.stream()
                    .filter(agent -> lost.contains(agent.zone()))
                    .map(AgentRecord::id)
                    .collect(Collectors.toSet());
            ZoneLoss loss = new ZoneLoss(lost, lostAgents);
            List<ZoneLoss.Effect> effects = new ArrayList<>();
            for (ServiceView view : local.values()) {
                deadline.run();
                for (ZoneLoss.Effect effect : loss.effects(view, sites.failoverOf(view.rules()), copiesOf(view))) {
                    if (effects.size() < MAX_EFFECTS) {
                        effects.add(effect);
                    } else {
                        gaps.add("more than " + MAX_EFFECTS + " services and subsets are affected");
                    }
                }
            }
            Stream<String> ofInstances = local.values().stream()
                    .flatMap(view -> view.instances().stream())
                    .map(ServiceInstance::zone);
            List<String> zones = Stream.concat(agents.stream().map(AgentRecord::zone), ofInstances)
                    .filter(zone -> !zone.isEmpty())
                    .distinct()
                    .sorted(Comparator.comparing(zone -> !lost.contains(zone)))
                    .limit(MAX_ZONES)
                    .toList();
            return new ZoneForecast(zones, local.size(), effects, List.copyOf(gaps));
        }

        private Map<String, ServiceView> copiesOf(ServiceView service) {
            Map<String, ServiceView> bySite = new HashMap<>();
            copiesBySite.forEach((site, services) -> {
                ServiceView copies = services.get(service.name());
                if (copies != null) {
                    bySite.put(site, linked.lagMs(site) > 0 ? behindLostLink(copies) : copies);
                }
            });
            return bySite;
        }

        /** Copies are probed only while they are in use. The expected case is that they respond, and the worst case lacks them. */
        private static ServiceView behindLostLink(ServiceView copies) {
            List<ServiceInstance> doubted = new ArrayList<>();
            for (ServiceInstance copy : copies.instances()) {

                Evidence.Finding probed = copy.evidence().finding();
                Evidence evidence =
                        new Evidence(Evidence.Reason.LINK_LOST, probed.hasFailed() ? probed : Evidence.Finding.REACHED);
                doubted.add(copy.withEvidence(evidence));
            }
            return copies.with(doubted);
        }
    }
}
