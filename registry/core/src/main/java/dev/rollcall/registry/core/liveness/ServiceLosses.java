package dev.rollcall.registry.core.liveness;

import dev.rollcall.registry.model.ServiceInstance;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The lost instances of one service. Logs one line when its protection begins and one when it ends. */
final class ServiceLosses {
    private static final Logger LOG = LoggerFactory.getLogger(ServiceLosses.class);
    /** Losses within this time, or within the TTL if it is longer, count together. */
    private static final long MIN_WINDOW_MS = 10_000;
    /**
     * Leases expire one after the other, and agents replace a deleted record at once. After this time the log line has the
     * right numbers, or is unnecessary.
     */
    private static final long LOG_DELAY_MS = 2_000;

    final Map<String, Loss> byId = new LinkedHashMap<>();
    /** Endpoints that were in the store at the last loss; at least 1 if one has been written since. */
    int endpoints;

    private final String title;
    private int suspects;
    private int returned;
    private int removed;
    private long sinceMs;
    private boolean logged;

    /** An instance whose record vanished: first only counted, then possibly a suspect. */
    static final class Loss {
        /** Limits the instances at its address that a loss is compared with. Thousands can share one and vanish together. */
        static final int MAX_NEIGHBOURS = 32;

        final long bytes;
        ServiceInstance instance;
        boolean suspect;
        /** Whether another instance has its address, so that it is only counted. */
        boolean displaced;
        /** When the loss is forgotten, and a suspect removed. */
        long untilMs;
        /** Whether its agent or its address has a record again, so that no probe extends its time. */
        boolean shortened;

        /** Consecutive failed probes. */
        int failures;

        /** Services that the same agent had registered at the same address; null if there were too many instances to tell. */
        private @Nullable List<String> sharing = List.of();

        Loss(ServiceInstance instance, long nowMs) {
            this.bytes = instance.heapBytes();
            this.instance = instance;
            this.untilMs = nowMs + windowMs(instance);
        }

        /**
         * Takes note of the instances that were at the same address at the time of the loss.
         *
         * @param others all of them, or at least {@link #MAX_NEIGHBOURS}
         */
        void noteSharing(List<ServiceInstance> others) {
            sharing = others.size() >= MAX_NEIGHBOURS
                    ? null
                    : others.stream()
                            .filter(other -> other.agent().equals(instance.agent()))
                            .map(ServiceInstance::service)
                            .distinct()
                            .collect(Collectors.toUnmodifiableList());
        }

        /**
         * Whether a stored instance at the same address shows that this one is gone. An agent can register one port for
         * several instances, whose records vanish and return one after the other.
         */
        boolean isDisplacedBy(ServiceInstance stored) {
            if (stored.service().equals(instance.service()) && stored.id().equals(instance.id())) {
                return false;
            }
            return (sharing != null && !sharing.contains(stored.service()))
                    || !stored.agent().id().equals(instance.agent().id());
        }

        /** Keeps the loss no longer than a new one. */
        void shorten(long nowMs) {
            shortened = true;
            untilMs = Math.min(untilMs, nowMs + windowMs(instance));
        }
    }

    ServiceLosses(String service, String site) {
        this.title = site.isEmpty() ? service : service + " (at the site " + site + ")";
    }

    /** Returns how long a loss counts as recent. */
    static long windowMs(ServiceInstance instance) {
        return Math.max(MIN_WINDOW_MS, instance.ttlSeconds() * 1_000L);
    }

    int suspects() {
        return suspects;
    }

    /** A loss has become a suspect. */
    void suspectAdded(long nowMs) {
        if (suspects == 0) {
            sinceMs = nowMs;
            returned = 0;
            removed = 0;
            logged = false;
        }
        suspects++;
    }

    /** @param isBack whether the instance is registered again */
    void suspectRemoved(boolean isBack) {
        suspects--;
        returned += isBack ? 1 : 0;
        removed += isBack ? 0 : 1;
        if (suspects == 0 && logged) {
            LOG.info(
                    "{}: protection has ended: {} instances are registered again, {} were removed",
                    title,
                    returned,
                    removed);
        }
    }

    /** Logs the protection once, after a moment. */
    void logBegin(long nowMs, boolean always) {
        if (suspects == 0 || logged || nowMs - sinceMs < LOG_DELAY_MS) {
            return;
        }
        logged = true;
        long windowMs = byId.values().stream()
                .mapToLong(loss -> windowMs(loss.instance))
                .max()
                .orElse(0);
        long leftMs = byId.values().stream()
                .mapToLong(loss -> loss.untilMs - nowMs)
                .max()
                .orElse(0);
        String limit = leftMs > 60_000 ? (leftMs + 59_999) / 60_000 + "m" : leftMs / 1_000 + "s";
        LOG.warn(
                "{}: {} of {} instances lost their lease within {} s; keeping them as suspect {};"
                        + " if they are really gone: rollcall services confirm {}",
                title,
                suspects,
                suspects + endpoints,
                windowMs / 1_000,
                always && endpoints == 0 ? "while they accept connections" : "for up to " + limit,
                title);
    }
}
