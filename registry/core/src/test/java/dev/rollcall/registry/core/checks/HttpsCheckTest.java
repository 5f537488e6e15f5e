package dev.rollcall.registry.core.checks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import dev.rollcall.registry.core.fixture.VertxHosts;
import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.CheckTls;
import dev.rollcall.registry.model.HostPort;
import dev.rollcall.registry.model.StatusCodes;
import dev.rollcall.registry.platform.loop.EventLoop;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.dns.AddressResolverOptions;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.net.PemKeyCertOptions;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Health checks of a server with a certificate of a private CA. */
class HttpsCheckTest {
    private static final Path CERTIFICATES = Path.of("src", "test", "resources", "tls");
    private static final Path CA = CERTIFICATES.resolve("ca.pem");

    private static final CheckTls UNVERIFIED = new CheckTls(null, false);

    private final Vertx vertx = Vertx.vertx(new VertxOptions()
            .setAddressResolverOptions(new AddressResolverOptions()
                    .setHostsValue(Buffer.buffer("127.0.0.1 localhost\n127.0.0.1 service.example\n"))));
    private final EventLoop loop = new VertxEventLoop(vertx);
    private final Probes probes = new Probes(loop, new VertxHosts());
    private final AtomicReference<String> serverName = new AtomicReference<>("");

    @AfterEach
    void close() {
        Await.value(vertx.close());
    }

    @Test
    void trustsConfiguredCa() {
        int port = serve("valid.pem");
        CheckResult untrusted = probe("127.0.0.1", port, CheckTls.DEFAULT);
        assertEquals(Outcome.FAIL, untrusted.outcome());
        assertTrue(untrusted.output().contains("--check-ca-file"), untrusted.output());
        assertEquals("HTTP 200 OK", probe("127.0.0.1", port, trusting(CA)).output());
        assertEquals("HTTP 200 OK", probe("localhost", port, trusting(CA)).output());
        assertEquals("HTTP 200 OK", probe("service.example", port, trusting(CA)).output());
        assertEquals("service.example", serverName.get());
        assertEquals("HTTP 200 OK", probe("127.0.0.1", port, UNVERIFIED).output());
    }

    @Test
    void tcpChecksVerifyCertificateToo() {
        int port = serve("valid.pem");
        assertEquals("connected", tcp("service.example", port, trusting(CA)).output());
        assertEquals("connected", tcp("127.0.0.1", port, UNVERIFIED).output());
        assertEquals(Outcome.FAIL, tcp("127.0.0.1", port, CheckTls.DEFAULT).outcome());
        CheckResult other = tcp("localhost", serve("elsewhere.pem"), trusting(CA));
        assertTrue(other.output().contains("is for another host"), other.output());
    }

    @Test
    void asksForAndVerifiesServerName() {
        int port = serve("valid.pem");
        assertEquals(
                "HTTP 200 OK",
                probe("127.0.0.1", port, trusting(CA).withServerName("service.example"))
                        .output());
        assertEquals("service.example", serverName.get());
        assertEquals(
                "HTTP 200 OK",
                probe("127.0.0.1", port, UNVERIFIED.withServerName("db")).output());
        assertEquals("db", serverName.get());
        CheckResult other = probe("127.0.0.1", port, trusting(CA).withServerName("other.example"));
        assertTrue(other.output().contains("is for another host"), other.output());
    }

    @Test
    void readsCaFileInUtf16(@TempDir Path directory) throws Exception {
        String saved = "\ufeff" + Files.readString(CA).replace("\n", "\r\n");
        Path file = Files.writeString(directory.resolve("ca.pem"), saved, StandardCharsets.UTF_16LE);
        assertEquals(
                "HTTP 200 OK",
                probe("127.0.0.1", serve("valid.pem"), trusting(file)).output());
    }

    private CheckResult tcp(String host, int port, CheckTls tls) {
        return run(probes.of(CheckDefinition.of(new CheckAction.Tcp(new HostPort(host, port), tls))
                .timeout(Duration.ofSeconds(10))
                .build()));
    }

