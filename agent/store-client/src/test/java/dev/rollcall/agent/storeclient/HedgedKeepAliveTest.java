package dev.rollcall.agent.storeclient;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import dev.rollcall.agent.storeclient.fixture.MemoryBackend;
import dev.rollcall.agent.storeclient.fixture.MemoryStore;
import dev.rollcall.agent.storeclient.fixture.RecordedResponses;
import dev.rollcall.agent.storeclient.fixture.ServerFixture;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.LeaseGrantRequest;
import dev.rollcall.storage.api.LeaseGrantResponse;
import dev.rollcall.storage.api.LeaseKeepAliveRequest;
import dev.rollcall.storage.api.LeaseKeepAliveResponse;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests lease renewals with unresponsive endpoints. The probe timeout of 20 s keeps the client from disconnecting them. */
class HedgedKeepAliveTest {
    private static final ClientOptions PATIENT =
            new ClientOptions(20_000, 20_000, 32 * 1024 * 1024, 1_000, 20_000, 20_000, 20_000);

    private final ServerFixture server = new ServerFixture();
    private final MemoryStore store = new MemoryStore();
    private final List<MemoryBackend> backends =
            List.of(new MemoryBackend(store), new MemoryBackend(store), new MemoryBackend(store));
    private final List<FreezableProxy> proxies = backends.stream()
            .map(backend -> new FreezableProxy(server, ServerFixture.endpoint(server.serve(backend))))
            .toList();
    private final Upstream upstream = new Upstream(
            server.vertx(), proxies.stream().map(FreezableProxy::endpoint).toList(), PATIENT, new Random(1));
    private final RecordedResponses responses = new RecordedResponses();

    @AfterEach
    void close() {
        ServerFixture.await(upstream.close());
        server.close();
    }

    @Test
    void renewsThroughAnotherEndpointIfOneHangs() {
        long lease = grant(3);
        StreamCall call = open();
        renew(call, lease);
        assertEquals(3, ttl(lease));
        FreezableProxy first = currentProxy();
        first.freeze();
        renew(call, lease);
        assertEquals(3, ttl(lease));
        // The endpoint that took over hangs as well, and the first one works again.
        proxies.stream().filter(proxy -> proxy != first).forEach(FreezableProxy::freeze);
        first.thaw();
        renew(call, lease);
        assertEquals(3, ttl(lease));
    }

    @Test
    void deliversOneResponsePerRenewal() {
        long one = grant(3);
        long two = grant(5);
        StreamCall call = open();
        renew(call, one);
        assertEquals(3, ttl(one));
        FreezableProxy hung = currentProxy();
        hung.freeze();
        renew(call, one);
        renew(call, two);
        assertEquals(3, ttl(one));
        assertEquals(5, ttl(two));
        hung.thaw();
        renew(call, two);
        assertEquals(5, ttl(two));
        server.run(() -> {
            call.halfClose();
            return true;
        });
        assertNull(responses.end());
    }

    @Test
    void reportsExpiredLease() {
        StreamCall call = open();
        renew(call, 7);
        assertEquals(0, ttl(7));
        currentProxy().freeze();
        renew(call, 7);
        assertEquals(0, ttl(7));
    }

    @Test
    void limitsPendingRenewals() {
        backends.forEach(backend -> backend.hold(EtcdMethod.LEASE_KEEP_ALIVE));
        StreamCall call = open();
        for (int i = 0; i <= HedgedKeepAlive.MAX_PENDING; i++) {
            renew(call, 7);
        }
        assertEquals(
                EtcdError.TOO_MANY_REQUESTS.text(),
                Objects.requireNonNull(responses.end()).text());
    }

    @Test
    void endsStreamIfNoEndpointResponds() {
        backends.forEach(backend -> backend.hold(EtcdMethod.LEASE_KEEP_ALIVE));
        renew(open(), 7);
        server.until(
                "every endpoint has received the renewal",
                () -> backends.stream().allMatch(backend -> backend.executions(EtcdMethod.LEASE_KEEP_ALIVE) == 1));
        for (MemoryBackend backend : backends) {
            backend.endStreams(EtcdError.TIMEOUT.exception());
        }
        assertEquals(
                EtcdError.TIMEOUT.text(),
                Objects.requireNonNull(responses.end()).text());
    }

    @Test
    void endsStreamWithLastEndpoint() {
        long lease = grant(3);
        StreamCall call = open();
        renew(call, lease);
        assertEquals(3, ttl(lease));
        backends.forEach(backend -> backend.endStreams(EtcdError.NO_LEADER.exception()));
        assertEquals(
                EtcdError.NO_LEADER.text(),
                Objects.requireNonNull(responses.end()).text());
    }

    private long grant(long ttlSeconds) {
        byte[] request =
                LeaseGrantRequest.newBuilder().setTTL(ttlSeconds).build().toByteArray();
        byte[] granted =
                server.call(() -> backends.get(0).unary(EtcdMethod.LEASE_GRANT, request, CallContext.INTERNAL));
        return parse(LeaseGrantResponse.parser(), granted).getID();
    }

    private FreezableProxy currentProxy() {
        return proxies.stream()
                .filter(proxy -> proxy.endpoint().equals(upstream.currentEndpoint()))
                .findFirst()
                .orElseThrow();
    }

    private StreamCall open() {
        return server.run(() -> upstream.open(EtcdMethod.LEASE_KEEP_ALIVE, CallContext.INTERNAL, responses));
    }

    private void renew(StreamCall call, long lease) {
        server.run(() -> {
            call.message(LeaseKeepAliveRequest.newBuilder().setID(lease).build().toByteArray());
            return true;
        });
    }

    /** The TTL in the next response, which must be for this lease. */
    private long ttl(long lease) {
        LeaseKeepAliveResponse response = parse(LeaseKeepAliveResponse.parser(), responses.message());
        assertEquals(lease, response.getID());
        return response.getTTL();
    }

    private static <T> T parse(Parser<T> parser, byte[] message) {
        try {
            return parser.parseFrom(message);
        } catch (InvalidProtocolBufferException e) {
            throw new AssertionError(e);
        }
    }
}
