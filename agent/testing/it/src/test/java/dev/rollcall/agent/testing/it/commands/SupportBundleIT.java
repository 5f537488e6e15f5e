package dev.rollcall.agent.testing.it.commands;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.agent.testing.it.TestCommands;
import dev.rollcall.client.fixture.Await;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Saves support bundles of an agent that knows several secrets. */
class SupportBundleIT {
    private static final String SECRET = "7hunder-5torm";

    private final ByteArrayOutputStream output = new ByteArrayOutputStream();
    private int port;

    @Test
    void containsDiagnosticsAndNoSecrets(@TempDir Path directory) throws Exception {
        List<Integer> ports = TestCluster.ports(3);
        port = ports.get(0);
        String peer = "http://127.0.0.1:" + ports.get(1);
        try (AgentProcess agent = new AgentProcess(
                        "n1",
                        directory,
                        List.of(
                                "--name=n1",
                                "--data-dir=" + directory.resolve("n1"),
                                "--listen-client-urls=http://127.0.0.1:" + port,
                                "--initial-cluster=n1=" + peer,
                                "--initial-cluster-token=" + SECRET,
                                "--service=web",
                                "--service-port=1",
                                "--service-meta=password=" + SECRET,
                                "--check=http://127.0.0.1:1/?key=" + SECRET,
                                "--check-header=Authorization: Bearer " + SECRET))
                .under(List.of(), Map.of("ROLLCALL_DRAIN_DELAY", "0s"))) {
            agent.start();
            // The bundle has to contain this line, which can follow the first successful probe.
            Await.until("the agent is ready", () -> agent.log().contains("ready to serve client requests"));
            post("/v3/kv/put", "{\"key\":\"azE=\",\"value\":\"N2h1bmRlci01dG9ybQ==\"}"); // SECRET in Base64
            Path password = Files.writeString(directory.resolve("password"), SECRET);
            String join = "--join=127.0.0.1:" + ports.get(2);
            assertEquals(
                    0,
                    run("site", "add", "west", join, "--force", "--join-user=east", "--join-password-file=" + password),
                    output::toString);
            Await.until("the importer has tried the link", () -> agent.log().contains("site west: cannot read"));

            Path open = directory.resolve("open.zip");
            assertEquals(0, run("support-bundle", open.toString()), output::toString);
            assertComplete(open);
            assertEquals(1, run("support-bundle", open.toString()));
            assertTrue(output.toString(StandardCharsets.UTF_8).contains("exists: choose another name"));

            for (String user : List.of("root", "guest")) {
                post("/v3/auth/user/add", "{\"name\":\"" + user + "\",\"password\":\"" + SECRET + "\"}");
            }
            post("/v3/auth/role/add", "{\"name\":\"root\"}");
            post("/v3/auth/user/grant", "{\"user\":\"root\",\"role\":\"root\"}");
            post("/v3/auth/enable", "{}");
            String anonymous = directory.resolve("anonymous.zip").toString();
            assertEquals(1, run("support-bundle", anonymous), output::toString);
            assertTrue(
                    output.toString(StandardCharsets.UTF_8)
                            .contains(
                                    "does not return threads.txt: authentication is enabled: send the token or the certificate"));
            assertTrue(output.toString(StandardCharsets.UTF_8).contains("set ROLLCALL_USER=NAME:PASSWORD"));
            String guest = directory.resolve("guest.zip").toString();
            assertEquals(1, run("support-bundle", guest, "--user", "guest:" + SECRET), output::toString);
            assertTrue(output.toString(StandardCharsets.UTF_8).contains("only users with the role root may read this"));
            Path root = directory.resolve("root.zip");
            assertEquals(0, run("support-bundle", root.toString(), "--user", "root:" + SECRET), output::toString);
            assertComplete(root);
        }
    }

    private void assertComplete(Path bundle) throws IOException {
        assertEquals(PosixFilePermissions.fromString("rw-------"), Files.getPosixFilePermissions(bundle));
        Map<String, String> files = new TreeMap<>();
        try (ZipFile zip = new ZipFile(bundle.toFile())) {
            for (ZipEntry entry : (Iterable<ZipEntry>) zip.stream().map(ZipEntry.class::cast)::iterator) {
                String text = new String(zip.getInputStream(entry).readAllBytes(), StandardCharsets.UTF_8);
                files.put(entry.getName().replaceFirst(".*/", ""), text);
                assertFalse(text.contains(SECRET), () -> entry.getName() + ":\n" + text);
                assertFalse(text.contains("N2h1bmRlci01dG9ybQ"), entry::getName);
            }
        }
        assertContains("\"name\":\"west\"", files.get("sites.json"));
        assertContains("west is connecting", files.get("doctor.txt"));
        assertContains("CHECK ", files.get("doctor.txt"));
        assertContains("\"raft\"", files.get("threads.txt"));
        assertContains("--initial-cluster-token=(hidden)", files.get("flags.txt"));
        assertContains("--name=n1", files.get("flags.txt"));
        assertContains("ROLLCALL_DRAIN_DELAY=0s", files.get("flags.txt"));
        assertContains("ready to serve client requests", files.get("log.txt"));
        assertContains("etcd_server_has_leader 1", files.get("metrics.txt"));
        assertContains("\"name\":\"n1\"", files.get("members.json"));
        assertContains("\"rollcall\"", files.get("version.json"));
        assertContains("linearizable_read ok", files.get("ready.txt"));
    }

    private static void assertContains(String expected, @Nullable String text) {
        assertTrue(text != null && text.contains(expected), () -> "'" + expected + "' is missing in:\n" + text);
    }

    private int run(String... command) {
        output.reset();
        PrintStream out = new PrintStream(output, true, StandardCharsets.UTF_8);
        return TestCommands.run(List.of(command), Map.of("ROLLCALL_ENDPOINTS", "http://127.0.0.1:" + port), out, out);
    }

    private void post(String path, String body) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                .POST(HttpRequest.BodyPublishers.ofString(body))
                .build();
        HttpResponse<String> response = HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
        assertEquals(200, response.statusCode(), response::body);
    }
}
