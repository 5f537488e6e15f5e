package dev.rollcall.agent.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.core.checks.CheckView;
import dev.rollcall.registry.core.checks.HealthChecks;
import dev.rollcall.registry.core.checks.Probes;
import dev.rollcall.registry.core.fixture.VertxHosts;
import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.CheckTls;
import dev.rollcall.registry.model.HostPort;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.platform.loop.EventLoop;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import io.grpc.Grpc;
import io.grpc.InsecureServerCredentials;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCredentials;
import io.grpc.ServerServiceDefinition;
import io.grpc.TlsServerCredentials;
import io.grpc.stub.ServerCalls;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.ByteArrayInputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** gRPC health checks of a grpc-java server. */
class GrpcCheckTest {
    private static final File CERTIFICATE = Path.of(
                    "..", "..", "registry", "core", "src", "test", "resources", "tls", "valid.pem")
            .toFile();

    private final Vertx vertx = Vertx.vertx();
    private final EventLoop loop = new VertxEventLoop(vertx);
    private final Probes probes = new Probes(loop, new VertxHosts());
    private @Nullable Server server;

    @AfterEach
    void close() {
        if (server != null) {
            server.shutdownNow();
        }
        Await.value(vertx.close());
    }

    @Test
    void servingStatusDecides() throws IOException {
        int port = serve(InsecureServerCredentials.create());
        assertEquals("SERVING", check(port, "", null, Status.PASSING).output());
        assertEquals("SERVING", check(port, "orders", null, Status.PASSING).output());
        assertEquals(
                "NOT_SERVING", check(port, "stopped", null, Status.CRITICAL).output());
        assertEquals(
                "the server does not know the service",
                check(port, "x".repeat(300), null, Status.CRITICAL).output());
    }

    @Test
    void otherServerOfHttp2FailsAtOnce() {
        int port = Await.value(vertx.createHttpServer()
                        .requestHandler(request -> request.response().end("<html>"))
                        .listen(0, "127.0.0.1"))
                .actualPort();
        String output = check(port, "", null, Status.CRITICAL).output();
        assertTrue(output.contains("gRPC"), output);
    }

    @Test
    void usesTls() throws IOException {
        int port = serve(TlsServerCredentials.create(CERTIFICATE, CERTIFICATE));
        assertEquals(
                "SERVING",
                check(port, "", new CheckTls(null, false), Status.PASSING).output());
        String untrusted = check(port, "", CheckTls.DEFAULT, Status.CRITICAL).output();
        assertTrue(untrusted.contains("not trusted"), untrusted);
    }

    /** Runs a check, which is passing before its first result, until it has the status and a result. */
    private CheckView check(int port, String service, @Nullable CheckTls tls, Status expected) {
        CheckDefinition check = CheckDefinition.of(new CheckAction.Grpc(new HostPort("127.0.0.1", port), service, tls))
                .id("c")
                .interval(Duration.ofMillis(20))
                .timeout(Duration.ofSeconds(10))
                .initialStatus(Status.PASSING)
                .build();
        HealthChecks checks = new HealthChecks(loop, probes, () -> {});
        loop.run(() -> {
            checks.define("web/1", List.of(check));
            checks.start();
        });
        Await.until(
                "status " + expected,
                () -> Await.value(
                        loop.call(() -> Future.succeededFuture(checks.conclusive() && checks.status() == expected))));
        CheckView view = Await.value(
                loop.call(() -> Future.succeededFuture(checks.views().get(0))));
        loop.run(checks::stop);
        return view;
    }

    private int serve(ServerCredentials credentials) throws IOException {
        MethodDescriptor<byte[], byte[]> method = MethodDescriptor.newBuilder(new Bytes(), new Bytes())
                .setType(MethodDescriptor.MethodType.UNARY)
                .setFullMethodName("grpc.health.v1.Health/Check")
                .build();
        server = Grpc.newServerBuilderForPort(0, credentials)
                .addService(ServerServiceDefinition.builder("grpc.health.v1.Health")
                        .addMethod(method, ServerCalls.<byte[], byte[]>asyncUnaryCall((request, response) -> {
                            String text = new String(request, StandardCharsets.UTF_8);
                            if (text.isEmpty() || text.equals("\n\u0006orders")) {
                                response.onNext(new byte[] {8, 1});
                                response.onCompleted();
                            } else if (text.equals("\n\u0007stopped")) {
                                response.onNext(new byte[] {8, 2});
                                response.onCompleted();
                            } else {
                                response.onError(io.grpc.Status.NOT_FOUND.asRuntimeException());
                            }
                        }))
                        .build())
                .build()
                .start();
        return server.getPort();
    }

    private static final class Bytes implements MethodDescriptor.Marshaller<byte[]> {
        @Override
        public InputStream stream(byte[] value) {
            return new ByteArrayInputStream(value);
        }

        @Override
        public byte[] parse(InputStream stream) {
            try {
                return stream.readAllBytes();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
