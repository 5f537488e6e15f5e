package dev.rollcall.registry.core.table;

import dev.rollcall.registry.model.Footprint;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.model.Target;
import dev.rollcall.registry.platform.heap.HeapShares;
import io.vertx.core.Future;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Looks up and follows {@link Target}s. Each method takes the {@link Target#candidates} of a text that the caller may read. The
 * first one whose service has instances applies, so a registered name keeps its meaning, except after {@link #ownersFirst}.
 * Thread-safe.
 */
public final class Targets {
    /** All APIs share the subsets and their limit. */
    public static final Targets OF_PROCESS =
            new Targets(Math.max(2 << 20, HeapShares.ofThisProcess().defaultTableBytes() / 8));

    private static final int TARGET_BYTES = 600;

    /** An instance is copied for another port, and again for another weight. */
    private static final int INSTANCE_BYTES = 140;

    private final long maxBytes;
    private final Map<Target, Subset> subsets = new HashMap<>();
    private long bytes;

    Targets(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** The candidate that applies, with all instances of its service. */
    public record Resolved(Target target, Lookup.Found whole) {
        /** Computes the subset. */
        public ServiceView view() {
            return whole.view().select(target);
        }
    }

    /** Like {@link EndpointListener}, with the candidate that applies. */
    public interface Listener {
        void changed(Target target, ServiceView view, boolean reset);
    }

    /** The subsets that are followed have reached their limit. */
    public static final class LimitException extends RuntimeException {
        LimitException(String message) {
            super(message, null, false, false);
        }
    }

    /**
     * Returns the candidates for a store with users, in which a service {@code web:grpc} of another team must not take that target
     * from {@code web}. The name of a known site always means that site. The subsets are repeated in front, with the shortest name
     * first, where each applies if its service exists. One with tags or a port also needs such instances.
     */
    public static List<Target> ownersFirst(List<Target> candidates, SiteDirectory sites) {
        if (candidates.size() == 1) {
            return candidates;
        }
        List<Target> atSite = candidates.stream()
                .filter(one -> sites.inUse() && sites.knows(one.site()))
                .toList();
        List<Target> kept = atSite.isEmpty() ? candidates : atSite;
        List<Target> ordered = new ArrayList<>(kept.subList(1, kept.size()));
        Collections.reverse(ordered);
        ordered.addAll(kept);
        return List.copyOf(ordered);
    }

    /** Whether {@link #ownersFirst} has put the candidate at this position. */
    private static boolean isRepeated(List<?> candidates, int position) {
        return candidates.lastIndexOf(candidates.get(position)) > position;
    }

    private static boolean hasSubset(Target target, ServiceView whole) {
        return (target.tags().isEmpty() && target.port().isEmpty())
                ? whole.exists()
                : whole.routed(target.tags()).instances().stream().anyMatch(target::maySelect);
    }

    /**
     * Returns the candidate that applies; the first one if none has instances. A name that cannot be loaded does not hide a
     * subset whose instances are in memory.
     *
     * @param find {@link Lookup#find} or {@link Lookup#inspect}
     */
    public static Future<Resolved> find(List<Target> candidates, Function<Target, Future<Lookup.Found>> find) {
        Future<Resolved> first = find.apply(candidates.get(0)).map(found -> new Resolved(candidates.get(0), found));
        if (candidates.size() == 1) {
            return first;
        }
        if (isRepeated(candidates, 0)) {
            return first.transform(result -> result.succeeded()
                            && hasSubset(
                                    candidates.get(0), result.result().whole().view())
                    ? first
                    : find(candidates.subList(1, candidates.size()), find));
        }
        return first.transform(result -> result.succeeded()
                        && exists(result.result().whole())
                ? first
                : find(candidates.subList(1, candidates.size()), find)
                        .compose(later -> applies(later, result.failed()) ? Future.succeededFuture(later) : first));
    }

    /** @param doubtful whether a longer name may be registered, so that an empty subset could be a wrong result */
    private static boolean applies(Resolved later, boolean doubtful) {
        return doubtful ? !later.view().instances().isEmpty() : exists(later.whole());
    }

    private static boolean exists(Lookup.Found found) {
        return found.view().exists() || found.incomplete();
    }

    /**
     * Subscribes to a target. A change outside its subset does not reach the listener. Call it on an event loop.
     *
     * @param subscribe {@link Lookup#subscribe} or {@link Lookup#observe}
     * @throws LimitException if it has a subset that is not followed yet, and no memory is left for that
     */
    public TableSubscription subscribe(
            List<Target> candidates,
            BiFunction<Target, EndpointListener, TableSubscription> subscribe,
            Listener listener) {
        Target first = candidates.get(0);
        if (candidates.size() == 1 && first.isWhole()) {
            return subscribe.apply(first, (view, reset) -> listener.changed(first, view.select(first), reset));
        }
        Follower follower = new Follower(acquire(candidates), listener);
        for (Target list : candidates.stream().map(Targets::listOf).distinct().toList()) {
            follower.subscriptions.add(subscribe.apply(list, (view, reset) -> follower.changed(list, view, reset)));
        }
        return follower;
    }

    private static Target listOf(Target target) {
        return Target.of(target.service()).at(target.site());
    }

    /** Returns the estimated memory of the targets that are followed. */
    public synchronized long bytes() {
        return bytes;
    }

    private synchronized List<Subset> acquire(List<Target> candidates) {
        if (bytes >= maxBytes && !subsets.keySet().containsAll(candidates)) {
            throw new LimitException("this agent follows too many distinct targets (limit " + maxBytes
                    + " bytes): close some, or use another agent");
        }
        List<Subset> acquired = new ArrayList<>();
        candidates.forEach(target -> acquired.add(subsets.computeIfAbsent(target, Subset::new)));
        acquired.forEach(subset -> subset.users++);
        return acquired;
    }

    private synchronized void release(Subset subset) {
        if (--subset.users == 0) {
            subsets.remove(subset.target);
            bytes -= subset.size;
        }
    }

    /** Selects once for all subscribers of a target, so that they also share the encoded result. */
    private synchronized ServiceView select(Subset subset, ServiceView whole) {
        if (subset.selected == null || !subset.source.refersTo(whole)) {
            subset.source = new WeakReference<>(whole);
            subset.selected = whole.select(subset.target);
            subset.resize(
                    subset.target.isWhole() ? 0 : subset.selected.instances().size());
        }
        return subset.selected;
    }

    /** Guarded by the lock of the enclosing object. */
    private final class Subset {
        final Target target;
        WeakReference<ServiceView> source = new WeakReference<>(null);
        private @Nullable ServiceView selected;
        int users;
        long size;

        Subset(Target target) {
            this.target = target;
            resize(0);
        }

        void resize(int instances) {
            bytes -= size;
            size = TARGET_BYTES + Footprint.of(target.toString()) + (long) INSTANCE_BYTES * instances;
            bytes += size;
        }
    }

    /** One subscriber with the services of its candidates. Confined to the event loop that has subscribed. */
    private final class Follower implements TableSubscription {
        final List<TableSubscription> subscriptions = new ArrayList<>();
        private final Map<Target, ServiceView> services = new HashMap<>();
        private final List<Subset> candidates;
        private final Listener listener;
        private Subset chosen;
        private @Nullable ServiceView last;

        Follower(List<Subset> candidates, Listener listener) {
            this.candidates = candidates;
            this.listener = listener;
            this.chosen =
                    candidates.get(candidates.size() - Set.copyOf(candidates).size());
        }

        void changed(Target list, ServiceView whole, boolean reset) {
            services.put(list, whole);
            Subset next = choose();
            if (next == null) {
                return;
            }
            ServiceView view = select(next, Objects.requireNonNull(services.get(listOf(next.target))));
            ServiceView before = last;
            boolean restarts =
                    before == null || next != chosen || (reset && whole.name().equals(view.name()));
            chosen = next;
            last = view;
            if (restarts || !looksAlike(Objects.requireNonNull(before), view)) {
                listener.changed(next.target, view, restarts);
            }
        }

        private static boolean looksAlike(ServiceView one, ServiceView other) {
            return one.instances().equals(other.instances())
                    && one.endpoints().equals(other.endpoints())
                    && one.absence().equals(other.absence())
                    && one.rules().equals(other.rules())
                    && one.standby().endpoints().equals(other.standby().endpoints());
        }

        /** Returns null until the deciding lists have arrived. Without any instances, the last choice stays. */
        private @Nullable Subset choose() {
            for (int position = 0; position < candidates.size(); position++) {
                Subset candidate = candidates.get(position);
                ServiceView view = services.get(listOf(candidate.target));
                if (view == null
                        || (isRepeated(candidates, position) ? hasSubset(candidate.target, view) : view.exists())) {
                    return view == null ? null : candidate;
                }
            }
            return chosen;
        }

        @Override
        public void close() {
            subscriptions.forEach(TableSubscription::close);
            candidates.forEach(Targets.this::release);
            candidates.clear();
        }
    }
}
