package dev.rollcall.client;

import dev.rollcall.client.balance.TrafficShares;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntPredicate;
import java.util.function.LongToIntFunction;

/** Picks from one list by weight and zone. Thread-safe. */
final class EndpointPicker {
    private final List<Endpoint> endpoints;
    private final LongToIntFunction rotation;

    /** Begins at random, so that not all callers begin with the same endpoint. */
    private final AtomicLong picks = new AtomicLong(ThreadLocalRandom.current().nextInt(1 << 20));

    /**
     * @param zone zone of the caller; empty for no preference
     * @param otherSites sites whose endpoints keep their share by weight, whatever their zones are called
     */
    EndpointPicker(List<Endpoint> endpoints, String zone, Set<String> otherSites) {
        this.endpoints = List.copyOf(endpoints);
        List<String> zones = endpoints.stream().map(Endpoint::zone).toList();
        long[] weights = endpoints.stream().mapToLong(Endpoint::weight).toArray();
        IntPredicate isRemote = i -> otherSites.contains(this.endpoints.get(i).site());
        this.rotation = TrafficShares.rotation(TrafficShares.of(zone, zones, weights, isRemote));
    }

    /** Returns the endpoint for the next request. */
    Endpoint next() {
        return endpoints.get(rotation.applyAsInt(picks.getAndIncrement()));
    }
}
