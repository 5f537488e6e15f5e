package dev.rollcall.agent.storeclient;

import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.registry.platform.heap.HeapShares;
import dev.rollcall.registry.platform.loop.RunningTimeTimer;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.net.SocketAddress;
import io.vertx.grpc.client.InvalidStatusException;
import io.vertx.grpc.common.GrpcMessageDecoder;
import io.vertx.grpc.common.GrpcMessageEncoder;
import io.vertx.grpc.common.ServiceMethod;
import io.vertx.grpc.common.ServiceName;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * An etcd client for one endpoint, over one HTTP/2 connection. It connects on the first call and reconnects after a loss. It
 * never retries: a call fails as soon as its outcome is known, or at its deadline. Thread-safe; each call completes on the
 * caller's event loop.
 */
public final class EndpointClient implements Backend {
    private static final ServiceMethod<Buffer, Buffer> HEALTH = ServiceMethod.client(
            ServiceName.create("grpc.health.v1.Health"),
            "Check",
            GrpcMessageEncoder.IDENTITY,
            GrpcMessageDecoder.IDENTITY);
    private static final Buffer WHOLE_SERVER = Buffer.buffer();
    private static final Buffer SERVING = Buffer.buffer(new byte[] {0x08, 1});

    /** In a second; half of what a member accepts. */
    private static final int MAX_CANCELLATIONS = 5_000;

    /** Agents that start together queue for their first handshakes, and another attempt would add to that queue. */
    private static final long HANDSHAKE_PATIENCE_MS = 2_000;

    final Vertx vertx;
    final ClientOptions options;
    final ReceiveMemory memory;
    final RoundTrip roundTrip;
    private final StoreEndpoint endpoint;
    private final EndpointConnector connector;
    private final LongConsumer onAwait;
    private final AtomicInteger pendingCalls = new AtomicInteger();
    private final AtomicInteger streams = new AtomicInteger();
    private volatile boolean failedHandshake;
    private volatile @Nullable ConnectionGate gate;
    private volatile long lastResponseNanos = System.nanoTime();
    private volatile long awaitedNanos = lastResponseNanos;
    private volatile boolean streamResponseExpected;
    private volatile long probeAfterMs;
    private long cancellationsSecond;
    private int cancellations;

    /** Creates a client that connects on its first call. */
    public EndpointClient(Vertx vertx, StoreEndpoint endpoint, ClientOptions options) {
        this(
                vertx,
                endpoint,
                options,
                new ReceiveMemory(HeapShares.ofThisProcess().heapBytes()),
                ms -> {});
    }

    /**
     * @param memory for the responses of all endpoints
     * @param onAwait receives {@link #msUntilSilent} when a response becomes due
     */
    EndpointClient(
            Vertx vertx, StoreEndpoint endpoint, ClientOptions options, ReceiveMemory memory, LongConsumer onAwait) {
        this.onAwait = onAwait;
        this.roundTrip =
                new RoundTrip(System::nanoTime, endpoint.tls() && options.forwarding() ? HANDSHAKE_PATIENCE_MS : 0);
        this.vertx = vertx;
        this.endpoint = endpoint;
        this.options = options;
        this.memory = memory;
        this.probeAfterMs = options.probeAfterMs();
        this.connector = new EndpointConnector(vertx, endpoint, options, memory.windowBytes());
    }

    /** The endpoint of this client. */
    public StoreEndpoint endpoint() {
        return endpoint;
    }

    /** The local IP address of the connection; null if there is none. */
    public @Nullable String localAddress() {
        HttpConnection connection = connector.current();
        SocketAddress address = connection == null ? null : connection.localAddress();
        return address == null ? null : address.hostAddress();
    }

    /** See {@link Upstream#dataAgeMs}. */
    Future<Long> dataAgeMs() {
        SocketAddress address = connector.remoteAddress();
        return address == null
                ? Future.failedFuture("no connection to " + endpoint)
                : MemberDataAge.query(vertx, endpoint, address, options);
    }

    @Override
    public Future<byte[]> unary(EtcdMethod method, byte[] request, CallContext context) {
        return unary(request(method, context), request, context);
    }

    private Future<byte[]> unary(Future<GrpcCall> call, byte[] request, CallContext context) {
        long timeoutMs = context.timeoutMs() > 0 ? context.timeoutMs() : options.callTimeoutMs();
        return new UnaryCall(this, context).begin(call, request, timeoutMs).recover(this::withEndpoint);
    }

