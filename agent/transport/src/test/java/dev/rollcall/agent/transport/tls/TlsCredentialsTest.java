package dev.rollcall.agent.transport.tls;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.transport.tls.CertificateAuthority.Use;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerOptions;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPairGenerator;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import org.awaitility.Awaitility;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Handshakes of a client and a server in memory, with valid and invalid certificates on both sides. */
class TlsCredentialsTest {
    private static final List<String> HOSTS = List.of("n1.example", "10.0.0.1", "*.pods.example");

    @TempDir
    private Path directory;

    private TestCertificates certificates;
    private TlsSettings.KeyFiles server;
    private TlsSettings.KeyFiles client;

    @BeforeEach
    void issue() throws IOException {
        certificates = new TestCertificates(directory);
        server = certificates.issue("server", Use.SERVER, HOSTS, TestCertificates.valid(-1, 1));
        client = certificates.issue("alice", Use.CLIENT, List.of("pod-7.pods.example"), TestCertificates.valid(-1, 1));
    }

    private static TlsSettings settings(TlsSettings.Files files, TlsSettings.Verification verification) {
        return new TlsSettings(files, verification, TlsSettings.Protocols.DEFAULT);
    }

    private TlsCredentials server(TlsSettings.KeyFiles key, TlsSettings.Verification verification, @Nullable String crl)
            throws IOException {
        return TlsCredentials.of(
                "server", settings(new TlsSettings.Files(key, null, certificates.file("ca.crt"), crl), verification));
    }

    private TlsCredentials requiringClients() throws IOException {
        return server(server, new TlsSettings.Verification(true, true, List.of(), List.of()), null);
    }

    private TlsCredentials client(TlsSettings.@Nullable KeyFiles key) throws IOException {
        return TlsCredentials.of(
                "client",
                settings(
                        new TlsSettings.Files(null, key, certificates.file("ca.crt"), null),
                        TlsSettings.Verification.OF_SERVERS));
    }

    /** Returns the server's engine after a successful handshake. */
    private static SSLEngine connect(TlsCredentials client, TlsCredentials server, String host) throws SSLException {
        return connect(client, server.serverContext(), host);
    }

    /** Connects in memory and returns the accepted side; throws the exception of the side that refuses the other first. */
    private static SSLEngine connect(TlsCredentials client, SslContext server, String host) throws SSLException {
        SslHandler opening = new SslHandler(client.clientEngine(host, 1));
        SslHandler accepting = server.newHandler(UnpooledByteBufAllocator.DEFAULT);
        EmbeddedChannel accepted = new EmbeddedChannel(accepting);
        EmbeddedChannel opened = new EmbeddedChannel(opening);
        while (transfer(opened, accepted, accepting) || transfer(accepted, opened, opening)) {
            // Until both sides have nothing more to send.
        }
        assertTrue(opening.handshakeFuture().isSuccess()
                && accepting.handshakeFuture().isSuccess());
        return accepting.engine();
    }

    private static boolean transfer(EmbeddedChannel from, EmbeddedChannel to, SslHandler receiver) throws SSLException {
        ByteBuf sent = from.readOutbound();
        if (sent == null) {
            return false;
        }
        try {
            to.writeInbound(sent);
        } catch (DecoderException e) {
            // The same exception is the cause of the handshake.
        }
        Throwable refusal = receiver.handshakeFuture().cause();
        if (refusal != null) {
            throw refusal instanceof SSLException tls ? tls : new SSLException(refusal);
        }
        return true;
    }

    private static void assertRefused(TlsCredentials client, TlsCredentials server, String host, String reason) {
        SSLException refused = assertThrows(SSLException.class, () -> connect(client, server, host));
        StringBuilder messages = new StringBuilder();
        for (Throwable cause = refused; cause != null; cause = cause.getCause()) {
            messages.append(cause.getMessage()).append('\n');
        }
        assertTrue(messages.toString().contains(reason), messages.toString());
    }

    @Test
    void acceptsValidCertificates() throws Exception {
        for (String host : List.of("n1.example", "10.0.0.1", "x.pods.example")) {
            SSLEngine accepted = connect(client(client), requiringClients(), host);
            X509Certificate verified = (X509Certificate) accepted.getSession().getPeerCertificates()[0];
            assertEquals("alice", CertificateNames.commonName(verified));
        }
    }

