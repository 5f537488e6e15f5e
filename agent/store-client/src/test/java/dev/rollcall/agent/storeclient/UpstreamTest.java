package dev.rollcall.agent.storeclient;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.rollcall.agent.storeclient.fixture.MemoryBackend;
import dev.rollcall.agent.storeclient.fixture.MemoryStore;
import dev.rollcall.agent.storeclient.fixture.RecordedResponses;
import dev.rollcall.agent.storeclient.fixture.ServerFixture;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.Caller;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.agent.transport.server.ConnectionLimits;
import dev.rollcall.agent.transport.server.GrpcServer;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.client.fixture.FreePorts;
import dev.rollcall.registry.platform.pacing.Crowd;
import dev.rollcall.storage.api.CompactionRequest;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.StatusRequest;
import dev.rollcall.storage.api.WatchCreateRequest;
import dev.rollcall.storage.api.WatchRequest;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.IOException;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests endpoint selection, failover and retries. */
class UpstreamTest {
    /** Short probe intervals, to keep the tests fast. */
    private static final ClientOptions FAST_PROBES =
            new ClientOptions(2_000, 20_000, 32 * 1024 * 1024, 1_000, 300, 600, 2_000);

    /** Short probe intervals only while a response is pending. */
    private static final ClientOptions FAST_PROBES_IF_PENDING =
            new ClientOptions(2_000, 20_000, 32 * 1024 * 1024, 1_000, 300, 600_000, 2_000);

    /** Probes early, with a long probe timeout. */
    private static final ClientOptions EARLY_PROBES =
            new ClientOptions(20_000, 60_000, 32 * 1024 * 1024, 1_000, 4_000, 4_000, 60_000);

    private static final ClientOptions NO_PROBES =
            new ClientOptions(20_000, 20_000, 32 * 1024 * 1024, 1_000, 20_000, 20_000, 20_000);

    private final ServerFixture server = new ServerFixture();
    private final MemoryStore store = new MemoryStore();
    private final MemoryBackend one = new MemoryBackend(store);
    private final MemoryBackend two = new MemoryBackend(store);

    @AfterEach
    void close() {
        server.close();
    }

    /** Two servers with the same store. */
    private final class Pair {
        final GrpcServer portOne = server.serve(one, FreePorts.next(), ConnectionLimits.DEFAULT);
        final GrpcServer portTwo = server.serve(two, FreePorts.next(), ConnectionLimits.DEFAULT);
        final Upstream upstream = upstream(ServerFixture.endpoint(portOne), ServerFixture.endpoint(portTwo));

        MemoryBackend used() {
            return upstream.currentEndpoint().equals(ServerFixture.endpoint(portOne)) ? one : two;
        }

        MemoryBackend spare() {
            return used() == one ? two : one;
        }

        GrpcServer portOf(MemoryBackend backend) {
            return backend == one ? portOne : portTwo;
        }
    }

    @Test
    void maintenanceWithoutADeadlineWaitsAsLongAsItsCaller() {
        ClientOptions shortCalls = new ClientOptions(20_000, 200, 1 << 20, 1_000, 20_000, 20_000, 20_000);
        StoreEndpoint member = ServerFixture.endpoint(server.serve(one));
        Upstream upstream = new Upstream(server.vertx(), List.of(member), shortCalls, new Random(1));
        server.closeLater(upstream::close);
        CallContext patient = new CallContext(Caller.AGENT, false, 600_000);
        server.call(() -> upstream.unary(EtcdMethod.PUT, bytes(put()), patient));
        Promise<Void> sweep = one.hold(EtcdMethod.COMPACT);
        one.hold(EtcdMethod.PUT);
        CallContext connected = new CallContext(Caller.AGENT, false, 0, task -> {});
        byte[] compact = bytes(
                CompactionRequest.newBuilder().setRevision(2).setPhysical(true).build());
        Future<byte[]> compaction = server.on(() -> upstream.unary(EtcdMethod.COMPACT, compact, connected));
        Await.until("the member has the call", () -> one.executions(EtcdMethod.COMPACT) == 1);
        EtcdException other = server.error(() -> upstream.unary(EtcdMethod.PUT, bytes(put()), connected));
        assertEquals(EtcdError.TIMEOUT.text(), other.text());
        sweep.complete();
        ServerFixture.await(compaction);
    }

