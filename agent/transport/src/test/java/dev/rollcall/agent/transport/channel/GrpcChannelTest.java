package dev.rollcall.agent.transport.channel;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2ConnectionHandlerBuilder;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2FrameAdapter;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Settings;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A client and Netty's HTTP/2 server codec, connected in memory. */
class GrpcChannelTest {
    private static final int FIRST = 1;
    private static final String PUT = "/etcdserverpb.KV/Put";
    private static final String WATCH = "/etcdserverpb.Watch/Watch";

    private final CompletableFuture<GrpcChannel> ready = new CompletableFuture<>();
    private final EmbeddedChannel client = new EmbeddedChannel(new ChannelInitializer<EmbeddedChannel>() {
        @Override
        protected void initChannel(EmbeddedChannel connecting) {
            channel = new GrpcChannel(connecting, "host:1", ready, null);
        }
    });

    @SuppressWarnings("NullAway.Init")
    private GrpcChannel channel;

    private final List<String> requests = new ArrayList<>();
    private final List<String> responses = new ArrayList<>();
    private final Http2ConnectionHandler codec = new Http2ConnectionHandlerBuilder()
            .server(true)
            .initialSettings(new Http2Settings().maxHeaderListSize(50_000))
            .frameListener(new Requests())
            .build();
    private final EmbeddedChannel server = new EmbeddedChannel(codec);
    private final ChannelHandlerContext context = server.pipeline().context(codec);

    private final ResponseListener listener = new ResponseListener() {
        @Override
        public void onMessage(ByteBuf message) {
            responses.add(message.toString(StandardCharsets.US_ASCII));
        }

        @Override
        public void onClose(@Nullable String error) {
            responses.add("error: " + error);
        }
    };

    private final class Requests extends Http2FrameAdapter {
        @Override
        public void onHeadersRead(
                ChannelHandlerContext ctx,
                int id,
                Http2Headers headers,
                int dependency,
                short weight,
                boolean exclusive,
                int padding,
                boolean last) {
            requests.add(id + " " + headers.path() + " at " + headers.authority());
        }

        @Override
        public int onDataRead(ChannelHandlerContext ctx, int id, ByteBuf data, int padding, boolean last) {
            requests.add(id + " " + data.readableBytes() + " bytes" + (last ? ", last" : ""));
            return data.readableBytes() + padding;
        }

        @Override
        public void onRstStreamRead(ChannelHandlerContext ctx, int id, long errorCode) {
            requests.add(id + " " + Http2Error.valueOf(errorCode));
        }
    }

    @AfterEach
    void close() {
        client.finishAndReleaseAll();
        server.finishAndReleaseAll();
    }

    @Test
    void isReadyAfterTheServersSettings() {
        assertFalse(ready.isDone());
        exchange();
        assertTrue(ready.isDone());
        assertTrue(channel.isOpen());
    }

    @Test
    void makesUnaryCalls() {
        exchange();
        channel.unary(PUT, new byte[7], listener);
        exchange();
        assertEquals(List.of("1 /etcdserverpb.KV/Put at host:1", "1 12 bytes, last"), requests);
        respond(FIRST, message("response"));
        end(FIRST, new DefaultHttp2Headers().add("grpc-status", "0"));
        assertEquals(List.of("response", "error: null"), responses);
    }

    @Test
    void flushesOncePerEventLoopRound() {
        exchange();
        channel.unary(PUT, new byte[7], listener);
        channel.unary(PUT, new byte[7], listener);
        client.runPendingTasks();
        assertEquals(1, client.outboundMessages().size());
    }

    @Test
    void reportsStatusAndMessage() {
        exchange();
        channel.unary(PUT, new byte[7], listener);
        exchange();
        end(
                FIRST,
                new DefaultHttp2Headers().status("200").add("grpc-status", "8").add("grpc-message", "no space"));
        assertEquals(List.of("error: no space"), responses);
    }

    @Test
    void reportsHttpErrorsAndResets() {
        exchange();
        channel.unary(PUT, new byte[7], listener);
        channel.unary(PUT, new byte[7], listener);
        exchange();
        end(FIRST, new DefaultHttp2Headers().status("503"));
        var unused = codec.encoder()
                .writeRstStream(context, FIRST + 2, Http2Error.REFUSED_STREAM.code(), context.newPromise());
        exchange();
        assertEquals(
                List.of(
                        "error: DefaultHttp2Headers[:status: 503]",
                        "error: the server reset the stream: REFUSED_STREAM"),
                responses);
    }

