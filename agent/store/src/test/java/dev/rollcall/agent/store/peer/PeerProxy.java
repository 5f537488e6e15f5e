package dev.rollcall.agent.store.peer;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetSocket;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/**
 * A proxy in front of every member's peer port that injects network faults for each directed link. A member sends only on
 * connections that it opened, and its handshake contains both member ids, so an accepted connection belongs to exactly one
 * link.
 *
 * <pre>
 * member 1 ── dials the advertised URL of 2 ──> proxy ──[link 1 to 2]──> listening port of 2
 * member 2 ── dials the advertised URL of 1 ──> proxy ──[link 2 to 1]──> listening port of 1
 * </pre>
 *
 * <p>Faults apply to frames from the connecting side only, not to responses on the same connection. The proxy drops whole
 * frames, so a connection remains usable after the link is healed.
 *
 * <p>Runs on one event loop. The public methods may be called from any other thread and return when the change is in effect.
 */
public final class PeerProxy implements AutoCloseable {
    /** How a link treats frames. */
    public enum Fate {
        /** Frames are delivered. */
        PASS,
        /** Frames are dropped. Connections stay open and new ones are accepted. */
        DROP,
        /** Frames are held back and delivered in order when this state ends, as in a short network outage. */
        STALL,
        /** The connection and every new one are closed. */
        RESET
    }

    /**
     * One direction between two members.
     *
     * @param from id of the sender
     * @param to id of the receiver
     */
    public record Link(long from, long to) {}

    private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1));
    private final Context context = vertx.getOrCreateContext();
    private final NetClient client = vertx.createNetClient();
    private final List<NetServer> servers = new ArrayList<>();
    private final List<PeerRelay> relays = new ArrayList<>();
    private final Map<Link, Fate> fates = new HashMap<>();
    private final Map<Link, Long> delaysMs = new HashMap<>();

    /**
     * Forwards connections from {@code port} to the member that listens at {@code target}, both on the loopback
     * address.
     */
    public void listen(int port, int target) {
        await(() -> {
            NetServer server = vertx.createNetServer().connectHandler(socket -> accept(socket, target));
            servers.add(server);
            return server.listen(port, "127.0.0.1").mapEmpty();
        });
    }

    /** Sets the state of all these links at once. */
    public void set(Fate fate, Iterable<Link> links) {
        await(() -> {
            for (Link link : links) {
                fates.put(link, fate);
            }
            relays.stream().toList().forEach(PeerRelay::fateChanged);
            return Future.succeededFuture();
        });
    }

    /** Sets the delay of frames on these links, in milliseconds. */
    public void delay(long ms, Iterable<Link> links) {
        await(() -> {
            links.forEach(link -> delaysMs.put(link, ms));
            return Future.succeededFuture();
        });
    }

    /** Removes all faults and delays. */
    public void heal() {
        await(() -> {
            fates.clear();
            delaysMs.clear();
            relays.stream().toList().forEach(PeerRelay::fateChanged);
            return Future.succeededFuture();
        });
    }

    Fate fate(Link link) {
        return fates.getOrDefault(link, Fate.PASS);
    }

    long delayMs(Link link) {
        return delaysMs.getOrDefault(link, 0L);
    }

    Vertx vertx() {
        return vertx;
    }

    Future<NetSocket> dial(int target) {
        return client.connect(target, "127.0.0.1");
    }

    void ended(PeerRelay relay) {
        relays.remove(relay);
    }

    private void accept(NetSocket socket, int target) {
        PeerRelay relay = new PeerRelay(this, socket, target);
        relays.add(relay);
        relay.start();
    }

    private void await(Supplier<Future<Void>> work) {
        finished(Future.future(promise -> context.runOnContext(v -> work.get().onComplete(promise))));
    }

    private static void finished(Future<Void> work) {
        try {
            work.await(10, TimeUnit.SECONDS);
        } catch (TimeoutException e) {
            throw new IllegalStateException("peer proxy: event loop is blocked", e);
        }
    }

    @Override
    public void close() {
        finished(vertx.close());
    }
}
