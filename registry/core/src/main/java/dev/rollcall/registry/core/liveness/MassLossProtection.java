package dev.rollcall.registry.core.liveness;

import dev.rollcall.registry.core.liveness.ServiceLosses.Loss;
import dev.rollcall.registry.model.BudgetShares;
import dev.rollcall.registry.model.CheckTags;
import dev.rollcall.registry.model.Evidence;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which instances stay in the endpoint lists after their records have vanished from the store. If a service
 * loses more than half of its endpoints in a short time, a failure of agents or of the network is more likely than one
 * of the instances. They are then kept with status {@link Status#SUSPECT}.
 *
 * <p>A function of its state, the events and their times, without threads, clocks and I/O. Times are milliseconds of a
 * monotonic clock. Callers apply the changes that {@link #takeChanged} returns.
 */
public final class MassLossProtection {
    /** Services with fewer endpoints are not protected. */
    private static final int MIN_ENDPOINTS = 3;
    /** How long an instance can be a suspect. */
    public static final long SUSPECT_MS = 600_000;
    /** Maximum number of losses that are kept; further instances are removed. */
    public static final int MAX_LOSSES = 100_000;
    /** Consecutive failed connection attempts after which a suspect is removed. */
    private static final int MAX_FAILURES = 3;

    private static final Logger LOG = LoggerFactory.getLogger(MassLossProtection.class);

    private final int maxLosses;
    private final Map<String, ServiceLosses> services = new HashMap<>();
    /** The losses that are or can become suspects, by {@code host:port}. */
    private final Map<String, Set<Loss>> lossesByAddress = new HashMap<>();

    private final StoredAddresses stored = new StoredAddresses();
    private final BudgetShares shares = new BudgetShares();

    private final Set<String> changed = new HashSet<>();
    private boolean added;

    /** Whether the last endpoints of a service of any size are kept, for as long as they accept connections. */
    private boolean always;
    /** The other site whose instances these are, for the log; empty for this one. */
    private String site = "";

    private long othersDueMs = Long.MIN_VALUE;
    private int losses;
    private long bytes;

    /** @param maxLosses maximum number of losses that are kept; 0 disables the protection */
    public MassLossProtection(int maxLosses) {
        this.maxLosses = maxLosses;
    }

    /** Also keeps the last endpoints of a service of any size, for as long as they accept connections. */
    public void protectAlways() {
        always = true;
    }

    /** Names the other site whose instances these are, for the log. */
    public void ofSite(String name) {
        site = name;
    }

    public String site() {
        return site;
    }

    /**
     * Keeps the last endpoints of a service of any size until this time. After an outage of this agent, their agents may have had the same
     * one, and return a little later.
     */
    public void awaitOthersUntil(long timeMs) {
        othersDueMs = timeMs;
    }

    public boolean isEnabled() {
        return maxLosses > 0;
    }

    /** Whether there are neither suspects nor recent losses, so that no time has to be watched. */
    public boolean isIdle() {
        return services.isEmpty();
    }

    /** Returns the memory of the lost instances. */
    long bytes() {
        return bytes;
    }

    boolean hasSuspects() {
        return services.values().stream().anyMatch(lost -> lost.suspects() > 0);
    }

    /** Whether a lost instance has a record again. */
    boolean isStored(ServiceInstance lost) {
        return stored.contains(lost);
    }

    /** Removes the oldest losses of a larger service until another one has enough room. Returns false if there is no larger one. */
    boolean giveWay(String service, long neededBytes, BooleanSupplier isEnough) {
        while (!isEnough.getAsBoolean()) {
            ServiceLosses larger = services.get(shares.givingWayTo(service, neededBytes));
            if (larger == null) {
                return false;
            }
            remove(larger.byId.values().iterator().next(), false);
        }
        return true;
    }

    /** Removes losses until they take at most this much memory, those of the largest service first. */
    void shrinkTo(long limitBytes) {
        while (!giveWay("", 0, () -> bytes() <= limitBytes)) {
            ServiceLosses any = services.values().iterator().next();
            remove(any.byId.values().iterator().next(), false);
        }
    }

    /** Returns the number of recent losses of a service. */
    int losses(String service) {
        ServiceLosses lost = services.get(service);
        return lost == null ? 0 : lost.byId.size();
    }

    /** Returns the suspects of a service. */
    public List<ServiceInstance> suspects(String service) {
        ServiceLosses lost = services.get(service);
        if (lost == null || lost.suspects() == 0) {
            return List.of();
        }
        return lost.byId.values().stream()
                .filter(loss -> loss.suspect)
                .map(loss -> loss.instance)
                .toList();
    }

    /** Returns the services whose suspects have changed since the last call. */
    Set<String> takeChanged() {
        Set<String> taken = Set.copyOf(changed);
        changed.clear();
        return taken;
    }

    /** Returns whether an instance has become a suspect since the last call. */
    boolean takeAdded() {
        boolean taken = added;
        added = false;
        return taken;
    }

    /**
     * An instance vanished, and nothing has announced it: it was neither drained nor failed by a check. {@link #decide}
     * has to follow.
     */
    void lost(ServiceInstance instance, long nowMs) {
        if (!giveWay(instance.service(), 0, () -> losses < maxLosses)) {
            if (maxLosses > 0) {
                LOG.warn(
                        "{}/{} lost its lease and is removed: the limit of {} lost instances is reached",
                        instance.service(),
                        instance.id(),
                        maxLosses);
            }
            return;
        }
        ServiceLosses lost = services.computeIfAbsent(instance.service(), name -> new ServiceLosses(name, site));
        Loss loss = new Loss(instance, nowMs);
        if (lost.byId.putIfAbsent(instance.id(), loss) == null) {
            losses++;
            bytes += loss.bytes;
            shares.add(instance.service(), loss.bytes);
            Set<Loss> neighbours =
                    lossesByAddress.computeIfAbsent(instance.hostPort(), ignored -> new LinkedHashSet<>());
            List<ServiceInstance> remaining = stored.at(instance, Loss.MAX_NEIGHBOURS);
            List<ServiceInstance> others = new ArrayList<>(remaining);
            neighbours.stream().limit(Loss.MAX_NEIGHBOURS).forEach(other -> others.add(other.instance));
            loss.noteSharing(others);
            neighbours.add(loss);
            if (remaining.stream().anyMatch(loss::isDisplacedBy)) {
                displace(loss, nowMs);
            }
        }
    }

    /**
     * Decides about a service that has lost instances.
     *
     * @param endpoints number of its endpoints that are still in the store
     */
    void decide(String service, int endpoints, long nowMs) {
        removeIf(service, loss -> loss.untilMs <= nowMs);
        ServiceLosses lost = services.get(service);
        if (lost == null || lost.byId.size() <= endpoints) {
            return;
        }
        boolean tooSmall = lost.byId.size() + endpoints < MIN_ENDPOINTS && !always;
        if (tooSmall && (endpoints > 0 || nowMs >= othersDueMs)) {
            return;
        }
        lost.endpoints = endpoints;
        for (Loss loss : lost.byId.values()) {
            if (!loss.suspect && !loss.displaced) {
                loss.instance = suspect(loss.instance, lost.byId.size() == 1);
                loss.suspect = true;
                loss.untilMs = tooSmall ? othersDueMs : nowMs + SUSPECT_MS;
                lost.suspectAdded(nowMs);
                added = true;
                changed.add(service);
            }
        }
    }

    /** The record of an instance was replaced or deleted; precedes {@link #registered} and {@link #lost}. */
    void unregistered(ServiceInstance instance) {
        stored.remove(instance);
    }

    /** All records are replaced by those of a list. */
    void allUnregistered() {
        stored.clear();
    }

    /** A record was written. It replaces the suspect with its id, and suspects at its address. */
    void registered(ServiceInstance instance, long nowMs) {
        if (maxLosses > 0) {
            stored.add(instance);
        }
        if (services.isEmpty()) {
            return;
        }
        for (Loss other : List.copyOf(lossesByAddress.getOrDefault(instance.hostPort(), Set.of()))) {
            if (other.isDisplacedBy(instance)) {
                displace(other, nowMs);
            } else {
                other.shorten(nowMs);
            }
        }
        ServiceLosses lost = services.get(instance.service());
        if (lost == null) {
            return;
        }
        lost.endpoints = Math.max(lost.endpoints, instance.isEndpoint() ? 1 : 0);
        List<Loss> returned = new ArrayList<>();
        for (Loss loss : lost.byId.values()) {
            boolean same = loss.instance.id().equals(instance.id());
            if (!same && !loss.instance.agent().id().equals(instance.agent().id())) {
                continue;
            }
            if (!loss.suspect || (same && instance.status() != Status.STARTING)) {
                returned.add(loss);
            } else {
                // The agent is back. Within a moment it writes its other instances, unless their ids have changed, and
                // the result of the first check.
                loss.shorten(nowMs);
            }
        }
        returned.forEach(loss -> remove(loss, true));
    }

    /** A service that the table does not hold has this {@code host:port}. Returns whether lost instances remain there. */
    boolean addressTaken(String address, Predicate<ServiceInstance> isGone, long nowMs) {
        for (Loss loss : List.copyOf(lossesByAddress.getOrDefault(address, Set.of()))) {
            if (isGone.test(loss.instance)) {
                displace(loss, nowMs);
            }
        }
        return lossesByAddress.containsKey(address);
    }

    /** The loss still counts for its service, so that the order of events does not change which others are suspects. */
    private void displace(Loss loss, long nowMs) {
        loss.displaced = true;
        loss.shorten(nowMs);
        withdraw(loss, false);
    }

    /** The suspects at a {@code host:port} were probed.  */
    public void probed(String address, Evidence.Finding finding, long nowMs) {
        for (Loss loss : List.copyOf(lossesByAddress.getOrDefault(address, Set.of()))) {
            if (loss.suspect) {
                probed(loss, finding, nowMs);
            }
        }
    }

    private void probed(Loss loss, Evidence.Finding finding, long nowMs) {
        switch (finding) {
            case REACHED -> {
                loss.failures = 0;
                loss.instance = loss.instance.withEvidence(Evidence.LEASE_EXPIRED);
                ServiceLosses lost = services.get(loss.instance.service());
                if (always && lost != null && lost.endpoints == 0 && !loss.shortened) {
                    loss.untilMs = nowMs + SUSPECT_MS;
                }
            }
            // The host is up, and the instance is not.
            case REFUSED -> loss.failures = MAX_FAILURES;
            case SILENT -> loss.failures++;
            default -> {}
        }
        if (loss.failures >= MAX_FAILURES) {
            remove(loss, false);
        }
    }

    @Nullable
    Loss find(String service, String id) {
        ServiceLosses lost = services.get(service);
        return lost == null ? null : lost.byId.get(id);
    }

    /** The record of a lost instance has turned out to be deleted on purpose. */
    void dismiss(Loss loss) {
        remove(loss, false);
    }

    /** An operator has confirmed that the instances lost so far are gone. */
    void confirmed(String service) {
        removeIf(service, loss -> true);
    }

    /** The table no longer holds a service. */
    void forget(String service) {
        confirmed(service);
        changed.remove(service);
    }

    /** Removes suspects and forgets losses whose time is over, and logs new protections. */
    public void expire(long nowMs) {
        List.copyOf(services.keySet()).forEach(service -> removeIf(service, loss -> loss.untilMs <= nowMs));
        services.values().forEach(lost -> lost.logBegin(nowMs, always));
    }

    private void removeIf(String service, Predicate<Loss> isOver) {
        ServiceLosses lost = services.get(service);
        if (lost != null) {
            lost.byId.values().stream().filter(isOver).toList().forEach(loss -> remove(loss, false));
        }
    }

    /** @param returned whether the instance is in the store again */
    private void remove(Loss loss, boolean returned) {
        String service = loss.instance.service();
        ServiceLosses lost = services.get(service);
        if (lost == null || !lost.byId.remove(loss.instance.id(), loss)) {
            return;
        }
        losses--;
        bytes -= loss.bytes;
        shares.add(service, -loss.bytes);
        withdraw(loss, returned);
        if (lost.byId.isEmpty()) {
            services.remove(service);
        }
    }

    /** Takes a loss out of the lists, or prevents that it gets there. */
    private void withdraw(Loss loss, boolean returned) {
        lossesByAddress.computeIfPresent(loss.instance.hostPort(), (address, sharing) -> {
            sharing.remove(loss);
            return sharing.isEmpty() ? null : sharing;
        });
        ServiceLosses lost = services.get(loss.instance.service());
        if (loss.suspect && lost != null) {
            loss.suspect = false;
            changed.add(loss.instance.service());
            lost.suspectRemoved(returned);
        }
    }

    private static ServiceInstance suspect(ServiceInstance instance, boolean alone) {
        String reason = alone ? "its registration expired" : "its registration expired together with others";
        return CheckTags.without(instance)
                .withStatus(Status.SUSPECT)
                .withDetails(instance.details().withReason(reason))
                .withEvidence(new Evidence(
                        Evidence.Reason.LEASE_EXPIRED, instance.evidence().finding()));
    }
}
