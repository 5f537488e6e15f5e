package dev.rollcall.registry.core.table;

import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** Lets a writer wait until lookups show its change, so that clients read what they have written. Thread-safe. */
public final class ReadBarrier {
    private final EndpointTable table;
    private final EventLoop loop;
    private final List<Waiter> waiters = new ArrayList<>();

    private record Waiter(BooleanSupplier condition, Promise<Void> reached) {}

    ReadBarrier(EndpointTable table) {
        this.table = table;
        this.loop = table.loop;
    }

    /** Completes when lookups of a service show its change at {@code revision}. Fails after the timeout. */
    public Future<Void> awaitRevision(String service, long revision, long timeoutMs) {
        TableSnapshot snapshot = table.snapshot();
        if (snapshot.holdsAll() && revision > 0 && snapshot.revision() >= revision) {
            return Future.succeededFuture();
        }
        return await(() -> table.scope().hasReached(service, revision), timeoutMs);
    }

    /**
     * Completes when the snapshot has reached {@code revision}, which must be that of an instance change. Fails after
     * the timeout.
     */
    public Future<Void> awaitRevision(long revision, long timeoutMs) {
        return await(() -> table.snapshot().revision() >= revision, timeoutMs);
    }

    /** Completes when lookups of a service lack an instance, at once if the service is not in memory. Fails after the timeout. */
    public Future<Void> awaitAbsence(String service, String id, long timeoutMs) {
        if (!table.status().holds(service)) {
            return Future.succeededFuture();
        }
        Promise<Void> gone = Promise.promise();
        TableSubscription subscription = table.observe(service, (view, reset) -> {
            if (view.instances().stream().noneMatch(instance -> instance.id().equals(id))) {
                gone.tryComplete();
            }
        });
        return gone.future().timeout(timeoutMs, TimeUnit.MILLISECONDS).onComplete(ended -> subscription.close());
    }

    /** Completes the waits that a change of the table has ended. Runs on its loop. */
    void changed() {
        waiters.removeIf(
                waiter -> waiter.condition().getAsBoolean() && waiter.reached().tryComplete());
    }

    private Future<Void> await(BooleanSupplier condition, long timeoutMs) {
        return loop.call(() -> {
            if (condition.getAsBoolean()) {
                return Future.succeededFuture();
            }
            Waiter waiter = new Waiter(condition, Promise.promise());
            waiters.add(waiter);
            return loop.withTimeout(timeoutMs, waiter.reached().future()).onFailure(timeout -> waiters.remove(waiter));
        });
    }
}
