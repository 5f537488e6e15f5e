package dev.rollcall.agent.testing.it.etcd;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import dev.rollcall.agent.storeclient.ClientOptions;
import dev.rollcall.agent.storeclient.EndpointClient;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.WatchRequest;
import dev.rollcall.storage.api.WatchResponse;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** A client of one of the two servers that receive the same requests. */
final class DifferentialClient {
    private final Vertx vertx;
    private final EndpointClient client;

    DifferentialClient(Vertx vertx, int port) {
        this.vertx = vertx;
        this.client = new EndpointClient(vertx, new StoreEndpoint("127.0.0.1", port), ClientOptions.DEFAULT);
    }

    /** Returns the response, or an error as {@code code text}. */
    Object send(RandomCalls.Call call) throws InterruptedException, TimeoutException, ExecutionException {
        CompletableFuture<byte[]> response = new CompletableFuture<>();
        vertx.runOnContext(ignored -> client.unary(call.method(), call.request().toByteArray(), CallContext.INTERNAL)
                .onComplete(response::complete, response::completeExceptionally));
        try {
            return parse(call, response.get(10, TimeUnit.SECONDS));
        } catch (ExecutionException e) {
            if (e.getCause() instanceof EtcdException refusal) {
                return refusal.code() + " " + refusal.getMessage();
            }
            throw e;
        }
    }

    private static Message parse(RandomCalls.Call call, byte[] response) {
        try {
            return call.parser().parseFrom(response);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException(e);
        }
    }

    WatchStream watch() throws Exception {
        CompletableFuture<WatchStream> opened = new CompletableFuture<>();
        vertx.runOnContext(ignored -> {
            WatchStream watching = new WatchStream(vertx.getOrCreateContext());
            watching.call = client.open(EtcdMethod.WATCH, CallContext.INTERNAL, watching);
            opened.complete(watching);
        });
        return opened.get(10, TimeUnit.SECONDS);
    }

    /** A watch stream that records all responses. */
    static final class WatchStream implements StreamSink {
        private final Context context;
        private final List<WatchResponse> responses = new CopyOnWriteArrayList<>();

        @SuppressWarnings("NullAway.Init")
        private StreamCall call;

        private WatchStream(Context context) {
            this.context = context;
        }

        void sendRequest(WatchRequest request) {
            byte[] message = request.toByteArray();
            context.runOnContext(ignored -> call.message(message));
        }

        /** The responses so far, in order. */
        List<WatchResponse> responses() {
            return List.copyOf(responses);
        }

        @Override
        public void send(byte[] message) {
            try {
                responses.add(WatchResponse.parseFrom(message));
            } catch (InvalidProtocolBufferException e) {
                throw new IllegalStateException(e);
            }
        }

        @Override
        public void onWritable(Runnable handler) {
            throw new IllegalStateException("this sink is always writable");
        }

        @Override
        public void end(@Nullable EtcdException error) {
            responses.add(WatchResponse.newBuilder()
                    .setWatchId(Long.MIN_VALUE)
                    .setCancelReason("stream ended: " + error)
                    .build());
        }
    }
}
