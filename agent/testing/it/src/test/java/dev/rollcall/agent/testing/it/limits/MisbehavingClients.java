package dev.rollcall.agent.testing.it.limits;

import com.google.protobuf.MessageLite;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.channel.GrpcChannel;
import dev.rollcall.agent.transport.channel.GrpcClient;
import dev.rollcall.agent.transport.channel.ResponseListener;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.client.fixture.GrpcMessages;
import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http2.Http2Headers;
import io.vertx.core.Future;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** Clients that behave as no gRPC library does: they never read responses, never complete requests, or open too many streams. */
final class MisbehavingClients implements AutoCloseable, ResponseListener {
    private final GrpcClient client = new GrpcClient(1);
    private final AtomicInteger closed = new AtomicInteger();
    private final StoreEndpoint endpoint;
    private final int streamsEach;
    private final int windowBytes;
    private CompletableFuture<GrpcChannel> connection = new CompletableFuture<>();
    private int calls;

    /**
     * Creates the clients without connecting.
     *
     * @param port client port of the member
     * @param streamsEach number of calls after which another connection is opened
     * @param windowBytes flow-control window of each stream
     */
    MisbehavingClients(int port, int streamsEach, int windowBytes) {
        this.endpoint = new StoreEndpoint("127.0.0.1", port);
        this.streamsEach = streamsEach;
        this.windowBytes = windowBytes;
    }

    /** Sends a request and never reads the response. Completes when the request is sent. */
    Future<?> send(EtcdMethod method, MessageLite message) {
        boolean last = method.kind() != EtcdMethod.Kind.STREAM;
        return write(method, Map.of(), GrpcMessages.framed(message.toByteArray()), last);
    }

    /** Opens a call with additional headers, and sends these bytes. Fails if the call ends before they are sent. */
    Future<?> write(EtcdMethod method, Map<String, String> moreHeaders, byte[] bytes, boolean last) {
        return write(method.path(), moreHeaders, bytes, last);
    }

    /** As above, for a method of any service. */
    Future<?> write(String path, Map<String, String> moreHeaders, byte[] bytes, boolean last) {
        if (calls++ % streamsEach == 0) {
            connection = client.connectWithFixedWindow(endpoint, windowBytes);
        }
        Http2Headers headers = GrpcChannel.headers(endpoint.authority(), path);
        moreHeaders.forEach(headers::add);
        CompletableFuture<Boolean> written = connection.thenCompose(channel -> CompletableFuture.completedFuture(
                        headers)
                .thenComposeAsync(request -> channel.open(request, this).write(bytes, last), channel.eventLoop()));
        return Future.fromCompletionStage(written).expecting(sent -> sent);
    }

    /** Number of calls that the member or the loss of a connection ended. */
    int closedCalls() {
        return closed.get();
    }

    @Override
    public void onMessage(ByteBuf message) {}

    @Override
    public void onClose(@Nullable String error) {
        closed.incrementAndGet();
    }

    @Override
    public void close() {
        client.close();
    }
}
