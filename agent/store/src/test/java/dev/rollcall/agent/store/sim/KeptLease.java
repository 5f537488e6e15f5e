package dev.rollcall.agent.store.sim;

import static dev.rollcall.agent.store.etcd.MemberBackendFixture.parse;
import static dev.rollcall.agent.store.sim.Simulation.SECOND;

import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.storage.api.LeaseGrantRequest;
import dev.rollcall.storage.api.LeaseKeepAliveRequest;
import dev.rollcall.storage.api.LeaseKeepAliveResponse;
import java.util.ArrayDeque;
import java.util.Arrays;

/** A granted lease that its client renews, sometimes too late. */
final class KeptLease {
    private record Renewal(long sentAt, int floor) {}

    final LeaseGrantRequest grant;

    private final Simulation world;
    private final String client;
    private final ArrayDeque<Renewal> unanswered = new ArrayDeque<>();
    private final int eagerness;
    private ClientStream stream;
    private long validUntil;

    KeptLease(Simulation world, Call granted) {
        this.world = world;
        this.client = granted.client;
        this.eagerness = world.oneIn(2) ? 1 : 10;
        this.grant = (LeaseGrantRequest) granted.request;
        this.validUntil = world.leases.validUntil(grant.getTTL(), granted.began);
        this.stream = new ClientStream(world, EtcdMethod.LEASE_KEEP_ALIVE, this::received);
    }

    /** Whether the client may rely on it now. */
    boolean isValid() {
        return world.timeline.now() < validUntil;
    }

    boolean hasEnded() {
        return validUntil == 0;
    }

    /** Stops the renewals. */
    void abandon() {
        validUntil = 0;
    }

    void renew() {
        if (hasEnded() || !world.hasClients()) {
            stream.close();
            return;
        }
        if (!stream.isOpen() || world.oneIn(unanswered.isEmpty() ? 20 : 3)) {
            stream.close();
            unanswered.clear();
            stream = new ClientStream(world, EtcdMethod.LEASE_KEEP_ALIVE, this::received);
        }
        unanswered.add(new Renewal(world.timeline.now(), world.linearizability.floor()));
        stream.request(LeaseKeepAliveRequest.newBuilder().setID(grant.getID()));
        long ttl = grant.getTTL() * SECOND;
        long pause = world.oneIn(10 * eagerness)
                ? ttl + world.random.nextInt(70_000)
                : world.random.nextLong(ttl / 4 / eagerness);
        world.timeline.after(pause, this::renew);
    }

    private void received(byte[] message) {
        LeaseKeepAliveResponse response = parse(message, LeaseKeepAliveResponse.getDefaultInstance());
        Renewal renewal = unanswered.remove();
        SimHost from = stream.member.host;
        world.journal.minor(
                client,
                Arrays.hashCode(message),
                () -> "renewal to " + from + " at " + Journal.time(renewal.sentAt()) + " returns "
                        + Journal.text(response));
        world.leases.renewed(grant, renewal.sentAt(), renewal.floor(), response);
        validUntil =
                hasEnded() || response.getTTL() == 0 ? 0 : world.leases.validUntil(response.getTTL(), renewal.sentAt());
    }
}
