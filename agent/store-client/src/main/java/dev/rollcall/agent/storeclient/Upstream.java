package dev.rollcall.agent.storeclient;

import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.Requests;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.registry.platform.heap.HeapShares;
import dev.rollcall.registry.platform.pacing.Crowd;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import dev.rollcall.storage.api.LeaseGrantRequest;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An etcd client with failover between the endpoints of a cluster. It keeps using one endpoint until that fails, refuses
 * requests or hangs. Reads are retried at another endpoint; writes only if they certainly had no effect, so that no write is
 * applied twice. A stream ends with its connection, except for lease renewals ({@link HedgedKeepAlive}). Responses and
 * errors are passed on unchanged.
 *
 * <p>An endpoint that sends nothing is handled in two steps; one that only responds late is kept. After a second it is <em>suspect</em>: new calls use other endpoints,
 * pending reads are hedged, and this process's own watches move. This is harmless if the endpoint is only slow. After {@link
 * ClientOptions#probeTimeoutMs} its connection is closed, which leaves pending writes with an unknown outcome.
 */
public final class Upstream implements Backend {
    private static final Logger LOG = LoggerFactory.getLogger(Upstream.class);

    private static final long MAX_BACKOFF_WAIT_MS = 400;
    /** Far more than the members of a cluster. */
    private static final int MAX_ENDPOINTS = 32;

    /** The streams that this process opens again when they end. */
    private static final Set<EtcdMethod> MOVABLE = Set.of(EtcdMethod.WATCH, EtcdMethod.FOLLOW, EtcdMethod.ADMIT);

    private final Vertx vertx;
    private final ClientOptions options;
    private final Random random;
    private final long heapBytes;
    private final AtomicLong pendingBytes = new AtomicLong();
    /** In seconds, of the leases that this process has asked for; 0 for none. */
    private final AtomicLong shortestOwnTtl = new AtomicLong();

    private final ReceiveMemory memory;
    private final Set<StoreEndpoint> given;
    private final Map<StoreEndpoint, EndpointClient> clients = new ConcurrentHashMap<>();
    private final EndpointSet set;
    private final EndpointProbes probes;
    private final Set<Attempts> reads = ConcurrentHashMap.newKeySet();
    private final Set<OwnWatch> ownWatches = ConcurrentHashMap.newKeySet();
    private final List<Upstream> forks = new CopyOnWriteArrayList<>();
    private final boolean isFork;
    /** Shared with the forks. */
    private final ProbeTimer ticker;
    /** The client that this one was forked from; null from the first call on. */
    private volatile @Nullable Upstream origin;

    private @Nullable ConnectionAdmission admission;
    private volatile boolean patient;

    /** A watch of this process. Its owner reopens it at the next revision when it ends. */
    private record OwnWatch(Context context, ClientStream stream) {}

    /**
     * Creates a client.
     *
     * @param endpoints endpoints of the cluster; the first one to use is chosen at random, to balance clients
     * @param random source of that choice and of the retry jitter
     */
    public Upstream(Vertx vertx, List<StoreEndpoint> endpoints, ClientOptions options, Random random) {
        this(vertx, endpoints, options, random, HeapShares.ofThisProcess().heapBytes());
    }

    /**
     * @param heapBytes memory of the process. The requests in open unary calls of other processes may use an eighth of it;
     *     a larger one is sent if it is the only one
     */
    Upstream(Vertx vertx, List<StoreEndpoint> endpoints, ClientOptions options, Random random, long heapBytes) {
        this(vertx, endpoints, options, random, heapBytes, null);
    }

    private Upstream(
            Vertx vertx,
            Collection<StoreEndpoint> endpoints,
            ClientOptions options,
            Random random,
            long heapBytes,
            @Nullable Upstream origin) {
        if (endpoints.isEmpty()) {
            throw new IllegalArgumentException("no endpoints");
        }
        this.vertx = vertx;
        this.random = random;
        this.heapBytes = heapBytes;
        this.origin = origin;
        this.options = options;
        this.memory = new ReceiveMemory(heapBytes);
        this.given = Set.copyOf(endpoints);
        this.isFork = origin != null;
        Context context = vertx.getOrCreateContext();
        this.ticker = origin == null ? new ProbeTimer(context, this::probeEndpoints) : origin.ticker;
        List<StoreEndpoint> order = new ArrayList<>(given);
        order.sort((a, b) -> a.toString().compareTo(b.toString()));
        Collections.shuffle(order, random);
        this.set = new EndpointSet(random);
        order.forEach(this::add);
        this.probes = new EndpointProbes(set, this::suspect);
        if (origin == null) {
            ticker.start();
        }
    }

