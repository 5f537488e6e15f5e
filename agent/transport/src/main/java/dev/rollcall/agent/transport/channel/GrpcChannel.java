package dev.rollcall.agent.transport.channel;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.util.collection.IntObjectHashMap;
import io.netty.util.collection.IntObjectMap;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * gRPC calls and flow control on a {@link FrameChannel}. All methods except {@link #close} are called on its event loop. Netty's connection
 * handler would take several times the processor time.
 */
public final class GrpcChannel {
    private static final int PREFIX_BYTES = 5;

    private final Channel channel;
    private final String authority;
    private final CompletableFuture<GrpcChannel> ready;
    private final FrameChannel frames;
    private final boolean fixedWindow;
    private final Map<String, Http2Headers> requestHeaders = new HashMap<>();
    private final IntObjectMap<Stream> streams = new IntObjectHashMap<>();
    private int lastStreamId = -1;
    private long initialStreamWindow = Http2CodecUtil.DEFAULT_WINDOW_SIZE;
    private long sendWindow = Http2CodecUtil.DEFAULT_WINDOW_SIZE;
    private int unacknowledged;

    /** @param fixedWindow size of a stream window that is never enlarged; null for normal flow control */
    GrpcChannel(
            Channel channel, String authority, CompletableFuture<GrpcChannel> ready, @Nullable Integer fixedWindow) {
        this.channel = channel;
        this.authority = authority;
        this.ready = ready;
        this.fixedWindow = fixedWindow != null;
        int windowBytes = fixedWindow == null ? Http2CodecUtil.DEFAULT_WINDOW_SIZE : fixedWindow;
        frames = new FrameChannel(channel, windowBytes, new DefaultHttp2HeadersDecoder(false), new Frames());
    }

    /** The request headers of a call of a method, such as {@code /etcdserverpb.KV/Put}. */
    public static Http2Headers headers(String authority, String path) {
        Http2Headers headers = new DefaultHttp2Headers()
                .method("POST")
                .scheme("http")
                .path(path)
                .authority(authority);
        return headers.add("content-type", "application/grpc").add("te", "trailers");
    }

    public EventLoop eventLoop() {
        return channel.eventLoop();
    }

    public boolean isOpen() {
        return channel.isActive();
    }

    /** Closes the connection; open calls fail. */
    public void close() {
        var unused = channel.close();
    }

    /** Makes a unary call. The request may be reused after this method returns. */
    public void unary(String path, byte[] request, ResponseListener listener) {
        Stream stream = open(path, listener);
        stream.last = true;
        stream.send(request);
    }

    /** Opens a stream. If the connection is closed, the listener is told after this method has returned. */
    public Stream open(String path, ResponseListener listener) {
        return open(requestHeaders.computeIfAbsent(path, key -> headers(authority, key)), listener);
    }

    /** The same with any request headers. */
    public Stream open(Http2Headers headers, ResponseListener listener) {
        lastStreamId += 2;
        Stream stream = new Stream(lastStreamId, listener);
        streams.put(stream.id, stream);
        if (!isOpen()) {
            eventLoop().execute(() -> close(stream.id, "connection lost"));
        }
        frames.writeHeaders(stream.id, headers);
        return stream;
    }

    /** Enlarges the server's window when half of it is used. Returns the bytes that are not acknowledged yet. */
    private int acknowledge(int stream, int bytes) {
        if (fixedWindow || bytes < Http2CodecUtil.DEFAULT_WINDOW_SIZE / 2) {
            return bytes;
        }
        frames.write(Integer.BYTES, Http2FrameTypes.WINDOW_UPDATE, 0, stream).writeInt(bytes);
        return 0;
    }

    private void close(int id, @Nullable String error) {
        Stream stream = streams.remove(id);
        if (stream != null) {
            stream.notifyWriter();
            stream.listener.onClose(error);
        }
    }

    /** A call in progress. */
    public final class Stream {
        private final int id;
        private final ResponseListener listener;
        private long window = initialStreamWindow;
        private int unacknowledged;
        private ByteBuf unsent = Unpooled.EMPTY_BUFFER;
        private ByteBuf received = Unpooled.EMPTY_BUFFER;
        private boolean last;
        private @Nullable CompletableFuture<Boolean> written;

        private Stream(int id, ResponseListener listener) {
            this.id = id;
            this.listener = listener;
        }

        /** Sends a message; ignored if the call has ended. The array may be reused after this method returns. */
        public void send(byte[] message) {
            ByteBuf data = Unpooled.buffer(unsent.readableBytes() + PREFIX_BYTES + message.length);
            data.writeBytes(unsent).writeByte(0).writeInt(message.length);
            unsent = data.writeBytes(message);
            sendAllowed();
        }

        /**
         * Sends bytes without adding a prefix or copying them, for example a part of a message.
         *
         * @return completes with true when flow control has allowed all bytes, with false if the call ends before
         */
        public CompletableFuture<Boolean> write(byte[] bytes, boolean endOfStream) {
            CompletableFuture<Boolean> result = written == null ? new CompletableFuture<>() : written;
            written = result;
            last = endOfStream;
            unsent = Unpooled.wrappedBuffer(Unpooled.copiedBuffer(unsent), Unpooled.wrappedBuffer(bytes));
            if (last && !unsent.isReadable() && streams.get(id) == this) {
                frames.write(0, Http2FrameTypes.DATA, Http2Flags.END_STREAM, id);
            }
            sendAllowed();
            return result;
        }

        private void notifyWriter() {
            CompletableFuture<Boolean> result = written;
            if (result != null && (!unsent.isReadable() || streams.get(id) != this)) {
                written = null;
                result.complete(streams.get(id) == this);
            }
        }

        /** Sends what flow control allows. */
        private void sendAllowed() {
            while (streams.get(id) == this && unsent.isReadable() && Math.min(sendWindow, window) > 0) {
                int length = Math.min(unsent.readableBytes(), Http2CodecUtil.DEFAULT_MAX_FRAME_SIZE);
                length = (int) Math.min(length, Math.min(sendWindow, window));
                sendWindow -= length;
                window -= length;
                int flags = last && length == unsent.readableBytes() ? Http2Flags.END_STREAM : 0;
                frames.write(length, Http2FrameTypes.DATA, flags, id).writeBytes(unsent, length);
            }
            notifyWriter();
        }

        /** Delivers the messages that are complete, and keeps the rest. */
        private void receive(ByteBuf data) {
            unacknowledged = acknowledge(id, unacknowledged + data.readableBytes());
            ByteBuf in = received.isReadable() ? received.discardReadBytes().writeBytes(data) : data;
            while (streams.get(id) == this
                    && in.readableBytes() >= PREFIX_BYTES
                    && in.readableBytes() - PREFIX_BYTES >= in.getInt(in.readerIndex() + 1)) {
                listener.onMessage(in.readSlice(in.skipBytes(1).readInt()));
            }
            if (in.isReadable() && !received.isReadable()) {
                received = Unpooled.buffer().writeBytes(in);
            }
        }

        /** Cancels the call: its listener is not called any more. */
        public void cancel() {
            if (streams.remove(id) != null) {
                frames.write(Integer.BYTES, Http2FrameTypes.RST_STREAM, 0, id).writeInt((int) Http2Error.CANCEL.code());
                notifyWriter();
            }
        }
    }

    private final class Frames extends FrameChannel.Listener {
        @Override
        public void onClose(@Nullable Throwable cause) {
            ready.completeExceptionally(new IOException("cannot connect to " + authority, cause));
            List.copyOf(streams.values()).forEach(stream -> close(stream.id, "connection lost"));
        }

        @Override
        public void onSettingsRead(ChannelHandlerContext context, Http2Settings settings) throws Http2Exception {
            long initial = settings.getOrDefault(Http2CodecUtil.SETTINGS_INITIAL_WINDOW_SIZE, initialStreamWindow);
            streams.values().forEach(stream -> stream.window += initial - initialStreamWindow);
            initialStreamWindow = initial;
            Long tableSize = settings.headerTableSize();
            if (tableSize != null) {
                frames.maxHeaderTableSize(tableSize);
            }
            frames.write(0, Http2FrameTypes.SETTINGS, Http2Flags.ACK, 0);
            ready.complete(GrpcChannel.this);
        }

        @Override
        public void onPingRead(ChannelHandlerContext context, long data) {
            frames.write(Long.BYTES, Http2FrameTypes.PING, Http2Flags.ACK, 0).writeLong(data);
        }

        @Override
        public void onWindowUpdateRead(ChannelHandlerContext context, int id, int bytes) {
            Stream stream = streams.get(id);
            if (stream != null) {
                stream.window += bytes;
            } else if (id == 0) {
                sendWindow += bytes;
            }
            streams.values().forEach(Stream::sendAllowed);
        }

        @Override
        public int onDataRead(ChannelHandlerContext context, int id, ByteBuf data, int padding, boolean last) {
            unacknowledged = acknowledge(0, unacknowledged + data.readableBytes() + padding);
            Stream stream = streams.get(id);
            if (stream != null) {
                stream.receive(data);
            }
            return 0;
        }

        @Override
        public void onHeadersRead(
                ChannelHandlerContext context, int id, Http2Headers headers, int padding, boolean last) {
            Stream stream = streams.get(id);
            if (stream != null) {
                stream.listener.onHeaders(headers);
            }
            if (last) {
                boolean succeeded = headers.getInt("grpc-status", -1) == 0;
                close(id, succeeded ? null : String.valueOf(headers.get("grpc-message", headers.toString())));
            }
        }

        @Override
        public void onRstStreamRead(ChannelHandlerContext context, int id, long error) {
            close(id, "the server reset the stream: " + Http2Error.valueOf(error));
        }
    }
}