    @Override
    public StreamCall open(EtcdMethod method, CallContext context, StreamSink sink) {
        ClientStream stream = new ClientStream(sink, client -> {});
        stream.begin(request(method, context).recover(this::withEndpoint));
        return stream;
    }

    /** Checks the endpoint's health, connecting if necessary. Fails if it is not serving, or sends nothing at all in time. */
    public Future<Void> probe() {
        return probe(0);
    }

    /** @param patienceMs is added to the time limit */
    Future<Void> probe(long patienceMs) {
        long askedNanos = System.nanoTime();
        addPendingCalls(1);
        Promise<Void> outcome = Promise.promise();
        SilenceTimer timer = new SilenceTimer(
                this, options.probeTimeoutMs() + patienceMs, () -> outcome.tryFail(EtcdError.TIMEOUT.exception()));
        withConnectTimeout(connector.health(HEALTH), request -> request.end(WHOLE_SERVER))
                .compose(request -> {
                    outcome.future().onFailure(cause -> request.cancel());
                    return request.send(WHOLE_SERVER);
                })
                .compose(response -> response.last())
                .transform((status, cause) -> {
                    // An UNIMPLEMENTED status also proves that the endpoint is alive.
                    boolean alive = cause instanceof InvalidStatusException error
                            && error.actualStatus().code == GrpcStatus.UNIMPLEMENTED;
                    if (cause != null && !alive) {
                        return Future.<Void>failedFuture(cause);
                    }
                    roundTrip.ended(askedNanos);
                    long waitMs = probeAfterMs;
                    responseReceived();
                    // Calls wait while there is no leader, when the members have least time for probes of all agents.
                    probeAfterMs =
                            pendingCalls.get() > 1 ? Math.min(2 * waitMs, options.idleProbeAfterMs()) : probeAfterMs;
                    return alive || SERVING.equals(status)
                            ? Future.succeededFuture()
                            : Future.failedFuture(new UnsentException("not serving"));
                })
                .onComplete(done -> outcome.tryComplete(), outcome::tryFail);
        return outcome.future().onComplete(done -> {
            timer.cancel();
            addPendingCalls(-1);
        });
    }

    /** Closes the connection, which fails all calls and streams on it. The next call reconnects. */
    public void disconnect() {
        connector.disconnect();
    }

    /** Closes the client permanently. */
    public Future<Void> close() {
        return connector.close();
    }

    void admitBy(ConnectionAdmission admission) {
        gate = new ConnectionGate(() -> admission.check(endpoint, unchecked()));
    }

    /** Closes the connection if it has been admitted, so that the next call needs another admission. */
    void checkAgain() {
        ConnectionGate current = gate;
        if (current != null && current.isOpen(connector.current())) {
            disconnect();
        }
    }

    /** Returns a backend whose unary calls do not wait for an admission. */
    Backend unchecked() {
        return new Backend() {
            @Override
            public Future<byte[]> unary(EtcdMethod method, byte[] request, CallContext context) {
                return EndpointClient.this.unary(createCall(method, context), request, context);
            }

            @Override
            public StreamCall open(EtcdMethod method, CallContext context, StreamSink sink) {
                return EndpointClient.this.open(method, context, sink);
            }
        };
    }

    /** Creates a call with its metadata; fails with {@link UnsentException}. */
    Future<GrpcCall> request(EtcdMethod method, CallContext context) {
        if (pendingCalls.get() + streams.get() >= options.maxCalls()) {
            return Future.failedFuture(new UnsentException("more than " + options.maxCalls() + " open calls", true));
        }
        ConnectionGate current = gate;
        if (current == null || current.isOpen(connector.current())) {
            return createCall(method, context);
        }
        Context caller = vertx.getOrCreateContext();
        long askedNanos = System.nanoTime();
        return withConnectTimeout(connector.connection(), late -> {})
                .compose(connection -> current.pass(connection, caller))
                .onSuccess(admitted -> roundTrip.ended(askedNanos))
                .compose(admitted -> createCall(method, context));
    }

    private Future<GrpcCall> createCall(EtcdMethod method, CallContext context) {
        return withConnectTimeout(connector.request(method.path()), GrpcCall::discard)
                .map(request -> new GrpcCall(this, request, method, context));
    }

