package dev.rollcall.agent.store.etcd;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import dev.rollcall.agent.store.etcd.serving.EtcdLimits;
import dev.rollcall.agent.store.port.MemberConfig;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.storage.api.DeleteRangeRequest;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.PutResponse;
import dev.rollcall.storage.apply.StateLimits;
import dev.rollcall.storage.member.MemberRole;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/** The etcd API on a {@link FakeMember}, with one event loop for the calls. */
public final class MemberBackendFixture implements AutoCloseable {
    private final Vertx vertx;
    private final Context loop;
    public final FakeMember member;
    public final MemberBackend backend;
    private final Backend calls;
    /** Number of unary calls that the member has refused. */
    public final AtomicInteger refusals = new AtomicInteger();

    public MemberBackendFixture() {
        this(EtcdLimits.DEFAULT);
    }

    public MemberBackendFixture(EtcdLimits limits) {
        this(limits, StateLimits.DEFAULTS, false, MemberRole.VOTER);
    }

    public MemberBackendFixture(EtcdLimits limits, StateLimits stateLimits, boolean cold, MemberRole role) {
        this(limits, stateLimits, cold, role, (vertx, backend) -> backend);
    }

    /** @param front returns the backend that gets the calls, in front of that of the member */
    public MemberBackendFixture(
            EtcdLimits limits,
            StateLimits stateLimits,
            boolean cold,
            MemberRole role,
            BiFunction<Vertx, Backend, Backend> front) {
        vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1).setWorkerPoolSize(4));
        loop = vertx.getOrCreateContext();
        member = new FakeMember(vertx, stateLimits, cold, role);
        backend = new MemberBackend(vertx, member.parts(), limits, MemberConfig.Auth.DEFAULT);
        calls = front.apply(vertx, new Backend() {
            @Override
            public Future<byte[]> unary(EtcdMethod method, byte[] request, CallContext context) {
                return backend.unary(method, request, context).onFailure(cause -> refusals.incrementAndGet());
            }

            @Override
            public StreamCall open(EtcdMethod method, CallContext context, StreamSink sink) {
                return backend.open(method, context, sink);
            }
        });
    }

    /** Runs the task on the event loop and waits for the result. */
    public <T> T onLoop(Supplier<T> task) {
        CompletableFuture<T> done = new CompletableFuture<>();
        loop.runOnContext(nothing -> {
            try {
                done.complete(task.get());
            } catch (RuntimeException | Error e) {
                done.completeExceptionally(e);
            }
        });
        return join(done);
    }

    public CompletableFuture<byte[]> start(EtcdMethod method, byte[] request, CallContext context) {
        CompletableFuture<byte[]> done = new CompletableFuture<>();
        loop.runOnContext(nothing -> calls.unary(method, request, context).onComplete(response -> {
            if (!Context.isOnEventLoopThread()) {
                done.completeExceptionally(new AssertionError("response on another thread than the event loop"));
            } else if (response.succeeded()) {
                done.complete(response.result());
            } else {
                done.completeExceptionally(response.cause());
            }
        }));
        return done;
    }

    /** Sends a request and waits for the response, which has the type of {@code sample}. */
    public <T extends MessageLite> T call(EtcdMethod method, MessageLite request, T sample) {
        return call(method, request, sample, CallContext.INTERNAL);
    }

    public <T extends MessageLite> T call(EtcdMethod method, MessageLite request, T sample, CallContext context) {
        return parse(join(start(method, request.toByteArray(), context)), sample);
    }

    /** Sends a request without waiting for the response. */
    public CompletableFuture<byte[]> start(EtcdMethod method, MessageLite request) {
        return start(method, request.toByteArray(), CallContext.INTERNAL);
    }

    /** Sends a request that must fail and returns the error. */
    public EtcdException fail(EtcdMethod method, MessageLite request) {
        return fail(method, request.toByteArray(), CallContext.INTERNAL);
    }

    public EtcdException fail(EtcdMethod method, byte[] request, CallContext context) {
        Throwable failure = start(method, request, context)
                .handle((response, error) -> error)
                .orTimeout(10, TimeUnit.SECONDS)
                .join();
        assertNotNull(failure, "the call succeeded");
        return assertInstanceOf(EtcdException.class, failure);
    }

    /** Opens a stream on the event loop. */
    public StreamCall open(EtcdMethod method, CallContext context, TestSink sink) {
        return onLoop(() -> calls.open(method, context, sink));
    }

    public void send(StreamCall stream, MessageLite message) {
        onLoop(() -> {
            stream.message(message.toByteArray());
            return true;
        });
    }

    /** Puts a key and returns the revision. */
    public long put(String key, String value) {
        return call(EtcdMethod.PUT, putOf(key, value).build(), PutResponse.getDefaultInstance())
                .getHeader()
                .getRevision();
    }

    /** Deletes a key. */
    public void delete(String key) {
        join(start(
                EtcdMethod.DELETE_RANGE,
                DeleteRangeRequest.newBuilder().setKey(bytes(key)).build()));
    }

    public static PutRequest.Builder putOf(String key, String value) {
        return PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes(value));
    }

    public static ByteString bytes(String text) {
        return ByteString.copyFromUtf8(text);
    }

    @SuppressWarnings("unchecked") // The parser of a message returns messages of its class.
    public static <T extends MessageLite> T parse(byte[] response, T sample) {
        try {
            return (T) sample.getParserForType().parseFrom(response);
        } catch (InvalidProtocolBufferException e) {
            throw new AssertionError(e);
        }
    }

    public static <T> T join(CompletableFuture<T> future) {
        try {
            return future.get(10, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            throw new AssertionError(e.getCause());
        } catch (InterruptedException | TimeoutException e) {
            throw new AssertionError(e);
        }
    }

    public static void assertError(EtcdError expected, EtcdException error) {
        assertEquals(expected.text(), error.text());
        assertEquals(expected.code(), error.code());
    }

    @Override
    public void close() {
        backend.close();
        member.close();
        join(vertx.close().toCompletionStage().toCompletableFuture());
    }
}