    @Test
    void failsForCertificateOfAnotherHost() {
        int port = serve("elsewhere.pem");
        for (String host : new String[] {"127.0.0.1", "localhost"}) {
            CheckResult result = probe(host, port, trusting(CA));
            assertEquals(Outcome.FAIL, result.outcome());
            assertTrue(result.output().contains("is for another host"), result.output());
        }
        assertEquals(Outcome.PASS, probe("127.0.0.1", port, UNVERIFIED).outcome());
    }

    @Test
    void failsForExpiredCertificate() {
        int port = serve("expired.pem");
        CheckResult result = probe("127.0.0.1", port, trusting(CA));
        assertEquals(Outcome.FAIL, result.outcome());
        assertTrue(result.output().contains("has expired"), result.output());
    }

    @Test
    void reportsServiceWithoutTls() {
        HttpServer plain = Await.value(vertx.createHttpServer()
                .requestHandler(request -> request.response().end())
                .listen(0, "127.0.0.1"));
        CheckResult result = probe("127.0.0.1", plain.actualPort(), trusting(CA));
        assertEquals(Outcome.FAIL, result.outcome());
        assertTrue(result.output().contains("use http://"), result.output());
    }

    @Test
    void usesReplacedCaFileForNextProbe(@TempDir Path directory) throws Exception {
        int port = serve("valid.pem");
        Path file = directory.resolve("rotated.pem");
        Path other = CERTIFICATES.resolve("other-ca.pem");
        Files.copy(other, file);
        Probe probe = probes.of(check("127.0.0.1", port, trusting(file)));
        assertEquals(Outcome.FAIL, run(probe).outcome());
        String both = "# two authorities\n" + Files.readString(other) + Files.readString(CA);
        Files.writeString(file, both);
        assertEquals(Outcome.PASS, run(probe).outcome());
        Files.writeString(file, "half a fi");
        assertEquals(Outcome.PASS, run(probe).outcome());
        Files.delete(file);
        assertEquals(Outcome.PASS, run(probe).outcome());
        assertEquals(
                Outcome.INCONCLUSIVE, probe("127.0.0.1", port, trusting(file)).outcome());
    }

    @Test
    void concurrentChecksOfOneServerUseTheirOwnTlsOptions() {
        int port = serve("valid.pem");
        for (CheckTls first : List.of(CheckTls.DEFAULT, UNVERIFIED)) {
            CheckTls second = first.verify() ? UNVERIFIED : CheckTls.DEFAULT;
            List<CheckResult> results = Await.value(loop.call(() -> {
                Future<CheckResult> one =
                        probes.of(check("127.0.0.1", port, first)).run();
                Future<CheckResult> other =
                        probes.of(check("127.0.0.1", port, second)).run();
                return Future.all(one, other).map(both -> both.<CheckResult>list());
            }));
            assertEquals(
                    first.verify() ? Outcome.FAIL : Outcome.PASS, results.get(0).outcome());
            assertEquals(
                    second.verify() ? Outcome.FAIL : Outcome.PASS,
                    results.get(1).outcome());
        }
    }

    private static CheckTls trusting(Path caFile) {
        return new CheckTls(caFile.toString(), true);
    }

    private int serve(String certificate) {
        String pem = CERTIFICATES.resolve(certificate).toString();
        HttpServerOptions options = new HttpServerOptions()
                .setSsl(true)
                .setSni(true)
                .setKeyCertOptions(new PemKeyCertOptions().addKeyPath(pem).addCertPath(pem));
        HttpServer server = Await.value(vertx.createHttpServer(options)
                .requestHandler(request -> {
                    serverName.set(String.valueOf(request.connection().indicatedServerName()));
                    request.response().end();
                })
                .listen(0, "127.0.0.1"));
        return server.actualPort();
    }

    private CheckResult probe(String host, int port, CheckTls tls) {
        return run(probes.of(check(host, port, tls)));
    }

    private CheckResult run(Probe probe) {
        return Await.value(loop.call(probe::run));
    }

    private static CheckDefinition check(String host, int port, CheckTls tls) {
        String url = "https://" + host + ":" + port + "/";
        return CheckDefinition.of(new CheckAction.Http(url, "GET", Map.of(), "", StatusCodes.SUCCESS, false, tls))
                .timeout(Duration.ofSeconds(10))
                .build();
    }
}
