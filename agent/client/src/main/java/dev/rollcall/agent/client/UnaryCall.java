package dev.rollcall.agent.client;

import dev.rollcall.agent.call.PartsReceiver;
import dev.rollcall.net.GrpcStatus;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** One unary call. Completes exactly once, at its deadline at the latest; with a response in parts, when that begins. */
final class UnaryCall implements GrpcCall.Listener {

    private final Vertx vertx;
    private final EndpointClient client;
    private final Promise<byte[]> outcome = Promise.promise();
    private final @Nullable PartsReceiver receiver;
    private @Nullable ForwardedParts parts;
    private @Nullable GrpcCall sent;
    private byte @Nullable [] response;
    private long timer;
    private boolean abandoned;
    private boolean ended;

    UnaryCall(Vertx vertx, EndpointClient client, @Nullable PartsReceiver receiver) {
        this.receiver = receiver;
        this.vertx = vertx;
        this.client = client;
    }

    void begin(Future<GrpcCall> call, byte[] message, long timeoutMs) {
        client.addPendingCalls(1);
        timer = vertx.setTimer(timeoutMs, id -> expire());
        call.onComplete(ready -> send(ready, message), this::fail);
    }

    Future<byte[]> outcome() {
        return outcome.future();
    }

    /** The response is no longer needed. The call is cancelled, unless the connection has had too many cancellations. */
    void abandon() {
        abandoned = true;
        GrpcCall call = sent;
        if (call != null && (call.holdsMemory() || client.mayCancel()) && end()) {
            call.cancel();
        }
    }

    @Override
    public boolean wants(int bytes) {
        return !abandoned || ReceiveMemory.isSmall(bytes);
    }

    @Override
    public boolean takesParts(int bytes) {
        GrpcCall call = sent;
        if (receiver == null || call == null || abandoned || !end()) {
            return false;
        }
        client.responseReceived();
        ForwardedParts large = new ForwardedParts(client, call, bytes);
        parts = large;
        outcome.complete(receiver.offer(large));
        return true;
    }

    @Override
    public boolean isReady() {
        return parts == null || parts.isWanted();
    }

    @Override
    public void onReady(Runnable task) {
        Objects.requireNonNull(parts).onWanted(task);
    }

    @Override
    public void part(byte[] bytes) {
        Objects.requireNonNull(parts).received(bytes);
    }

    private void send(GrpcCall call, byte[] message) {
        if (ended) {
            // Releases a stream that became available after the timeout.
            call.cancel();
            return;
        }
        sent = call;
        call.start(this);
        call.end(message);
    }

    @Override
    public void message(byte[] message) {
        client.responseReceived();
        response = message;
    }

    @Override
    public void ended(@Nullable EtcdException status) {
        client.responseReceived();
        byte[] message = response;
        if (status != null) {
            fail(status);
        } else if (message == null) {
            fail(new EtcdException(GrpcStatus.INTERNAL, "grpc: response without a message"));
        } else if (end()) {
            outcome.complete(message);
        }
    }

    @Override
    public void failed(Throwable cause) {
        if (TransportErrors.isRefused(cause)) {
            fail(new UnsentException("stream refused"));
        } else if (TransportErrors.isBroken(cause)) {
            fail(EtcdError.TIMEOUT_CONNECTION_LOST.exception());
        } else {
            fail(new EtcdException(
                    GrpcStatus.UNKNOWN,
                    "rollcall: endpoint " + client.endpoint() + ": " + TransportErrors.reason(cause)));
        }
    }

    private void expire() {
        GrpcCall call = sent;
        fail(call == null ? new UnsentException("connection timed out") : EtcdError.TIMEOUT.exception());
        if (call != null) {
            call.cancel();
        }
    }

    private void fail(Throwable cause) {
        if (parts != null) {
            parts.fail(cause instanceof UnsentException ? client.connectionLost() : cause);
        } else if (end()) {
            outcome.fail(cause);
        }
    }

    private boolean end() {
        if (ended) {
            return false;
        }
        ended = true;
        vertx.cancelTimer(timer);
        client.addPendingCalls(-1);
        return true;
    }
}