    @Test
    void refusesServersThatCannotProveTheirHost() throws Exception {
        TlsCredentials anyClient = server(server, TlsSettings.Verification.OF_SERVERS, null);
        assertRefused(client(null), anyClient, "n2.example", "No subject alternative DNS name matching n2.example");
        assertRefused(client(null), anyClient, "10.0.0.2", "No subject alternative names matching");
        TlsSettings.KeyFiles expired = certificates.issue("old", Use.SERVER, HOSTS, TestCertificates.valid(-3, -1));
        assertRefused(
                client(null), server(expired, TlsSettings.Verification.OF_SERVERS, null), "n1.example", "NotAfter");
        TlsCredentials selfSigned =
                TlsCredentials.selfSigned("auto", HOSTS, Duration.ofDays(365), TlsSettings.Protocols.DEFAULT);
        assertRefused(client(null), selfSigned, "n1.example", "unable to find valid certification path");
        connect(
                TlsCredentials.of("careless", settings(TlsSettings.Files.NONE, TlsSettings.Verification.NONE)),
                selfSigned,
                "n9.example");
    }

    @Test
    void refusesClientsThatCannotProveTheirIdentity() throws Exception {
        TlsCredentials strict = requiringClients();
        String missing = OpenSsl.isAvailable() ? "PEER_DID_NOT_RETURN_A_CERTIFICATE" : "Empty client certificate chain";
        assertRefused(client(null), strict, "n1.example", missing);
        assertRefused(
                client(certificates.issue("old", Use.CLIENT, List.of(), TestCertificates.valid(-3, -1))),
                strict,
                "n1.example",
                "NotAfter");
        assertRefused(
                client(certificates.issue("early", Use.CLIENT, List.of(), TestCertificates.valid(1, 3))),
                strict,
                "n1.example",
                "NotBefore");
        assertRefused(client(server), strict, "n1.example", "TLS client authentication");
        CertificateAuthority other = CertificateAuthority.create("test", TestCertificates.valid(-1, 1));
        assertRefused(
                client(certificates.write(
                        "foreign", other.issue("alice", Use.CLIENT, List.of(), TestCertificates.valid(-1, 1)))),
                strict,
                "n1.example",
                "PKIX path validation failed");
        assertRefused(
                client(client),
                server(server, new TlsSettings.Verification(true, true, List.of("bob"), List.of()), null),
                "n1.example",
                "common name 'alice' is not allowed");
        assertRefused(
                client(client),
                server(server, new TlsSettings.Verification(true, true, List.of(), List.of("n1.example")), null),
                "n1.example",
                "valid for none of the allowed hosts");
    }

    @Test
    void revocationTakesEffectWithoutRestart() throws Exception {
        TlsSettings.Verification clients = new TlsSettings.Verification(true, true, List.of(), List.of());
        TlsCredentials strict = server(server, clients, certificates.revoke());
        connect(client(client), strict, "n1.example");
        certificates.revoke("alice");
        strict.refresh();
        assertRefused(client(client), strict, "n1.example", "is revoked");
    }

    @Test
    void readsAllRevocationListsOfFile() throws Exception {
        String first = Files.readString(Path.of(certificates.revoke()));
        String file = certificates.revoke("alice");
        Files.writeString(Path.of(file), first + Files.readString(Path.of(file)));
        TlsSettings.Verification clients = new TlsSettings.Verification(true, true, List.of(), List.of());
        assertRefused(client(client), server(server, clients, file), "n1.example", "is revoked");
        Files.writeString(Path.of(file), "");
        IOException empty = assertThrows(IOException.class, () -> server(server, clients, file));
        assertTrue(String.valueOf(empty.getMessage()).contains("-----BEGIN X509 CRL-----"));
    }

    @Test
    void expiredAuthoritiesAreNotTrusted() throws Exception {
        certificates.replaceAuthority(TestCertificates.valid(-3, -1));
        TlsSettings.KeyFiles issued = certificates.issue("server", Use.SERVER, HOSTS, TestCertificates.valid(-1, 1));
        TlsCredentials expired = server(issued, TlsSettings.Verification.OF_SERVERS, null);
        assertRefused(client(null), expired, "n1.example", "no trusted certificate authority is valid now");

        // A certificate that is trusted by itself.
        issued = certificates.issue("pinned", Use.SERVER, HOSTS, TestCertificates.valid(-3, -1));
        Files.copy(Path.of(issued.certificate()), Path.of(certificates.file("ca.crt")), REPLACE_EXISTING);
        TlsCredentials pinned = server(issued, TlsSettings.Verification.OF_SERVERS, null);
        assertRefused(client(null), pinned, "n1.example", "no trusted certificate authority is valid now");
    }

