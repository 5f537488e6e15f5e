package dev.rollcall.registry.table;

import dev.rollcall.registry.loop.EventLoopExecutor;
import dev.rollcall.registry.model.Instance;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.port.KeyValue;
import io.vertx.core.Future;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** Adds, confirms and expires the suspects of a table, as {@link MassLossProtection} decides. Confined to the table's loop. */
final class SuspectKeeper {
    private static final long EXPIRY_CHECK_MS = 1_000;
    private static final long CONFIRM_TIMEOUT_MS = 5_000;

    private final EndpointTable table;
    private final EventLoopExecutor loop;
    private final TableModel model;
    private final MassLossProtection protection;
    private final TakenAddresses takenAddresses;
    private boolean expiryScheduled;
    private boolean closed;

    SuspectKeeper(EndpointTable table) {
        this.table = table;
        this.loop = table.parts.loop();
        this.model = table.parts.model();
        this.protection = table.parts.protection();
        this.takenAddresses = new TakenAddresses(table.parts);
    }

    /** See {@link EndpointTable#confirmLosses(String)}. Thread-safe. */
    Future<Integer> confirm(String service, String user, KeyValue writer) {
        return loop.call(() -> {
            ServiceView view = model.snapshot().service(service);
            Future<Boolean> known = view.instances().isEmpty()
                    ? LossConfirmation.isKnown(loop, table.parts.store(), service)
                    : Future.succeededFuture(true);
            return known.compose(exists ->
                            exists ? LossConfirmation.write(loop, writer, service, user) : Future.succeededFuture(0L))
                    .compose(revision -> {
                        if (model.snapshot().holdsAll()) {
                            return table.awaitRevision(revision, CONFIRM_TIMEOUT_MS);
                        }
                        protection.confirmed(service);
                        table.parts.events().protectionChanged();
                        return Future.succeededFuture();
                    })
                    .map(view.suspects());
        });
    }

    /** See {@link EndpointTable#addLosses}. */
    void add(String service, Map<Instance, Long> lost) {
        if (lost.isEmpty() || !model.snapshot().holds(service)) {
            return;
        }
        long nowMs = loop.monotonicMs();
        ServiceView view = model.snapshot().service(service);
        Set<String> returned = view.instances().stream()
                .filter(stored -> stored.status() != Status.STARTING)
                .map(Instance::id)
                .collect(Collectors.toSet());
        lost.forEach((instance, ageMs) -> {
            if (!returned.contains(instance.id()) && model.makeRoomForLoss(instance)) {
                protection.lost(instance, nowMs - ageMs);
            }
        });
        protection.decide(
                service,
                (int) model.stored(service).stream()
                        .filter(Instance::isEndpoint)
                        .count(),
                nowMs - Collections.min(lost.values()));
        table.parts.events().protectionChanged();
        follow();
    }

    /** Handles new suspects, and checks once a second whether the time of a loss is over. */
    void follow() {
        if (!closed) {
            boolean added = protection.takeAdded();
            takenAddresses.follow(added);
            if (added) {
                table.review.runSoon();
            }
        }
        if (!expiryScheduled && !closed && !protection.isIdle()) {
            expiryScheduled = true;
            loop.after(EXPIRY_CHECK_MS, () -> {
                expiryScheduled = false;
                protection.expire(loop.monotonicMs());
                table.parts.events().protectionChanged();
                follow();
            });
        }
    }

    void close() {
        closed = true;
        takenAddresses.close();
    }
}
