package dev.rollcall.agent.transport.server;

import dev.rollcall.storage.api.GrpcStatus;
import dev.rollcall.storage.api.UserNames;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One call, unary or streaming: sends its responses and ends it. Everything happens on the event loop of its connection. */
public final class ServerCall {
    private static final Logger log = LoggerFactory.getLogger(ServerCall.class);

    /** Above so many unsent bytes a call is not writable. */
    private static final int WRITABLE_BYTES = 64 << 10;

    private static final long NO_TIMER = -1;

    /** The listener of a call that has ended. */
    static final CallListener IGNORE = new CallListener() {
        @Override
        public void message(byte[] message) {}

        @Override
        public void halfClosed() {}

        @Override
        public void closed(GrpcStatus status) {}
    };

    private final GrpcConnection connection;
    private final Http2Stream stream;
    private final MessageDeframer reader;
    private final long timeoutMs;
    private CallListener listener = IGNORE;
    private @Nullable Runnable onWritable;
    private @Nullable Runnable onClosed;
    private @Nullable LargeRequest large;
    /** Size of a message that the listener keeps until the client half-closes. */
    private int keptBytes;

    private long deadlineTimer = NO_TIMER;
    private int heldRequestBytes;
    private int heldResponseBytes;
    private boolean headersSent;
    private boolean halfClosed;
    private boolean longLived;
    /** Of a call that has ended. */
    private @Nullable GrpcStatus status;

    ServerCall(GrpcConnection connection, Http2Stream stream, MessageDeframer reader, long timeoutMs) {
        this.connection = connection;
        this.stream = stream;
        this.reader = reader;
        this.timeoutMs = timeoutMs;
    }

    /** Address and port of the client, for logs. */
    public String remoteAddress() {
        return connection.remoteAddress();
    }

    /** Whether the client uses the loopback interface or a unix socket. */
    public boolean isLocal() {
        return connection.isLocal();
    }

    /** Returns the URL at which the client has reached this server. */
    public String reachedUrl(@Nullable CharSequence authority) {
        return connection.reachedUrl(authority);
    }

    /** Whether the client has presented a certificate that was verified. */
    public boolean isCertified() {
        return connection.isCertified() && !UserNames.isFingerprint(commonName());
    }

    /** Common name of the client's certificate if it was verified; null if there is none. */
    public @Nullable String commonName() {
        return connection.commonName();
    }

    /** The client's timeout, counted from the beginning of the call; 0 for none. */
    public long timeoutMs() {
        return timeoutMs;
    }

    /** Ends the call with DEADLINE_EXCEEDED when the client's timeout is over. */
    public void closeAtDeadline() {
        if (timeoutMs > 0 && !isClosed()) {
            deadlineTimer = connection.vertx().setTimer(timeoutMs, id -> close(GrpcTimeout.EXCEEDED));
        }
    }

    /** The call lasts until either side ends it, as a watch does: a server that shuts down does not wait for it. */
    public void markLongLived() {
        longLived = true;
    }

    /**
     * A proxy sends this call, so its connection carries the calls of many clients. If that connection stalls while memory is short,
     * only the calls that hold memory are reset.
     */
    public void markForwarded() {
        connection.markShared();
    }

    /** Resets the stream for lack of memory. Its unsent responses are dropped. */
    void resetIfUnread() {
        if (heldResponseBytes > 0) {
            connection.limiter().countRefusal();
            connection.reset(stream, Http2Error.CANCEL);
        }
    }

    void refuseIfIncomplete() {
        if (heldRequestBytes > 0) {
            refuse();
        }
    }

    boolean isLongLived() {
        return longLived;
    }

    /** Sends a response message. Queues without limit: check {@link #isWritable} before sending much. Ignored after the end. */
    public void send(byte[] message) {
        if (!isClosed()) {
            sendHeaders();
            connection.write(this, stream, message);
        }
    }

    /** Begins a message of this size, whose bytes follow with {@link #sendPart}. */
    public void beginMessage(int bytes) {
        sendPart(ResponseMessage.prefix(bytes));
    }

    /** Sends the next bytes of the message that has begun; otherwise as {@link #send}. */
    public void sendPart(byte[] part) {
        if (!isClosed()) {
            sendHeaders();
            connection.writeFlowControlled(this, stream, Unpooled.wrappedBuffer(part));
        }
    }

    private void sendHeaders() {
        if (!headersSent) {
            headersSent = true;
            if (halfClosed) {
                releaseLargeRequest();
            }
            connection.writeHeaders(stream, GrpcHeaders.INITIAL, false);
        }
    }

    /** Ends the call, behind the messages sent before. Ignored after the end. */
    public void close(GrpcStatus with) {
        if (!isClosed()) {
            status = with;
            connection.writeHeaders(stream, GrpcHeaders.trailers(with, !headersSent), true);
            finish(with);
        }
    }

    /**
     * Ends a call that had no effect, in the middle of a message, so that its client repeats it. Go's client would ignore a status
     * there, and report an unexpected end; it reads this reset as UNAVAILABLE.
     */
    public void resetForRetry(GrpcStatus with) {
        if (!isClosed()) {
            status = with;
            connection.reset(stream, Http2Error.REFUSED_STREAM);
            finish(with);
        }
    }

    /** Runs a task when the call has ended, in any way. A later task replaces it. */
    public void onClosed(Runnable task) {
        if (isClosed()) {
            task.run();
        } else {
            onClosed = task;
        }
    }

    public boolean isClosed() {
        return status != null;
    }

