package dev.rollcall.agent.transport.server;

import static io.netty.handler.codec.http2.Http2CodecUtil.DEFAULT_MAX_FRAME_SIZE;
import static io.netty.handler.codec.http2.Http2Flags.END_STREAM;
import static io.netty.handler.codec.http2.Http2FrameTypes.DATA;
import static io.netty.handler.codec.http2.Http2FrameTypes.GO_AWAY;

import dev.rollcall.agent.transport.channel.FrameChannel;
import dev.rollcall.agent.transport.channel.GrpcChannel;
import dev.rollcall.client.fixture.GrpcMessages;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Headers;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Objects;
import java.util.Queue;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** Runs a {@link FrameChannel} on a blocking socket, which is read only while the test waits for a frame. */
final class RawConnection extends FrameChannel.Listener implements AutoCloseable {
    private static final int TIMEOUT_MS = 30_000;

    /** @param headers decoded from a received HEADERS frame */
    record Frame(
            int type,
            int flags,
            int stream,
            byte[] payload,
            @Nullable Http2Headers headers) {
        boolean ends() {
            return (flags & END_STREAM) != 0;
        }

        /** The error code of RST_STREAM or GOAWAY. */
        Http2Error error() {
            return Http2Error.valueOf(ByteBuffer.wrap(payload).getInt(type == GO_AWAY ? Integer.BYTES : 0));
        }

        @Override
        public String toString() {
            return "frame " + type + " of stream " + stream + ", " + payload.length + " bytes, flags " + flags;
        }
    }

    private final Socket socket;
    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final DefaultHttp2HeadersDecoder decoder = new DefaultHttp2HeadersDecoder(true);
    private final FrameChannel frames;
    private final Queue<Frame> received = new ArrayDeque<>();
    private @Nullable Http2Headers decoded;
    private @Nullable Throwable failure;

    /** Connects and sends the preface, with settings of this initial window size. */
    RawConnection(int port, int windowBytes) throws IOException {
        socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setSoTimeout(TIMEOUT_MS);
        socket.setTcpNoDelay(true);
        frames = new FrameChannel(channel, windowBytes, decoder, this);
        flush();
    }

    /** Sends text on a new connection; returns what the server sends until it closes the connection. */
    static String exchange(int port, String text) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout(TIMEOUT_MS);
            socket.getOutputStream().write(text.getBytes(StandardCharsets.US_ASCII));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
        }
    }

    static Frame frame(int type, int flags, int stream, byte... payload) {
        return new Frame(type, flags, stream, payload, null);
    }

    void send(int type, int flags, int stream, byte... payload) throws IOException {
        frames.write(payload.length, type, flags, stream).writeBytes(payload);
        flush();
    }

    /** Sends frames as fast as possible. The server may close the connection before it has read them all. */
    void sendRepeatedly(int count, IntFunction<Frame> source) throws IOException {
        for (int i = 0; i < count; i++) {
            Frame frame = source.apply(i);
            frames.write(frame.payload().length, frame.type(), frame.flags(), frame.stream())
                    .writeBytes(frame.payload());
        }
        try {
            flush();
        } catch (SocketException e) {
            // What the server has sent before can still be read.
        }
    }

    private void flush() throws IOException {
        socket.getOutputStream().write(written(channel));
    }

    /** Removes the bytes that a {@link FrameChannel} has written to this channel. */
    static byte[] written(EmbeddedChannel channel) {
        channel.runPendingTasks();
        ByteBuf all = channel.readOutbound();
        byte[] bytes = ByteBufUtil.getBytes(all);
        all.release();
        return bytes;
    }

    /** Limits the dynamic table for response headers. The next headers have to confirm it. */
    void setHeaderTableSize(int bytes) throws IOException, Http2Exception {
        frames.writeSetting(Http2CodecUtil.SETTINGS_HEADER_TABLE_SIZE, bytes);
        flush();
        decoder.configuration().maxHeaderTableSize(bytes);
    }

    /** Sends the only message of a call, and ends the stream. */
    void sendMessage(int stream, byte[] body) throws IOException {
        byte[] message = GrpcMessages.framed(body);
        for (int at = 0; at < message.length; at += DEFAULT_MAX_FRAME_SIZE) {
            int to = Math.min(message.length, at + DEFAULT_MAX_FRAME_SIZE);
            send(DATA, to == message.length ? END_STREAM : 0, stream, Arrays.copyOfRange(message, at, to));
        }
    }

    void sendNumber(int type, int stream, int number) throws IOException {
        send(type, 0, stream, ByteBuffer.allocate(Integer.BYTES).putInt(number).array());
    }

    /** The headers of a gRPC call. The authority is a URL, as etcd's clients before 3.5 send it. */
    static Http2Headers callHeaders(String path) {
        return GrpcChannel.headers("http://127.0.0.1:2379", path);
    }

    /** The headers of a plain HTTP request. */
    static Http2Headers get() {
        return new DefaultHttp2Headers().method("GET").scheme("http").path("/").authority("127.0.0.1");
    }

    byte[] call(String path) {
        return block(callHeaders(path));
    }

    byte[] block(Http2Headers headers) {
        return ByteBufUtil.getBytes(frames.encode(headers));
    }

    /** The next frame; fails at the end of the connection. */
    Frame next() throws IOException {
        while (received.isEmpty()) {
            if (!channel.isOpen()) {
                throw new IOException("invalid frame", failure);
            }
            ByteBuf bytes = Unpooled.buffer(DEFAULT_MAX_FRAME_SIZE);
            if (bytes.writeBytes(socket.getInputStream(), bytes.capacity()) < 0) {
                throw new EOFException();
            }
            channel.writeInbound(bytes);
        }
        return received.remove();
    }

    /** The next frame of this type; skips others, and fails at a GOAWAY with an error. */
    Frame next(int type) throws IOException {
        Frame frame = next();
        while (frame.type() != type) {
            if (frame.type() == GO_AWAY && frame.error() != Http2Error.NO_ERROR) {
                throw new IOException("GOAWAY: "
                        + new String(frame.payload(), 4, frame.payload().length - 4, StandardCharsets.US_ASCII));
            }
            frame = next();
        }
        return frame;
    }

    /** Whether everything that has arrived was read. */
    boolean silent() throws IOException {
        return received.isEmpty() && socket.getInputStream().available() == 0;
    }

    /** Waits for more; returns whether the connection has ended instead. */
    boolean ends() throws IOException {
        try {
            return received.isEmpty() && socket.getInputStream().read() < 0;
        } catch (SocketException e) {
            return true; // it was closed before the server had read everything
        }
    }

    Http2Headers headers(Frame frame) {
        return Objects.requireNonNull(frame.headers(), frame::toString);
    }

    @Override
    public void onHeadersRead(ChannelHandlerContext context, int id, Http2Headers headers, int padding, boolean last) {
        decoded = headers;
    }

    @Override
    public void onFrame(int type, int flags, int stream, ByteBuf payload) {
        received.add(new Frame(type, flags, stream, ByteBufUtil.getBytes(payload), decoded));
        decoded = null;
    }

    @Override
    public void onClose(@Nullable Throwable cause) {
        failure = cause;
    }

    @Override
    public void close() throws IOException {
        socket.close();
        channel.finishAndReleaseAll();
    }
}
