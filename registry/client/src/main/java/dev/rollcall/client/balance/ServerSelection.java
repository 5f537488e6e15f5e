package dev.rollcall.client.balance;

import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;

/**
 * Selects servers from one list: by weight, from the caller's zone while it has enough capacity, without ejected servers
 * unless all are ejected. The standby is selected only while all endpoints are ejected for failures to connect. Thread-safe.
 */
public final class ServerSelection {

    private final ServiceHealth service;
    private final String zone;
    private final List<Server> servers;
    private final List<ServerHealth> healths;
    private final List<String> zones;
    private final LongSupplier nanoClock;

    private final AtomicLong picks;
    private volatile Available available;

    /**
     * A server of the list.
     *
     * @param key unique in the list, and stable, because requests with a routing key depend on it
     * @param zone empty if unknown
     * @param weight share of the requests, at least 1
     */
    public record Server(String key, String zone, int weight, ServerHealth health) {}

    private record Available(int version, long[] weights, WeightedRotation rotation) {}

    /**
     * @param zone zone of the caller; empty for no preference
     * @param servers not empty
     * @param firstPick position in the rotation to start from, so that not all callers start with the same server
     */
    public ServerSelection(
            ServiceHealth service, String zone, List<Server> servers, long firstPick, LongSupplier nanoClock) {
        this.service = service;
        this.zone = zone;
        this.servers = List.copyOf(servers);
        this.healths = servers.stream().map(Server::health).toList();
        this.zones = servers.stream().map(Server::zone).toList();
        this.nanoClock = nanoClock;
        this.picks = new AtomicLong(firstPick);
        this.available = findAvailable();
    }

    /** Returns the index of the next server. */
    public int next() {
        Available current = current();
        int trial = beginRequest();
        return trial >= 0 ? trial : current.rotation.server(picks.getAndIncrement());
    }

    /**
     * Returns the server for a routing key. It stays the same while the server is available, and a change to the list
     * moves only the keys of the changed servers (weighted rendezvous hashing).
     */
    public int forKey(String routingKey) {
        Available current = current();
        int trial = beginRequest();
        return trial >= 0 ? trial : byKey(routingKey, current.weights);
    }

    /**
     * Returns the server for a request that has just failed at another one. It is never a trial. Among the servers that may get
     * requests, those without a recent failure come first, in any zone, and then the one whose failure is the oldest.
     *
     * @param routingKey empty for none
     * @param avoided whether the server with an index comes after all others
     */
    public int forRetry(String routingKey, IntPredicate avoided) {
        long[] weights = usableWeights(true);
        long[] failures = new long[weights.length];
        long oldest = Long.MAX_VALUE;
        for (int i = 0; i < weights.length; i++) {
            failures[i] = avoided.test(i) ? Long.MAX_VALUE : healths.get(i).lastFailure;
            if (weights[i] > 0) {
                oldest = Math.min(oldest, failures[i]);
            }
        }
        for (int i = 0; i < weights.length; i++) {
            if (failures[i] != oldest) {
                weights[i] = 0;
            }
        }
        return byKey(routingKey.isEmpty() ? Long.toString(picks.getAndIncrement()) : routingKey, shares(weights));
    }

    private int byKey(String routingKey, long[] weights) {
        int best = -1;
        double bestNumber = 0;
        for (int i = 0; i < weights.length; i++) {
            if (weights[i] > 0) {
                double number = uniform(routingKey, servers.get(i).key());
                // The server with the largest number ^ (1 / weight). Equal weights need no logarithm, which is slow.
                if (best < 0
                        || (weights[i] == weights[best]
                                ? number > bestNumber
                                : Math.log(number) / weights[i] > Math.log(bestNumber) / weights[best])) {
                    best = i;
                    bestNumber = number;
                }
            }
        }
        return best;
    }

    /** Counts a request, and returns the index of the server whose trial it is, or -1. */
    private int beginRequest() {
        long now = nanoClock.getAsLong();
        service.budget.requested(now);
        return service.ejected() == 0 ? -1 : service.trial(healths, now);
    }

    private Available current() {
        Available known = available;
        if (known.version != service.version()) {
            known = findAvailable();
            available = known;
        }
        return known;
    }

    private Available findAvailable() {
        int version = service.version();
        long[] shares = shares(usableWeights(false));
        return new Available(version, shares, new WeightedRotation(shares));
    }

    /** Returns the weights of the servers in the best tier, and 0 for the others. If none is reachable, a retry may use all. */
    private long[] usableWeights(boolean retry) {
        // Read once, because other threads change the tiers.
        List<ServerHealth.Tier> tiers = healths.stream().map(ServerHealth::tier).toList();
        ServerHealth.Tier best = tiers.stream().min(Comparator.naturalOrder()).orElse(ServerHealth.Tier.HEALTHY);
        boolean all = retry && best == ServerHealth.Tier.UNREACHABLE;
        long[] weights = new long[servers.size()];
        Arrays.setAll(
                weights,
                i -> all || tiers.get(i) == best ? Math.max(1, servers.get(i).weight()) : 0);
        return weights;
    }

    private long[] shares(long[] weights) {
        return TrafficShares.of(zone, zones, weights, i -> healths.get(i).placement != Placement.LOCAL);
    }

    /** Returns a number above 0 and below 1 that depends on both texts only. */
    private static double uniform(String routingKey, String server) {
        long hash = (long) routingKey.hashCode() << 32 | (server.hashCode() & 0xffffffffL);
        // The finalizer of SplitMix64: each bit of the input affects each bit of the result.
        hash = (hash ^ hash >>> 30) * 0xbf58476d1ce4e5b9L;
        hash = (hash ^ hash >>> 27) * 0x94d049bb133111ebL;
        hash ^= hash >>> 31;
        return ((hash >>> 11) + 0.5) / (1L << 53);
    }
}
