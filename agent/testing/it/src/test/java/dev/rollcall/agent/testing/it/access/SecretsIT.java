package dev.rollcall.agent.testing.it.access;

import static dev.rollcall.agent.testing.it.access.AuthIT.bytes;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.agent.transport.tls.CertificateAuthority.Use;
import dev.rollcall.agent.transport.tls.CertificateAuthority.Validity;
import dev.rollcall.agent.transport.tls.CertificateDirectory;
import dev.rollcall.agent.transport.tls.TlsSettings.KeyFiles;
import dev.rollcall.client.fixture.Await;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.options.DeleteOption;
import io.etcd.jetcd.options.GetOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what agents do and say when passwords change or certificates do not fit. */
@LongTest
class SecretsIT {
    @TempDir
    private Path directory;

    @Test
    void followsChangedFiles() throws Exception {
        Path password = Files.writeString(directory.resolve("password"), AuthIT.AGENT_PASSWORD);
        Path services = directory.resolve("services.yaml");
        try (AgentProcess agent = AgentProcess.singleVoter("n1", directory)) {
            Files.writeString(services, "services: [{name: web, ttl: 2s, port: " + agent.clientPort() + "}]");
            agent.withArguments(
                            "--agent-user=agents", "--agent-password-file=" + password, "--services-file=" + services)
                    .start();
            AgentMonitor monitor = new AgentMonitor(agent.clientPort());
            monitor.awaitReady();
            String url = "http://127.0.0.1:" + agent.clientPort();
            AuthIT.enable(url);
            try (Client root = Client.builder()
                    .endpoints(url)
                    .user(bytes("root"))
                    .password(bytes(AuthIT.ROOT_PASSWORD))
                    .build()) {
                AuthIT.get(root.getAuthClient().userChangePassword(bytes("agents"), bytes("next-secret")));
                AuthIT.get(root.getKVClient()
                        .delete(
                                bytes("rollcall/instances/"),
                                DeleteOption.builder().isPrefix(true).build()));
                awaitLine(agent, "refuses user agents with the password in --agent-password-file");

                Files.writeString(password, "next-secret\r\n");
                GetOption prefix = GetOption.builder().isPrefix(true).build();
                Await.until(
                        "the service is registered again",
                        () -> AuthIT.get(root.getKVClient().get(bytes("rollcall/instances/web/"), prefix))
                                        .getCount()
                                == 1);
            }
            AuthIT.awaitService(monitor);
            assertFalse(agent.log().contains("majority") || agent.log().contains("next-secret"), agent::log);
        }
    }

    @Test
    void reportsCertificateOfAnotherAuthority() throws Exception {
        Validity validity = Validity.of(Duration.ofDays(1));
        CertificateDirectory ours = CertificateDirectory.open(directory, "ours", validity);
        KeyFiles server = ours.issue("server", null, Use.SERVER, List.of("127.0.0.1"), validity);
        KeyFiles bob = CertificateDirectory.open(directory, "theirs", validity)
                .issue("bob", "bob", Use.CLIENT, List.of(), validity);
        String url = "https://127.0.0.1:" + TestCluster.ports(1).get(0);
        try (AgentProcess agent = AgentProcess.singleVoter("n1", directory)) {
            agent.withArguments(
                            "--listen-client-urls=" + url,
                            "--cert-file=" + server.certificate(),
                            "--key-file=" + server.key(),
                            "--trusted-ca-file=" + ours.caFile())
                    .start();
            new AgentMonitor(agent.clientPort()).awaitReady();
            String output = AgentProcess.command(
                            AgentProcess.currentJar(),
                            "status",
                            "--endpoints=" + url,
                            "--cacert=" + ours.caFile(),
                            "--cert=" + bob.certificate(),
                            "--key=" + bob.key())
                    .output();
            assertTrue(output.matches("(?s).*TLS: .*authority.*"), output);
            awaitLine(agent, "is signed by an unknown authority, CN=rollcall theirs");
        }
    }

    private static void awaitLine(AgentProcess agent, String text) {
        Await.until("the log says: " + text, () -> agent.log().contains(text));
    }
}