    /**
     * Returns a client of the same cluster with its own connections, limits and failover, so that the calls of one cannot delay or
     * fail those of the other. It connects on its first call, to the endpoint that this client uses then. {@link #setMembers}, {@link
     * #disconnect} and {@link #close} apply to both.
     */
    public synchronized Backend fork() {
        Upstream fork = new Upstream(vertx, given, options, random, heapBytes, this);
        if (admission != null) {
            fork.admitBy(admission);
        }
        fork.setMembers(endpoints());
        forks.add(fork);
        return fork;
    }

    /** Makes each new connection pass a check before it is used. Call it before {@link #fork} and the first call. */
    public synchronized void admitBy(ConnectionAdmission check) {
        admission = check;
        clients.values().forEach(client -> client.admitBy(check));
    }

    /**
     * Tells what is known about the cluster. It does not apply to forks.
     *
     * @param endsCalls whether the members themselves end each call that they cannot serve. The calls of this process then wait for a
     *     late response
     */
    public void adaptTo(Crowd crowd, boolean endsCalls) {
        set.adaptTo(crowd);
        patient = endsCalls;
    }

    /** Closes the admitted connections to an endpoint, also those of forks. */
    public void checkAgain(StoreEndpoint endpoint) {
        EndpointClient client = clients.get(endpoint);
        if (client != null) {
            client.checkAgain();
        }
        forks.forEach(fork -> fork.checkAgain(endpoint));
    }

    /** Like {@link #to}, but unary calls need no admission. */
    public Backend unchecked(StoreEndpoint endpoint) {
        return client(endpoint).unchecked();
    }

    /** Closes the connection to an endpoint if it is neither preferred nor in use. */
    public void release(StoreEndpoint endpoint) {
        EndpointClient client = clients.get(endpoint);
        if (client != null && client != set.current() && !client.isBusy()) {
            client.disconnect();
        }
    }

    private void activate() {
        Upstream from = origin;
        if (from != null) {
            set.prefer(from.currentEndpoint());
            origin = null;
        }
    }

    /**
     * Adds the members of the cluster to the endpoints given at creation, and removes those that are no longer members, for
     * example because they have got other addresses. An endpoint with open calls stays until a later update. Thread-safe.
     *
     * @param members client addresses of all members; ignored if there are none
     */
    public synchronized void setMembers(Collection<StoreEndpoint> members) {
        if (set.isClosed() || members.isEmpty()) {
            return;
        }
        forks.forEach(fork -> fork.setMembers(members));
        for (EndpointClient client : List.copyOf(clients.values())) {
            StoreEndpoint endpoint = client.endpoint();
            if (!given.contains(endpoint) && members.stream().noneMatch(endpoint::isSameAs) && !client.isBusy()) {
                set.remove(client);
                clients.remove(endpoint);
                client.close();
            }
        }
        for (StoreEndpoint member : members) {
            if (clients.size() < MAX_ENDPOINTS && clients.keySet().stream().noneMatch(member::isSameAs)) {
                add(member);
            }
        }
    }

    private void add(StoreEndpoint endpoint) {
        EndpointClient client = new EndpointClient(vertx, endpoint, options, memory, ticker::checkWithin);
        if (admission != null) {
            client.admitBy(admission);
        }
        clients.put(endpoint, client);
        set.add(client);
    }

    private EndpointClient client(StoreEndpoint endpoint) {
        EndpointClient client = clients.get(endpoint);
        if (client == null) {
            throw new IllegalArgumentException("not an endpoint of this cluster: " + endpoint);
        }
        return client;
    }

    /** The preferred endpoint. */
    public StoreEndpoint currentEndpoint() {
        return set.current().endpoint();
    }

    /** The local IP address of the current connection, at which other hosts can reach this one; null if there is none. */
    public @Nullable String localAddress() {
        return set.current().localAddress();
    }

    /**
     * Milliseconds since the data of the current member was last known to have all acknowledged writes, rounded up. Fails
     * without a connection, for a member without data, and for an etcd server.
     */
    public Future<Long> dataAgeMs() {
        return set.current().dataAgeMs();
    }

    /** Closes the current connection, which fails all calls and streams on it. The next call reconnects. */
    public void disconnect() {
        set.current().disconnect();
        forks.forEach(Upstream::disconnect);
    }

    /** All known endpoints. */
    public List<StoreEndpoint> endpoints() {
        return List.copyOf(clients.keySet());
    }

    /**
     * Returns a client for one endpoint, without failover.
     *
     * @throws IllegalArgumentException if it is not one of {@link #endpoints}
     */
    public Backend to(StoreEndpoint endpoint) {
        return client(endpoint);
    }

