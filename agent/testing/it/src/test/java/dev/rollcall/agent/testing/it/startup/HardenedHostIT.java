package dev.rollcall.agent.testing.it.startup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.Callers.Who;
import dev.rollcall.agent.testing.it.JvmOnly;
import dev.rollcall.agent.testing.it.NativeOnly;
import dev.rollcall.agent.testing.it.SharedVoter;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests hosts with {@code noexec} mounts, without a writable data directory, and with an authority of their own. */
class HardenedHostIT {
    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    private final Callers callers = new Callers(null);

    @Test
    void hasUnixSocketsAlthoughTheTemporaryDirectoryRunsNoPrograms() throws Exception {
        Path socket = directory.resolve("s");
        try (AgentProcess agent = withNoexec(
                new AgentProcess(
                        "c1",
                        directory,
                        List.of(
                                "--join=127.0.0.1:" + SharedVoter.port(),
                                "--data-dir=" + directory.resolve("data"),
                                "--listen-client-urls=unix://" + socket)),
                "java.io.tmpdir")) {
            agent.start();
            Await.until("the agent listens", () -> Files.exists(socket) || !agent.alive());
            assertTrue(Files.exists(socket), agent::log);
        }
    }

    @Test
    @JvmOnly("no installed library of Netty")
    void warnsWithoutEpoll() throws Exception {
        try (AgentProcess agent = withNoexec(AgentProcess.singleVoter("n1", directory), "io.netty.native.workdir")) {
            agent.start();
            new AgentMonitor(agent.clientPort()).awaitReady();
            assertTrue(agent.log().contains("epoll is not available"), agent::log);
        }
    }

    private AgentProcess withNoexec(AgentProcess agent, String property) throws Exception {
        Program.assumeNamespaces();
        Path mount = Files.createDirectory(directory.resolve("noexec"));
        return agent.withJvm("-D" + property + "=" + mount)
                .under(
                        List.of(
                                "unshare",
                                "--map-root-user",
                                "--mount",
                                "sh",
                                "-c",
                                "mount -t tmpfs -o noexec none \"$0\" && exec \"$@\"",
                                "" + mount),
                        Map.of());
    }

    @Test
    void registersWithAWarningWithoutAWritableDirectory() throws Exception {
        int port = TestCluster.ports(1).get(0);
        try (AgentProcess agent = new AgentProcess(
                "c2",
                directory,
                List.of(
                        "--name=unsaved",
                        "--join=127.0.0.1:" + SharedVoter.port(),
                        "--data-dir=/proc/none",
                        "--listen-client-urls=http://127.0.0.1:" + port))) {
            agent.start();
            new AgentMonitor(port).awaitReady();
            var response = callers.send(Who.LOCAL, port, "PUT /v1/services/unsaved/instances/a {'port':1}");
            assertEquals(200, response.statusCode(), response::body);
            assertTrue(response.body().contains("cannot be saved"), response::body);
            for (String request : List.of(
                    Callers.register("unsaved", "b"),
                    "PUT /v1/agent/service/deregister/b",
                    "DELETE /v1/services/unsaved/instances/a")) {
                assertEquals(200, callers.send(Who.LOCAL, port, request).statusCode(), request);
            }
        }
    }

    @Test
    void checksAndCommandsTrustTheAuthorityOfCurl() throws Exception {
        assertTrusted(List.of("env", "SSL_CERT_FILE=" + directory.resolve("certs/ca.crt")));
    }

    @Test
    @NativeOnly
    void checksAndCommandsTrustTheBundleOfTheSystem() throws Exception {
        Program.assumeNamespaces();
        String script =
                "mount -t tmpfs none /etc/ssl/certs && cp \"$0\" /etc/ssl/certs/ca-certificates.crt && exec env -u SSL_CERT_FILE -u SSL_CERT_DIR \"$@\"";
        assertTrusted(List.of(
                "unshare", "--map-root-user", "--mount", "sh", "-c", script, "" + directory.resolve("certs/ca.crt")));
    }

    private void assertTrusted(List<String> host) throws Exception {
        Path certs = directory.resolve("certs");
        AgentProcess.command(AgentProcess.currentJar(), "certs", "init", "--hosts=127.0.0.1", "--directory=" + certs);
        List<Integer> ports = TestCluster.ports(3);
        String secure = "https://127.0.0.1:" + ports.get(0);
        try (AgentProcess agent = new AgentProcess(
                        "n1",
                        directory,
                        List.of(
                                "--data-dir=" + directory.resolve("data"),
                                "--listen-peer-urls=http://127.0.0.1:" + ports.get(2),
                                "--listen-client-urls=" + secure + ",http://127.0.0.1:" + ports.get(1),
                                "--cert-file=" + certs.resolve("server.crt"),
                                "--key-file=" + certs.resolve("server.key"),
                                "--service=web",
                                "--service-port=1",
                                "--check=" + secure + "/livez",
                                "--check-timeout=20s"))
                .under(host, Map.of())) {
            agent.start();
            Await.until(
                    "the check passes",
                    () -> new AgentMonitor(ports.get(1))
                            .get("/v1/services/web")
                            .body()
                            .contains("passing"));
            Program.run(
                    0,
                    Stream.of(host, AgentProcess.rollcall(), List.of("services", "--endpoints=" + secure))
                            .flatMap(List::stream)
                            .toList());
        }
    }
}