    @Test
    void staysWithOneEndpoint() {
        Pair pair = new Pair();
        MemoryBackend used = pair.used();
        for (int i = 0; i < 20; i++) {
            read(pair.upstream);
        }
        assertEquals(20, used.executions(EtcdMethod.RANGE));
        assertEquals("127.0.0.1", pair.upstream.localAddress());
    }

    /** Otherwise the addresses that restarted members had before would accumulate. */
    @Test
    void replacesMembersButNotGivenEndpoints() {
        StoreEndpoint given = ServerFixture.endpoint(server.serve(one));
        StoreEndpoint old = new StoreEndpoint("10.0.0.1", 2379);
        StoreEndpoint current = new StoreEndpoint("10.0.0.2", 2379);
        Upstream upstream = upstream(given);
        upstream.setMembers(List.of(old));
        assertEquals(Set.of(given, old), Set.copyOf(upstream.endpoints()));
        upstream.setMembers(List.of(current));
        assertEquals(Set.of(given, current), Set.copyOf(upstream.endpoints()));
        upstream.setMembers(List.of());
        assertEquals(Set.of(given, current), Set.copyOf(upstream.endpoints()));
        read(upstream);
        assertEquals(given, upstream.currentEndpoint());
    }

    @Test
    void clientsChooseDifferentEndpoints() {
        List<StoreEndpoint> three =
                List.of(new StoreEndpoint("a", 1), new StoreEndpoint("b", 1), new StoreEndpoint("c", 1));
        long distinct = IntStream.range(0, 50)
                .mapToObj(seed -> {
                    Upstream upstream = new Upstream(server.vertx(), three, FAST_PROBES, new Random(seed));
                    server.closeLater(upstream::close);
                    return upstream.currentEndpoint();
                })
                .distinct()
                .count();
        assertEquals(3, distinct);
    }

    @Test
    void failsOverFromClosedEndpoint() {
        Pair pair = new Pair();
        read(pair.upstream);
        MemoryBackend gone = pair.used();
        MemoryBackend spare = pair.spare();
        ServerFixture.await(pair.portOf(gone).close());
        // A write on a broken connection may have been sent, so it fails; a read is retried.
        read(pair.upstream);
        write(pair.upstream);
        assertEquals(1, spare.executions(EtcdMethod.PUT));
        assertEquals(0, gone.executions(EtcdMethod.PUT));
        assertEquals(ServerFixture.endpoint(pair.portOf(spare)), pair.upstream.currentEndpoint());
    }

    @Test
    void doesNotRetryWriteWithUnknownOutcome() {
        Pair pair = new Pair();
        MemoryBackend used = pair.used();
        used.hold(EtcdMethod.PUT);
        Future<Throwable> outcome = error(() -> unary(pair.upstream, EtcdMethod.PUT, put()));
        server.until("the call is executed", () -> used.executions(EtcdMethod.PUT) == 1);
        ServerFixture.await(pair.portOf(used).close());
        EtcdException error = (EtcdException) ServerFixture.await(outcome);
        assertEquals(14, error.code());
        assertEquals("etcdserver: request timed out, possibly due to connection lost", error.text());
        read(pair.upstream);
        assertEquals(1, one.executions(EtcdMethod.PUT) + two.executions(EtcdMethod.PUT));
    }

    @Test
    void retriesReadAtAnotherEndpoint() {
        Pair pair = new Pair();
        MemoryBackend used = pair.used();
        MemoryBackend spare = pair.spare();
        used.hold(EtcdMethod.RANGE);
        Future<byte[]> response = server.on(() -> unary(pair.upstream, EtcdMethod.RANGE, get()));
        server.until("the call is executed", () -> used.executions(EtcdMethod.RANGE) == 1);
        ServerFixture.await(pair.portOf(used).close());
        ServerFixture.await(response);
        assertEquals(1, spare.executions(EtcdMethod.RANGE));
    }