    /** Whether a program accepted the last connection to an endpoint, but did not speak HTTP/2. */
    public boolean failedHandshake(StoreEndpoint endpoint) {
        return client(endpoint).failedHandshake();
    }

    /** Closes all connections. */
    public synchronized Future<Void> close() {
        set.markClosed();
        if (!isFork) {
            ticker.close();
        }
        List<Future<Void>> closing = new ArrayList<>();
        clients.values().forEach(client -> closing.add(client.close()));
        forks.forEach(fork -> closing.add(fork.close()));
        return Future.join(closing).mapEmpty();
    }

    @Override
    public Future<byte[]> unary(EtcdMethod method, byte[] request, CallContext context) {
        activate();
        if (method == EtcdMethod.LEASE_GRANT && context.isInternal()) {
            long ttl = Requests.parse(LeaseGrantRequest.parser(), request).getTTL();
            shortestOwnTtl.updateAndGet(known -> known == 0 ? ttl : Math.min(known, ttl));
        }
        long pending = pendingBytes.addAndGet(request.length);
        if (pending > heapBytes / 8 && pending > request.length && !context.isInternal()) {
            pendingBytes.addAndGet(-request.length);
            return Future.failedFuture(EtcdError.TOO_MANY_REQUESTS.exception());
        }
        return new Attempts(method, request, context)
                .begin()
                .onComplete(done -> pendingBytes.addAndGet(-request.length));
    }

    @Override
    public StreamCall open(EtcdMethod method, CallContext context, StreamSink sink) {
        activate();
        if ((method == EtcdMethod.LEASE_KEEP_ALIVE || method == EtcdMethod.KEEP_LEASES) && set.size() > 1) {
            return new HedgedKeepAlive(
                    vertx,
                    method,
                    set,
                    (round, lane) -> open(method, context, round, lane),
                    sink,
                    context.isInternal() ? shortestOwnTtl.get() : 0);
        }
        ClientStream stream = open(method, context, set.new Round(), sink);
        if (MOVABLE.contains(method) && context.isInternal()) {
            ownWatches.removeIf(watch -> watch.stream().isEnded());
            ownWatches.add(new OwnWatch(vertx.getOrCreateContext(), stream));
        }
        return stream;
    }

    private ClientStream open(EtcdMethod method, CallContext context, EndpointSet.Round round, StreamSink sink) {
        ClientStream stream = new ClientStream(sink, set::skip);
        afterBackoff(round, () -> stream.begin(open(method, context, round)));
        return stream;
    }

    /** Delays a call if all endpoints are in backoff and the backoff ends soon. */
    private void afterBackoff(EndpointSet.Round round, Runnable call) {
        long waitMs = round.retryDelayMs();
        if (waitMs > 0 && waitMs <= MAX_BACKOFF_WAIT_MS) {
            vertx.setTimer(waitMs, id -> call.run());
        } else {
            call.run();
        }
    }

    private Future<GrpcCall> open(EtcdMethod method, CallContext context, EndpointSet.Round round) {
        EndpointClient client = round.next();
        if (client == null) {
            return Future.failedFuture(unreachable());
        }
        return client.request(method, context).transform((request, cause) -> {
            if (cause == null) {
                set.markAvailable(client);
                return Future.succeededFuture(request);
            }
            if (cause instanceof UnsentException unsent) {
                if (unsent.overloaded) {
                    return Future.failedFuture(EtcdError.TOO_MANY_REQUESTS.exception());
                }
                set.markUnavailable(client, unsent.reason());
                return open(method, context, round);
            }
            return Future.failedFuture(cause);
        });
    }

    private EtcdException unreachable() {
        return new EtcdException(GrpcStatus.UNAVAILABLE, "rollcall: no endpoint available: " + set.describe());
    }

    /** Probes the endpoints that are silent. Returns the milliseconds until the next one may be. */
    private long probeEndpoints() {
        long nextMs = options.idleProbeAfterMs();
        if (origin != null) {
            return nextMs; // a probe would connect
        }
        for (Upstream fork : forks) {
            nextMs = Math.min(nextMs, fork.probeEndpoints());
        }
        EndpointClient current = set.current();
        for (EndpointClient client : clients.values()) {
            if (client == current || client.isBusy()) {
                long leftMs = probes.msUntilDue(client);
                nextMs = Math.min(nextMs, leftMs);
                if (leftMs <= 0) {
                    probes.probe(client);
                }
            }
        }
        return nextMs;
    }