    @Test
    void authorityIsNotTrustedAfterItsEnd() throws Exception {
        Instant now = Instant.now();
        certificates.replaceAuthority(new CertificateAuthority.Validity(now.minusSeconds(60), now.plusSeconds(2)));
        TlsSettings.KeyFiles issued = certificates.issue("server", Use.SERVER, HOSTS, TestCertificates.valid(-1, 1));
        TlsCredentials expiring = server(issued, TlsSettings.Verification.OF_SERVERS, null);
        TlsCredentials user = client(null);
        Awaitility.await().pollInSameThread().atMost(Duration.ofSeconds(30)).untilAsserted(() -> {
            user.refresh();
            assertThrows(SSLException.class, () -> connect(user, expiring, "n1.example"));
        });
    }

    /** A resumed TLS session would skip the verification. */
    @Test
    void clientsVerifyTheServerAtEachConnection() throws Exception {
        Vertx vertx = Vertx.vertx();
        try {
            TlsSettings.KeyFiles local =
                    certificates.issue("local", Use.SERVER, List.of("localhost"), TestCertificates.valid(-1, 1));
            HttpServerOptions https = new HttpServerOptions()
                    .setSsl(true)
                    .setKeyCertOptions(server(local, TlsSettings.Verification.OF_SERVERS, null)
                            .serverOptions()
                            .getKeyCertOptions());
            int port = await(vertx.createHttpServer(https)
                            .requestHandler(request -> request.response().end("served"))
                            .listen(0, "localhost"))
                    .actualPort();
            TlsCredentials user = client(null);
            HttpClientOptions options = new HttpClientOptions().setSsl(true).setKeepAlive(false);
            user.applyTo(options);
            HttpClient http = vertx.createHttpClient(options);
            assertEquals("served", get(http, port));
            assertEquals("served", get(http, port));
            certificates.replaceAuthority();
            user.refresh();
            assertThrows(ExecutionException.class, () -> get(http, port));
        } finally {
            await(vertx.close());
        }
    }

    private static String get(HttpClient http, int port) throws Exception {
        return await(http.request(HttpMethod.GET, port, "localhost", "/")
                        .compose(HttpClientRequest::send)
                        .compose(HttpClientResponse::body))
                .toString();
    }

    private static <T> T await(Future<T> future) throws Exception {
        return future.toCompletionStage().toCompletableFuture().get(30, TimeUnit.SECONDS);
    }

    @Test
    void usesNewAuthorityAndKeepsOldFilesWhileNewOnesAreInvalid() throws Exception {
        TlsCredentials strict = requiringClients();
        TlsCredentials user = client(client);
        SslContext before = strict.serverContext();
        strict.refresh();
        assertSame(before, strict.serverContext());

        CertificateAuthority.Issued next =
                certificates.replaceAuthority().issue("server", Use.SERVER, HOSTS, TestCertificates.valid(-1, 2));
        certificates.write("server.crt", next.certificate());
        strict.refresh(); // the key is still the old one
        assertSame(before, strict.serverContext());
        assertTrue(strict.daysUntilExpiry() < 1);
        certificates.write("server.key", "-----BEGIN PRIVATE KEY-----");
        strict.refresh();
        Files.delete(Path.of(server.key()));
        strict.refresh();
        assertSame(before, strict.serverContext());

        certificates.write("server.key", next.key());
        strict.refresh();
        assertTrue(strict.daysUntilExpiry() > 1);
        assertRefused(user, strict, "n1.example", "PKIX path");
        certificates.issue("alice", Use.CLIENT, List.of(), TestCertificates.valid(-1, 1));
        user.refresh();
        connect(user, strict, "n1.example");
    }

