package dev.rollcall.agent.adapters.http.operator;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.store.etcd.grpc.ApiFixture;
import dev.rollcall.agent.store.etcd.json.GatewayRoutes;
import dev.rollcall.agent.storeclient.ClientOptions;
import dev.rollcall.agent.storeclient.Upstream;
import dev.rollcall.agent.storeclient.fixture.MemoryBackend;
import dev.rollcall.agent.storeclient.fixture.MemoryStore;
import dev.rollcall.agent.storeclient.fixture.ServerFixture;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.agent.transport.server.ClientConnections;
import dev.rollcall.agent.transport.server.ClientMemoryLimiter;
import dev.rollcall.agent.transport.server.ConnectionLimits;
import dev.rollcall.agent.transport.server.GrpcServer;
import dev.rollcall.agent.transport.server.ReadinessGate;
import dev.rollcall.registry.platform.metrics.Metrics;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.PutRequest;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.SocketAddress;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Client port of an agent that is still reading its store. */
class StartupHandlerTest {
    private static final int UNAVAILABLE = 14;

    private final ApiFixture server = new ApiFixture();
    private final HttpClient http = HttpClient.newHttpClient();
    private volatile String progress = "reading the state file: 3 rows, to revision 5 of 10, 50%";
    private GrpcServer port;

    @BeforeEach
    void listen() {
        var handler = OperatorRoutes.starting(
                server.vertx(),
                new Metrics(),
                () -> progress,
                router -> GatewayRoutes.mountStarting(router, () -> progress));
        port = ServerFixture.await(GrpcServer.listen(
                server.vertx(),
                new GrpcServer.Config(
                        List.of(SocketAddress.inetSocketAddress(0, "127.0.0.1")), 2, ConnectionLimits.DEFAULT, null),
                new ClientConnections(
                        100, new ClientMemoryLimiter(server.vertx(), ClientMemoryLimiter.Limits.DEFAULT, 2)),
                new ReadinessGate(),
                handler));
    }

    @AfterEach
    void close() {
        ServerFixture.await(port.close());
        server.close();
    }

    @Test
    void isAliveButNotReady() throws Exception {
        assertEquals(200, get("/livez").statusCode());
        HttpResponse<String> ready = get("/readyz?verbose");
        assertEquals(503, ready.statusCode());
        assertEquals("[-]recovery failed: " + progress + "\n", ready.body());
        progress = "replaying the log: entry 1 of 2, 50%";
        assertEquals("[-]recovery failed: " + progress + "\n", get("/readyz").body());
        assertEquals(503, get("/health").statusCode());
        assertEquals(200, get("/version").statusCode());
        assertTrue(get("/metrics").body().contains("process_resident_memory_bytes"));
    }

    @Test
    void returnsUnavailableForOtherPaths() throws Exception {
        HttpResponse<String> response = get("/v1/services");
        assertEquals(503, response.statusCode());
        assertEquals("1", response.headers().firstValue("Retry-After").orElse(""));
        assertEquals("this agent is starting: " + progress, new JsonObject(response.body()).getString("detail"));
    }

    @Test
    void clientsOfTheJsonGatewayUseAnotherMember() throws Exception {
        HttpResponse<String> response = get("/v3/kv/range");
        assertEquals(503, response.statusCode());
        assertEquals("{\"code\":14,\"message\":\"this agent is starting: " + progress + "\"}", response.body());
    }

    @Test
    void clientsRetryWritesOnAnotherMember() {
        StoreEndpoint starting = ServerFixture.endpoint(port);
        EtcdException error = server.error(() -> put(upstream(starting)));
        assertEquals(UNAVAILABLE, error.code());
        MemoryBackend other = new MemoryBackend(new MemoryStore());
        GrpcServer serving = server.serve(other);
        for (int seed = 0; seed < 8; seed++) {
            server.call(() -> put(upstream(starting, ServerFixture.endpoint(serving))));
        }
        assertEquals(8, other.executions(EtcdMethod.PUT));
    }

    private Upstream upstream(StoreEndpoint... endpoints) {
        Upstream upstream = new Upstream(server.vertx(), List.of(endpoints), ClientOptions.DEFAULT, new Random(1));
        server.closeLater(upstream::close);
        return upstream;
    }

    private static Future<byte[]> put(Upstream upstream) {
        PutRequest put =
                PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();
        return upstream.unary(EtcdMethod.PUT, put.toByteArray(), CallContext.INTERNAL);
    }

    private HttpResponse<String> get(String path) throws IOException, InterruptedException {
        URI uri = URI.create("http://127.0.0.1:" + port.addresses().get(0).port() + path);
        HttpRequest request = HttpRequest.newBuilder(uri)
                .version(HttpClient.Version.HTTP_1_1)
                .timeout(Duration.ofSeconds(10))
                .build();
        return http.send(request, HttpResponse.BodyHandlers.ofString());
    }
}
