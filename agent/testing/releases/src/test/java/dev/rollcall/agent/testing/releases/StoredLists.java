package dev.rollcall.agent.testing.releases;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.RunningCommand;
import dev.rollcall.agent.testing.it.TestCluster;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.zip.CRC32C;

/** The file {@code saved-lists} in the recorded data since 0.4.0: how a release writes it, and what an agent serves from it. */
final class StoredLists {
    static final String FILE = "gateway/saved-lists";

    private static final Duration AGE = Duration.ofHours(1);
    private static final String STANDBY = "/v1/services/mail?standby=true";

    /** Together these show each record of the file. */
    private static final List<String> PAGES = List.of(
            "/v1/services",
            "/v1/instances",
            "/v1/services/shop",
            "/v1/services/shop:grpc",
            "/v1/services/billing",
            "/v1/services/billing?site=west&all=true",
            STANDBY,
            "/v1/services/mail?site=west&all=true",
            "/v1/services/exempt",
            "/v1/services/exempt@west",
            "/v1/services/pods:http",
            "/v1/services/Own_Api:grpc",
            "/v1/catalog/datacenters",
            "/resolve?name=pods");

    private StoredLists() {}

    /** A client agent of the release looks up each service of a voter that has {@link StoredRouting} and users. */
    static byte[] write(Release release, AgentProcess voter, Path directory) throws Exception {
        // A service has a standby only while it has endpoints at this site.
        StoredData.send(voter.clientPort(), """
                POST /v1/external {"service":"mail","id":"local","address":"127.0.0.1","port":12,"checks":[]}""");
        int port = TestCluster.ports(1).get(0);
        Path file = directory.resolve(FILE);
        try (AgentProcess gateway = gateway(directory, voter.clientPort(), port)) {
            gateway.setJar(release.jar());
            gateway.start();
            AgentMonitor monitor = new AgentMonitor(port);
            monitor.awaitReady();
            gateway.await("has the standby", () -> monitor.get(STANDBY).body().contains("\"standby\""));
            gateway.await("has saved all services", () -> {
                for (Object service : new JsonObject(monitor.get("/v1/services").body()).getJsonArray("services")) {
                    monitor.get("/v1/services/" + ((JsonObject) service).getString("name"));
                }
                for (String page : PAGES) {
                    monitor.get(page);
                }
                String saved = RunningCommand.read(file);
                return saved.contains("\nall services\n") && saved.contains("\nlist west/exempt\n");
            });
            assertEquals(0, gateway.terminate(), gateway::log);
        }
        StoredData.send(voter.clientPort(), "DELETE /v1/external/mail/local");
        return Files.readAllBytes(file);
    }

    /**
     * Starts a client agent of any build on the file while its store refuses connections, and returns its responses.
     *
     * @param recordedPort the port of the store when the file was written
     */
    static JsonObject read(Path jar, Path directory, int recordedPort) throws Exception {
        List<Integer> ports = TestCluster.ports(2);
        Path file = directory.resolve(FILE);
        Files.writeString(file, renew(Files.readString(file), recordedPort, ports.get(0)));
        // Nothing listens at the recorded endpoints, so probes would change the lists.
        try (AgentProcess gateway =
                gateway(directory, ports.get(0), ports.get(1)).withArguments("--protection=off")) {
            gateway.setJar(jar);
            gateway.start();
            AgentMonitor monitor = new AgentMonitor(ports.get(1));
            gateway.await("serves the saved lists", () -> monitor.get(STANDBY).statusCode() == 200);
            long age = monitor.get(STANDBY).headers().firstValueAsLong("Age").orElseThrow();
            assertTrue(age >= AGE.toSeconds(), "the age is " + age);
            JsonObject pages = new JsonObject();
            for (String page : PAGES) {
                HttpResponse<String> response = monitor.get(page);
                assertEquals(200, response.statusCode(), () -> page + ": " + response.body());
                pages.put(page, Json.decodeValue(response.body().replaceAll(",\"age\":\\d+", "")));
            }
            return pages;
        }
    }

    /** An agent ignores lists that are days old or from another store. So this replaces time and port, and nothing else. */
    private static String renew(String saved, int recordedPort, int port) {
        String content = saved.substring(0, saved.lastIndexOf("crc32c "));
        assertEquals(saved, withChecksum(content), "the release computes its checksum in another way");
        return withChecksum(content.replaceFirst("127\\.0\\.0\\.1:" + recordedPort, "127.0.0.1:" + port)
                .replaceFirst("\"wallMs\":\\d+", "\"wallMs\":" + (System.currentTimeMillis() - AGE.toMillis()))
                .replaceFirst("\"boot\":\"[^\"]*\"", "\"boot\":\"another\""));
    }

    private static String withChecksum(String content) {
        CRC32C checksum = new CRC32C();
        checksum.update(content.getBytes(UTF_8));
        return content + "crc32c %08x\n".formatted(checksum.getValue());
    }

    /** Without its store, this agent answers lookups only if it has read its saved permissions too. */
    private static AgentProcess gateway(Path directory, int storePort, int port) throws IOException {
        List<String> arguments = List.of(
                "--name=gateway",
                "--datacenter=east",
                "--join=127.0.0.1:" + storePort,
                "--listen-client-urls=http://127.0.0.1:" + port,
                "--data-dir=" + directory.resolve(FILE).getParent(),
                "--require-read-permission");
        return StoredData.withUser(new AgentProcess("gateway", directory, arguments), directory);
    }
}