    @Test
    void readsAllFormatsOfKeys() throws Exception {
        KeyPairGenerator rsa = KeyPairGenerator.getInstance("RSA");
        rsa.initialize(2048);
        byte[] pkcs8 = rsa.generateKeyPair().getPrivate().getEncoded();
        assertEquals("RSA", Pem.privateKey(pem("PRIVATE KEY", pkcs8)).getAlgorithm());
        ASN1Encodable pkcs1 = PrivateKeyInfo.getInstance(pkcs8).parsePrivateKey();
        assertEquals(
                "RSA",
                Pem.privateKey(pem("RSA PRIVATE KEY", pkcs1.toASN1Primitive().getEncoded()))
                        .getAlgorithm());
        // openssl ecparam -name prime256v1 -genkey
        String sec1 = """
                -----BEGIN EC PARAMETERS-----
                BggqhkjOPQMBBw==
                -----END EC PARAMETERS-----
                -----BEGIN EC PRIVATE KEY-----
                MHcCAQEEILYXDfWjLERwMGsg7/07zgVbUokhWf4rxVZ1R2i480d6oAoGCCqGSM49
                AwEHoUQDQgAEwLUb0or2/HXluEQ/f/w7hMcP0IxoCskdb2z6exEqmTxxrP06ucyR
                c/rfrSPvJMPQzdRKVLbSFp2HFxK3JWmuLg==
                -----END EC PRIVATE KEY-----
                """;
        assertEquals(
                "EC", Pem.privateKey(sec1.getBytes(StandardCharsets.US_ASCII)).getAlgorithm());
    }

    private static byte[] pem(String type, byte[] content) {
        return Pem.write(type, content).getBytes(StandardCharsets.US_ASCII);
    }

    @Test
    void readsFilesAsPeopleSaveThem() throws Exception {
        String other = CertificateAuthority.create("other", TestCertificates.valid(-1, 1))
                .pem()
                .certificate();
        String ca = Files.readString(directory.resolve("ca.crt"));
        String crl = certificates.revoke("alice");
        TlsSettings.KeyFiles bob = certificates.issue("bob", Use.CLIENT, List.of(), TestCertificates.valid(-1, 1));
        for (String file : List.of(server.key(), crl)) {
            String windows = "\uFEFF" + Files.readString(Path.of(file)).replace("\n", "\r\n");
            Files.writeString(Path.of(file), windows, StandardCharsets.UTF_16LE);
        }
        certificates.write(
                "server.crt",
                Files.readString(Path.of(server.certificate()))
                        .replace("\n", " \n")
                        .indent(4));
        for (String bundle : List.of("\uFEFF" + ca, other + "\uFEFF" + ca, other.strip() + ca.strip())) {
            certificates.write("ca.crt", bundle);
            TlsCredentials strict = server(server, new TlsSettings.Verification(true, true, List.of(), List.of()), crl);
            connect(client(bob), strict, "n1.example");
            assertRefused(client(client), strict, "n1.example", "is revoked");
        }
    }

    @Test
    void readsNoFileInPart() throws Exception {
        String ca = Files.readString(directory.resolve("ca.crt"));
        for (String damaged : List.of(ca.substring(0, 99), ca.substring(99), ca.substring(2))) {
            certificates.write("ca.crt", ca + damaged);
            String message = assertThrows(IOException.class, () -> client(null)).toString();
            assertTrue(message.contains("ca.crt") && message.contains("END CERTIFICATE"), message);
        }
    }

    @Test
    void reasonNamesCertificateAndUnknownAuthority() throws Exception {
        for (String authority : List.of("test", "other")) {
            CertificateAuthority other = CertificateAuthority.create(authority, TestCertificates.valid(-1, 1));
            TlsCredentials foreign = client(certificates.write(
                    "bob", other.issue("bob", Use.CLIENT, List.of(), TestCertificates.valid(-1, 1))));
            String reason = TlsCredentials.failureReason(
                    assertThrows(SSLException.class, () -> connect(foreign, requiringClients(), "n1.example")));
            assertTrue(
                    reason.matches("client certificate of CN=bob.* is signed by an unknown authority, .*CN=" + authority
                            + ".*"),
                    reason);
        }
    }

    @Test
    void reasonOfFailureContainsNothingThatWasReceived() {
        Throwable failure = new DecoderException(new NotSslRecordException("not an SSL/TLS record: 736563726574"));
        assertEquals("the other side does not use TLS", TlsCredentials.failureReason(failure));
    }

    @Test
    void errorsNameTheFile() throws Exception {
        String missing = certificates.file("none.crt");
        assertEquals(
                "cannot read " + missing + ": it does not exist",
                assertThrows(IOException.class, () -> client(new TlsSettings.KeyFiles(missing, client.key())))
                        .getMessage());
        assertEquals(
                "cannot use " + client.key() + ": the private key does not belong to the certificate",
                assertThrows(
                                IOException.class,
                                () -> client(new TlsSettings.KeyFiles(server.certificate(), client.key())))
                        .getMessage());
        IOException noCertificate =
                assertThrows(IOException.class, () -> client(new TlsSettings.KeyFiles(client.key(), client.key())));
        assertTrue(String.valueOf(noCertificate.getMessage()).contains("no PEM certificate"));
    }
}