    /**
     * Limits the time to get a connection, which may be accepted but unresponsive, and a free stream on it.
     *
     * @param cancel releases a stream that became available too late
     */
    private <T> Future<T> withConnectTimeout(Future<T> request, Consumer<T> cancel) {
        Future<T> opened = request.transform((ready, cause) -> {
            failedHandshake = cause != null && !TransportErrors.isKnown(cause);
            return cause == null
                    ? Future.succeededFuture(ready)
                    : Future.failedFuture(new UnsentException(TransportErrors.reason(cause)));
        });
        if (opened.isComplete()) {
            return opened;
        }
        Promise<T> outcome = Promise.promise();
        RunningTimeTimer timer = RunningTimeTimer.start(
                new VertxEventLoop(vertx),
                options.connectTimeoutMs() + (endpoint.tls() ? roundTrip.patienceMs() : 0),
                () -> outcome.tryFail(new UnsentException(connector.timeoutReason())));
        opened.onComplete(done -> {
            timer.cancel();
            if (done.failed()) {
                outcome.tryFail(done.cause());
            } else if (!outcome.tryComplete(done.result())) {
                cancel.accept(done.result());
            }
        });
        return outcome.future();
    }

    private <T> Future<T> withEndpoint(Throwable cause) {
        if (!(cause instanceof UnsentException unsent)) {
            return Future.failedFuture(cause);
        }
        return Future.failedFuture(
                unsent.overloaded
                        ? EtcdError.TOO_MANY_REQUESTS.exception()
                        : error(GrpcStatus.UNAVAILABLE, unsent.reason()));
    }

    EtcdException error(int code, String reason) {
        return new EtcdException(code, "rollcall: endpoint " + endpoint + ": " + reason);
    }

    /** The error for a connection or stream that broke after the request was sent. */
    EtcdException connectionLost() {
        return new EtcdException(GrpcStatus.UNAVAILABLE, "rollcall: connection to " + endpoint + " lost");
    }

    void responseReceived() {
        lastResponseNanos = System.nanoTime();
        streamResponseExpected = false;
        probeAfterMs = options.probeAfterMs();
    }

    /** Records a message on a stream. Most messages expect a response, and a missing renewal response can cost a lease. */
    void streamMessageSent() {
        boolean first = !isAwaited();
        streamResponseExpected = true;
        if (first) {
            beginWait();
        }
    }

    private boolean isAwaited() {
        return pendingCalls.get() > 0 || streamResponseExpected;
    }

    private void beginWait() {
        awaitedNanos = System.nanoTime();
        onAwait.accept(probeAfterMs);
    }

    /**
     * Whether one more call may be cancelled now. The calls of many clients share a connection, and servers close one with too many
     * resets per second; the responses of the other calls are read and dropped.
     */
    synchronized boolean mayCancel() {
        long second = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime());
        if (second != cancellationsSecond) {
            cancellationsSecond = second;
            cancellations = 0;
        }
        return ++cancellations <= MAX_CANCELLATIONS;
    }

    /** Whether a program accepted the last connection, but did not speak HTTP/2. */
    boolean failedHandshake() {
        return failedHandshake;
    }

    void addPendingCalls(int change) {
        if (pendingCalls.getAndAdd(change) == 0 && !streamResponseExpected) {
            beginWait();
        }
    }

    void addStreams(int change) {
        streams.addAndGet(change);
    }

    boolean isBusy() {
        return pendingCalls.get() + streams.get() > 0;
    }

    /** Returns the time until the endpoint has been silent for so long that it should be probed; at most 0 if it has. */
    long msUntilSilent() {
        long now = System.nanoTime();
        long silentMs = TimeUnit.NANOSECONDS.toMillis(now - lastResponseNanos);
        long idleMs = options.idleProbeAfterMs() - silentMs;
        long waitedMs = Math.min(silentMs, TimeUnit.NANOSECONDS.toMillis(now - awaitedNanos));
        return isAwaited() ? Math.min(idleMs, probeAfterMs - waitedMs) : idleMs;
    }

    boolean hasRespondedSince(long nanos) {
        return lastResponseNanos - nanos > 0;
    }

    long silentMs() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - lastResponseNanos);
    }
}
