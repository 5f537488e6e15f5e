package dev.rollcall.agent.storeclient;

import dev.rollcall.agent.transport.call.ResponseParts;
import dev.rollcall.storage.api.EtcdError;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import org.jspecify.annotations.Nullable;

/**
 * A large response that is passed on as it arrives. The call is read only while a part is asked for, so HTTP/2 flow control
 * slows the server down to the speed of the receiver. Confined to the context of the call.
 */
final class ForwardedParts implements ResponseParts {
    private final GrpcCall call;
    private final int size;
    private int remaining;
    private @Nullable Promise<byte[]> wanted;
    private @Nullable Runnable onWanted;
    private @Nullable Throwable failure;

    ForwardedParts(GrpcCall call, int size) {
        this.call = call;
        this.size = size;
        this.remaining = size;
        call.client.addStreams(1);
    }

    @Override
    public int size() {
        return size;
    }

    @Override
    public Future<byte[]> next() {
        if (failure != null) {
            return Future.failedFuture(failure);
        }
        Promise<byte[]> part = Promise.promise();
        wanted = part;
        Runnable resume = onWanted;
        onWanted = null;
        if (resume != null) {
            resume.run();
        }
        return part.future();
    }

    boolean isWanted() {
        return wanted != null;
    }

    /** Runs a task when the next part is asked for. */
    void onWanted(Runnable task) {
        onWanted = task;
    }

    /** The part that was asked for has arrived. */
    void received(byte[] bytes) {
        call.client.responseReceived();
        remaining -= bytes.length;
        if (remaining == 0) {
            call.client.addStreams(-1);
        }
        Promise<byte[]> part = wanted;
        wanted = null;
        if (part != null) {
            part.complete(bytes);
        }
    }

    /** Ends an incomplete response. A complete one stands, whatever status follows it. */
    void fail(Throwable cause) {
        if (remaining > 0 && failure == null) {
            failure = cause;
            call.client.addStreams(-1);
            if (wanted != null) {
                wanted.fail(cause);
            }
        }
    }

    @Override
    public void close() {
        if (remaining > 0 && failure == null) {
            call.cancel();
            fail(EtcdError.CANCELED.exception());
        }
    }
}
