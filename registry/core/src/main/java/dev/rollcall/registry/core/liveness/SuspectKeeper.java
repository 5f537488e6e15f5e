package dev.rollcall.registry.core.liveness;

import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.mirror.KeyMirror;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.platform.loop.EventLoop;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/** Gives {@link MassLossProtection} its timer, and what it has to learn from the store beside the records. Confined to the table's loop. */
public final class SuspectKeeper {
    private static final long EXPIRY_CHECK_MS = 1_000;

    private final EventLoop loop;
    private final KeyValue store;
    private final Corrections corrections;
    private final MassLossProtection protection;
    private final Runnable onChange;
    private final Runnable onNewSuspects;
    private final TakenAddresses takenAddresses;

    /** In a table of single services, these follow the key of {@link LossConfirmation} of each service with suspects. */
    private final Map<String, KeyMirror> confirmations = new HashMap<>();

    private boolean expiryScheduled;
    private boolean closed;

    /** @param onChange runs when suspects may have changed without an event of the store */
    public SuspectKeeper(
            EventLoop loop, KeyValue store, Corrections corrections, Runnable onChange, Runnable onNewSuspects) {
        this.loop = loop;
        this.store = store;
        this.corrections = corrections;
        this.protection = corrections.protection;
        this.onChange = onChange;
        this.onNewSuspects = onNewSuspects;
        this.takenAddresses = new TakenAddresses(loop, store, corrections, onChange);
        corrections.onEvents = new DeliberateDeletions(loop, store, protection, onChange)::applied;
    }

    /**
     * Decides about instances that were lost before the table was loaded, as if it had listed them.
     *
     * @param lost the instances, with the time since their loss in milliseconds
     */
    public void add(String service, Map<ServiceInstance, Long> lost) {
        if (lost.isEmpty() || !corrections.stored.holds(service)) {
            return;
        }
        long nowMs = loop.monotonicMs();
        Set<String> returned = corrections.withSuspects(service).stream()
                .filter(listed -> listed.status() != Status.STARTING)
                .map(ServiceInstance::id)
                .collect(Collectors.toSet());
        lost.forEach((instance, ageMs) -> {
            if (!returned.contains(instance.id()) && corrections.makeRoomForLoss(instance)) {
                protection.lost(instance, nowMs - ageMs);
            }
        });
        corrections.decide(service, nowMs - Collections.min(lost.values()));
        onChange.run();
        follow();
    }

    /** Removes the suspects of a service, because an operator has confirmed their loss. */
    public void confirmed(String service) {
        protection.confirmed(service);
        onChange.run();
    }

    /** Handles new suspects, and checks once a second whether the time of a loss is over. Called after each change of the table. */
    public void follow() {
        if (closed) {
            return;
        }
        boolean added = protection.takeAdded();
        takenAddresses.follow(added);
        followConfirmations(corrections.stored.holdsAll() ? Set.of() : corrections.unconfirmed.servicesWithSuspects());
        if (added) {
            onNewSuspects.run();
        }
        if (!expiryScheduled && !protection.isIdle()) {
            expiryScheduled = true;
            loop.after(EXPIRY_CHECK_MS, () -> {
                expiryScheduled = false;
                protection.expire(loop.monotonicMs());
                onChange.run();
                follow();
            });
        }
    }

    private void followConfirmations(Set<String> services) {
        for (String service : List.copyOf(confirmations.keySet())) {
            if (!services.contains(service)) {
                Objects.requireNonNull(confirmations.remove(service)).close();
            }
        }
        for (String service : List.copyOf(services)) {
            if (!confirmations.containsKey(service)) {
                awaitConfirmation(service, corrections.stored.revision());
            }
        }
    }

    private void awaitConfirmation(String service, long lostAt) {
        KeyMirror.Listener listener = (revision, keys) -> {
            if (keys.stream().anyMatch(key -> !key.deleted() && key.pair().modRevision() > lostAt)) {
                confirmed(service);
            }
        };
        KeyMirror mirror =
                KeyMirror.ofKeys(loop, store, List.of(InstanceRecord.INSTANCES + service), listener, listener::changed);
        confirmations.put(service, mirror);
        mirror.start();
    }

    public void close() {
        closed = true;
        takenAddresses.close();
        followConfirmations(Set.of());
    }
}