    @Test
    void retriesOnlyReadsAfterUnavailable() {
        Pair pair = new Pair();
        MemoryBackend used = pair.used();
        MemoryBackend spare = pair.spare();
        used.fail(EtcdMethod.RANGE, EtcdError.NO_LEADER.exception());
        read(pair.upstream);
        assertEquals(1, spare.executions(EtcdMethod.RANGE));
        spare.fail(EtcdMethod.PUT, EtcdError.LEADER_CHANGED.exception());
        EtcdException error = server.error(() -> unary(pair.upstream, EtcdMethod.PUT, put()));
        assertEquals("etcdserver: leader changed", error.text());
        assertEquals(0, used.executions(EtcdMethod.PUT));
        write(pair.upstream);
        assertEquals(1, used.executions(EtcdMethod.PUT));
    }

    @Test
    void returnsLastErrorIfAllEndpointsFail() {
        Pair pair = new Pair();
        one.fail(EtcdMethod.RANGE, EtcdError.NO_LEADER.exception());
        two.fail(EtcdMethod.RANGE, EtcdError.NO_LEADER.exception());
        EtcdException error = server.error(() -> unary(pair.upstream, EtcdMethod.RANGE, get()));
        assertEquals(14, error.code());
        assertEquals("etcdserver: no leader", error.text());
    }

    @Test
    void doesNotRetryOtherErrors() {
        Pair pair = new Pair();
        MemoryBackend used = pair.used();
        used.fail(EtcdMethod.RANGE, EtcdError.COMPACTED.exception());
        assertEquals(
                EtcdError.COMPACTED.text(),
                server.error(() -> unary(pair.upstream, EtcdMethod.RANGE, get()))
                        .text());
        assertEquals(used, pair.used());
    }

    @Test
    void retriesWriteAfterRefusalByLearner() {
        Pair pair = new Pair();
        MemoryBackend spare = pair.spare();
        pair.used().fail(EtcdMethod.PUT, EtcdError.NOT_SUPPORTED_FOR_LEARNER.exception());
        write(pair.upstream);
        assertEquals(1, spare.executions(EtcdMethod.PUT));
    }

    @Test
    void errorNamesUnreachableEndpoints() {
        StoreEndpoint dead = new StoreEndpoint("127.0.0.1", FreePorts.next());
        Upstream upstream = upstream(dead);
        EtcdException error = server.error(() -> unary(upstream, EtcdMethod.PUT, put()));
        assertEquals(14, error.code());
        assertTrue(error.text().startsWith("rollcall: no endpoint available: " + dead + ": "), error.text());
        assertTrue(error.text().contains("Connection refused"), error.text());
    }

    @Test
    void usesRecoveredEndpoint() {
        int port = FreePorts.next();
        Upstream upstream = upstream(new StoreEndpoint("127.0.0.1", port));
        assertEquals(
                14, server.error(() -> unary(upstream, EtcdMethod.PUT, put())).code());
        server.serve(one, port, ConnectionLimits.DEFAULT);
        server.until("the endpoint is used", () -> {
            server.on(() -> unary(upstream, EtcdMethod.RANGE, get()));
            return one.executions(EtcdMethod.RANGE) > 0;
        });
        write(upstream);
    }

    @Test
    void failsOverFromHungEndpoint() {
        FreezableProxy proxy = new FreezableProxy(server, ServerFixture.endpoint(server.serve(one)));
        StoreEndpoint healthy = ServerFixture.endpoint(server.serve(two));
        Upstream upstream = preferring(proxy.endpoint(), healthy);
        read(upstream);
        RecordedResponses responses = new RecordedResponses();
        watch(upstream, responses);
        responses.message();
        assertEquals(1, one.executions(EtcdMethod.WATCH));
        proxy.freeze();
        Future<Throwable> write = error(() -> unary(upstream, EtcdMethod.PUT, put()));
        read(upstream);
        assertEquals(14, Objects.requireNonNull(responses.end()).code());
        assertEquals(
                EtcdError.TIMEOUT_CONNECTION_LOST.text(),
                ServerFixture.await(write).getMessage());
        assertEquals(healthy, upstream.currentEndpoint());
        assertEquals(0, two.executions(EtcdMethod.PUT));
    }

