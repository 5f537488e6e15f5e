package dev.rollcall.agent.testing.it.consul;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs an agent on definition files of Consul, and changes them. */
class ConfigDirIT {
    private static final String WEB = """
            service {
              name = "web"
              port = 80
              check { ttl = "1h" }
            }
            """;

    @Test
    void registersAndReloads(@TempDir Path directory) throws Exception {
        Path files = Files.createDirectory(directory.resolve("consul.d"));
        Path node = Files.writeString(files.resolve("consul.hcl"), """
                encrypt = "secret"
                node_meta { rack = "1" }
                check { id = "disk", name = "Disk", args = ["true"], interval = "1s" }
                """);
        Path web = Files.writeString(files.resolve("web.hcl"), WEB);
        try (AgentProcess agent = AgentProcess.singleVoter("n1", directory)) {
            // The tests may run under nohup.
            agent.under(List.of("env", "--default-signal=HUP"), Map.of())
                    .withArguments("--config-dir=" + files, "--drain-delay=0s")
                    .start();
            AgentMonitor monitor = new AgentMonitor(agent.clientPort());
            monitor.awaitReady();
            assertEquals(200, put(monitor, "check/pass/service:web").statusCode());
            await(monitor, "80 rack=1 [disk passing, serfHealth passing, service:web passing]");

            Files.writeString(node, "node_meta { rack = \"2\" }");
            Files.writeString(web, WEB.replace("80", "eighty"));
            HttpResponse<String> refused = put(monitor, "reload");
            assertEquals(400, refused.statusCode());
            assertTrue(refused.body().startsWith(web + ": line 3: "), refused.body());
            assertEquals("80 rack=1 [disk passing, serfHealth passing, service:web passing]", shown(monitor));

            Files.writeString(web, WEB.replace("ttl = \"1h\"", "alias_service = \"db\""));
            assertEquals(400, put(monitor, "reload").statusCode());

            Files.writeString(web, WEB);
            assertEquals(
                    JsonArray.of("node"), new JsonObject(put(monitor, "reload").body()).getJsonArray("changed"));
            await(monitor, "80 rack=2 [serfHealth passing, service:web passing]");

            Files.writeString(web, WEB.replace("80", "81"));
            agent.signal("HUP");
            await(monitor, "81 rack=2 [serfHealth passing, service:web passing]");
            assertEquals(0, agent.terminate());
            assertTrue(agent.log().contains("'encrypt' is ignored"), agent::log);
            assertFalse(agent.log().contains("secret"), agent::log);
        }
    }

    private static void await(AgentMonitor monitor, String expected) {
        Await.until("web is " + expected, () -> shown(monitor).equals(expected));
    }

    private static String shown(AgentMonitor monitor) throws IOException, InterruptedException {
        JsonArray entries = new JsonArray(monitor.get("/v1/health/service/web").body());
        if (entries.isEmpty()) {
            return "";
        }
        JsonObject entry = entries.getJsonObject(0);
        return entry.getJsonObject("Service").getInteger("Port") + " rack="
                + entry.getJsonObject("Node").getJsonObject("Meta").getString("rack") + " "
                + entry.getJsonArray("Checks").stream()
                        .map(JsonObject.class::cast)
                        .map(check -> check.getString("CheckID") + " " + check.getString("Status"))
                        .sorted()
                        .toList();
    }

    private static HttpResponse<String> put(AgentMonitor agent, String path) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(
                        URI.create("http://127.0.0.1:" + agent.port() + "/v1/agent/" + path))
                .version(HttpClient.Version.HTTP_1_1)
                .PUT(HttpRequest.BodyPublishers.ofString(""))
                .build();
        return HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
    }
}
