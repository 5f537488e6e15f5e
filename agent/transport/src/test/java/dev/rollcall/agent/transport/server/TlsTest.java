package dev.rollcall.agent.transport.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.read.ListAppender;
import io.grpc.CallOptions;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.TlsChannelCredentials;
import io.grpc.stub.ClientCalls;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

/** gRPC and HTTPS on one port, with a self-signed certificate for localhost. */
class TlsTest {
    private static final char[] PASSWORD = "changeit".toCharArray();

    private final TestServer server = new TestServer();
    private KeyManagerFactory keys;
    private TrustManagerFactory trust;
    private int port;

    @BeforeEach
    void loadCertificate() throws Exception {
        KeyStore store = KeyStore.getInstance("PKCS12");
        try (InputStream file = TlsTest.class.getResourceAsStream("/localhost.p12")) {
            store.load(file, PASSWORD);
        }
        keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keys.init(store, PASSWORD);
        trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(store);
        serve(ClientAuth.NONE, false, ServerTls.HANDSHAKE_TIMEOUT_MS);
    }

    private void serve(ClientAuth clients, boolean plainText, long handshakeTimeoutMs) throws Exception {
        SslContext context = SslContextBuilder.forServer(keys)
                .trustManager(trust)
                .clientAuth(clients)
                .applicationProtocolConfig(new ApplicationProtocolConfig(
                        ApplicationProtocolConfig.Protocol.ALPN,
                        ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
                        ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
                        ApplicationProtocolNames.HTTP_2,
                        ApplicationProtocolNames.HTTP_1_1))
                .build();
        ServerTls tls = new ServerTls(
                () -> context, plainText, false, TlsTest::subject, (session, close) -> () -> {}, handshakeTimeoutMs);
        port = TestServer.port(server.listen(server.ready(), ConnectionLimits.DEFAULT, tls));
    }

    @AfterEach
    void close() {
        server.close();
    }

    private String call(String method, boolean withCertificate) throws Exception {
        TlsChannelCredentials.Builder credentials =
                TlsChannelCredentials.newBuilder().trustManager(trust.getTrustManagers());
        if (withCertificate) {
            credentials.keyManager(keys.getKeyManagers());
        }
        ManagedChannel channel = Grpc.newChannelBuilderForAddress("localhost", port, credentials.build())
                .build();
        try {
            byte[] response = ClientCalls.blockingUnaryCall(
                    channel, InteropTest.unary("test.Store", method), CallOptions.DEFAULT, TestService.put("k", 10));
            return new String(response, StandardCharsets.US_ASCII);
        } finally {
            channel.shutdownNow().awaitTermination(TestServer.TIMEOUT_S, TimeUnit.SECONDS);
        }
    }

    @Test
    void grpc() throws Exception {
        assertEquals("stored", call("Put", false));
        assertEquals("null", call("User", true));
    }

    @Test
    void callsHaveTheNameInTheClientCertificate() throws Exception {
        serve(ClientAuth.REQUIRE, false, ServerTls.HANDSHAKE_TIMEOUT_MS);
        assertEquals("CN=localhost", call("User", true));
        assertThrows(StatusRuntimeException.class, () -> call("Put", false));
        assertEquals(0, server.service.puts.get());
    }

    @Test
    @Timeout(60)
    void silentHandshakesHoldUpNobody() throws Exception {
        serve(ClientAuth.NONE, false, TimeUnit.HOURS.toMillis(1));
        List<Socket> silent = connectSilently();
        assertEquals("stored", call("Put", false));
        for (Socket socket : silent) {
            socket.close();
        }
    }

    private List<Socket> connectSilently() throws IOException {
        List<Socket> silent = new ArrayList<>();
        for (int i = 0; i < 50; i++) {
            silent.add(new Socket("localhost", port));
        }
        return silent;
    }

    @Test
    void silentHandshakesAreClosed() throws Exception {
        serve(ClientAuth.NONE, false, 300);
        for (Socket socket : connectSilently()) {
            socket.setSoTimeout((int) TimeUnit.SECONDS.toMillis(TestServer.TIMEOUT_S));
            assertEquals(-1, socket.getInputStream().read());
            socket.close();
        }
    }

    @Test
    void requestsWithoutTlsAreNotLogged() throws Exception {
        Logger logger = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
        Level before = logger.getLevel();
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.list = new CopyOnWriteArrayList<>(); // an event loop may still append
        log.start();
        logger.addAppender(log);
        logger.setLevel(Level.DEBUG);
        try (Socket socket = new Socket("localhost", port)) {
            socket.getOutputStream()
                    .write("GET / HTTP/1.1\r\nAuthorization: secret\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            socket.setSoTimeout((int) TimeUnit.SECONDS.toMillis(TestServer.TIMEOUT_S));
            socket.getInputStream().readAllBytes();
            server.until(
                    "the reason is logged",
                    () -> List.copyOf(log.list).stream()
                            .anyMatch(event -> event.getFormattedMessage().endsWith("it has to use https://")));
        } finally {
            logger.setLevel(before);
            logger.detachAppender(log);
        }
        String secret = HexFormat.of().formatHex("secret".getBytes(StandardCharsets.US_ASCII));
        for (ILoggingEvent event : log.list) {
            String text = event.getFormattedMessage() + ThrowableProxyUtil.asString(event.getThrowableProxy());
            assertTrue(!text.contains(secret) && !text.contains("secret"), text);
        }
    }

    @Test
    void samePortServesPlainText() throws Exception {
        serve(ClientAuth.NONE, true, ServerTls.HANDSHAKE_TIMEOUT_MS);
        https();
        grpc();
        HttpResponse<String> response = HttpClient.newHttpClient()
                .send(
                        HttpRequest.newBuilder(URI.create("http://localhost:" + port + "/"))
                                .build(),
                        HttpResponse.BodyHandlers.ofString());
        assertEquals("plain http\n", response.body());
    }

    @Test
    void https() throws Exception {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, trust.getTrustManagers(), null);
        HttpClient client = HttpClient.newBuilder().sslContext(context).build();
        for (HttpClient.Version version : List.of(HttpClient.Version.HTTP_1_1, HttpClient.Version.HTTP_2)) {
            HttpResponse<String> response = client.send(
                    HttpRequest.newBuilder(URI.create("https://localhost:" + port + "/"))
                            .version(version)
                            .build(),
                    HttpResponse.BodyHandlers.ofString());
            assertEquals("plain http\n", response.body());
            assertEquals(version, response.version());
        }
    }

    private static @Nullable String subject(SSLSession session) {
        try {
            return session.getPeerPrincipal().getName();
        } catch (SSLPeerUnverifiedException withoutCertificate) {
            return null;
        }
    }
}
