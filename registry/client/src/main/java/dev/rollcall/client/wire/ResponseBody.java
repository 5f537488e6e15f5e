package dev.rollcall.client.wire;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Passes the body of a response to an event stream as fast as that reads it. Of any other body, it keeps the beginning. */
final class ResponseBody implements Flow.Subscriber<List<ByteBuffer>> {
    private final int status;
    private final @Nullable Function<byte[], CompletableFuture<?>> events;
    private final CompletableFuture<HttpAgent.Response> result;
    private final ByteArrayOutputStream text = new ByteArrayOutputStream();
    private Runnable readOn = () -> {};

    ResponseBody(
            int status,
            @Nullable Function<byte[], CompletableFuture<?>> events,
            CompletableFuture<HttpAgent.Response> result) {
        this.status = status;
        this.events = events;
        this.result = result;
    }

    @Override
    public void onSubscribe(Flow.Subscription subscription) {
        readOn = () -> subscription.request(1);
        readOn.run();
        var unused = result.whenComplete((response, failure) -> {
            if (failure != null) {
                subscription.cancel();
            }
        });
    }

    @Override
    public void onNext(List<ByteBuffer> parts) {
        ByteBuffer bytes = ByteBuffer.allocate(
                parts.stream().mapToInt(ByteBuffer::remaining).sum());
        parts.forEach(bytes::put);
        if (events != null) {
            var unused = events.apply(bytes.array()).thenRun(readOn);
        } else {
            text.write(bytes.array(), 0, Math.min(bytes.capacity(), HttpAgent.Response.MAX_TEXT_BYTES - text.size()));
            readOn.run();
        }
    }

    @Override
    public void onError(Throwable failure) {
        result.completeExceptionally(new IOException("the connection has ended"));
    }

    @Override
    public void onComplete() {
        result.complete(HttpAgent.Response.of(status, text.toByteArray()));
    }
}
