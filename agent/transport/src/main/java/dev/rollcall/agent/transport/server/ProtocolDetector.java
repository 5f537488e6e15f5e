package dev.rollcall.agent.transport.server;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.MaxMessagesRecvByteBufAllocator;
import io.netty.handler.codec.http.HttpRequestDecoder;
import io.netty.handler.codec.http2.DefaultHttp2FrameReader;
import io.netty.handler.codec.http2.DefaultHttp2FrameWriter;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameAdapter;
import io.netty.handler.codec.http2.Http2FrameReader;
import io.netty.handler.codec.http2.Http2FrameWriter;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Settings;
import org.jspecify.annotations.Nullable;

/*
 * gRPC is told from other HTTP/2 by the headers of the first request. But clients send no request before they have seen the server's
 * settings, and some close a connection on which theirs are not acknowledged. So both are sent here, before the decision. While the
 * service is not ready they are held back: a client that has settings sends calls to this server, and would have them refused.
 */

/**
 * Reads a new connection up to the headers of its first request, which decide who serves it: {@link GrpcConnection}, or the Vert.x
 * server behind. Passes on all that it has read.
 */
final class ProtocolDetector extends ChannelInboundHandlerAdapter {
    /** A connection that is undecided after so many bytes is left to the Vert.x server. */
    private static final int MAX_BYTES = 64 << 10;

    /** The start of a request that distinguishes every method of HTTP/1.1 from the preface. */
    private static final int METHOD_BYTES = 4;

    private static final ByteBuf PREFACE = Http2CodecUtil.connectionPrefaceBuf();

    private final Http2Settings settings;
    private final @Nullable ReadinessGate gate;
    private final ConnectionTimeouts timeouts;
    private final GrpcHandlers grpc;
    private final Runnable http1;
    private final Http2FrameReader reader =
            new DefaultHttp2FrameReader(new DefaultHttp2HeadersDecoder(false, ConnectionLimits.MAX_HEADER_BYTES));
    private final Http2FrameWriter writer = new DefaultHttp2FrameWriter();
    private final FirstFrames frames = new FirstFrames();
    private ByteBuf received = Unpooled.EMPTY_BUFFER;
    private int decodedBytes;
    private boolean settingsSent;
    private int acknowledged;
    private @Nullable Runnable onOpen;

    /** Adds the handlers of a gRPC connection to its pipeline. */
    @FunctionalInterface
    interface GrpcHandlers {
        /** @param sentSettings SETTINGS frames that have been sent, acknowledgements included */
        void addAfter(ChannelHandlerContext detector, int sentSettings);
    }

    private enum Protocol {
        GRPC,
        HTTP,
        UNDECIDED
    }

    /**
     * @param settings of a gRPC connection
     * @param gate of the service; null if the port serves no gRPC
     * @param grpc serves a connection that turns out to be gRPC
     * @param http1 adds handlers to a connection that turns out to be HTTP/1.1
     */
    ProtocolDetector(
            Http2Settings settings,
            @Nullable ReadinessGate gate,
            ConnectionTimeouts timeouts,
            GrpcHandlers grpc,
            Runnable http1) {
        this.settings = settings;
        this.gate = gate;
        this.timeouts = timeouts;
        this.grpc = grpc;
        this.http1 = http1;
    }

    /** Looks for the content type of the first request. What may not precede it is left to {@link GrpcConnection}, as are pings. */
    private static final class FirstFrames extends Http2FrameAdapter {
        private Protocol protocol = Protocol.UNDECIDED;
        private @Nullable CharSequence path;
        private int settings;
        private long windowBytes = Http2CodecUtil.DEFAULT_WINDOW_SIZE;

        @Override
        public void onHeadersRead(
                ChannelHandlerContext context, int id, Http2Headers headers, int padding, boolean last) {
            path = protocol == Protocol.UNDECIDED ? headers.path() : path;
            decide(RequestHeaders.isGrpc(headers) ? Protocol.GRPC : Protocol.HTTP);
        }

        @Override
        public void onHeadersRead(
                ChannelHandlerContext context,
                int id,
                Http2Headers headers,
                int dependency,
                short weight,
                boolean exclusive,
                int padding,
                boolean last) {
            onHeadersRead(context, id, headers, padding, last);
        }

        @Override
        public void onSettingsRead(ChannelHandlerContext context, Http2Settings read) {
            settings++;
        }

        @Override
        public void onWindowUpdateRead(ChannelHandlerContext context, int id, int bytes) {
            windowBytes += bytes;
            if (id != 0 || windowBytes > Integer.MAX_VALUE) {
                decide(Protocol.GRPC);
            }
        }

        @Override
        public void onRstStreamRead(ChannelHandlerContext context, int id, long error) {
            decide(Protocol.GRPC);
        }

        @Override
        public void onPushPromiseRead(
                ChannelHandlerContext context, int id, int promised, Http2Headers headers, int padding) {
            decide(Protocol.GRPC);
        }

        @Override
        public void onPingRead(ChannelHandlerContext context, long data) {
            decide(Protocol.GRPC);
        }

        @Override
        public int onDataRead(ChannelHandlerContext context, int id, ByteBuf data, int padding, boolean last) {
            decide(Protocol.GRPC);
            return 0;
        }