    /**
     * False while earlier messages wait for a slow client, or unread responses leave no memory. One message may wait on each call even if
     * the connection is busy: other calls could keep it busy forever.
     */
    public boolean isWritable() {
        return isClosed() || (!isFull() && connection.isWritable(heldResponseBytes == 0));
    }

    /** Whether too much of this call waits for its client. */
    boolean isFull() {
        return heldResponseBytes >= WRITABLE_BYTES;
    }

    /** Runs a task when the call is writable, which may be at once. Dropped when the call ends. */
    public void onWritable(Runnable task) {
        if (isWritable()) {
            task.run();
        } else {
            onWritable = task;
            connection.awaitWritable(this);
        }
    }

    /** Whether there is memory for a response of this size; always for a small one. A refusal is counted. */
    public boolean acceptsResponse(int bytes) {
        EventLoopLimiter limiter = connection.limiter();
        return bytes <= EventLoopLimiter.SMALL_BYTES || limiter.acceptsIf(limiter.hasMemoryForResponse());
    }

    void start(CallHandler handler, Http2Headers headers) {
        guard(() -> {
            CallListener by = handler.start(this, headers);
            if (status == null) {
                listener = by;
            } else {
                by.closed(status);
            }
        });
    }

    /**
     * Handles a DATA frame.
     *
     * @return how many of its bytes the client may send again
     */
    int received(ByteBuf data, int padding, boolean last) {
        halfClosed = last;
        int bytes = data.readableBytes() + padding;
        guard(() -> {
            while (data.isReadable() && !isClosed()) {
                byte[] message = reader.next(data);
                if (message != null) {
                    listener.message(message);
                    if (large != null && (keptBytes == 0 || !large.isGranted())) {
                        releaseLargeRequest();
                    }
                }
            }
        });
        if (last) {
            receivedEnd();
            return bytes;
        }
        return awaitRest(bytes);
    }

    /** The client has acknowledged a window that may be smaller than the one it has used. */
    void windowChanged() {
        if (!halfClosed) {
            awaitRest(0);
        }
    }

    /** Counts the memory of an incomplete request. Returns how many of the received bytes the client may send again. */
    private int awaitRest(int bytes) {
        if (keptBytes > 0 && reader.isIncomplete()) {
            close(UnaryListener.SECOND_MESSAGE); // it would use the reservation of the first one
        }
        if (large == null && reader.isLarge()) {
            if (connection.limiter().admitsAtOnce(reader.length())) {
                reader.allocate();
            } else {
                large = new LargeRequest(connection, this, stream, reader);
            }
        }
        int returned = large == null ? bytes : large.received(bytes);
        boolean counted = isClosed() || (large != null && large.isReserved());
        holdRequest(counted ? 0 : reader.heldBytes() + keptBytes);
        if (heldRequestBytes > 0 && !connection.limiter().hasMemoryForRequest()) {
            refuse();
        }
        return returned;
    }

    /** Ends the call for lack of memory, before its request is complete. */
    void refuse() {
        if (!isClosed()) {
            close(connection.refusal());
        }
    }

    boolean isWaitingForMemory() {
        return large != null && large.isWaiting();
    }

    void releaseLargeRequest() {
        LargeRequest request = large;
        if (request != null) {
            large = null;
            request.release();
        }
    }

    /** The client has half-closed the stream. */
    void receivedEnd() {
        halfClosed = true;
        holdRequest(0);
        if (reader.isIncomplete()) {
            close(new GrpcStatus(GrpcStatus.INTERNAL, "unexpected EOF"));
        }
        if (large != null) {
            large.execute();
        }
        guard(listener::halfClosed);
    }

    /** An exception ends this call, and not the connection. */
    private void guard(Runnable task) {
        try {
            task.run();
        } catch (MessageDeframer.RefusedMessage e) {
            close(e.status);
        } catch (RuntimeException e) {
            log.error("a call of {} failed", remoteAddress(), e);
            close(new GrpcStatus(
                    GrpcStatus.INTERNAL, "internal error: " + e.getClass().getSimpleName()));
        }
    }

    /** The listener keeps a message until the client half-closes. */
    void keepRequest(int bytes) {
        keptBytes = bytes;
    }

    /** Sets the memory of the incomplete request that counts for the connection. */
    private void holdRequest(int bytes) {
        int change = bytes - heldRequestBytes;
        heldRequestBytes = bytes;
        connection.hold(change);
    }

    /** Counts the memory of messages that wait to be sent. */
    void holdResponse(int bytes) {
        heldResponseBytes += bytes;
        connection.hold(bytes);
        if (heldResponseBytes == 0 && onWritable != null) {
            connection.resumeCall(this);
        }
    }

    /** Runs the waiting task if the call is writable; false if it is not. */
    boolean resume() {
        if (!isWritable()) {
            return false;
        }
        Runnable task = onWritable;
        onWritable = null;
        if (task != null) {
            task.run();
        }
        return true;
    }

    /** The stream is closed; if that did not end the call, the client or the connection has. */
    void streamClosed() {
        if (!isClosed()) {
            status = new GrpcStatus(GrpcStatus.CANCELLED, "context canceled");
            finish(status);
        }
    }

    private void finish(GrpcStatus with) {
        holdRequest(0);
        reader.discard();
        releaseLargeRequest();
        onWritable = null;
        if (deadlineTimer != NO_TIMER) {
            connection.vertx().cancelTimer(deadlineTimer);
        }
        CallListener ended = listener;
        listener = IGNORE;
        ended.closed(with);
        Runnable task = onClosed;
        onClosed = null;
        if (task != null) {
            task.run();
        }
    }
}
