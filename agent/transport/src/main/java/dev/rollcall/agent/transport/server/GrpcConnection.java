package dev.rollcall.agent.transport.server;

import dev.rollcall.agent.transport.net.DecodeQueue;
import dev.rollcall.storage.api.GrpcStatus;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.AbstractHttp2ConnectionHandlerBuilder;
import io.netty.handler.codec.http2.DefaultHttp2Connection;
import io.netty.handler.codec.http2.DefaultHttp2RemoteFlowController;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionDecoder;
import io.netty.handler.codec.http2.Http2ConnectionEncoder;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2RemoteFlowController;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.handler.codec.http2.Http2StreamVisitor;
import io.netty.handler.codec.http2.UniformStreamByteDistributor;
import io.netty.util.NetUtil;
import io.netty.util.concurrent.EventExecutor;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/*
 * Netty's codec knows the frames, the states of streams, both windows, and the limits on resets, empty frames and header blocks.
 * Handlers of calls expect to run on a Vert.x context. So what is read is decoded in a task of that context, all that one round of the
 * event loop has read in one.
 */

/** One HTTP/2 connection whose streams are gRPC calls. On its event loop. */
final class GrpcConnection extends Http2ConnectionHandler {
    private static final Logger log = LoggerFactory.getLogger(GrpcConnection.class);

    /** Streams whose call has ended before its client has half-closed them; the oldest is reset when there are more. */
    private static final int MAX_HALF_CLOSED_STREAMS = 100;

    /** Data of the PING between the two GOAWAY frames of a drain. */
    private static final long DRAIN_PING = 1;
    /** Shorter than the time that an agent has for the drain. */
    private static final long DRAIN_PING_TIMEOUT_MS = 1_000;

    private enum Drain {
        NONE,
        ANNOUNCED,
        ACKNOWLEDGED,
        COMPLETE
    }

    private final Context context;
    private final Parts parts;
    private final EventLoopLimiter limiter;
    private final EventLoopLimiter.Account account;
    private final Http2Connection.PropertyKey callKey = connection().newKey();
    private final Queue<ByteBuf> received = new ArrayDeque<>();
    private final Set<ServerCall> unwritable = new LinkedHashSet<>();
    private final Set<Http2Stream> halfClosed = new LinkedHashSet<>();
    private @Nullable ChannelHandlerContext channel;
    private String remoteAddress = "";
    private boolean inContext;
    /** Reading is paused until what was received is decoded. */
    private boolean paused;

    private boolean memoryAwaited;
    private boolean shared;
    private long largeRequestBytes;
    private boolean responded;
    private Drain drain = Drain.NONE;
    private boolean inactive;
    private int highestResetStream;
    /** Size of the client's header table, as confirmed by the last headers; -1 before the first. */
    private long headerTableSize = -1;

    /**
     * The collaborators of a connection.
     *
     * @param commonName of the verified client certificate; null if there is none
     */
    record Parts(
            ConnectionLimits limits,
            DecodeQueue turns,
            ReadinessGate gate,
            EventLoopLimiter limiter,
            ConnectionTimeouts timeouts,
            @Nullable String commonName) {}

    private GrpcConnection(
            Http2ConnectionDecoder decoder, Http2ConnectionEncoder encoder, Http2Settings settings, Parts parts) {
        super(decoder, encoder, settings);
        this.parts = parts;
        this.context = parts.turns().context();
        this.limiter = parts.limiter();
        this.account = parts.timeouts().account();
        account.whenStalled(this::endStalledCalls);
        decoder.frameListener(new CallFrames(this, parts));
        connection().addListener(new Streams());
        // The buffer of an incomplete frame otherwise grows by 16 reads, up to 1 MiB, before its read bytes are
        // discarded.
        setDiscardAfterReads(1);
    }

    static GrpcConnection create(Parts parts) {
        return new Builder(parts).build();
    }

    private static final class Builder extends AbstractHttp2ConnectionHandlerBuilder<GrpcConnection, Builder> {
        private final Parts parts;

