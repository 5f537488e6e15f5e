package dev.rollcall.agent.testing.it.startup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.client.fixture.FreePorts;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests starts that must fail: exit code 2 for invalid flags and configuration files, 1 for other errors, and one line that
 * tells the operator what to do. Existing data must not change.
 */
@LongTest
class StartErrorsIT {
    private static final int USAGE = 2;
    private static final int FAILURE = 1;

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    private int starts;

    @Test
    void refusesInvalidFlags() {
        assertFails(USAGE, "unknown flag --nmae: did you mean --name?", "--nmae=n1");
        assertFails(USAGE, "contradict each other", "--role=voter", "--join=127.0.0.1:1");
        assertFails(USAGE, "add --join host:port", "--role=client");
        assertFails(USAGE, "add --service-port", "--service=orders");
        assertFails(USAGE, "'orders/1' is not valid", "--service=orders/1", "--service-port=80");
        assertFails(USAGE, "--dns-listen: '8600' is not of the form address:port", "--dns-listen=8600");
        assertFails(USAGE, "--dns-domain: 'a..b' is not a domain", "--dns-domain=a..b");
        assertFails(USAGE, "--dns-recursor: 'ns1' is not the IP address", "--dns-recursor=ns1");
    }

    @Test
    void refusesMisspeltVariableBeforeItCreatesData() {
        try (AgentProcess agent = AgentProcess.singleVoter("n1", directory)) {
            agent.under(List.of(), Map.of("ROLLCALL_CERT_DIR", "certs")).start();
            assertEquals(USAGE, agent.awaitExit(), agent::log);
            assertTrue(agent.log().contains("rename it to ROLLCALL_CERTS_DIR"), agent::log);
        }
        assertFalse(Files.exists(directory.resolve("n1")));
    }

    @Test
    void commandRefusesMisspeltEndpoint() throws Exception {
        List<String> command = new ArrayList<>(List.of("env", "ROLLCALL_ENDPOINT=127.0.0.1:1"));
        command.addAll(AgentProcess.rollcall());
        command.addAll(List.of("kv", "put", "k", "v"));
        assertTrue(Program.run(USAGE, command).contains("rename it to ROLLCALL_ENDPOINTS"));
    }

    @Test
    void refusesCertificatesBesideAFileWithPlainUrls() throws IOException {
        Path file = Files.writeString(
                directory.resolve("etcd.yaml"),
                "{data-dir: '%s', listen-client-urls: '%s', listen-peer-urls: '%s'}"
                        .formatted(directory.resolve("n1"), free(), free()));
        assertFails(USAGE, "--certs-dir has no effect", "--config-file=" + file, "--certs-dir=" + directory);
    }

    @Test
    void refusesInvalidServicesFile() throws IOException {
        Path file = directory.resolve("services.yaml");
        Files.writeString(file, "services:\n  - name: orders\n    prot: 80\n");
        assertFails(USAGE, "line 3, column 5: unknown key 'prot'", "--services-file=" + file);
        Files.writeString(file, "services:\n\t- name: orders\n");
        assertFails(USAGE, "line 2, column 1: not YAML", "--services-file=" + file);
        Files.writeString(file, "services:\n  - name: orders\n");
        assertFails(USAGE, "line 2, column 5: this service has no 'port'", "--services-file=" + file);
        assertFails(USAGE, "does not exist", "--services-file=" + directory.resolve("none.yaml"));
    }

    @Test
    void refusesPortsInUse() throws IOException {
        try (ServerSocket occupied = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            String url = "http://127.0.0.1:" + occupied.getLocalPort();
            assertFails(FAILURE, "choose another --listen-client-urls", voter("n1", url, free()));
            assertFails(FAILURE, "choose another --listen-peer-urls", voter("n2", free(), url));
            assertFails(
                    FAILURE,
                    "choose another --listen-client-urls",
                    "--join=127.0.0.1:1",
                    "--listen-client-urls=" + url);
            assertFails(
                    FAILURE,
                    "choose another --dns-listen",
                    "--join=127.0.0.1:1",
                    "--listen-client-urls=" + free(),
                    "--dns-listen=127.0.0.1:" + occupied.getLocalPort());
        }
    }

