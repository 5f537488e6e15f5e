package dev.rollcall.agent.testing.it.access;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.Callers.Who;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.agent.transport.tls.TlsCredentials;
import dev.rollcall.agent.transport.tls.TlsSettings;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a client cannot make an agent repeat the handshake of TLS 1.2. */
class RenegotiationIT {
    @Test
    void secondHandshakeEndsTheConnection(@TempDir Path directory) throws IOException {
        Path certificates = directory.resolve("certs");
        List<Integer> ports = TestCluster.ports(2);
        int port = ports.get(0);
        new Callers(null).ok(port, "certs", "init", "--hosts=127.0.0.1", "--directory=" + certificates);
        try (AgentProcess agent = new AgentProcess(
                "n1",
                directory,
                List.of(
                        "--name=n1",
                        "--data-dir=" + directory.resolve("n1"),
                        "--certs-dir=" + certificates,
                        "--listen-client-urls=https://127.0.0.1:" + port,
                        "--initial-cluster=n1=https://127.0.0.1:" + ports.get(1)))) {
            agent.start();
            new Callers(certificates).awaitStatus(200, Who.LOCAL, port, "GET /readyz");
            assertTrue(respondsAfter(1, certificates, port));
            assertFalse(respondsAfter(2, certificates, port));
        }
    }

    private static boolean respondsAfter(int handshakes, Path certificates, int port) throws IOException {
        TlsSettings.KeyFiles own = new TlsSettings.KeyFiles(certificates + "/agent.crt", certificates + "/agent.key");
        TlsSettings settings = new TlsSettings(
                new TlsSettings.Files(null, own, certificates + "/ca.crt", null),
                TlsSettings.Verification.OF_SERVERS,
                TlsSettings.Protocols.DEFAULT);
        SSLContext context = TlsCredentials.of("agent", settings).clientContext();
        try (SSLSocket socket =
                (SSLSocket) context.getSocketFactory().createSocket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout(60_000);
            socket.setEnabledProtocols(new String[] {"TLSv1.2"});
            for (int i = 0; i < handshakes; i++) {
                socket.startHandshake();
            }
            socket.getOutputStream().write("GET /version HTTP/1.1\r\nHost: localhost\r\n\r\n".getBytes(US_ASCII));
            return socket.getInputStream().read() == 'H';
        } catch (IOException refused) {
            return false;
        }
    }
}