        Builder(Parts parts) {
            this.parts = parts;
            ConnectionLimits limits = parts.limits();
            Http2Connection connection = new DefaultHttp2Connection(true);
            var distributor = new UniformStreamByteDistributor(connection);
            connection.remote().flowController(new DefaultHttp2RemoteFlowController(connection, distributor));
            connection(connection);
            initialSettings(limits.http2Settings(parts.limiter().streamWindowBytes()));
            decoderEnforceMaxRstFramesPerWindow(limits.maxControlFramesPerSecond(), 1);
            encoderEnforceMaxRstFramesPerWindow(limits.maxControlFramesPerSecond(), 1);
            gracefulShutdownTimeoutMillis(0);
        }

        @Override
        protected GrpcConnection build() {
            return super.build();
        }

        @Override
        protected GrpcConnection build(
                Http2ConnectionDecoder decoder, Http2ConnectionEncoder encoder, Http2Settings settings) {
            return new GrpcConnection(decoder, encoder, settings, parts);
        }
    }

    // The channel.

    @Override
    public void handlerAdded(ChannelHandlerContext added) throws Exception {
        channel = added;
        remoteAddress = text(added.channel().remoteAddress());
        super.handlerAdded(added);
        parts.timeouts().startPings(() -> sendPing(0));
        int moreBytes = ConnectionLimits.CONNECTION_WINDOW_BYTES - Http2CodecUtil.DEFAULT_WINDOW_SIZE;
        decoder().flowController().incrementWindowSize(connection().connectionStream(), moreBytes);
    }

    @Override
    public void channelRead(ChannelHandlerContext from, Object message) {
        received.add((ByteBuf) message);
        if (received.size() == 1) {
            parts.turns().add(from.executor(), this::decodeReceived);
        } else if (parts.turns().isBehind()) {
            pause();
        }
    }

    private void pause() {
        paused = true;
        channel().channel().config().setAutoRead(false);
    }

    private void decodeReceived() {
        long beganNanos = System.nanoTime();
        inContext = true;
        try {
            for (ByteBuf next = received.poll(); next != null; next = received.poll()) {
                super.channelRead(channel(), next);
                if (!received.isEmpty() && System.nanoTime() - beganNanos > DecodeQueue.TURN_NANOS) {
                    pause();
                    decodeAfterOtherConnections();
                    return;
                }
            }
            if (!inactive) {
                if (paused) {
                    paused = false;
                    channel().channel().config().setAutoRead(channel().channel().isWritable());
                }
                super.channelReadComplete(channel());
                resumeCalls();
            }
        } catch (Exception | OutOfMemoryError e) {
            exceptionCaught(channel(), e);
            releaseReceived();
            var unused = channel().channel().close();
        } finally {
            inContext = false;
        }
    }

    /** An event loop runs up to 64 queued tasks before it reads from its connections again, but scheduled ones only after that. */
    private void decodeAfterOtherConnections() {
        EventExecutor loop = channel().executor();
        var unused = loop.schedule(() -> parts.turns().add(loop, this::decodeReceived), 0, TimeUnit.NANOSECONDS);
    }

    private void releaseReceived() {
        received.forEach(ByteBuf::release);
        received.clear();
    }

