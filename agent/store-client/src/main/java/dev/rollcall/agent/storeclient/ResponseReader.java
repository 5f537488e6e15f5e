package dev.rollcall.agent.storeclient;

import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientResponse;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the messages of a response one at a time: a flag for compression, the length, the message. While the listener is slow, or {@link
 * ReceiveMemory} is used up, it stops, and HTTP/2 flow control stops the server. Confined to the context of the response. Source: gRPC
 * over HTTP/2, "Length-Prefixed-Message".
 */
final class ResponseReader implements ReceiveMemory.Receiver {
    private static final Logger LOG = LoggerFactory.getLogger(ResponseReader.class);

    static final int PREFIX_BYTES = Byte.BYTES + Integer.BYTES;

    /** A larger message is passed on in parts if the listener takes them. One value of the default size is smaller. */
    private static final int WHOLE_BYTES = 2 << 20;

    /** Why no message is begun. */
    private enum Stop {
        NONE,
        /** The listener is slow. */
        SLOW,
        /** There is no memory for the message. */
        WAITING
    }

    private final HttpClientResponse response;
    private final ReceiveMemory memory;
    private final GrpcCall call;
    private final GrpcCall.Listener listener;
    private final Context context = Objects.requireNonNull(Vertx.currentContext());
    private final byte[] prefix = new byte[PREFIX_BYTES];
    private int prefixBytes;
    private int length;
    private byte @Nullable [] message;
    private int messageBytes;

    /** Whether the message is passed on as it arrives. */
    private boolean inParts;
    /** Data that was received before reading stopped, and how much of it is read. */
    private @Nullable Buffer unread;

    private int position;
    private Stop stop = Stop.NONE;
    private boolean paused;
    private boolean reading;
    private boolean closed;
    /** Memory of the message that is being received, or that the listener uses. */
    private int reserved;

    /** Creates a reader on the context of the response. */
    ResponseReader(GrpcCall call, HttpClientResponse response, GrpcCall.Listener listener) {
        this.call = call;
        this.response = response;
        this.memory = call.client.memory;
        this.listener = listener;
    }

    void start() {
        response.exceptionHandler(cause -> {
            if (!closed) {
                close();
                listener.failed(cause);
            }
        });
        EtcdException invalid = TransportErrors.notGrpc(response);
        if (invalid != null) {
            abort(invalid);
            return;
        }
        response.handler(data -> {
            call.client.responseReceived();
            unread = data;
            position = 0;
            read();
        });
        response.endHandler(v -> {
            EtcdException status = TransportErrors.status(response);
            boolean incomplete = status == null && prefixBytes > 0;
            end(incomplete ? new EtcdException(GrpcStatus.INTERNAL, "grpc: incomplete message") : status);
        });
    }

    private void end(@Nullable EtcdException status) {
        if (!closed) {
            close();
            listener.ended(status);
        }
    }

    private void abort(EtcdException status) {
        end(status);
        response.request().reset(GrpcCall.CANCEL);
    }

    boolean holdsMemory() {
        return stop != Stop.NONE || !ReceiveMemory.isSmall(reserved);
    }

    /** The listener no longer uses the last message. */
    void release() {
        memory.release(reserved);
        reserved = 0;
    }

    /** Stops permanently, and releases all memory. May be called again. */
    void close() {
        closed = true;
        unread = null;
        message = null;
        release();
        if (stop != Stop.NONE) {
            memory.forget(this);
        }
    }

    private void read() {
        if (reading) {
            return;
        }
        reading = true;
        while (unread != null && !closed && stop == Stop.NONE) {
            if (needsData() && position == unread.length()) {
                unread = null;
            } else {
                readOn(unread);
            }
        }
        reading = false;
        boolean pause = stop != Stop.NONE;
        if (!closed && pause != paused) {
            paused = pause;
            if (pause) {
                response.pause();
            } else {
                response.resume();
            }
        }
    }

    private boolean needsData() {
        return prefixBytes < PREFIX_BYTES || ((message != null || inParts) && messageBytes < length);
    }

    private void readOn(Buffer data) {
        byte[] part = message;
        if (prefixBytes < PREFIX_BYTES) {
            prefixBytes += copy(data, prefix, prefixBytes);
        } else if (inParts) {
            passOn(data);
        } else if (part == null) {
            begin();
        } else {
            messageBytes += copy(data, part, messageBytes);
            if (messageBytes == part.length) {
                message = null;
                prefixBytes = 0;
                listener.message(part);
            }
        }
    }

    private void passOn(Buffer data) {
        if (!listener.isReady()) {
            awaitListener();
            return;
        }
        byte[] part = new byte[Math.min(length - messageBytes, data.length() - position)];
        messageBytes += copy(data, part, 0);
        if (messageBytes == length) {
            inParts = false;
            prefixBytes = 0;
        }
        listener.part(part);
    }

    private int copy(Buffer data, byte[] to, int at) {
        int bytes = Math.min(to.length - at, data.length() - position);
        data.getBytes(position, position + bytes, to, at);
        position += bytes;
        return bytes;
    }

    /** Begins a message if the listener is ready and there is memory. */
    private void begin() {
        length = Buffer.buffer(prefix).getInt(1);
        if (length > Math.min(WHOLE_BYTES, memory.maxMessageBytes()) && prefix[0] == 0 && listener.takesParts(length)) {
            inParts = true;
            messageBytes = 0;
        } else if (Integer.compareUnsigned(length, call.maxBytes) > 0) {
            abort(EtcdException.exhausted("grpc: received message larger than max (" + Integer.toUnsignedString(length)
                    + " vs. " + call.maxBytes + ")"));
        } else if (length > memory.maxMessageBytes()) {
            LOG.warn(
                    "etcd client: refusing a response of {} bytes to {}: start this process with a larger heap",
                    length,
                    response.request().path());
            abort(EtcdException.exhausted("rollcall: the response is larger than " + memory.maxMessageBytes()
                    + " bytes: read it in parts with a limit, or start this process with a larger heap"));
        } else if (prefix[0] != 0) {
            abort(new EtcdException(
                    GrpcStatus.INTERNAL, "grpc: compressed message, although no encoding was accepted"));
        } else if (!listener.wants(length)) {
            abort(EtcdError.CANCELED.exception());
        } else if (!listener.isReady()) {
            awaitListener();
        } else if (memory.reserve(this, length)) {
            allocate();
        } else {
            stop = Stop.WAITING;
        }
    }

    private void allocate() {
        release(); // of an earlier message of a unary call, which is an error of the server
        reserved = length;
        message = new byte[length];
        messageBytes = 0;
    }

    private void awaitListener() {
        stop = Stop.SLOW;
        memory.slow(this);
        listener.onReady(() -> {
            if (stop == Stop.SLOW && !closed) {
                stop = Stop.NONE;
                memory.forget(this);
                read();
            }
        });
    }

    @Override
    public void granted() {
        context.runOnContext(v -> useGrant());
    }

    @Override
    public void evict() {
        context.runOnContext(v -> {
            if (stop != Stop.NONE) {
                abort(call.refusal.exception());
            }
        });
    }

    private void useGrant() {
        if (closed) {
            memory.release(length);
            return;
        }
        stop = Stop.NONE;
        if (listener.isReady()) {
            allocate();
        } else {
            memory.release(length);
            awaitListener();
        }
        read();
    }
}
