package dev.rollcall.client;

import dev.rollcall.client.wire.EventStream;
import dev.rollcall.client.wire.FollowedList;
import dev.rollcall.client.wire.Listing;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** The list of one target, which its subscriptions and lookups share. Thread-safe. */
final class TargetFeed {
    final String target;
    final FollowedList<Endpoint> list;
    final Latest<Endpoint> latest;

    /** The time of the last lookup; null if only subscriptions use this feed. */
    volatile @Nullable Long lookupNanos;

    private final EventStream.Agents agents;
    private final long startNanos = System.nanoTime();
    private volatile boolean closed;

    TargetFeed(String target, FollowedList.Settings settings, Executor workers, Runnable onChange) {
        this.target = target;
        this.agents = settings.agents();
        this.latest = new Latest<>(workers);
        this.list = new FollowedList<>(target, settings, Endpoint::new, listing -> {
            // Callers wait for the first list, so it changes nothing for them unless it is late.
            boolean changes = latest.get() != null || isLate();
            latest.set(listing.items());
            if (changes) {
                onChange.run();
            }
        });
        list.start();
    }

    CompletableFuture<List<Endpoint>> endpoints() {
        return closed ? CompletableFuture.failedFuture(closedException()) : latest.await(agents, this::timeout);
    }

    /** Once the first list is overdue, a lookup fails at once, so that the requests of a gateway without an agent do not pile up. */
    CompletableFuture<List<Endpoint>> lookup() {
        lookupNanos = System.nanoTime();
        return latest.get() == null && isLate() ? CompletableFuture.failedFuture(timeout()) : endpoints();
    }

    private boolean isLate() {
        return System.nanoTime() - startNanos > agents.firstListTimeout().toNanos();
    }

    /** Requires that {@link #endpoints} has completed. */
    Listing<Endpoint> listing() {
        return Objects.requireNonNull(list.get());
    }

    boolean hasEndpoints() {
        List<Endpoint> known = latest.get();
        return known != null && !known.isEmpty();
    }

    void close(boolean evicted) {
        closed = true;
        latest.close(closedException());
        list.close(evicted);
    }

    NoEndpointsException closedException() {
        return new NoEndpointsException(target, "the subscription to " + target + " is closed");
    }

    private NoEndpointsException timeout() {
        String reason = list.problem();
        long timeoutMs = agents.firstListTimeout().toMillis();
        String text = "no agent sent the endpoints of " + target + " within " + timeoutMs + " ms";
        return new NoEndpointsException(target, reason == null ? text : text + ": " + reason);
    }
}
