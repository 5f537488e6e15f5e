package dev.rollcall.agent.adapters.xds;

import dev.rollcall.agent.discovery.catalog.Catalog;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.core.table.TableSubscription;
import dev.rollcall.registry.model.Target;
import io.vertx.core.Vertx;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The names and protocols of all services and their subsets, for the streams of an event loop that ask for all clusters. Confined to that loop. */
final class ServiceDirectory {
    /** A service stays this long after its last instance, because Envoy drops the connections and counters of a cluster. */
    static final long LINGER_MS = 300_000;

    private static final Logger LOG = LoggerFactory.getLogger(ServiceDirectory.class);
    private static final long MIN_PAUSE_MS = 100;
    private static final long RETRY_MS = 1_000;

    /** Subsets get one in so many bytes of the subscriptions, which is half of the limit of targets. */
    private static final int SUBSET_FRACTION = 8;

    /** The pause after reading all services, in multiples of its duration. */
    private static final long PAUSE_FACTOR = 10;
    /** A registered name is a cluster if a Host header can have it. Others could be read as the wildcard, or as having a port. */
    private static final Pattern HOST = Pattern.compile("[\\w.-]{1,253}");

    private final Vertx vertx;
    private final Catalog catalog;
    private final BooleanSupplier hasUsers;
    /** A list ends after one more, which shows that it is too long. */
    private final long maxServices;

    private final long subsetBytes;
    private final long lingerMs;
    private final Set<Runnable> listeners = new LinkedHashSet<>();
    private final Map<String, Long> emptySinceMs = new HashMap<>();
    private @Nullable TableSubscription subscription;
    private @Nullable Map<String, Listed> services;
    private long lingerTimer = -1;
    private boolean busy;
    private boolean outdated;
    private boolean failing;
    private boolean omitsSubsets;

    /** @param service the label, whose permission the cluster needs */
    record Listed(String service, Protocol protocol) {}

    ServiceDirectory(Vertx vertx, Catalog catalog, XdsService.Limits limits, BooleanSupplier hasUsers) {
        this.hasUsers = hasUsers;
        this.vertx = vertx;
        this.catalog = catalog;
        this.maxServices = Math.min(XdsRequests.MAX_NAMES, limits.maxBytes() / XdsStream.CLUSTER_BYTES);
        this.subsetBytes = limits.maxBytes() / SUBSET_FRACTION;
        this.lingerMs = limits.lingerMs();
    }

    /** Returns the clusters by name, as the same object until they change; null before the first list. */
    @Nullable
    Map<String, Listed> services() {
        return services;
    }

    void add(Runnable listener) {
        listeners.add(listener);
        if (subscription == null) {
            subscription = catalog.subscribe(this::read);
        }
    }

    void remove(Runnable listener) {
        listeners.remove(listener);
        if (listeners.isEmpty() && subscription != null) {
            subscription.close();
            subscription = null;
            services = null;
            emptySinceMs.clear();
            vertx.cancelTimer(lingerTimer);
        }
    }

    private void read() {
        outdated = busy;
        if (busy || listeners.isEmpty()) {
            return;
        }
        busy = true;
        long startMs = nowMs();
        Map<String, Protocol.Votes> votes = new HashMap<>();
        Map<String, String> names = new TreeMap<>();
        SubsetClusters subsets = new SubsetClusters(subsetBytes, hasUsers.getAsBoolean());
        Consumer<ServiceView> count = view -> (view.failover().isEmpty()
                        ? List.of(view)
                        : view.failover().values())
                .forEach(list -> count(list, votes, names, subsets));
        catalog.forEach(page -> page.forEach(count)).onComplete((read, failure) -> {
            if (failure == null && !listeners.isEmpty()) {
                replace(votes, names, subsets);
            } else if (failure != null && !failing) {
                LOG.warn("xds: cannot list the services, clients keep their clusters: {}", failure.getMessage());
            }
            failing = failure != null;
            outdated |= failing;
            vertx.setTimer(failing ? RETRY_MS : Math.max(MIN_PAUSE_MS, PAUSE_FACTOR * (nowMs() - startMs)), id -> {
                busy = false;
                if (outdated) {
                    read();
                }
            });
        });
    }

    private void count(
            ServiceView view, Map<String, Protocol.Votes> votes, Map<String, String> names, SubsetClusters subsets) {

        if (!view.instances().isEmpty() && votes.size() <= maxServices) {
            votes.computeIfAbsent(view.name(), name -> new Protocol.Votes()).add(view.instances(), "");
            view.instances().forEach(subsets::add);
            String name = view.registeredName();
            boolean hidesSite = hasUsers.getAsBoolean() && Target.namesSite(name);
            if (!name.equals(view.name()) && !hidesSite && HOST.matcher(name).matches()) {
                names.putIfAbsent(view.name(), name);
            }
        }
    }

    private void replace(Map<String, Protocol.Votes> votes, Map<String, String> names, SubsetClusters subsets) {
        Map<String, Listed> next = new TreeMap<>();
        votes.forEach((name, counted) -> next.put(name, new Listed(name, counted.winner())));
        names.forEach((label, name) -> {
            if (next.size() + 2 <= maxServices) {
                next.put(name, next.get(label));
                next.put(name.toLowerCase(Locale.ROOT), next.get(label));
            }
        });
        long maxWithSubsets = addSubsets(next, names, subsets);
        long nowMs = nowMs();
        emptySinceMs.keySet().removeAll(next.keySet());
        Objects.requireNonNullElse(services, Map.<String, Listed>of()).forEach((name, listed) -> {
            if (!next.containsKey(name)
                    && !votes.containsKey(Labels.of(name))
                    && next.size() < (listed.service().equals(Labels.of(name)) ? maxServices : maxWithSubsets)
                    && nowMs - emptySinceMs.computeIfAbsent(name, key -> nowMs) < lingerMs) {
                next.put(name, listed);
            }
        });
        emptySinceMs.keySet().retainAll(next.keySet());
        vertx.cancelTimer(lingerTimer);
        if (!emptySinceMs.isEmpty()) {
            lingerTimer = vertx.setTimer(Collections.min(emptySinceMs.values()) + lingerMs - nowMs, id -> read());
        }
        if (!next.equals(services)) {
            services = next;
            List.copyOf(listeners).forEach(Runnable::run);
        }
    }

    /** Returns the size up to which the list takes subsets. They give way to services, so that they end no stream. */
    private long addSubsets(Map<String, Listed> list, Map<String, String> names, SubsetClusters subsets) {
        long freeBytes = subsetBytes - (long) list.size() * XdsStream.CLUSTER_BYTES;
        long maxSize = Math.min(maxServices, list.size() + freeBytes / SubsetClusters.CLUSTER_BYTES);
        for (String label : List.copyOf(list.keySet())) {
            subsets.addTo(list, maxSize, label, names.getOrDefault(label, label).toLowerCase(Locale.ROOT));
        }
        Set<String> omitted = subsets.omitted();
        if (!omitted.isEmpty() && !omitsSubsets) {
            LOG.warn(
                    "xds: the list of all clusters lacks the tags and ports of {} services, such as {}: name them as static clusters, or give the agent more memory",
                    omitted.size(),
                    omitted.iterator().next());
        }
        omitsSubsets = !omitted.isEmpty();
        return maxSize;
    }

    private static long nowMs() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }
}