    /** {@link #decodeReceived} completes the read. */
    @Override
    public void channelReadComplete(ChannelHandlerContext from) {}

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext from) throws Exception {
        super.channelWritabilityChanged(from);
        if (from.channel().isWritable()) {
            context.runOnContext(v -> resumeCalls());
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext from) throws Exception {
        inactive = true;
        releaseReceived();
        super.channelInactive(from);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext from, Throwable cause) {
        onError(from, false, cause);
    }

    @Override
    protected void onConnectionError(
            ChannelHandlerContext from, boolean outbound, Throwable cause, @Nullable Http2Exception error) {
        boolean expected =
                cause instanceof IOException || (error != null && error.error() != Http2Error.INTERNAL_ERROR);
        if (expected) {
            log.debug("closing the connection of {}: {}", remoteAddress, cause.toString());
        } else {
            log.error("closing the connection of {} because of an unexpected error", remoteAddress, cause);
        }
        super.onConnectionError(from, outbound, cause, error);
    }

    /**
     * Ignores frames that may have crossed a reset (RFC 9113, 5.1). Netty's codec would answer each with another reset, and take many of
     * those for an attack. A client with many refused calls would lose its connection, and with it the results of the accepted ones.
     */
    @Override
    protected void onStreamError(
            ChannelHandlerContext from, boolean outbound, Throwable cause, Http2Exception.StreamException error) {
        boolean crossed = error.error() == Http2Error.STREAM_CLOSED
                && error.streamId() <= highestResetStream
                && connection().stream(error.streamId()) == null;
        if (!crossed) {
            super.onStreamError(from, outbound, cause, error);
        }
    }

    private void sendPing(long data) {
        var unused = encoder().writePing(channel(), false, data, promise());
    }

    private void sendGoAway(int lastStreamId) {
        var unused = goAway(channel(), lastStreamId, Http2Error.NO_ERROR.code(), Unpooled.EMPTY_BUFFER, promise());
    }

    /**
     * Closes the connection once its calls have ended, except long-lived ones, without losing calls in flight (RFC 9113, 6.8).
     * A first GOAWAY asks the client to begin no more calls. When the client has acknowledged the PING that follows, all its calls have
     * arrived. A second GOAWAY, which names the last call, is sent before the connection is closed, and not earlier: Netty's codec takes
     * the DATA frames of a later call for a connection error. Any thread.
     */
    void drain() {
        context.runOnContext(v -> {
            if (!inactive && drain == Drain.NONE) {
                drain = Drain.ANNOUNCED;
                sendGoAway(Integer.MAX_VALUE);
                sendPing(DRAIN_PING);
                vertx().setTimer(DRAIN_PING_TIMEOUT_MS, id -> pingAcknowledged(DRAIN_PING));
            }
        });
    }

    void pingAcknowledged(long data) {
        if (drain == Drain.ANNOUNCED && data == DRAIN_PING) {
            drain = Drain.ACKNOWLEDGED;
            closeIfDrained();
        }
    }

    private void closeIfDrained() {
        if (drain == Drain.ACKNOWLEDGED && !inactive && allStreams(this::isFinished)) {
            drain = Drain.COMPLETE;
            channel().executor().execute(() -> {
                sendGoAway(connection().remote().lastStreamCreated());
                var unused = channel().channel().close();
            });
        }
    }

    /** Visits the active streams as long as the visitor returns true, and returns whether it always has. */
    private boolean allStreams(Http2StreamVisitor visitor) {
        try {
            return connection().forEachActiveStream(visitor) == null;
        } catch (Http2Exception e) {
            throw new IllegalStateException(e);
        }
    }

    private boolean isFinished(Http2Stream stream) {
        ServerCall call = call(stream);
        return call == null || call.isLongLived() || stream.state() == Http2Stream.State.HALF_CLOSED_LOCAL;
    }

    private static String text(SocketAddress address) {
        return address instanceof InetSocketAddress inet ? NetUtil.toSocketAddressString(inet) : address.toString();
    }

    String reachedUrl(@Nullable CharSequence authority) {
        return ConnectionOrigin.reachedUrl(channel().channel(), authority);
    }

    private ChannelHandlerContext channel() {
        return Objects.requireNonNull(channel, "not in a pipeline yet");
    }

    private ChannelPromise promise() {
        return channel().newPromise();
    }

    // The calls.

    /** The call of a stream; null if it was refused. */
    @Nullable
    ServerCall call(Http2Stream stream) {
        return stream.getProperty(callKey);
    }

    ServerCall open(Http2Stream stream, MessageDeframer reader, long timeoutMs) {
        ServerCall call = new ServerCall(this, stream, reader, timeoutMs);
        stream.setProperty(callKey, call);
        limiter.callOpened();
        parts.timeouts().callBegins();
        return call;
    }

    void reset(Http2Stream stream, Http2Error error) {
        highestResetStream = Math.max(highestResetStream, stream.id());
        var unused = encoder().writeRstStream(channel(), stream.id(), error.code(), promise());
    }

    /** The client may have set the size of its header table. */
    void settingsReceived() {
        headerTableSize = -1;
    }

    /**
     * The client has acknowledged the window of streams. Streams that began with HTTP/2's larger default may have none left, and Netty's
     * codec sends an update only after more data.
     */
    void windowChanged() throws Http2Exception {
        connection().forEachActiveStream(stream -> {
            decoder().flowController().incrementWindowSize(stream, 0);
            return true;
        });
        calls().forEach(ServerCall::windowChanged);
    }

    private List<ServerCall> calls() {
        List<ServerCall> calls = new ArrayList<>();
        allStreams(stream -> {
            ServerCall call = call(stream);
            if (call != null) {
                calls.add(call);
            }
            return true;
        });
        return calls;
    }

    /** Whether headers or data were sent since this was last asked. Clients ping while they receive a large message. */
    boolean hasResponded() {
        boolean since = responded;
        responded = false;
        return since;
    }

    private final class Streams extends Http2ConnectionAdapter {
        @Override
        public void onStreamHalfClosed(Http2Stream stream) {
            if (stream.state() == Http2Stream.State.HALF_CLOSED_LOCAL) {
                halfClosed.add(stream);
                if (halfClosed.size() > MAX_HALF_CLOSED_STREAMS) {
                    // The client need not send the rest of its request (RFC 9113, 8.1).
                    reset(halfClosed.iterator().next(), Http2Error.NO_ERROR);
                }
                closeIfDrained();
            }
        }

        @Override
        public void onStreamClosed(Http2Stream stream) {
            halfClosed.remove(stream);
            ServerCall call = call(stream);
            if (call != null) {
                limiter.callClosed();
                parts.timeouts().callEnds();
                if (inContext || call.isClosed()) {
                    call.streamClosed();
                } else {
                    context.runOnContext(v -> call.streamClosed());
                }
            }
            closeIfDrained();
        }
    }

    // What calls need of their connection.

    boolean isLocal() {
        return ConnectionOrigin.isLocal(channel().channel());
    }

    boolean isCertified() {
        return ConnectionOrigin.isCertified(channel().channel());
    }

    String remoteAddress() {
        return remoteAddress;
    }

    @Nullable
    String commonName() {
        return parts.commonName();
    }

    Vertx vertx() {
        return context.owner();
    }

    void runOnContext(Runnable task) {
        context.runOnContext(v -> task.run());
    }

    void fail(Http2Exception cause) {
        onError(channel(), true, cause);
    }

    EventLoopLimiter limiter() {
        return limiter;
    }

    void countLargeRequestBytes(int more) {
        largeRequestBytes += more;
    }

    /** Bytes that the client has sent of all large requests that had their memory. */
    long largeRequestBytes() {
        return largeRequestBytes;
    }

    /** Counts a call that is refused for lack of memory, and returns its status. */
    GrpcStatus refusal() {
        limiter.countRefusal();
        return Objects.requireNonNull(parts.gate().service()).overloaded();
    }

    void markShared() {
        shared = true;
    }

    /**
     * Frees memory without closing the connection, which would leave the outcome of its accepted writes unknown. Unread responses
     * stay, unless they are those of a proxy's clients.
     */
    private void endStalledCalls(Runnable done) {
        runOnContext(() -> {
            calls().forEach(ServerCall::refuseIfIncomplete);
            if (shared) {
                calls().forEach(ServerCall::resetIfUnread);
            }
            done.run();
        });
    }

    /** Refuses the large requests of this connection that wait for memory. */
    void refuseWaitingRequests() {
        calls().stream().filter(ServerCall::isWaitingForMemory).forEach(ServerCall::refuse);
    }

    void writeHeaders(Http2Stream stream, Http2Headers headers, boolean last) {
        responded = true;
        ByteBuf frame = canSendEncodedHeaders(stream) ? GrpcHeaders.encoded(headers, stream.id()) : null;
        if (frame == null) {
            var unused = encoder().writeHeaders(channel(), stream.id(), headers, 0, last, promise());
            return;
        }
        var unused = channel().write(frame, channel().voidPromise());
        stream.headersSent(false);
        if (last) {
            closeStreamLocal(stream, channel().newSucceededFuture());
        }
    }

    /**
     * False while earlier messages wait to be sent, and for the first headers after the client has set the size of the header table:
     * they have to confirm it (RFC 7541, 4.2).
     */
    private boolean canSendEncodedHeaders(Http2Stream stream) {
        if (!stream.state().localSideOpen() || encoder().flowController().hasFlowControlled(stream)) {
            return false;
        }
        long size = encoder().configuration().headersConfiguration().maxHeaderTableSize();
        boolean confirmed = size == headerTableSize;
        headerTableSize = size;
        return confirmed;
    }

    /** Sends a message. A small one for which there is a window is sent as a complete frame; the others wait in Netty's flow controller. */
    void write(ServerCall call, Http2Stream stream, byte[] response) {
        if (!stream.state().localSideOpen()) {
            return; // the call has ended and is told so next
        }
        responded = true;
        Http2RemoteFlowController flow = encoder().flowController();
        int bytes = ResponseMessage.PREFIX_BYTES + response.length;
        Http2Stream whole = connection().connectionStream();
        try {
            if (response.length <= ResponseMessage.MAX_COPY_BYTES
                    && bytes <= flow.windowSize(stream)
                    && bytes <= flow.windowSize(whole)
                    && !flow.hasFlowControlled(stream)
                    && channel().channel().isWritable()) {
                flow.incrementWindowSize(stream, -bytes);
                flow.incrementWindowSize(whole, -bytes);
                ByteBuf frame = ResponseMessage.frame(stream.id(), response);
                var unused = channel().write(frame, channel().voidPromise());
                return;
            }
        } catch (Http2Exception e) {
            fail(e);
            return;
        }
        // It stays in the heap, where unsent responses are limited. Direct buffers only hold what the socket accepts.
        writeFlowControlled(call, stream, Unpooled.wrappedBuffer(ResponseMessage.prefix(response.length), response));
    }

    /** Sends bytes of a stream's messages when there is a window for them. */
    void writeFlowControlled(ServerCall call, Http2Stream stream, ByteBuf data) {
        if (!stream.state().localSideOpen()) {
            return;
        }
        Http2RemoteFlowController flow = encoder().flowController();
        try {
            ResponseMessage message =
                    new ResponseMessage(call::holdResponse, () -> responded = true, encoder(), stream.id(), data);
            flow.addFlowControlled(stream, message);
            flow.writePendingBytes();
            message.hold();
        } catch (Http2Exception e) {
            fail(e);
        }
    }

    void hold(int bytes) {
        if (bytes > 0) {
            account.hold(bytes);
        } else {
            account.release(-bytes);
        }
    }

    private boolean isWritable() {
        return isWritable(false);
    }

    /**
     * Whether a call may send a message.
     *
     * @param idle whether none of its messages waits to be sent
     */
    boolean isWritable(boolean idle) {
        return (idle || channel().channel().isWritable()) && limiter.hasMemoryForResponse();
    }

    void awaitWritable(ServerCall call) {
        unwritable.add(call);
        awaitMemory();
        if (!call.isFull()) {
            resumeIfWritable();
        }
    }

    /** Another event loop may have released memory after a call was found not to be writable, and before {@link #awaitMemory}. */
    private void resumeIfWritable() {
        if (!memoryAwaited && !inactive && isWritable()) {
            context.runOnContext(v -> resumeCalls());
        }
    }

    /** It may be other connections that leave no memory. */
    private void awaitMemory() {
        if (!memoryAwaited && !inactive && !unwritable.isEmpty() && !limiter.hasMemoryForResponse()) {
            memoryAwaited = true;
            account.whenAvailable(() -> {
                memoryAwaited = false;
                context.runOnContext(v -> resumeCalls());
            });
        }
    }

    /** The last waiting message of this call was sent. */
    void resumeCall(ServerCall call) {
        context.runOnContext(v -> {
            if (unwritable.remove(call) && !call.resume()) {
                unwritable.add(call);
                awaitMemory();
            }
        });
    }

    private void resumeCalls() {
        if (unwritable.isEmpty()) {
            return;
        }
        boolean writable = isWritable();
        if (writable) {
            for (ServerCall call : List.copyOf(unwritable)) {
                if (unwritable.remove(call) && !call.resume()) {
                    unwritable.add(call);
                    writable &= call.isFull();
                }
            }
        }
        awaitMemory();
        if (!writable) {
            resumeIfWritable();
        }
    }
}