    /** The requests exceed the window of HTTP/2, so their rest is still waiting to be sent when the connection closes. */
    @Test
    void failsOverWhileRequestsAreBeingSent() {
        FreezableProxy proxy = new FreezableProxy(server, ServerFixture.endpoint(server.serve(one)));
        Upstream upstream = preferring(proxy.endpoint(), ServerFixture.endpoint(server.serve(two)));
        read(upstream);
        proxy.freeze();
        ByteString key = ByteString.copyFrom(new byte[1_200_000]);
        PutRequest put = PutRequest.newBuilder().setKey(key).build();
        RangeRequest get = RangeRequest.newBuilder().setKey(key).build();
        Future<Throwable> write = error(() -> unary(upstream, EtcdMethod.PUT, put));
        server.call(() -> unary(upstream, EtcdMethod.RANGE, get));
        assertEquals(1, two.executions(EtcdMethod.RANGE));
        assertEquals(
                EtcdError.TIMEOUT_CONNECTION_LOST.text(),
                ServerFixture.await(write).getMessage());
        assertEquals(0, two.executions(EtcdMethod.PUT));
    }

    @Test
    void failsOverFromHungEndpointWithIdleStreams() {
        FreezableProxy proxy = new FreezableProxy(server, ServerFixture.endpoint(server.serve(one)));
        Upstream upstream = preferring(proxy.endpoint(), ServerFixture.endpoint(server.serve(two)));
        RecordedResponses responses = new RecordedResponses();
        watch(upstream, responses);
        responses.message();
        proxy.freeze();
        assertEquals(14, Objects.requireNonNull(responses.end()).code());
        RecordedResponses again = new RecordedResponses();
        watch(upstream, again);
        again.message();
        assertEquals(1, two.executions(EtcdMethod.WATCH));
    }

    @Test
    void movesReadsAndOwnWatchesFromSuspectEndpoint() {
        FreezableProxy proxy = new FreezableProxy(server, ServerFixture.endpoint(server.serve(one)));
        StoreEndpoint healthy = ServerFixture.endpoint(server.serve(two));
        Upstream upstream = preferring(proxy.endpoint(), healthy, EARLY_PROBES);
        read(upstream);
        RecordedResponses own = new RecordedResponses();
        watch(upstream, own);
        own.message();
        RecordedResponses others = new RecordedResponses();
        watch(upstream, others, new CallContext(new Caller(Caller.Kind.CLIENT, "10.0.0.1:4711", null, null), false, 0));
        others.message();
        proxy.freeze();
        Future<Throwable> write = error(() -> unary(upstream, EtcdMethod.PUT, put()));
        read(upstream);
        assertEquals(14, Objects.requireNonNull(own.end()).code());
        assertEquals(healthy, upstream.currentEndpoint());
        // The connection stays open: if the endpoint is only slow, its pending calls still succeed.
        assertFalse(write.isComplete());
        assertEquals(0, others.size());
        proxy.thaw();
        server.until("the write is executed", () -> one.executions(EtcdMethod.PUT) == 1);
    }

