package dev.rollcall.registry.core.liveness;

import dev.rollcall.registry.core.liveness.ServiceLosses.Loss;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Change;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.core.table.records.RecordReader.InstanceName;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Tells a record that its agent has deleted from one that has expired, so that it does not become a suspect. An agent deletes the record
 * of a failed instance when the store is full. The event looks like an expiry, but the lease still exists. Confined to its loop.
 *
 * <p>All agents ask the same questions, so each begins at a random time, asks one at a time, and pauses after a real loss.
 */
final class DeliberateDeletions {
    private static final int MAX_WAITING = 1_000;
    private static final long PAUSE_MS = 1_000;

    private final EventLoop loop;
    private final KeyValue store;
    private final MassLossProtection protection;
    private final Runnable onChange;
    /** Newest first. */
    private final Deque<Deletion> waiting = new ArrayDeque<>();

    private boolean busy;

    private record Deletion(Pair event, Loss loss) {}

    DeliberateDeletions(EventLoop loop, KeyValue store, MassLossProtection protection, Runnable onChange) {
        this.loop = loop;
        this.store = store;
        this.protection = protection;
        this.onChange = onChange;
    }

    /** Examines changes that the table has applied. Agents delete one record at a time; the deletion of a prefix stays a loss. */
    void applied(List<Change> changes) {
        if (protection.isIdle()) {
            waiting.clear();
            return;
        }
        Map<Long, Long> perRevision = changes.stream()
                .collect(Collectors.groupingBy(change -> change.pair().modRevision(), Collectors.counting()));
        for (Change change : changes) {
            Pair event = change.pair();
            Loss loss =
                    change.deleted() && perRevision.getOrDefault(event.modRevision(), 0L) == 1 ? lossAt(event) : null;
            if (loss != null) {
                waiting.addFirst(new Deletion(event, loss));
            }
            if (waiting.size() > MAX_WAITING) {
                waiting.removeLast();
            }
        }
        if (!busy && !waiting.isEmpty()) {
            busy = true;
            loop.after(loop.within(store.pacing().crowd().jitterMs()), this::askNext);
        }
    }

    private @Nullable Loss lossAt(Pair event) {
        InstanceName name = InstanceName.of(event.key());
        return name == null ? null : protection.find(name.service(), name.id());
    }

    private void askNext() {
        waiting.removeIf(deletion -> !deletion.loss().equals(lossAt(deletion.event())));

        Deletion next = waiting.stream()
                .filter(deletion -> deletion.loss().suspect)
                .findFirst()
                .orElse(waiting.peekFirst());
        if (next == null) {
            busy = false;
            return;
        }
        waiting.removeIf(deletion -> deletion.loss().equals(next.loss()));
        loop.timed(hasLeftItsLease(next.event())).otherwise(false).onSuccess(deliberate -> {
            if (deliberate) {
                protection.dismiss(next.loss());
                onChange.run();
                loop.run(this::askNext);
            } else {
                loop.after(PAUSE_MS + store.pacing().crowd().jitterMs(), this::askNext);
            }
        });
    }

    private Future<Boolean> hasLeftItsLease(Pair event) {
        return store.range(
                        new KeyValue.Range(event.key(), event.key() + '\0', 1, false, event.modRevision() - 1, false))
                .compose(before -> before.pairs().isEmpty()
                        ? Future.succeededFuture(false)
                        : store.leaseExists(before.pairs().get(0).lease()));
    }
}
