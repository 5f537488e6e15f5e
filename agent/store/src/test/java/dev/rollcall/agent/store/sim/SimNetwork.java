package dev.rollcall.agent.store.sim;

import dev.rollcall.agent.store.peer.PeerCalls;
import dev.rollcall.agent.store.peer.PeerEvents;
import dev.rollcall.agent.store.peer.PeerTransport;
import dev.rollcall.agent.store.peer.message.FrameType;
import io.vertx.core.buffer.Buffer;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * The connections between members. Each delivers in order and at most once. While a link is cut, its frames are either lost or kept
 * until it returns.
 */
final class SimNetwork {
    private enum Stream {
        URGENT,
        ENTRIES,
        SNAPSHOTS,
        CALLS
    }

    private record Route(long from, long to) {}

    private static final class Link {
        final Map<Stream, Long> lastArrival = new EnumMap<>(Stream.class);
        long losesUntil;
        long holdsUntil;
        long slowUntil;
    }

    long lossyUntil;

    private final Simulation world;
    private final Map<Route, Link> links = new HashMap<>();

    SimNetwork(Simulation world) {
        this.world = world;
    }

    void cut(SimHost from, SimHost to, long until, boolean loses) {
        Link link = link(from.id, to.id);
        if (loses) {
            link.losesUntil = until;
        } else {
            link.holdsUntil = until;
        }
    }

    void slow(SimHost from, SimHost to, long until) {
        link(from.id, to.id).slowUntil = until;
    }

    private Link link(long from, long to) {
        return links.computeIfAbsent(new Route(from, to), route -> new Link());
    }

    /** Some peers find the port closed. */
    void processEnded(SimHost ended) {
        for (SimHost peer : world.hosts) {
            if (world.oneIn(2)) {
                new Port(ended.id).deliver(peer.id, Stream.URGENT, inbox -> inbox.gone(ended.id));
            }
        }
    }

    /** The sending side of one member. */
    final class Port implements PeerTransport, PeerCalls {
        private final long from;

        Port(long from) {
            this.from = from;
        }

        @Override
        public void send(long to, byte[] message, boolean urgent) {
            deliver(
                    to,
                    urgent ? Stream.URGENT : Stream.ENTRIES,
                    inbox -> inbox.consensus(from, Buffer.buffer(message)));
        }

        @Override
        public void sendSnapshot(long to, byte[] message) {
            deliver(to, Stream.SNAPSHOTS, inbox -> inbox.consensus(from, Buffer.buffer(message)));
        }

        @Override
        public boolean call(long to, FrameType type, byte[] payload) {
            world.journal.countIf(type == FrameType.FORWARD_REFUSED, Seen.FORWARDS_REFUSED);
            return deliver(to, Stream.CALLS, inbox -> inbox.call(from, type, Buffer.buffer(payload)));
        }

        private boolean deliver(long to, Stream stream, Consumer<PeerEvents> frame) {
            SimHost host = world.host(to);
            if (host == null || !host.isUp()) {
                return false;
            }
            long now = world.timeline.now();
            Link link = link(from, to);
            if (now >= link.losesUntil && !(now < lossyUntil && world.oneIn(5))) {
                long earliest = Math.max(now, link.holdsUntil)
                        + 50
                        + world.random.nextInt(now < link.slowUntil ? 150_000 : 500);
                SimMember receiver = host.member;
                world.timeline.after(
                        link.lastArrival.merge(stream, earliest, Math::max) - now, () -> receiver.receive(frame));
            }
            return true;
        }
    }
}