    /** Moves idempotent calls and own watches to other endpoints. */
    private void suspect(EndpointClient unresponsive) {
        if (set.isClosed() || set.size() == 1) {
            return;
        }
        LOG.debug("endpoint {} is unresponsive, moving calls to other endpoints", unresponsive.endpoint());
        set.skip(unresponsive);
        reads.forEach(read -> read.context.runOnContext(v -> read.hedge(unresponsive)));
        ownWatches.forEach(
                watch -> watch.context().runOnContext(v -> watch.stream().abandon(unresponsive)));
    }

    /** One unary call with its attempts at several endpoints. */
    private final class Attempts {
        private final EtcdMethod method;
        private final byte[] message;
        private final CallContext call;
        private final long deadlineNanos;
        private final EndpointSet.Round round = set.new Round();
        private final Promise<byte[]> outcome = Promise.promise();
        private final Context context = vertx.getOrCreateContext();
        private @Nullable EtcdException lastError;
        /** Attempts without a response. */
        private final List<UnaryCall> inFlight = new ArrayList<>(1);

        Attempts(EtcdMethod method, byte[] message, CallContext call) {
            this.method = method;
            this.message = message;
            this.call = call;
            long timeoutMs = options.timeoutMs(method, call);
            if (patient && call.isInternal() && call.timeoutMs() == 0) {
                timeoutMs = Math.max(timeoutMs, Crowd.CATCH_UP_TIMEOUT_MS);
            }
            this.deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs);
        }

        Future<byte[]> begin() {
            if (method.kind() == EtcdMethod.Kind.READ && set.size() > 1) {
                reads.add(this);
                outcome.future().onComplete(done -> reads.remove(this));
            }
            call.cancellation().onEnd(this::cancel);
            afterBackoff(round, this::next);
            return outcome.future();
        }

        /** The client no longer waits. Otherwise unread responses would use up the memory for others. */
        private void cancel() {
            if (outcome.tryFail(EtcdError.CANCELED.exception())) {
                inFlight.forEach(UnaryCall::abandon);
            }
        }

        /** Starts another attempt if the last one uses this endpoint. */
        private void hedge(EndpointClient unresponsive) {
            if (round.last() == unresponsive) {
                next();
            }
        }

        private void next() {
            if (outcome.future().isComplete()) {
                return;
            }
            long leftNanos = deadlineNanos - System.nanoTime();
            // Rounded up, because an attempt that times out before the deadline counts against its endpoint.
            long leftMs = leftNanos > 0 ? TimeUnit.NANOSECONDS.toMillis(leftNanos - 1) + 1 : 0;
            EndpointClient client = leftMs > 0 ? round.next() : null;
            if (client != null) {
                attempt(client, leftMs);
            } else if (inFlight.isEmpty()) {
                outcome.fail(lastError != null ? lastError : leftMs > 0 ? unreachable() : deadlineExceeded());
            }
        }

        private void attempt(EndpointClient client, long timeoutMs) {
            UnaryCall attempt = new UnaryCall(client, call);
            inFlight.add(attempt);
            attempt.begin(client.request(method, call), message, timeoutMs).onComplete(response -> {
                inFlight.remove(attempt);
                if (response.succeeded()) {
                    set.markAvailable(client);
                    outcome.tryComplete(response.result());
                } else {
                    handleFailure(client, response.cause());
                }
            });
        }

        private void handleFailure(EndpointClient client, Throwable cause) {
            if (call.timeoutMs() > 0 && System.nanoTime() - deadlineNanos >= 0) {
                // It may have been too short, so it says nothing about the endpoint.
                outcome.tryFail(cause instanceof UnsentException ? deadlineExceeded() : cause);
            } else if (cause instanceof UnsentException unsent) {
                if (unsent.overloaded) {
                    lastError = EtcdError.TOO_MANY_REQUESTS.exception();
                } else {
                    set.markUnavailable(client, unsent.reason());
                }
                next();
            } else if (cause instanceof EtcdException error && isRetriable(error)) {
                set.skip(client);
                lastError = error;
                if (method.kind() == EtcdMethod.Kind.READ || isRefusal(error)) {
                    next();
                } else {
                    outcome.tryFail(error);
                }
            } else {
                if (cause instanceof EtcdException) {
                    set.markAvailable(client);
                }
                outcome.tryFail(cause);
            }
        }

        private static EtcdException deadlineExceeded() {
            return new EtcdException(GrpcStatus.DEADLINE_EXCEEDED, "context deadline exceeded");
        }

        private boolean isRetriable(EtcdException error) {
            return error.code() == GrpcStatus.UNAVAILABLE || isRefusal(error);
        }

        /** A learner rejects a request before executing it, so that even a write can be retried. */
        private boolean isRefusal(EtcdException error) {
            return EtcdError.NOT_SUPPORTED_FOR_LEARNER.matches(error);
        }
    }
}
