package dev.rollcall.agent.storeclient;

import dev.rollcall.agent.transport.agents.FollowRequest;
import dev.rollcall.agent.transport.agents.ReadRangesRequest;
import dev.rollcall.agent.transport.agents.ReadRangesResponse;
import dev.rollcall.agent.transport.agents.StoreDescription;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.NestingSink;
import dev.rollcall.agent.transport.call.Requests;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import dev.rollcall.storage.api.MemberListResponse;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import dev.rollcall.storage.api.ResponseOp;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.api.TxnResponse;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Calls the service in {@code agents.proto}. If the server lacks it, the methods of etcd do the same job, and the fields that only that
 * service has stay empty. Confined to one event loop.
 */
public final class AgentCalls {
    private final Backend backend;

    /** While a stream has had to fall back, reads do so at once. It ends with its server, and the next one is asked again. */
    private int plainStreams;

    public AgentCalls(Backend backend) {
        this.backend = backend;
    }

    private static boolean isMissing(@Nullable Throwable cause) {
        return cause instanceof EtcdException error && error.code() == GrpcStatus.UNIMPLEMENTED;
    }

    public Future<StoreDescription> describeStore(CallContext context) {
        return backend.unary(EtcdMethod.DESCRIBE_STORE, new byte[0], context)
                .compose(
                        response -> Requests.parseResponse(StoreDescription.parser(), response),
                        cause -> isMissing(cause) ? listMembers(context) : Future.failedFuture(cause));
    }

    private Future<StoreDescription> listMembers(CallContext context) {
        return backend.unary(EtcdMethod.MEMBER_LIST, new byte[0], context)
                .compose(response -> Requests.parseResponse(MemberListResponse.parser(), response))
                .map(list -> StoreDescription.newBuilder()
                        .addAllMembers(list.getMembersList())
                        .build());
    }

    Future<List<RangePage>> read(List<RangeRequest> ranges, CallContext context) {
        if (plainStreams > 0) {
            return readPlainly(ranges, context);
        }
        byte[] request =
                ReadRangesRequest.newBuilder().addAllRanges(ranges).build().toByteArray();
        return backend.unary(EtcdMethod.READ_RANGES, request, context)
                .compose(
                        response -> Requests.parseResponse(ReadRangesResponse.parser(), response)
                                .map(read -> pages(read.getResult(), read.getStoreId())),
                        cause -> isMissing(cause) ? readPlainly(ranges, context) : Future.failedFuture(cause));
    }

    private Future<List<RangePage>> readPlainly(List<RangeRequest> ranges, CallContext context) {
        if (ranges.size() == 1) {
            return backend.unary(EtcdMethod.RANGE, ranges.get(0).toByteArray(), context)
                    .compose(response -> Requests.parseResponse(RangeResponse.parser(), response))
                    .map(range -> List.of(new RangePage(range, 0)));
        }
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        ranges.forEach(range -> txn.addSuccessBuilder().setRequestRange(range));
        return backend.unary(EtcdMethod.TXN, txn.build().toByteArray(), context)
                .compose(response -> Requests.parseResponse(TxnResponse.parser(), response))
                .map(result -> pages(result, 0));
    }

    private static List<RangePage> pages(TxnResponse result, long storeId) {
        return result.getResponsesList().stream()
                .map(ResponseOp::getResponseRange)
                .map(range -> new RangePage(
                        range.toBuilder().setHeader(result.getHeader()).build(), storeId))
                .toList();
    }

    StreamCall follow(CallContext context, StreamSink sink) {
        return new Attempt(EtcdMethod.WATCH, context, sink).begin(EtcdMethod.FOLLOW);
    }

    StreamCall keepLeases(CallContext context, StreamSink sink) {
        return new Attempt(EtcdMethod.LEASE_KEEP_ALIVE, context, sink).begin(EtcdMethod.KEEP_LEASES);
    }

    /** A stream that begins again with the method of etcd if it is refused before its first response. */
    private final class Attempt implements StreamCall, StreamSink {
        private final EtcdMethod plainMethod;
        private final CallContext context;
        private final StreamSink sink;

        /** Null once the method is settled. */
        private @Nullable List<byte[]> sent = new ArrayList<>();

        private StreamCall call = CLOSED;
        private boolean plain;
        private boolean ended;

        Attempt(EtcdMethod plainMethod, CallContext context, StreamSink sink) {
            this.plainMethod = plainMethod;
            this.context = context;
            this.sink = sink;
        }

        StreamCall begin(EtcdMethod method) {
            StreamCall opened = backend.open(method, context, this);
            call = plain ? call : opened;
            return this;
        }

        @Override
        public void message(byte[] message) {
            if (sent != null) {
                sent.add(message);
            }
            if (plain && plainMethod == EtcdMethod.WATCH) {
                watchPlainly(Requests.parse(FollowRequest.parser(), message));
            } else {
                call.message(message);
            }
        }

        /** An agent watches a lease only after it has got its digest, so it has changed its server since. */
        private void watchPlainly(FollowRequest request) {
            if (request.getLease() == 0) {
                call.message(request.getWatch().toByteArray());
            } else {
                call.cancel();
                end(new EtcdException(GrpcStatus.UNAVAILABLE, "rollcall: this server cannot watch a lease"));
            }
        }

        @Override
        public void halfClose() {
            call.halfClose();
        }

        @Override
        public void cancel() {
            if (finish()) {
                call.cancel();
            }
        }

        @Override
        public void send(byte[] message) {
            sent = null;
            sink.send(message);
        }

        @Override
        public void end(@Nullable EtcdException error) {
            List<byte[]> repeated = sent;
            sent = null;
            if (repeated != null && isMissing(error) && !ended) {
                plain = true;
                plainStreams++;
                call = backend.open(plainMethod, context, new NestingSink(this));
                repeated.forEach(this::message);
            } else if (finish()) {
                sink.end(error);
            }
        }

        private boolean finish() {
            if (ended) {
                return false;
            }
            ended = true;
            plainStreams -= plain ? 1 : 0;
            return true;
        }
    }
}
