package dev.rollcall.agent.store.etcd.serving;

import static dev.rollcall.agent.store.etcd.MemberBackendFixture.assertError;
import static dev.rollcall.agent.store.etcd.MemberBackendFixture.bytes;
import static dev.rollcall.agent.store.etcd.MemberBackendFixture.join;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.store.etcd.LimitsBuilder;
import dev.rollcall.agent.store.etcd.MemberBackendFixture;
import dev.rollcall.agent.store.port.VertxRuntime;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.Caller;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.PartsReceiver;
import dev.rollcall.storage.api.CompactionRequest;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.ResponseHeader;
import dev.rollcall.storage.mvcc.KvStore;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The limits of responses in parts, on a member that has memory for one. */
class LargeResponsesTest {
    private static final EtcdLimits LIMITS =
            new LimitsBuilder().readResponseBytes(400_000).build();
    private static final RangeRequest ALL =
            RangeRequest.newBuilder().setKey(bytes("a")).setRangeEnd(bytes("z")).build();
    private static final long HOUR_MS = 3_600_000;

    private final MemberBackendFixture local = new MemberBackendFixture();
    private final KvStore kv = local.member.parts().store().kv();
    private final Vertx vertx =
            local.onLoop(() -> Objects.requireNonNull(Vertx.currentContext()).owner());
    private final ReadWorkers workers = new ReadWorkers(new VertxRuntime(vertx), "test", 1, 10, HOUR_MS, 1 << 20);

    @BeforeEach
    void fill() {
        local.put("k", "v".repeat(1 << 20));
    }

    @AfterEach
    void stop() {
        local.close();
    }

    @Test
    void aFullStoreIsNoLargeResponse() {
        LargeResponses responses = responses(HOUR_MS);

        var unused = responses.errorOf(
                EtcdMethod.PUT,
                new CallContext(new Caller(Caller.Kind.CLIENT, "client", null, null), false, 0),
                EtcdError.NO_SPACE.exception());

        assertEquals(0, responses.refused());
    }

    private LargeResponses responses(long stallMs) {
        return new LargeResponses(new VertxRuntime(vertx), workers, LIMITS, stallMs);
    }

    /** Returns the error, or null. */
    private @Nullable EtcdException run(Supplier<Future<byte[]>> call) {
        Throwable cause = join(local.onLoop(() -> call.get()
                .toCompletionStage()
                .handle((done, failure) -> failure)
                .toCompletableFuture()));
        return cause == null ? null : assertInstanceOf(EtcdException.class, cause);
    }

    private @Nullable EtcdException open(LargeResponses responses, PartsReceiver receiver, long timeoutMs) {
        CallContext context = new CallContext(new Caller(Caller.Kind.CLIENT, "client", null, null), false, timeoutMs)
                .withReceiver(receiver);
        return run(() -> responses.read(
                context,
                growth -> Objects.requireNonNull(kv.open(kv.defer(ALL), ResponseHeader.getDefaultInstance(), growth))));
    }

    private @Nullable EtcdException next(PartsReceiver receiver) {
        return run(() -> Objects.requireNonNull(receiver.parts()).next());
    }

    private void close(PartsReceiver receiver) {
        local.onLoop(() -> {
            receiver.close();
            return true;
        });
    }

    @Test
    void aResponseThatIsNotReadEnds() {
        LargeResponses responses = responses(50);
        PartsReceiver stalled = new PartsReceiver();
        assertEquals(null, open(responses, stalled, 0));

        Awaitility.await().until(() -> responses.heldBytes() == 0);

        assertTrue(Objects.requireNonNull(next(stalled)).text().contains("has read nothing"));
        assertEquals(1, responses.refused());
        close(stalled);
        assertEquals(0, responses.heldBytes());
    }

    @Test
    void aStalledResponseEndsEarlyWhenAnotherWaits() {
        LargeResponses responses = responses(30_000);
        PartsReceiver stalled = new PartsReceiver();
        PartsReceiver waiting = new PartsReceiver();
        assertEquals(null, open(responses, stalled, 0));

        assertEquals(null, open(responses, waiting, 0));

        assertEquals(null, next(waiting));
        assertTrue(Objects.requireNonNull(next(stalled)).text().contains("has read nothing"));
    }

    @Test
    void aResponseWithoutMemoryIsRefusedAtItsDeadline() {
        LargeResponses responses = responses(HOUR_MS);
        PartsReceiver first = new PartsReceiver();
        assertEquals(null, open(responses, first, 0));

        assertError(EtcdError.TOO_MANY_REQUESTS, Objects.requireNonNull(open(responses, new PartsReceiver(), 200)));

        assertEquals(1, responses.refused());
        close(first);
        assertEquals(null, open(responses, new PartsReceiver(), 0));
    }

    @Test
    void aCallThatHasEndedHoldsNothing() {
        LargeResponses responses = responses(HOUR_MS);
        PartsReceiver early = new PartsReceiver();
        close(early);
        assertEquals(null, open(responses, early, 0));
        assertEquals(0, responses.heldBytes());

        PartsReceiver reading = new PartsReceiver();
        assertEquals(null, open(responses, reading, 0));
        assertError(EtcdError.CANCELED, Objects.requireNonNull(run(() -> {
            // The only worker is busy, so the part is not complete before the call ends.
            CompletableFuture<Boolean> closed = new CompletableFuture<>();
            workers.resume(closed::join);
            Future<byte[]> part = Objects.requireNonNull(reading.parts()).next();
            reading.close();
            closed.complete(true);
            return part;
        })));
        assertEquals(0, responses.heldBytes());
        long revision = local.put("k", "new");
        join(local.start(
                EtcdMethod.COMPACT,
                CompactionRequest.newBuilder()
                        .setRevision(revision)
                        .setPhysical(true)
                        .build()));
        assertEquals(revision, kv.compactFinished());
    }
}
