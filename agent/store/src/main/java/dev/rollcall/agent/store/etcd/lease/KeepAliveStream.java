package dev.rollcall.agent.store.etcd.lease;

import com.google.protobuf.MessageLite;
import dev.rollcall.agent.store.etcd.serving.OpenStreams;
import dev.rollcall.agent.store.etcd.serving.ServedStream;
import dev.rollcall.agent.store.etcd.serving.SharedComponents;
import dev.rollcall.agent.store.port.LeaseClock;
import dev.rollcall.agent.store.port.MemberInfo;
import dev.rollcall.agent.transport.agents.KeepLeasesResponse;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.Failures;
import dev.rollcall.agent.transport.call.Requests;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.LeaseKeepAliveRequest;
import dev.rollcall.storage.api.LeaseKeepAliveResponse;
import dev.rollcall.storage.api.ResponseHeader;
import io.vertx.core.Future;
import java.util.ArrayDeque;

/**
 * One LeaseKeepAlive or KeepLeases call. Renewals start when they arrive, and responses are sent in the same order. An unknown lease
 * has TTL 0. If the outcome of a renewal is unknown, the stream ends, so that the client retries.
 */
public final class KeepAliveStream extends ServedStream {
    /** Estimated memory of a pending renewal, from the layout of its objects. */
    private static final int RENEWAL_BYTES = 200;
    /** After this pause, a renewal comes from a timer, and not from a client that has waited for the previous one. */
    private static final long PAUSE_NANOS = 500_000_000;

    /**
     * A pending renewal. Its header is created before the renewal starts, so that its revision is never too high.
     *
     *
     * @param ttl completes on the event loop of the stream
     */
    private record Renewal(ResponseHeader header, long leaseId, Future<Long> ttl) {}

    private final SharedComponents shared;
    private final CallContext context;
    private final LeaseClock clock;
    private final MemberInfo info;
    private final OpenStreams openStreams;
    private final boolean ofAgent;
    private ArrayDeque<Renewal> pending = new ArrayDeque<>(1);
    private long activeNanos;
    private boolean halfClosed;

    public static KeepAliveStream ofClient(SharedComponents shared, CallContext context, StreamSink sink) {
        return new KeepAliveStream(shared, context, sink, false);
    }

    public static KeepAliveStream ofAgent(SharedComponents shared, CallContext context, StreamSink sink) {
        return new KeepAliveStream(shared, context, sink, true);
    }

    private KeepAliveStream(SharedComponents shared, CallContext context, StreamSink sink, boolean ofAgent) {
        super(sink);
        this.ofAgent = ofAgent;
        this.shared = shared;
        this.context = context;
        this.activeNanos = shared.runtime().nanoTime();
        this.clock = shared.member().leaseClock();
        this.info = shared.member().info();
        this.openStreams = shared.openStreams();
        openStreams.keepAliveStreams.increment();
    }

    @Override
    protected void receive(byte[] message) {
        LeaseKeepAliveRequest request = Requests.parse(LeaseKeepAliveRequest.parser(), message);
        long id = request.getID();
        shared.access().check(context, user -> user.checkLeaseRenewal(id));
        if (pending.size() >= shared.limits().pendingResponses() || !openStreams.reserve(RENEWAL_BYTES)) {
            throw EtcdError.TOO_MANY_REQUESTS.exception();
        }
        ResponseHeader header = shared.headers().at(shared.store().kv().revision());

        boolean periodic = shared.runtime().nanoTime() - activeNanos >= PAUSE_NANOS;
        Future<Long> ttl = periodic ? clock.renewPeriodic(id) : clock.renew(id);
        pending.add(new Renewal(header, id, ttl));
        ttl.onComplete(done -> {
            activeNanos = shared.runtime().nanoTime();
            sendResponses();
        });
    }

    private void sendResponses() {
        while (!ended() && !pending.isEmpty()) {
            Renewal renewal = pending.element();
            Future<Long> ttl = renewal.ttl;
            if (!ttl.isComplete()) {
                return;
            }
            if (ttl.failed()) {
                end(Failures.asEtcd(ttl.cause()));
                return;
            }
            if (!sink.writable()) {
                whenWritable(this::sendResponses);
                return;
            }
            pending.remove();
            if (pending.isEmpty()) {
                pending = new ArrayDeque<>(1); // a deque keeps the capacity of its largest burst
            }
            openStreams.release(RENEWAL_BYTES);
            LeaseKeepAliveResponse body = LeaseKeepAliveResponse.newBuilder()
                    .setHeader(renewal.header)
                    .setID(renewal.leaseId)
                    .setTTL(ttl.result())
                    .build();
            boolean current = info.appliedIndex() >= clock.leaderCommit() && info.storeId() != 0;
            MessageLite response = ofAgent
                    ? KeepLeasesResponse.newBuilder()
                            .setRenewal(body)
                            .setCurrent(current)
                            .build()
                    : body;
            sink.send(response.toByteArray());
        }
        if (halfClosed) {
            end(null);
        }
    }

    @Override
    public void halfClose() {
        halfClosed = true;
        sendResponses();
    }

    @Override
    protected void release() {
        openStreams.keepAliveStreams.decrement();
        openStreams.release((long) pending.size() * RENEWAL_BYTES);
        pending.clear();
    }
}