    @Test
    void refusesInvalidDataDirectories() throws IOException {
        Path file = Files.writeString(directory.resolve("n1"), "in the way");
        assertFails(FAILURE, "is not a directory", voter("n1", free(), free()));
        String[] below = voter("n1", free(), free());
        below[1] = "--data-dir=" + file.resolve("data");
        String line = assertFails(FAILURE, "cannot create data directory", below);
        assertTrue(line.contains("is a file") && !line.contains("Exception"), line);
        assertEquals("in the way", Files.readString(file));
    }

    /** Attempts to use an existing store by mistake must not change it. */
    @Test
    void protectsExistingStore() throws Exception {
        String client = free();
        String peer = free();
        String[] own = voter("n1", client, peer);
        try (AgentProcess owner = agent(own)) {
            owner.start();
            awaitReady(client);
            try (Client etcd = Client.builder().endpoints(client).build()) {
                etcd.getKVClient().put(bytes("kept"), bytes("yes")).get(10, TimeUnit.SECONDS);
            }
            assertFails(FAILURE, "is in use by another process", voter("n1", free(), free()));
            assertEquals(0, owner.terminate());
        }
        String moved = free();
        assertFails(
                FAILURE,
                "use another --data-dir, or leave --initial-cluster out. If a restore",
                voter("n1", client, moved));
        try (AgentProcess again = agent(own)) {
            again.start();
            awaitReady(client);
            try (Client etcd = Client.builder().endpoints(client).build()) {
                assertEquals(
                        bytes("yes"),
                        etcd.getKVClient()
                                .get(bytes("kept"))
                                .get(10, TimeUnit.SECONDS)
                                .getKvs()
                                .get(0)
                                .getValue());
            }
        }
    }

    /** Returns the error line; warnings may precede it. */
    private String assertFails(int exit, String message, String... arguments) {
        try (AgentProcess agent = agent(arguments)) {
            agent.start();
            int code = agent.awaitExit();
            List<String> errors = agent.log()
                    .lines()
                    .filter(line -> !line.contains(" WARN ") && !line.contains(" INFO "))
                    .toList();
            assertEquals(1, errors.size(), () -> "one line is enough: " + agent.log());
            String line = errors.get(0);
            assertTrue(line.contains(message), () -> "'" + message + "' is not in: " + line);
            assertEquals(exit, code, line);
            return line;
        }
    }

    private AgentProcess agent(String... arguments) {
        starts++;
        return new AgentProcess("start" + starts, directory, List.of(arguments));
    }

    private String[] voter(String name, String client, String peer) {
        List<String> flags = new ArrayList<>();
        flags.add("--name=" + name);
        flags.add("--data-dir=" + directory.resolve(name));
        flags.add("--listen-client-urls=" + client);
        flags.add("--advertise-client-urls=" + client);
        flags.add("--listen-peer-urls=" + peer);
        flags.add("--initial-advertise-peer-urls=" + peer);
        flags.add("--initial-cluster=" + name + "=" + peer);
        return flags.toArray(String[]::new);
    }

    private static String free() {
        return "http://127.0.0.1:" + FreePorts.next();
    }

    private static void awaitReady(String url) {
        HttpClient http = HttpClient.newHttpClient();
        HttpRequest request = HttpRequest.newBuilder(URI.create(url + "/readyz"))
                .version(HttpClient.Version.HTTP_1_1)
                .timeout(Duration.ofSeconds(5))
                .build();
        Await.until(
                url + " is ready",
                () -> http.send(request, HttpResponse.BodyHandlers.discarding()).statusCode() == 200);
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, StandardCharsets.UTF_8);
    }
}