    @Test
    void reassemblesMessages() {
        exchange();
        GrpcChannel.Stream stream = channel.open(WATCH, listener);
        stream.send(new byte[1]);
        exchange();
        ByteBuf messages = Unpooled.wrappedBuffer(message("first"), message(""), message("third"));
        while (messages.isReadable()) {
            respond(FIRST, messages.readBytes(Math.min(4, messages.readableBytes())));
        }
        assertEquals(List.of("first", "", "third"), responses);
    }

    @Test
    void respectsFlowControl() {
        exchange();
        channel.unary(PUT, new byte[1_000_000], listener);
        exchange();
        assertEquals("1 /etcdserverpb.KV/Put at host:1", requests.get(0));
        assertTrue(requests.get(requests.size() - 1).endsWith(", last"));
        assertEquals(
                1_000_005,
                requests.stream()
                        .skip(1)
                        .mapToInt(data -> Integer.parseInt(data.split(" ", -1)[1]))
                        .sum());
    }

    @Test
    void splitsLongHeaders() {
        exchange();
        channel.open(GrpcChannel.headers("host:1", PUT).add("x-long", "x".repeat(30_000)), listener);
        exchange();
        assertEquals(List.of("1 /etcdserverpb.KV/Put at host:1"), requests);
    }

    @Test
    void reportsWhetherBytesWereWritten() {
        exchange();
        GrpcChannel.Stream stream = channel.open(PUT, listener);
        CompletableFuture<Boolean> first = stream.write(new byte[100_000], false);
        assertFalse(first.isDone());
        exchange();
        assertTrue(first.getNow(false));
        CompletableFuture<Boolean> second = stream.write(new byte[100_000], false);
        stream.cancel();
        assertFalse(second.getNow(true));
    }

    @Test
    void callsOfTheListenerCanStartTheNextCall() {
        exchange();
        channel.open(WATCH, listener);
        channel.unary(PUT, new byte[1], new ResponseListener() {
            @Override
            public void onMessage(ByteBuf message) {}

            @Override
            public void onClose(@Nullable String error) {
                channel.unary(PUT, new byte[1], listener);
            }
        });
        exchange();
        end(FIRST + 2, new DefaultHttp2Headers().status("200").add("grpc-status", "0"));
        assertEquals("5 6 bytes, last", requests.get(requests.size() - 1));
    }

    @Test
    void endsAllCallsWhenTheConnectionIsLost() {
        exchange();
        channel.unary(PUT, new byte[1], listener);
        channel.open(WATCH, listener);
        client.close().syncUninterruptibly();
        assertFalse(channel.isOpen());
        assertEquals(List.of("error: connection lost", "error: connection lost"), responses);
        channel.unary(PUT, new byte[1], listener);
        client.runPendingTasks();
        assertEquals(3, responses.size());
    }

    @Test
    void cancelsStreams() {
        exchange();
        GrpcChannel.Stream stream = channel.open(WATCH, listener);
        exchange();
        stream.cancel();
        stream.send(new byte[1]);
        exchange();
        assertEquals(List.of("1 /etcdserverpb.Watch/Watch at host:1", "1 CANCEL"), requests);
        assertEquals(List.of(), responses);
    }

    @Test
    void failsIfTheServerSpeaksAnotherProtocol() {
        client.writeInbound(Unpooled.copiedBuffer("HTTP/1.1 400 Bad Request\r\n\r\n", StandardCharsets.US_ASCII));
        client.runPendingTasks();
        assertTrue(ready.isCompletedExceptionally());
        assertFalse(client.isOpen());
    }

    private void respond(int stream, ByteBuf data) {
        if (!codec.connection().stream(stream).isHeadersSent()) {
            Http2Headers headers = new DefaultHttp2Headers().status("200");
            var unused = codec.encoder().writeHeaders(context, stream, headers, 0, false, context.newPromise());
        }
        var unused = codec.encoder().writeData(context, stream, data, 0, false, context.newPromise());
        exchange();
    }

    private void end(int stream, Http2Headers headers) {
        var unused = codec.encoder().writeHeaders(context, stream, headers, 0, true, context.newPromise());
        exchange();
    }

    /** Runs both event loops and transfers bytes until both sides are idle. */
    private void exchange() {
        int transferred = 1;
        while (transferred > 0) {
            codec.flush(context);
            server.runPendingTasks();
            client.runPendingTasks();
            transferred = transfer(client, server) + transfer(server, client);
        }
    }

    private static int transfer(EmbeddedChannel from, EmbeddedChannel to) {
        int transferred = 0;
        for (ByteBuf bytes = from.readOutbound(); bytes != null; bytes = from.readOutbound()) {
            to.writeInbound(bytes);
            transferred++;
        }
        return transferred;
    }

    private static ByteBuf message(String text) {
        return Unpooled.buffer()
                .writeByte(0)
                .writeInt(text.length())
                .writeBytes(text.getBytes(StandardCharsets.US_ASCII));
    }
}