        private void decide(Protocol found) {
            if (protocol == Protocol.UNDECIDED) {
                protocol = found;
            }
        }
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        received = context.alloc().buffer();
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf more = (ByteBuf) message;
        received.writeBytes(more);
        more.release();
        Protocol protocol = detect(context);
        if (protocol == Protocol.UNDECIDED) {
            sendSettingsWhenOpen(context);
            return;
        }
        if (protocol == Protocol.GRPC && !timeouts.admits(frames.path)) {
            refuse(context);
            return;
        }
        int sentSettings = settingsSent ? 1 + acknowledged : 0;
        if (protocol == Protocol.GRPC && gate != null) {
            grpc.addAfter(context, sentSettings);
        } else {
            readPieceByPiece(context.channel());
            if (sentSettings > 0) {
                announcePlainWindow(context);
                context.pipeline().addAfter(context.name(), null, new SentSettingsFilter(sentSettings));
            }
        }
        ByteBuf all = received;
        received = Unpooled.EMPTY_BUFFER;
        if (decodedBytes == 0) {
            addHttp1Handlers(context, all);
        }
        context.fireChannelRead(all);
        context.pipeline().remove(this);
    }

    /** Vert.x adds its decoder of HTTP/1.1 when it reads a byte that differs from the preface of HTTP/2. */
    private void addHttp1Handlers(ChannelHandlerContext context, ByteBuf request) {
        context.fireChannelRead(request.readRetainedSlice(Math.min(METHOD_BYTES, request.readableBytes())));
        ChannelHandlerContext decoder = context.pipeline().context(HttpRequestDecoder.class);
        if (decoder != null) {
            context.pipeline().addAfter(decoder.name(), null, new UpgradeFilter());
            http1.run();
        }
    }

    /** Tells a gRPC client that none of its calls has begun, so that it can repeat them elsewhere. */
    private void refuse(ChannelHandlerContext context) {
        sendSettings(context);
        writer.writeGoAway(context, 0, Http2Error.NO_ERROR.code(), Unpooled.EMPTY_BUFFER, context.newPromise())
                .addListener(ChannelFutureListener.CLOSE);
        context.flush();
    }

    private Protocol detect(ChannelHandlerContext context) {
        int preface = Math.min(PREFACE.readableBytes(), received.readableBytes());
        if (!ByteBufUtil.equals(PREFACE, 0, received, 0, preface)) {
            return Protocol.HTTP;
        }
        if (preface < PREFACE.readableBytes()) {
            return Protocol.UNDECIDED;
        }
        decodedBytes = Math.max(decodedBytes, preface);
        ByteBuf rest = received.slice(decodedBytes, received.readableBytes() - decodedBytes);
        try {
            reader.readFrame(context, rest, frames);
            decodedBytes += rest.readerIndex();
        } catch (Http2Exception e) {
            frames.decide(Protocol.GRPC);
        }
        boolean tooLong = frames.protocol == Protocol.UNDECIDED && received.readableBytes() > MAX_BYTES;
        return tooLong ? Protocol.HTTP : frames.protocol;
    }

    private void sendSettingsWhenOpen(ChannelHandlerContext context) {
        if (gate == null || gate.service() != null) {
            sendSettings(context);
        } else if (onOpen == null && frames.settings > 0) {
            timeouts.stop();
            onOpen = () -> context.executor().execute(() -> {
                if (!context.isRemoved()) {
                    sendSettings(context);
                }
            });
            gate.whenOpen(onOpen);
        }
    }

    private void sendSettings(ChannelHandlerContext context) {
        if (!settingsSent && received.readableBytes() >= PREFACE.readableBytes()) {
            settingsSent = true;
            var unused = writer.writeSettings(context, settings, context.newPromise());
        }
        for (; acknowledged < frames.settings; acknowledged++) {
            var unused = writer.writeSettingsAck(context, context.newPromise());
            timeouts.startPings(() -> sendPing(context));
        }
        context.flush();
    }

    /** The Vert.x server assumes that the client knows its window, and would send no update for a smaller one. */
    private void announcePlainWindow(ChannelHandlerContext context) {
        int streamWindowBytes = settings.initialWindowSize();
        int plainWindowBytes = ConnectionLimits.plainWindowBytes(streamWindowBytes);
        if (streamWindowBytes != plainWindowBytes) {
            Http2Settings plain = new Http2Settings().initialWindowSize(plainWindowBytes);
            var unused = writer.writeSettings(context, plain, context.newPromise());
            context.flush();
        }
    }

    private void sendPing(ChannelHandlerContext context) {
        var unused = writer.writePing(context, false, 0, context.newPromise());
        context.flush();
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        if (!received.isReadable()) {
            context.fireChannelReadComplete();
        }
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        if (onOpen != null && gate != null) {
            gate.cancel(onOpen);
        }
        reader.close();
        received.release();
        received = Unpooled.EMPTY_BUFFER;
    }

    /** The codec of the Vert.x server keeps all that was read at once until it has served it. */
    private static void readPieceByPiece(Channel channel) {
        if (channel.config().getRecvByteBufAllocator() instanceof MaxMessagesRecvByteBufAllocator reads) {
            reads.maxMessagesPerRead(1);
        }
    }
}
