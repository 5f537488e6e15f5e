package dev.rollcall.client;

import dev.rollcall.client.wire.EventStream;
import dev.rollcall.client.wire.Listing;
import dev.rollcall.common.text.TargetText;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** The event stream and the list of one target, which its subscriptions and lookups share. Thread-safe. */
final class TargetFeed implements EventStream.Listener {
    final FollowedList list;
    final Latest<Endpoint> latest;

    /** The time of the last lookup; null if only subscriptions use this feed. */
    volatile @Nullable Long lookupNanos;

    private final EventStream.Agents agents;
    private final EventStream stream;

    /** Why the last attempt has failed; null while an agent sends lists. */
    private volatile @Nullable String problem;

    private final long startNanos = System.nanoTime();
    private volatile boolean closed;

    TargetFeed(
            String target,
            EventStream.Agents agents,
            FollowedList.Settings settings,
            Executor workers,
            Runnable onChange) {
        this.agents = agents;
        this.latest = new Latest<>(workers);
        this.list = new FollowedList(target, settings, listing -> {
            // Callers wait for the first list, so it changes nothing for them unless it is late.
            boolean changes = latest.get() != null || isLate();
            latest.set(listing.items());
            if (changes) {
                onChange.run();
            }
        });
        this.stream = new EventStream(agents, target, this);
        list.start();
        stream.start();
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
        stream.close();
        agents.loop().execute(() -> list.close(evicted));
    }

    NoEndpointsException closedException() {
        return new NoEndpointsException(list.target, "the subscription to " + list.target + " is closed");
    }

    private NoEndpointsException timeout() {
        String reason = problem;
        long timeoutMs = agents.firstListTimeout().toMillis();
        String text = "no agent sent the endpoints of " + list.target + " within " + timeoutMs + " ms";
        return new NoEndpointsException(list.target, reason == null ? text : text + ": " + reason);
    }

    @Override
    public void list(String json, int agent) {
        list.received(json, agent);
        if (problem != null) {
            problem = null;
            list.log(Level.INFO, "receiving endpoint lists again");
        }
    }

    @Override
    public void failed(String reason) {
        // An outage gets one warning. An agent that responds again, but with an error, gets another one.
        String before = problem;
        boolean isNew = before == null || (reason.contains(": status ") && !before.contains(": status "));
        list.log(isNew ? Level.WARNING : Level.DEBUG, reason + "; keeping the last endpoints, and retrying");
        problem = reason;
        list.disconnected();
    }

    @Override
    public void oldAgent() {
        list.log(Level.WARNING, TargetText.OLD_AGENT);
    }
}