    @Test
    void probesAfterStreamMessageWithoutResponse() {
        FreezableProxy proxy = new FreezableProxy(server, ServerFixture.endpoint(server.serve(one)));
        Upstream upstream =
                preferring(proxy.endpoint(), ServerFixture.endpoint(server.serve(two)), FAST_PROBES_IF_PENDING);
        RecordedResponses responses = new RecordedResponses();
        StreamCall call = watch(upstream, responses);
        responses.message();
        proxy.freeze();
        server.run(() -> {
            call.message(bytes(WatchRequest.newBuilder()
                    .setCreateRequest(WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8("l")))
                    .build()));
            return true;
        });
        assertEquals(14, Objects.requireNonNull(responses.end()).code());
    }

    @Test
    void skipsEndpointThatAcceptsButDoesNotRespond() {
        FreezableProxy proxy = new FreezableProxy(server, ServerFixture.endpoint(server.serve(one)));
        proxy.freeze();
        Upstream upstream = preferring(proxy.endpoint(), ServerFixture.endpoint(server.serve(two)));
        write(upstream);
        assertEquals(1, two.executions(EtcdMethod.PUT));
        assertEquals(0, one.executions(EtcdMethod.PUT));
    }

    @Test
    void opensStreamAtAvailableEndpoint() {
        Pair pair = new Pair();
        MemoryBackend spare = pair.spare();
        ServerFixture.await(pair.portOf(pair.used()).close());
        read(pair.upstream);
        RecordedResponses responses = new RecordedResponses();
        StreamCall call = watch(pair.upstream, responses);
        responses.message();
        assertEquals(1, spare.executions(EtcdMethod.WATCH));
        server.run(() -> {
            call.cancel();
            return true;
        });
        server.until("the stream is cancelled", () -> spare.openStreams.get() == 0);
    }

    @Test
    void opensNextStreamElsewhereAfterNoLeader() {
        Pair pair = new Pair();
        MemoryBackend used = pair.used();
        RecordedResponses responses = new RecordedResponses();
        watch(pair.upstream, responses);
        responses.message();
        used.endStreams(EtcdError.NO_LEADER.exception());
        assertEquals(
                "etcdserver: no leader", Objects.requireNonNull(responses.end()).text());
        assertNotEquals(used, pair.used());
    }

    @Test
    void callsSpecificEndpoint() {
        Pair pair = new Pair();
        for (StoreEndpoint endpoint : pair.upstream.endpoints()) {
            server.call(() -> pair.upstream
                    .to(endpoint)
                    .unary(EtcdMethod.STATUS, bytes(StatusRequest.getDefaultInstance()), CallContext.INTERNAL));
        }
        assertEquals(1, one.executions(EtcdMethod.STATUS));
        assertEquals(1, two.executions(EtcdMethod.STATUS));
        assertThrows(IllegalArgumentException.class, () -> pair.upstream.to(new StoreEndpoint("elsewhere", 1)));
    }

    @Test
    void limitsOpenCalls() {
        ClientOptions few = new ClientOptions(20_000, 20_000, 1024, 3, 20_000, 20_000, 20_000);
        Upstream upstream =
                new Upstream(server.vertx(), List.of(ServerFixture.endpoint(server.serve(one))), few, new Random(1));
        server.closeLater(upstream::close);
        one.hold(EtcdMethod.PUT);
        List<Future<byte[]>> held = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            held.add(server.on(() -> unary(upstream, EtcdMethod.PUT, put())));
        }
        EtcdException error = server.error(() -> unary(upstream, EtcdMethod.PUT, put()));
        assertEquals(EtcdError.TOO_MANY_REQUESTS.text(), error.text());
        server.until("all calls are executed", () -> one.executions(EtcdMethod.PUT) == 3);
        held.forEach(call -> assertFalse(call.isComplete()));
    }

    @Test
    void endsCallsWhoseClientNoLongerWaits() {
        Upstream upstream = upstream(ServerFixture.endpoint(server.serve(one)));
        one.hold(EtcdMethod.RANGE);
        AtomicReference<Runnable> ended = new AtomicReference<>();
        CallContext context =
                new CallContext(new Caller(Caller.Kind.CLIENT, "10.0.0.9", null, null), false, 0, ended::set);
        Future<Throwable> outcome = error(() -> upstream.unary(EtcdMethod.RANGE, bytes(get()), context));
        server.until("the call is executed", () -> one.executions(EtcdMethod.RANGE) == 1);
        server.run(() -> {
            Objects.requireNonNull(ended.get()).run();
            return true;
        });
        assertEquals(EtcdError.CANCELED.text(), ((EtcdException) ServerFixture.await(outcome)).text());
    }

    /** Otherwise clients with short deadlines would make it unavailable for others. */
    @Test
    void shortDeadlineIsNoErrorOfTheEndpoint() throws IOException {
        try (ServerSocket silent = new ServerSocket(0)) {
            Upstream upstream = upstream(new StoreEndpoint("127.0.0.1", silent.getLocalPort()));
            CallContext impatient = new CallContext(new Caller(Caller.Kind.CLIENT, "10.0.0.9", null, null), false, 50);
            for (int i = 0; i < 2; i++) {
                EtcdException error = server.error(() -> upstream.unary(EtcdMethod.RANGE, bytes(get()), impatient));
                assertEquals("context deadline exceeded", error.text());
            }
        }
    }

    @Test
    void stallOfTheOwnEventLoopIsNoConnectTimeout() {
        ClientOptions options = new ClientOptions(1_500, 20_000, 1 << 20, 1_000, 20_000, 20_000, 20_000);
        Upstream upstream = new Upstream(
                server.vertx(), List.of(ServerFixture.endpoint(server.serve(one))), options, new Random(1));
        server.closeLater(upstream::close);
        byte[] response = server.call(() -> {
            Future<byte[]> call = upstream.unary(EtcdMethod.PUT, bytes(put()), CallContext.INTERNAL);
            long endNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(options.connectTimeoutMs());
            while (System.nanoTime() - endNanos < 0) {
                LockSupport.parkNanos(endNanos - System.nanoTime());
            }
            return call;
        });
        assertTrue(response.length > 0);
    }

    @Test
    void stallOfTheOwnEventLoopFailsNoProbe() {
        FreezableProxy proxy = new FreezableProxy(server, ServerFixture.endpoint(server.serve(one)));
        EndpointClient client = new EndpointClient(server.vertx(), proxy.endpoint(), FAST_PROBES);
        server.closeLater(client::close);
        server.call(client::probe);
        proxy.freeze();
        boolean alive = server.call(() -> {
            Future<Void> probe = client.probe();
            long endNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(FAST_PROBES.probeTimeoutMs() + 500);
            while (System.nanoTime() - endNanos < 0) {
                LockSupport.parkNanos(endNanos - System.nanoTime());
            }
            server.vertx().setTimer(10, id -> proxy.thaw());
            return probe.map(true).otherwise(false);
        });
        assertTrue(alive);
    }

    @Test
    void lateResponseToAProbeMakesAnAgentPatient() {
        FreezableProxy proxy = new FreezableProxy(server, ServerFixture.endpoint(server.serve(one)));
        ClientOptions rareProbes = new ClientOptions(20_000, 20_000, 1 << 20, 1_000, 20_000, 20_000, 20_000);
        EndpointClient client = new EndpointClient(server.vertx(), proxy.endpoint(), rareProbes);
        server.closeLater(client::close);
        server.call(client::probe);
        proxy.freeze();
        server.call(() -> {
            Future<Void> probe = client.probe();
            server.vertx().setTimer(300, id -> proxy.thaw());
            return probe;
        });

        assertTrue(client.roundTrip.patienceMs() > 2 * 300);
    }

    @Test
    void ownCallsWaitForALateResponseOfAMemberThatEndsCallsItself() {
        ClientOptions shortCalls = new ClientOptions(20_000, 200, 1 << 20, 1_000, 20_000, 20_000, 20_000);
        Upstream upstream = new Upstream(
                server.vertx(), List.of(ServerFixture.endpoint(server.serve(one))), shortCalls, new Random(1));
        server.closeLater(upstream::close);
        upstream.adaptTo(Crowd.NONE, true);
        Promise<Void> gate = one.hold(EtcdMethod.PUT);
        Future<byte[]> own = server.on(() -> unary(upstream, EtcdMethod.PUT, put()));
        server.until("the call is executed", () -> one.executions(EtcdMethod.PUT) == 1);
        CallContext ofClient = new CallContext(new Caller(Caller.Kind.CLIENT, "10.0.0.1:4711", null, null), false, 0);
        server.error(() -> upstream.unary(EtcdMethod.PUT, bytes(put()), ofClient));

        gate.complete();
        assertTrue(ServerFixture.await(own).length > 0);
    }

    /** The timers of a busy event loop are more exact than those of one that sleeps. */
    @Test
    void shortDeadlineKeepsTheEndpointOnABusyEventLoop() {
        Pair pair = new Pair();
        server.call(() -> unary(pair.upstream, EtcdMethod.RANGE, get()));
        StoreEndpoint first = pair.upstream.currentEndpoint();
        one.hold(EtcdMethod.RANGE);
        two.hold(EtcdMethod.RANGE);
        CallContext impatient = new CallContext(new Caller(Caller.Kind.CLIENT, "10.0.0.9", null, null), false, 3);
        for (int i = 0; i < 150; i++) {
            Future<byte[]> call = server.on(() -> pair.upstream.unary(EtcdMethod.RANGE, bytes(get()), impatient));
            while (!server.run(call::isComplete)) {
                Thread.onSpinWait();
            }
            assertTrue(call.failed());
            assertEquals(first, pair.upstream.currentEndpoint());
        }
    }

    @Test
    void limitsMemoryOfPendingRequests() {
        PutRequest large =
                put().toBuilder().setValue(ByteString.copyFrom(new byte[1_000])).build();
        Upstream upstream = new Upstream(
                server.vertx(),
                List.of(ServerFixture.endpoint(server.serve(one))),
                ClientOptions.DEFAULT,
                new Random(1),
                8L * 1_000);
        server.closeLater(upstream::close);
        CallContext remote = new CallContext(new Caller(Caller.Kind.CLIENT, "10.0.0.9", null, null), false, 0);
        server.call(
                () -> upstream.unary(EtcdMethod.PUT, bytes(large), remote)); // larger than the limit, but the only one

        one.hold(EtcdMethod.PUT);
        Future<byte[]> held = server.on(() -> upstream.unary(EtcdMethod.PUT, bytes(large), remote));
        EtcdException error = server.error(() -> upstream.unary(EtcdMethod.PUT, bytes(large), remote));
        assertEquals(EtcdError.TOO_MANY_REQUESTS.text(), error.text());
        server.call(() -> unary(upstream, EtcdMethod.MEMBER_LIST, get())); // of this process
        assertFalse(held.isComplete());
    }

    @Test
    void limitsResponseSize() {
        ClientOptions small = new ClientOptions(20_000, 20_000, 1024, 10, 20_000, 20_000, 20_000);
        Upstream upstream =
                new Upstream(server.vertx(), List.of(ServerFixture.endpoint(server.serve(one))), small, new Random(1));
        server.closeLater(upstream::close);
        PutRequest large = PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("k"))
                .setValue(ByteString.copyFromUtf8("x".repeat(2_000)))
                .build();
        server.call(() -> unary(upstream, EtcdMethod.PUT, large));
        EtcdException error = server.error(() -> unary(upstream, EtcdMethod.RANGE, get()));
        assertEquals(8, error.code());
        assertTrue(error.text().endsWith(" vs. 1024)"), error.text());
    }

    private Upstream upstream(StoreEndpoint... endpoints) {
        Upstream upstream = new Upstream(server.vertx(), List.of(endpoints), NO_PROBES, new Random(1));
        server.closeLater(upstream::close);
        return upstream;
    }

    private Upstream preferring(StoreEndpoint first, StoreEndpoint second) {
        return preferring(first, second, FAST_PROBES);
    }

    private Upstream preferring(StoreEndpoint first, StoreEndpoint second, ClientOptions options) {
        Random seeds = new Random(1);
        for (int i = 0; i < 100; i++) {
            Upstream upstream =
                    new Upstream(server.vertx(), List.of(first, second), options, new Random(seeds.nextLong()));
            server.closeLater(upstream::close);
            if (upstream.currentEndpoint().equals(first)) {
                return upstream;
            }
        }
        throw new AssertionError("no seed selected " + first);
    }

    private Future<Throwable> error(Supplier<Future<byte[]>> call) {
        return server.on(() -> call.get()
                .transform((value, cause) ->
                        cause == null ? Future.failedFuture("succeeded") : Future.succeededFuture(cause)));
    }

    private void read(Upstream upstream) {
        server.call(() -> unary(upstream, EtcdMethod.RANGE, get()));
    }

    private void write(Upstream upstream) {
        server.call(() -> unary(upstream, EtcdMethod.PUT, put()));
    }

    private StreamCall watch(Upstream upstream, RecordedResponses responses) {
        return watch(upstream, responses, CallContext.INTERNAL);
    }

    private StreamCall watch(Upstream upstream, RecordedResponses responses, CallContext context) {
        return server.run(() -> {
            StreamCall call = upstream.open(EtcdMethod.WATCH, context, responses);
            call.message(bytes(WatchRequest.newBuilder()
                    .setCreateRequest(WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")))
                    .build()));
            return call;
        });
    }

    private static Future<byte[]> unary(Upstream upstream, EtcdMethod method, MessageLite request) {
        return upstream.unary(method, bytes(request), CallContext.INTERNAL);
    }

    private static byte[] bytes(MessageLite message) {
        return message.toByteArray();
    }

    private static PutRequest put() {
        return PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();
    }

    private static RangeRequest get() {
        return RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();
    }
}
