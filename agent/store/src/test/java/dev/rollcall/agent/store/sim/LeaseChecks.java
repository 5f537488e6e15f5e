package dev.rollcall.agent.store.sim;

import static dev.rollcall.agent.store.sim.Simulation.SECOND;

import dev.rollcall.storage.api.LeaseGrantRequest;
import dev.rollcall.storage.api.LeaseKeepAliveResponse;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/** A lease lasts for its TTL from the moment at which a client sent its grant, or a renewal that was acknowledged. */
final class LeaseChecks {
    private final Simulation world;
    private final Map<Long, Long> promisedUntil = new HashMap<>();
    private final Map<Long, Long> expiredAt = new HashMap<>();

    LeaseChecks(Simulation world) {
        this.world = world;
    }

    /** Returns until when a client may rely on a lease, if the leader has the fastest clock. */
    long validUntil(long ttlSeconds, long sentAt) {
        return sentAt + (long) (ttlSeconds * SECOND / (world.drifts ? 1 + SimRuntime.MAX_DRIFT : 1));
    }

    void granted(long id, long ttlSeconds, long sentAt) {
        promisedUntil.put(id, validUntil(ttlSeconds, sentAt));
        expiredAt.remove(id);
    }

    void expired(long id) {
        world.journal.count(Seen.EXPIRED_LEASES);
        expiredAt.put(id, world.timeline.now());
        checkNotEarly(id);
    }

    /**
     * Checks the response to a renewal of a lease that was granted once, before the renewal was sent.
     *
     * @param floor see {@link Call#floor}
     */
    void renewed(LeaseGrantRequest lease, long sentAt, int floor, LeaseKeepAliveResponse response) {
        long id = lease.getID();
        world.journal.count(Seen.CHECKED_RENEWALS);
        world.journal.countIf(response.getTTL() == 0, Seen.RENEWALS_OF_ENDED_LEASES);
        boolean right = response.getTTL() == 0
                ? !world.history.model.leaseGrants.containsKey(id)
                : response.getTTL() == lease.getTTL()
                        && world.history.at(floor).leases().contains(id);
        world.journal.check(
                right && response.getID() == id,
                () -> "(26) the renewal of lease " + Journal.text(lease) + " at " + Journal.time(sentAt)
                        + " wrongly returns " + Journal.text(response));
        if (response.getTTL() > 0) {
            promisedUntil.merge(id, validUntil(lease.getTTL(), sentAt), Math::max);
            checkNotEarly(id);
        }
    }

    private void checkNotEarly(long id) {
        long ended = expiredAt.getOrDefault(id, Long.MAX_VALUE);
        long promised = Objects.requireNonNull(promisedUntil.get(id));
        world.journal.check(
                ended >= promised,
                () -> "(27) lease " + id + " has expired at " + Journal.time(ended) + ", but was promised until "
                        + Journal.time(promised));
    }
}
