package dev.rollcall.agent.transport.server;

import dev.rollcall.storage.api.GrpcStatus;
import io.netty.handler.codec.http2.Http2Headers;
import io.vertx.core.Context;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A small service for tests: stores values, and keeps streams open. Messages are bytes: a key, and in a put a zero byte and the value.
 */
final class TestService {
    static final String PUT = "/test.Store/Put";
    static final String GET = "/test.Store/Get";
    /** Responds to each message with "created", and lasts until the client ends it. */
    static final String WATCH = "/test.Store/Watch";

    /** Fails as if the process had no direct memory left. */
    static final String FAIL = "/test.Store/Fail";

    /** Sends a value {@value #COPIES} times, as fast as the client reads. */
    static final String COPY = "/test.Store/Copy";

    static final int COPIES = 50;
    static final int MAX_MESSAGE_BYTES = 2 << 20;
    static final GrpcStatus OVERLOADED = new GrpcStatus(GrpcStatus.RESOURCE_EXHAUSTED, "too many requests");

    private final Map<String, byte[]> values = new ConcurrentHashMap<>();
    private final Map<String, Integer> lastPuts = new ConcurrentHashMap<>();
    private volatile @Nullable Promise<Void> held;

    /** Puts that have begun. */
    final AtomicInteger puts = new AtomicInteger();

    final AtomicInteger gets = new AtomicInteger();

    /** Responses to delayed puts. */
    final AtomicInteger delayedResponses = new AtomicInteger();

    final AtomicInteger openStreams = new AtomicInteger();
    final AtomicInteger cancelledStreams = new AtomicInteger();

    GrpcService service() {
        ServiceRegistry services = new ServiceRegistry()
                .add("test.Store", "Put", (call, headers) -> unary(call, this::put))
                .add("test.Store", "Get", (call, headers) -> unary(call, this::get))
                .add(
                        "test.Store",
                        "User",
                        (call, headers) -> unary(call, (asked, request) -> {
                            asked.send(String.valueOf(asked.commonName()).getBytes(StandardCharsets.UTF_8));
                            asked.close(GrpcStatus.OK);
                        }))
                .add("test.Store", "Copy", (call, headers) -> unary(call, this::copy))
                .add(
                        "test.Store",
                        "Fail",
                        (call, headers) -> unary(call, (failing, request) -> {
                            throw new OutOfMemoryError("as without direct memory");
                        }))
                .add("test.Store", "Watch", this::watch);
        return new GrpcService(services, MAX_MESSAGE_BYTES, OVERLOADED);
    }

    /** Delays the responses of puts until the promise is complete. */
    Promise<Void> holdPuts() {
        Promise<Void> hold = Promise.promise();
        held = hold;
        return hold;
    }

    /** The value of {@link #puts} when this key was last written. */
    int numberOfLastPut(String key) {
        return Objects.requireNonNull(lastPuts.get(key));
    }

    static byte[] put(String key, int valueBytes) {
        ByteArrayOutputStream message = new ByteArrayOutputStream();
        message.writeBytes(key.getBytes(StandardCharsets.UTF_8));
        message.write(0);
        message.writeBytes(new byte[valueBytes]);
        return message.toByteArray();
    }

    static byte[] key(String key) {
        return key.getBytes(StandardCharsets.UTF_8);
    }

    private interface Method {
        void call(ServerCall call, byte[] request);
    }

    private static CallListener unary(ServerCall call, Method method) {
        return new UnaryListener(call) {
            @Override
            protected void request(byte[] message) {
                method.call(call, message);
            }
        };
    }

    private void put(ServerCall call, byte[] request) {
        int end = 0;
        while (end < request.length && request[end] != 0) {
            end++;
        }
        String key = new String(request, 0, end, StandardCharsets.UTF_8);
        values.put(key, Arrays.copyOfRange(request, Math.min(end + 1, request.length), request.length));
        lastPuts.put(key, puts.incrementAndGet());
        Promise<Void> hold = held;
        if (hold == null) {
            respond(call, key("stored"));
        } else {
            Context context = Vertx.currentContext();
            hold.future()
                    .onComplete(v -> context.runOnContext(w -> call.onWritable(() -> {
                        respond(call, key("stored"));
                        delayedResponses.incrementAndGet();
                    })));
        }
    }

    private void get(ServerCall call, byte[] request) {
        byte[] value = values.get(new String(request, StandardCharsets.UTF_8));
        if (value == null) {
            call.close(new GrpcStatus(GrpcStatus.NOT_FOUND, "no such key"));
        } else {
            respond(call, value);
        }
        gets.incrementAndGet();
    }

    private void copy(ServerCall call, byte[] request) {
        byte[] value = values.get(new String(request, StandardCharsets.UTF_8));
        if (value == null) {
            call.close(new GrpcStatus(GrpcStatus.NOT_FOUND, "no such key"));
            return;
        }
        Runnable task = new Runnable() {
            private int sent;

            @Override
            public void run() {
                call.send(value);
                if (++sent < COPIES) {
                    call.onWritable(this);
                } else {
                    call.close(GrpcStatus.OK);
                }
            }
        };
        // As a store that responds later.
        Vertx.currentContext().runOnContext(v -> call.onWritable(task));
    }

    private static void respond(ServerCall call, byte[] message) {
        if (call.acceptsResponse(message.length)) {
            call.send(message);
            call.close(GrpcStatus.OK);
        } else {
            call.close(OVERLOADED);
        }
    }

    private CallListener watch(ServerCall call, Http2Headers headers) {
        call.markLongLived();
        openStreams.incrementAndGet();
        return new CallListener() {
            @Override
            public void message(byte[] message) {
                call.send(key("created"));
            }

            @Override
            public void halfClosed() {}

            @Override
            public void closed(GrpcStatus status) {
                openStreams.decrementAndGet();
                cancelledStreams.addAndGet(status.code() == GrpcStatus.CANCELLED ? 1 : 0);
            }
        };
    }
}
