package dev.rollcall.agent.storeclient;

import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.PartsReceiver;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** One unary call. Completes exactly once, at its deadline at the latest; with a response in parts, when that begins. */
final class UnaryCall implements GrpcCall.Listener {
    private final EndpointClient client;
    private final Promise<byte[]> outcome = Promise.promise();
    private final @Nullable PartsReceiver receiver;
    private @Nullable ForwardedParts parts;
    private @Nullable GrpcCall sent;
    private byte @Nullable [] response;
    private long timer;
    private boolean abandoned;
    private boolean ended;

    UnaryCall(EndpointClient client, CallContext context) {
        this.client = client;
        this.receiver = context.receiver();
    }

    /** Sends the request. Fails with {@link UnsentException} if the call certainly had no effect. */
    Future<byte[]> begin(Future<GrpcCall> call, byte[] message, long timeoutMs) {
        client.addPendingCalls(1);
        timer = client.vertx.setTimer(timeoutMs, id -> expire());
        call.onComplete(ready -> send(ready, message), this::fail);
        return outcome.future();
    }

    /** The response is no longer needed. The call is cancelled, unless the connection has had too many cancellations. */
    void abandon() {
        abandoned = true;
        if (sent != null && (sent.holdsMemory() || client.mayCancel()) && end()) {
            sent.cancel();
        }
    }

    @Override
    public boolean wants(int bytes) {
        return !abandoned || ReceiveMemory.isSmall(bytes);
    }

    @Override
    public boolean takesParts(int bytes) {
        if (receiver == null || sent == null || abandoned || !end()) {
            return false;
        }
        parts = new ForwardedParts(sent, bytes);
        outcome.complete(receiver.offer(parts));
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
        response = message;
    }

    @Override
    public void ended(@Nullable EtcdException status) {
        client.responseReceived();
        if (status != null) {
            fail(status);
        } else if (response == null) {
            fail(new EtcdException(GrpcStatus.INTERNAL, "grpc: response without a message"));
        } else if (end()) {
            outcome.complete(response);
        }
    }

    @Override
    public void failed(Throwable cause) {
        if (TransportErrors.isRefused(cause)) {
            fail(new UnsentException("stream refused"));
        } else if (TransportErrors.isBroken(cause)) {
            fail(EtcdError.TIMEOUT_CONNECTION_LOST.exception());
        } else {
            fail(client.error(GrpcStatus.UNKNOWN, TransportErrors.reason(cause)));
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
        client.vertx.cancelTimer(timer);
        client.addPendingCalls(-1);
        return true;
    }
}
