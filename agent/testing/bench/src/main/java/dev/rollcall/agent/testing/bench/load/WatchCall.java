package dev.rollcall.agent.testing.bench.load;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rollcall.agent.cli.CommandException;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.channel.GrpcChannel;
import dev.rollcall.agent.transport.channel.ResponseListener;
import dev.rollcall.storage.api.Event;
import dev.rollcall.storage.api.WatchCreateRequest;
import dev.rollcall.storage.api.WatchRequest;
import dev.rollcall.storage.api.WatchResponse;
import io.netty.buffer.ByteBuf;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A watch of keys, on a stream of its own. */
public final class WatchCall implements ResponseListener, AutoCloseable {
    private final GrpcChannel channel;
    private final Listener listener;
    private final CompletableFuture<GrpcChannel.Stream> stream = new CompletableFuture<>();
    private final CompletableFuture<Void> created = new CompletableFuture<>();

    /** Receives what happens after the watch was created, on the event loop of the connection. */
    public interface Listener {
        void onEvent(Event event);

        /** The server canceled the watch, or the connection is lost. */
        default void onEnd(String reason) {}
    }

    /** @param rangeEnd end of the range of keys, exclusive; empty for one key */
    public WatchCall(GrpcChannel channel, ByteString key, ByteString rangeEnd, Listener listener) {
        this.channel = channel;
        this.listener = listener;
        var create = WatchCreateRequest.newBuilder().setKey(key).setRangeEnd(rangeEnd);
        WatchRequest watch = WatchRequest.newBuilder().setCreateRequest(create).build();
        byte[] request = watch.toByteArray();
        channel.eventLoop().execute(() -> {
            GrpcChannel.Stream opened = channel.open(EtcdMethod.WATCH.path(), this);
            opened.send(request);
            stream.complete(opened);
        });
    }

    /** Waits until the server has created the watch. */
    public void awaitCreated() throws InterruptedException {
        Calls.await(created);
    }

    @Override
    public void close() {
        var unused = stream.thenAccept(open -> channel.eventLoop().execute(open::cancel));
    }

    @Override
    public void onMessage(ByteBuf message) {
        WatchResponse response;
        try {
            response = WatchResponse.parseFrom(message.nioBuffer());
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException(e);
        }
        if (response.getCanceled()) {
            end("the server canceled the watch: " + response.getCancelReason());
        } else if (response.getCreated()) {
            created.complete(null);
        }
        response.getEventsList().forEach(listener::onEvent);
    }

    @Override
    public void onClose(@Nullable String error) {
        end(error == null ? "the server ended the watch" : error);
    }

    private void end(String reason) {
        if (!created.completeExceptionally(new CommandException("cannot create a watch: " + reason))) {
            listener.onEnd(reason);
        }
    }
}
