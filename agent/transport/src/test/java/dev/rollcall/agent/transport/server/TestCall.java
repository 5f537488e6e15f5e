package dev.rollcall.agent.transport.server;

import dev.rollcall.agent.transport.channel.GrpcChannel;
import dev.rollcall.agent.transport.channel.ResponseListener;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.client.fixture.GrpcMessages;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.handler.codec.http2.Http2Headers;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A call on a {@link GrpcChannel} that the test thread controls. Collects the response. */
final class TestCall implements ResponseListener {
    private final GrpcChannel channel;
    private final GrpcChannel.Stream stream;
    private final Promise<Http2Headers> headers = Promise.promise();
    private final Promise<Buffer> response = Promise.promise();
    private final Buffer messages = Buffer.buffer();

    /** Sends the request headers. */
    TestCall(GrpcChannel channel, String path) {
        this.channel = channel;
        stream = channel.eventLoop()
                .submit(() -> channel.open(path, this))
                .syncUninterruptibly()
                .getNow();
    }

    /** Sends the only message of the request. */
    TestCall send(byte[] message) {
        return write(GrpcMessages.framed(message), true);
    }

    /** Sends bytes, and waits until flow control has allowed them or the call has ended. */
    TestCall write(byte[] bytes, boolean last) {
        CompletableFuture<Boolean> written = CompletableFuture.completedFuture(stream)
                .thenComposeAsync(open -> open.write(bytes, last), channel.eventLoop());
        Await.value(Future.fromCompletionStage(written));
        return this;
    }

    void cancel() {
        channel.eventLoop().execute(stream::cancel);
    }

    boolean awaitSuccess() {
        return Await.value(response.future().map(true).otherwise(false));
    }

    Http2Headers awaitHeaders() {
        return Await.value(headers.future());
    }

    /** Returns the concatenated messages of the response; fails unless its status is OK. */
    Buffer awaitResponse() {
        return Await.value(response.future());
    }

    @Override
    public void onHeaders(Http2Headers received) {
        headers.tryComplete(received);
    }

    @Override
    public void onMessage(ByteBuf message) {
        messages.appendBytes(ByteBufUtil.getBytes(message));
    }

    @Override
    public void onClose(@Nullable String error) {
        response.handle(error == null ? Future.succeededFuture(messages) : Future.failedFuture(error));
    }
}
