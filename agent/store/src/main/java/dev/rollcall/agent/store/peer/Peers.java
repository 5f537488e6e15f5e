package dev.rollcall.agent.store.peer;

import dev.rollcall.agent.store.peer.message.FrameType;
import dev.rollcall.agent.store.peer.message.StreamKind;
import dev.rollcall.agent.transport.net.HostResolver;
import dev.rollcall.agent.transport.net.ListenerSet;
import dev.rollcall.agent.transport.tls.FullHandshakes;
import dev.rollcall.agent.transport.tls.TlsCredentials;
import dev.rollcall.registry.platform.settings.HttpUrl;
import dev.rollcall.storage.apply.CommandKind;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetClientOptions;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetServerOptions;
import io.vertx.core.net.NetSocket;
import java.nio.channels.ClosedChannelException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The connections between this member and all others. Each member connects to every other one. It sends only on
 * connections that it opened and only reads from those it accepted. {@link #send} and {@link #call} may be called from
 * any thread.
 */
public final class Peers implements PeerCalls, PeerTransport {
    private static final Logger log = LoggerFactory.getLogger(Peers.class);
    private static final int KEEPALIVE_SECONDS = 15;
    private static final int KEEPALIVE_PROBES = 9;
    private static final long CONSENSUS_QUEUE_BYTES = 32L << 20;
    static final long CALLS_QUEUE_BYTES = 16L << 20;
    /** Twice the data in flight to one follower. */
    private static final long SNAPSHOTS_QUEUE_BYTES = 2L << 20;
    /** Limit of connections back to members that are not in the member list yet. */
    private static final int MAX_UNLISTED = 16;
    /**
     * Limit of accepted connections without a completed handshake. Above it the oldest is closed; a member sends its
     * handshake at once.
     */
    static final int MAX_HANDSHAKING = 64;

    private static final int MAX_LOGGED_REFUSALS = 16;

    /** Limit of a frame before the handshake is complete. */
    static final int HANDSHAKE_FRAME_BYTES = 64 << 10;
    /**
     * Delay before the connections of a removed member are closed. In this time it learns of its removal and, as
     * leader, transfers leadership.
     */
    private static final long REMOVED_LINGER_MS = 1_000;

    public static final long HANDSHAKE_TIMEOUT_MS = 3_000;
    /** Time limit of an accepted connection with TLS for both handshakes, as in etcd. */
    private static final long TLS_HANDSHAKE_TIMEOUT_MS = 10_000;
    /** Interval at which the URLs of members with outdated entries in the member list are forwarded. */
    private static final long FORWARD_MS = 1_000;

    /** Time in which the last frames of a replaced connection arrive. */
    private static final long REPLACED_NANOS = TimeUnit.SECONDS.toNanos(2);
    /** A process without a leader sends messages more often. */
    private static final long COPY_SILENCE_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final long forwardTimer;
    private final long handshakeTimeoutMs;
    private final PeerTls tls;
    private final Vertx vertx;
    private final Context context;
    private final PeerEvents events;
    private final PeerHandshake handshake;
    private final LocalMembers local;
    private final long self;
    private final long clusterId;
    private final HostResolver resolver;
    private final PeerLink.Parts linkParts;
    private final Map<Long, Links> links = new ConcurrentHashMap<>();
    private final ListenerSet<HttpUrl> servers = new ListenerSet<>(this::open);
    /** Peer URLs from the last handshake of each member. */
    private final Map<Long, List<HttpUrl>> handshakeUrls = new ConcurrentHashMap<>();

    /** The highest code of the commands that each member can apply, from its last handshake. */
    private final Map<Long, Integer> commands = new ConcurrentHashMap<>();

    /** Reasons that were logged since the last accepted handshake. */
    private final Set<String> loggedRefusals = ConcurrentHashMap.newKeySet();

    private final Set<Inbound> accepted = ConcurrentHashMap.newKeySet();
    /** Accepted connections without a completed handshake, oldest first. Used on {@link #context} only. */
    private final Deque<Inbound> handshaking = new ArrayDeque<>();

    private volatile boolean closed;

    /**
     * The three streams to one peer.
     *
     * @param unlisted whether the peer is not in the member list but has sent a handshake
     */
    private record Links(
            List<HttpUrl> urls,
            boolean unlisted,
            PeerLink consensus,
            PeerLink calls,
            PeerLink snapshots,
            LongAdder receivedBytes,
            LongAdder receivedFailures) {
        PeerTraffic traffic() {
            long sentBytes = consensus.sentBytes() + calls.sentBytes() + snapshots.sentBytes();
            long sentFailures = consensus.sentFailures() + calls.sentFailures() + snapshots.sentFailures();
            return new PeerTraffic(
                    consensus.isUp(),
                    consensus.disconnects(),
                    sentBytes,
                    receivedBytes.sum(),
                    sentFailures,
                    receivedFailures.sum());
        }

        void forEach(Consumer<PeerLink> action) {
            List.of(consensus, calls, snapshots).forEach(action);
        }

        void close() {
            forEach(PeerLink::close);
        }
    }

    /** @param handshakeTimeoutMs time limit for the handshake of an accepted connection */
    public Peers(
            Vertx vertx,
            PeerIdentity identity,
            PeerTls tls,
            LocalMembers members,
            PeerEvents events,
            long handshakeTimeoutMs) {
        this.tls = tls;
        this.handshakeTimeoutMs = handshakeTimeoutMs;
        this.vertx = vertx;
        this.context = vertx.getOrCreateContext();
        this.events = events;
        this.self = identity.memberId();
        this.clusterId = identity.clusterId();
        this.local = members;
        this.handshake = new PeerHandshake(vertx, identity, members);
        NetClientOptions options = new NetClientOptions().setConnectTimeout(1_000);
        options.setTcpNoDelay(true).setTcpUserTimeout(5_000).setSslEngineOptions(new FullHandshakes());
        this.resolver = HostResolver.ofMembers(vertx);
        this.linkParts =
                new PeerLink.Parts(vertx, context, vertx.createNetClient(options), tls, resolver, handshake, events);
        this.forwardTimer = vertx.setPeriodic(FORWARD_MS, id -> forwardLocations());
    }

    /**
     * Listens for peers at these URLs and no others. Any thread.
     *
     * @return fails with a message that contains the URL if its port is in use
     */
    public Future<Void> listen(List<HttpUrl> urls) {
        // A port that is open at all addresses cannot be bound again.
        Map<Integer, HttpUrl> wildcards = new HashMap<>();
        urls.stream().filter(HttpUrl::wildcard).forEach(url -> wildcards.putIfAbsent(url.port(), url));
        return servers.update(urls.stream()
                .map(url -> wildcards.getOrDefault(url.port(), url))
                .toList());
    }

    /**
     * TCP keepalive detects lost connections that send nothing. The intervals are those that Go, and therefore etcd, sets for
     * every connection; with the system's defaults detection takes more than two hours.
     */
    private static NetServerOptions serverOptions() {
        NetServerOptions options = new NetServerOptions();
        options.setTcpNoDelay(true)
                .setTcpKeepAlive(true)
                .setTcpKeepAliveIdleSeconds(KEEPALIVE_SECONDS)
                .setTcpKeepAliveIntervalSeconds(KEEPALIVE_SECONDS)
                .setTcpKeepAliveCount(KEEPALIVE_PROBES)
                .setSslEngineOptions(new FullHandshakes());
        return options;
    }

    private Future<ListenerSet.Open> open(HttpUrl url) {
        String refusal = tls.refusal(url);
        if (refusal != null) {
            return Future.failedFuture(new IllegalStateException("peer URL " + refusal));
        }
        if (tls.isUnused(url)) {
            log.warn(
                    "peer URL {} is not encrypted and accepts members without a certificate: when all members have one,"
                            + " change it to https with 'rollcall member update' and restart this member",
                    url);
        }
        NetServer server = vertx.createNetServer(serverOptions()).connectHandler(socket -> accept(socket, url.tls()));
        Promise<NetServer> promise = Promise.promise();
        context.runOnContext(v -> server.listen(url.port(), url.host()).onComplete(promise));
        return promise.future()
                .<ListenerSet.Open>map(listening -> listening::close)
                .recover(e -> {
                    server.close();
                    return Future.failedFuture(new IllegalStateException(
                            "cannot listen for peers at " + url + ": " + e.getMessage()
                                    + "; choose another --listen-peer-urls",
                            e));
                });
    }

    /** Closes all connections that this member has opened, and connects again at once. Any thread. */
    public void redial() {
        links.values().forEach(peer -> peer.forEach(PeerLink::redial));
    }

    /**
     * Applies a new member list: connects to new members, reconnects to those with new URLs, and disconnects removed
     * ones.
     */
    public synchronized void members(Map<Long, List<HttpUrl>> urlsOf) {
        Map<Long, List<HttpUrl>> others = new HashMap<>(urlsOf);
        others.remove(self);
        List.copyOf(links.keySet()).stream().filter(local::wasRemoved).forEach(this::disconnectRemoved);
        links.entrySet().removeIf(old -> {
            List<HttpUrl> urls = others.get(old.getKey());
            boolean stays = urls == null
                    ? old.getValue().unlisted() || local.wasRemoved(old.getKey())
                    : old.getValue().urls().equals(urls);
            if (!stays) {
                old.getValue().close();
            }
            return !stays;
        });
        others.forEach((id, urls) -> links.computeIfAbsent(id, peer -> dial(peer, urls, false)));
    }

    private void disconnectRemoved(long peer) {
        vertx.setTimer(REMOVED_LINGER_MS, id -> {
            Links gone = links.remove(peer);
            if (gone != null) {
                gone.close();
            }
            accepted.stream().filter(inbound -> inbound.from == peer).forEach(Inbound::close);
        });
    }

    /**
     * Connects back to a member that is not in the member list yet: it may be the leader that will send the current
     * list.
     */
    private synchronized void connectBack(HandshakeMessage message) {
        Links known = links.get(message.from());
        if (known != null) {
            handshakeUrls.put(message.from(), message.urls());
            known.forEach(link -> link.setReportedUrls(message.urls()));
            return;
        }
        long unlistedCount = links.values().stream().filter(Links::unlisted).count();
        if (!closed && !message.urls().isEmpty() && unlistedCount < MAX_UNLISTED) {
            links.computeIfAbsent(message.from(), peer -> dial(peer, message.urls(), true));
        }
    }

    private void forwardLocations() {
        handshakeUrls.keySet().retainAll(links.keySet());
        handshakeUrls.forEach((member, urls) -> {
            Links of = links.get(member);
            if (of != null && !of.urls().containsAll(urls)) {
                byte[] location = new PeerLocation(member, urls).encode();
                links.keySet().stream()
                        .filter(peer -> !peer.equals(member))
                        .forEach(peer -> call(peer, FrameType.PEER_LOCATION, location));
            }
        });
    }

    /**
     * Handles the URLs of a peer. Ignored while this member is connected to that peer, because its own handshake is
     * newer.
     *
     * @return whether the payload is valid
     */
    private boolean locationReceived(Buffer payload) {
        try {
            PeerLocation of = PeerLocation.decode(payload);
            Links member = links.get(of.member());
            if (member != null && !member.consensus().isUp()) {
                member.forEach(link -> link.setReportedUrls(of.urls()));
            }
            return true;
        } catch (IllegalArgumentException e) {
            log.warn("dropped an invalid peer location: {}", e.getMessage());
            return false;
        }
    }

    private Links dial(long peer, List<HttpUrl> urls, boolean unlisted) {
        PeerLink consensus = new PeerLink(linkParts, peer, StreamKind.CONSENSUS, urls, CONSENSUS_QUEUE_BYTES);
        PeerLink calls = new PeerLink(linkParts, peer, StreamKind.CALLS, urls, CALLS_QUEUE_BYTES);
        PeerLink snapshots = new PeerLink(linkParts, peer, StreamKind.SNAPSHOTS, urls, SNAPSHOTS_QUEUE_BYTES);
        Links dialed = new Links(urls, unlisted, consensus, calls, snapshots, new LongAdder(), new LongAdder());
        dialed.forEach(PeerLink::start);
        return dialed;
    }

    @Override
    public void send(long to, byte[] message, boolean urgent) {
        Links peer = links.get(to);
        if (peer != null) {
            peer.consensus().send(FrameType.RAFT, message, urgent);
        }
    }

    @Override
    public void sendSnapshot(long to, byte[] message) {
        Links peer = links.get(to);
        if (peer != null) {
            peer.snapshots().send(FrameType.RAFT, message, false);
        }
    }

    @Override
    public boolean call(long to, FrameType type, byte[] payload) {
        Links peer = links.get(to);
        return peer != null && peer.calls().send(type, payload, false);
    }

    /** Traffic by peer. Any thread. */
    public Map<Long, PeerTraffic> traffic() {
        Map<Long, PeerTraffic> traffic = new HashMap<>();
        links.forEach((peer, to) -> traffic.put(peer, to.traffic()));
        return traffic;
    }

    /** Number of peers with a connected consensus stream. */
    public int active() {
        return (int) links.values().stream().filter(l -> l.consensus().isUp()).count();
    }

    /**
     * Whether the consensus stream to this peer has been connected for this long; with 0, whether it is connected now.
     * Any thread.
     */
    public boolean isConnectedFor(long peer, long nanos) {
        Links to = links.get(peer);
        return to != null && to.consensus().isUpFor(nanos);
    }

    /**
     * Unreachable peers, and peers that are connected but silent, for example because the process is suspended. Any
     * thread.
     *
     * @param silenceNanos time without a message after which a peer counts as silent
     * @return the reason by peer
     */
    public Map<Long, String> missing(long silenceNanos) {
        Map<Long, String> missing = new HashMap<>();
        links.forEach((peer, to) -> {
            String reason = to.consensus().downReason();
            if (reason == null && to.consensus().isUpFor(silenceNanos) && !heardWithin(peer, silenceNanos)) {
                reason = "connected but silent: its process is suspended or overloaded";
            }
            if (reason != null && !to.unlisted()) {
                missing.put(peer, reason);
            }
            if (runsTwice(peer)) {
                missing.put(
                        peer,
                        "two processes run as this member, because its data directory was copied: stop one of them, and start it"
                                + " with an empty directory. Until then, acknowledged writes can be lost");
            }
        });
        return missing;
    }

    /** A process has one connection for each stream. If the previous one is still in use too, it belongs to another process. */
    private boolean runsTwice(long peer) {
        long now = System.nanoTime();
        List<Inbound> used = accepted.stream()
                .filter(inbound -> inbound.from == peer
                        && inbound.stream == StreamKind.CONSENSUS.code()
                        && now - inbound.heardNanos < COPY_SILENCE_NANOS)
                .toList();
        return used.stream()
                .anyMatch(newer -> used.stream()
                        .anyMatch(older -> older.acceptedNanos - newer.acceptedNanos < 0
                                && older.heardNanos - newer.acceptedNanos > REPLACED_NANOS));
    }

    private boolean heardWithin(long peer, long nanos) {
        long now = System.nanoTime();
        return accepted.stream().anyMatch(inbound -> inbound.from == peer && now - inbound.heardNanos < nanos);
    }

    private void accept(NetSocket socket, boolean encrypted) {
        Inbound inbound = new Inbound(socket);
        accepted.add(inbound);
        handshaking.add(inbound);
        inbound.start(encrypted);
        if (closed) {
            // The server is still closing. A peer that is accepted now would lose its connection twice.
            inbound.close();
        }
        if (handshaking.size() > MAX_HANDSHAKING) {
            handshaking.remove().close();
        }
    }

    /** Whether a member has said that it can apply a command. */
    public boolean understands(long member, CommandKind kind) {
        return commands.getOrDefault(member, 0) >= kind.code();
    }

    /** An accepted connection: handshake first, then read-only. */
    private final class Inbound {
        private final NetSocket socket;
        private volatile long from;
        private volatile int stream;
        private volatile long acceptedNanos = System.nanoTime();
        private volatile long heardNanos = acceptedNanos;
        private Runnable forget = () -> {};

        Inbound(NetSocket socket) {
            this.socket = socket;
        }

        void start(boolean encrypted) {
            long timer = vertx.setTimer(encrypted ? TLS_HANDSHAKE_TIMEOUT_MS : handshakeTimeoutMs, id -> {
                if (from == 0) {
                    socket.close();
                }
            });
            socket.closeHandler(v -> {
                forget.run();
                vertx.cancelTimer(timer);
                accepted.remove(this);
                handshaking.remove(this);
            });
            socket.exceptionHandler(e ->
                    log.debug("peer connection from {}: {}", socket.remoteAddress(), TlsCredentials.failureReason(e)));
            if (encrypted) {
                socket.pause();
                tls.accept(vertx, socket, PeerKind.protocols(clusterId, local.isFounding()))
                        .onSuccess(v -> forget = tls.closeWhenRevoked(socket))
                        .onComplete(v -> read(), this::unverified);
            } else {
                read();
            }
        }

        private void read() {
            socket.handler(new Frames(this::frame, this::invalidData, this::maxPayloadBytes));
            socket.resume();
        }

        private void unverified(Throwable cause) {
            if (!(cause instanceof ClosedChannelException)) { // the end of a TCP health check
                logRefusal(TlsCredentials.failureReason(cause));
            }
            socket.close();
        }

        private void invalidData(String what) {
            log.warn("peer connection from {}: {}; closed", socket.remoteAddress(), what);
            countFailure(links.get(from));
            socket.close();
        }

        private static void countFailure(@Nullable Links sender) {
            if (sender != null) {
                sender.receivedFailures().increment();
            }
        }

        private int maxPayloadBytes() {
            return from == 0 ? HANDSHAKE_FRAME_BYTES : Frames.MAX_PAYLOAD_BYTES;
        }

        private void frame(FrameType type, Buffer payload) {
            if (from == 0) {
                handshakeReceived(type, payload);
                return;
            }
            Links known = links.get(from);
            if (known != null) {
                known.receivedBytes().add(payload.length());
            }
            if (type == FrameType.HANDSHAKE) {
                respondToProbe();
                return;
            }
            boolean decoded;
            if (type == FrameType.RAFT) {
                heardNanos = System.nanoTime();
                decoded = events.consensus(from, payload);
            } else if (type == FrameType.PEER_LOCATION) {
                decoded = locationReceived(payload);
            } else {
                decoded = events.call(from, type, payload);
            }
            if (!decoded) {
                countFailure(known);
            }
        }

        private void respondToProbe() {
            if (!socket.writeQueueFull()) {
                socket.write(Frames.of(FrameType.ACCEPTED, new byte[0]));
            }
        }

        private void handshakeReceived(FrameType type, Buffer payload) {
            if (ClusterInfoRequest.isRequest(type, payload)) {
                sendClusterInfo();
                return;
            }
            HandshakeMessage message;
            try {
                message = HandshakeMessage.decode(type == FrameType.HANDSHAKE ? payload : Buffer.buffer());
            } catch (IllegalArgumentException e) {
                refuse(Refusal.retryable(String.valueOf(e.getMessage())));
                return;
            }
            // The other side sends nothing before it has the response, so no frame arrives during this check.
            handshake.check(message).onSuccess(refusal -> {
                if (refusal != null) {
                    refuse(refusal);
                } else {
                    acceptedNanos = System.nanoTime();
                    stream = message.stream();
                    from = message.from();
                    commands.put(from, message.commands());
                    loggedRefusals.clear();
                    handshaking.remove(this);
                    HandshakeMessage response = handshake.message(from, message.stream());
                    socket.write(Frames.of(FrameType.ACCEPTED, response.encode()));
                    connectBack(message);
                }
            });
        }

        /** Sends the description of the cluster to a joining process, then closes the connection. */
        private void sendClusterInfo() {
            socket.pause();
            local.clusterInfo()
                    .onSuccess(clusterInfo -> socket.write(Frames.of(FrameType.CLUSTER_INFO, clusterInfo.encode()))
                            .onComplete(v -> socket.close()))
                    .onFailure(e -> refuse(Refusal.retryable(String.valueOf(e.getMessage()))));
        }

        private void refuse(Refusal refusal) {
            logRefusal(refusal.why());
            socket.write(Frames.of(FrameType.REFUSED, refusal.encode())).onComplete(v -> socket.close());
        }

        /** The other side retries about twice a second, so each reason is logged once. */
        private void logRefusal(String why) {
            if (loggedRefusals.size() < MAX_LOGGED_REFUSALS && loggedRefusals.add(why)) {
                log.warn("rejected connection on peer endpoint from {}: {}", socket.remoteAddress(), why);
            }
        }

        void close() {
            socket.close();
        }
    }

    /** Closes every connection and stops listening. */
    public synchronized Future<Void> close() {
        closed = true;
        vertx.cancelTimer(forwardTimer);
        links.values().forEach(Links::close);
        links.clear();
        accepted.forEach(Inbound::close);
        resolver.close();
        return servers.close();
    }
}
