package dev.rollcall.agent.testing.it.commands;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.IsolatedNetwork;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.agent.testing.it.TestCommands;
import dev.rollcall.client.fixture.Await;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code rollcall doctor} on open clusters, during a change of authority, and without an identity. */
@LongTest
class DoctorTrustIT {
    private static final String LOCKED_OUT = "certificates: app will be locked out at the next connection, for ";

    private final ByteArrayOutputStream output = new ByteArrayOutputStream();
    private final List<Integer> ports = TestCluster.ports(3);
    private final String voterUrl = "https://127.0.0.1:" + ports.get(0);
    private final String sidecarUrl = "http://127.0.0.1:" + ports.get(2);
    private final Path directory;

    DoctorTrustIT(@TempDir Path directory) {
        this.directory = directory;
    }

    @Test
    void namesSidecarThatHasMissedChangeOfOutsideAuthority() throws Exception {
        for (String name : List.of("old", "new")) {
            assertEquals(0, run(Map.of(), "certs", "init", "--hosts=127.0.0.1", "--directory=" + file(name)));
        }
        install("voter", "old", "ca.crt", "server.crt", "server.key", "peer-ca.crt", "peer.crt", "peer.key");
        install("sidecar", "old", "ca.crt", "agent.crt", "agent.key");
        trust("operator", "old", "new");
        try (AgentProcess voter = agent(
                        "n1",
                        "--listen-client-urls=" + voterUrl,
                        "--initial-cluster=n1=https://127.0.0.1:" + ports.get(1),
                        "--certs-dir=" + file("voter"));
                AgentProcess sidecar = agent(
                        "app",
                        "--listen-client-urls=" + sidecarUrl,
                        "--join=" + voterUrl,
                        "--certs-dir=" + file("sidecar"))) {
            start(voter);
            start(sidecar);
            awaitDoctor("old", 0, "1 of them client agents");

            trust("voter", "old", "new");
            install("voter", "new", "server.crt", "server.key");
            awaitDoctor("new", 1, LOCKED_OUT + "lack of the authority of the certificate of n1");
            assertFalse(output().contains("for a client certificate"), this::output);
            assertEquals(200, new AgentMonitor(ports.get(2)).get("/readyz").statusCode(), "it still works");
            assertEquals(1, run(Map.of(), "doctor", "--endpoints=" + sidecarUrl), "also on its own host");
            assertOutput(LOCKED_OUT);
            trust("sidecar", "old", "new");
            awaitDoctor("new", 0, "no problems");

            trust("voter", "new");
            awaitDoctor("new", 1, LOCKED_OUT + "a client certificate of an authority unknown to n1");
            assertEquals(200, new AgentMonitor(ports.get(2)).get("/readyz").statusCode(), "it still works");
            install("sidecar", "new", "agent.crt", "agent.key", "ca.crt");
            awaitDoctor("new", 0, "no problems");

            voter.terminate();
            voter.start();
            new AgentMonitor(ports.get(2)).awaitReady();
            assertFalse(voter.log().contains("peer connection"), voter::log);
        }
    }

    @Test
    void accountWithoutIdentityGetsNoFalseFindingAndBundleNoSecret() throws Exception {
        Map<String, String> operator = Map.of("ROLLCALL_DATA_DIR", file("n1").toString());
        try (AgentProcess voter = agent(
                "n1",
                "--init",
                "--listen-client-urls=" + voterUrl,
                "--listen-peer-urls=https://127.0.0.1:" + ports.get(1))) {
            start(voter);
            assertEquals(0, run(operator, "invite", "--services=web"), this::output);
            String invitation = output().lines()
                    .filter(line -> line.startsWith("rc1."))
                    .findFirst()
                    .orElseThrow();
            try (AgentProcess sidecar = agent("app", "--listen-client-urls=" + sidecarUrl, "--join=" + invitation)) {
                start(sidecar);
                assertEquals(0, run(Map.of(), "doctor", "--endpoints=" + sidecarUrl), this::output);
                assertOutput("backups of n1 need 'rollcall login'");
                assertOutput("only an operator can examine them");
                assertOutput("\nno problems\n");
                assertEquals(0, run(Map.of(), "doctor", "--endpoints=127.0.0.1:" + ports.get(0)), this::output);
                assertOutput("\nno problems\n");
                assertEquals(1, run(Map.of(), "doctor", "--upgrading", "--endpoints=" + sidecarUrl), this::output);
                assertFalse(voter.log().contains("peer connection"), voter::log);

                assertEquals(
                        0, run(operator, "support-bundle", file("bundle.zip").toString()), this::output);
                String bundle = contentOf(file("bundle.zip"));
                assertTrue(bundle.contains("2 enrolled, authority 1"), bundle);
                assertFalse(bundle.contains("PRIVATE KEY") || bundle.contains(invitation.substring(4, 40)), bundle);
            }
        }
    }

