package dev.rollcall.agent.storeclient;

import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.client.balance.Backoff;
import dev.rollcall.registry.platform.pacing.Crowd;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Selects the endpoint for each call. It keeps using one endpoint while that is available, so that a client reads its own
 * writes on the same member. On a failure it moves to the next endpoint that has not failed recently. Thread-safe.
 */
final class EndpointSet {
    /** An endpoint and its state. */
    private final class Node {
        final EndpointClient client;
        Backoff backoff = newBackoff();
        boolean down;
        long retryNanos;
        String lastError = "";

        Node(EndpointClient client) {
            this.client = client;
        }
    }

    private final List<Node> nodes = new ArrayList<>();
    private final RandomGenerator random;
    private int current;
    private volatile Crowd crowd = Crowd.NONE;
    private volatile boolean closed;

    /** Creates an empty set, which needs an endpoint before it is used. */
    EndpointSet(RandomGenerator random) {
        this.random = random;
    }

    private Backoff newBackoff() {
        return new Backoff(crowd.reconnectMs(), crowd.maxReconnectMs(), random);
    }

    void markClosed() {
        closed = true;
    }

    boolean isClosed() {
        return closed;
    }

    /** Adds an endpoint with the lowest preference. */
    synchronized void add(EndpointClient client) {
        nodes.add(new Node(client));
    }

    /** Removes an endpoint. At least one must remain. */
    synchronized void remove(EndpointClient client) {
        int index = indexOf(client);
        if (index >= 0) {
            nodes.remove(index);
            current = (index < current ? current - 1 : current) % nodes.size();
        }
    }

    /** The attempts of one call. Each endpoint is tried at most once. */
    final class Round {
        private final Set<EndpointClient> tried = new HashSet<>();
        private @Nullable EndpointClient last;

        /** Skips the endpoint that another round has returned last. */
        void avoid(Round other) {
            if (other.last != null) {
                tried.add(other.last);
            }
        }

        /** The endpoint that was returned last; null before the first one. */
        @Nullable
        EndpointClient last() {
            return last;
        }

        /** The endpoint to try next; null if all others were tried or are in backoff. */
        @Nullable
        EndpointClient next() {
            EndpointClient client = pick(tried);
            if (client != null) {
                tried.add(client);
                last = client;
            }
            return client;
        }

        /** Milliseconds until the first endpoint is available; 0 if one is available now or one was already tried. */
        long retryDelayMs() {
            return tried.isEmpty() ? earliestRetryMs() : 0;
        }
    }

    void adaptTo(Crowd clients) {
        crowd = clients;
    }

    Crowd crowd() {
        return crowd;
    }

    synchronized int size() {
        return nodes.size();
    }

    private synchronized long earliestRetryMs() {
        long now = System.nanoTime();
        long earliest = Long.MAX_VALUE;
        for (Node node : nodes) {
            earliest = Math.min(earliest, node.down ? Math.max(0, node.retryNanos - now) : 0);
        }
        return TimeUnit.NANOSECONDS.toMillis(earliest + TimeUnit.MILLISECONDS.toNanos(1) - 1);
    }

    private synchronized @Nullable EndpointClient pick(Set<EndpointClient> tried) {
        long now = System.nanoTime();
        for (int i = 0; i < nodes.size(); i++) {
            Node node = nodes.get((current + i) % nodes.size());
            if (!tried.contains(node.client) && (!node.down || now - node.retryNanos >= 0)) {
                return node.client;
            }
        }
        return null;
    }

    /** The preferred endpoint. */
    synchronized EndpointClient current() {
        return nodes.get(current).client;
    }

    /** Makes an endpoint the preferred one, if it is in this set. */
    synchronized void prefer(StoreEndpoint endpoint) {
        for (int i = 0; i < nodes.size(); i++) {
            if (nodes.get(i).client.endpoint().equals(endpoint)) {
                current = i;
            }
        }
    }

    /** Records a response. The endpoint becomes the preferred one if the current one is unavailable. */
    synchronized void markAvailable(EndpointClient client) {
        int index = indexOf(client);
        if (index < 0) {
            return;
        }
        Node node = nodes.get(index);
        node.down = false;
        if (nodes.get(current).down) {
            current = index;
        }
    }

    /** Records that an endpoint cannot serve requests at the moment, and prefers the next one. */
    synchronized void skip(EndpointClient client) {
        if (nodes.get(current).client == client) {
            current = (current + 1) % nodes.size();
        }
    }

    /**
     * Records that an endpoint is unreachable. It is not used until its backoff has passed.
     *
     * @return whether it was available before
     */
    synchronized boolean markUnavailable(EndpointClient client, String error) {
        int index = indexOf(client);
        if (index < 0) {
            return false;
        }
        Node node = nodes.get(index);
        boolean wasAvailable = !node.down;
        if (wasAvailable) {
            node.backoff = newBackoff();
        }
        node.lastError = error;
        node.down = true;
        node.retryNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(node.backoff.nextDelayMs());
        for (int i = 1; i < nodes.size() && current == index; i++) {
            int other = (index + i) % nodes.size();
            if (!nodes.get(other).down) {
                current = other;
            }
        }
        return wasAvailable;
    }

    /** Describes all endpoints with their last errors. */
    synchronized String describe() {
        return nodes.stream()
                .map(node -> node.client.endpoint() + (node.down ? ": " + node.lastError : ""))
                .collect(Collectors.joining("; "));
    }

    /** Returns -1 if the endpoint has been removed. */
    private int indexOf(EndpointClient client) {
        for (int i = 0; i < nodes.size(); i++) {
            if (nodes.get(i).client == client) {
                return i;
            }
        }
        return -1;
    }
}