    @Test
    void warnsOfOpenClusterAndLeadsThroughItsMove() throws Exception {
        String open = "--listen-client-urls=http://0.0.0.0:2379";
        try (IsolatedNetwork network = new IsolatedNetwork(directory)) {
            assertFalse(doctorOf(network, "--insecure").contains("access"), "it listens on loopback only");
            String warned = doctorOf(network, "--insecure", open);
            assertTrue(warned.contains("access: the cluster is open: any host that reaches http://0.0.0.0"), warned);
            String begun = doctorOf(network, "--init", "--insecure", open);
            assertTrue(begun.contains("unfinished: n1 has --insecure; authentication is off"), begun);
            String encrypted = doctorOf(network, "--init");
            assertFalse(encrypted.contains("is open"), encrypted);
            assertTrue(encrypted.contains("run 'rollcall auth init'"), encrypted);
        }
    }

    /** Runs the only voter with these flags, and returns the output of an upgrade gate that has passed. */
    private String doctorOf(IsolatedNetwork network, String... flags) throws Exception {
        try (AgentProcess voter = agent("n1", flags).under(network.enter(), Map.of())) {
            int starts = voter.log().split("ready to serve", -1).length;
            voter.start();
            voter.await("n1 is ready", () -> voter.log().split("ready to serve", -1).length > starts);
            // With an empty store, --init would found a new cluster, which has authentication.
            network.send("POST", "http://127.0.0.1:2379/v3/kv/put", "{\"key\":\"YQ==\"}");
            List<String> command = new ArrayList<>(List.of("env", "ROLLCALL_DATA_DIR=" + file("n1")));
            command.addAll(AgentProcess.rollcall());
            command.addAll(List.of("doctor", "--upgrading"));
            String text = network.run(command.toArray(String[]::new));
            assertTrue(text.contains("\nno problems"), text);
            voter.terminate();
            return text;
        }
    }

    private AgentProcess agent(String name, String... flags) {
        return new AgentProcess(name, directory, List.of(flags))
                .withArguments("--name=" + name, "--data-dir=" + file(name));
    }

    private static void start(AgentProcess agent) {
        agent.start();
        agent.await("the agent is ready", () -> agent.log().contains("ready to serve client requests"));
    }

    private void awaitDoctor(String authority, int exitCode, String text) {
        String[] doctor = {
            "doctor",
            "--endpoints=" + voterUrl,
            "--cacert=" + file("operator/ca.crt"),
            "--cert=" + file(authority + "/client-root.crt"),
            "--key=" + file(authority + "/client-root.key")
        };
        Await.until("doctor says: " + text, () -> run(Map.of(), doctor) == exitCode && output().contains(text));
    }

    private void install(String host, String authority, String... names) throws IOException {
        for (String name : names) {
            replace(file(host).resolve(name), Files.readString(file(authority).resolve(name)));
        }
    }

    private void trust(String host, String... authorities) throws IOException {
        StringBuilder all = new StringBuilder();
        for (String authority : authorities) {
            all.append(Files.readString(file(authority + "/ca.crt")));
        }
        replace(file(host + "/ca.crt"), all.toString());
    }

    private void replace(Path target, String content) throws IOException {
        Files.createDirectories(target.getParent());
        Files.move(Files.writeString(file("next"), content), target, StandardCopyOption.ATOMIC_MOVE);
    }

    private static String contentOf(Path bundle) throws IOException {
        StringBuilder all = new StringBuilder();
        try (ZipFile zip = new ZipFile(bundle.toFile());
                Stream<? extends ZipEntry> entries = zip.stream()) {
            for (ZipEntry entry : entries.toList()) {
                all.append(new String(zip.getInputStream(entry).readAllBytes(), StandardCharsets.UTF_8));
            }
        }
        return all.toString();
    }

    private Path file(String name) {
        return directory.resolve(name);
    }

    private int run(Map<String, String> environment, String... command) {
        output.reset();
        PrintStream out = new PrintStream(output, true, StandardCharsets.UTF_8);
        return TestCommands.run(List.of(command), environment, out, out);
    }

    private String output() {
        return output.toString(StandardCharsets.UTF_8);
    }

    private void assertOutput(String text) {
        assertTrue(output().contains(text), this::output);
    }
}
