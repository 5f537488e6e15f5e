package dev.rollcall.agent.testing.it.discovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.client.fixture.Await;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests each way to reload the services files of a running agent. */
class ReloadIT {
    @Test
    void appliesChangesOrNothing(@TempDir Path directory) throws Exception {
        Path services = Files.createDirectory(directory.resolve("services.d"));
        write(services, "web", "blue");
        write(services, "old", "blue");
        try (AgentProcess agent = AgentProcess.singleVoter("n1", directory)) {
            // The tests may run under nohup.
            agent.under(List.of("env", "--default-signal=HUP"), Map.of("RUNTIME_DIRECTORY", directory.toString()))
                    .withArguments(
                            "--services-file=" + services,
                            "--drain-delay=0s",
                            "--service=flag",
                            "--service-port=" + agent.clientPort())
                    .start();
            AgentMonitor monitor = new AgentMonitor(agent.clientPort());
            String url = "http://127.0.0.1:" + agent.clientPort();
            awaitTag(monitor, "web", "blue");

            write(services, "web", "green");
            write(services, "new", "blue");
            Files.delete(services.resolve("old.yaml"));
            Path broken = Files.writeString(
                    services.resolve("z.yaml"), "services:\n  - name: z\n    port: http://u:secret@z\n");
            HttpResponse<String> refused = send("PUT", url, "");
            assertEquals(400, refused.statusCode());
            assertTrue(refused.body().startsWith(broken + ": line 3, column 11: port: "), refused.body());
            AgentProcess.Result ofUnit = reloadAsUnit(agent, directory);
            assertEquals(1, ofUnit.exitCode());
            assertTrue(ofUnit.output().startsWith(broken + ": line 3, column 11: port: "), ofUnit::output);
            assertFalse(refused.body().contains("secret") || agent.log().contains("secret"), agent::log);
            assertEquals(1, monitor.metric("rollcall_reload_failed"));

            Files.delete(broken);
            assertEquals(400, send("POST", url, "services: []").statusCode());
            assertEquals(400, send("PUT", url, chunked("services: []")).statusCode());
            assertEquals(
                    new AgentProcess.Result(0, "added new/new-1\nchanged web/web-1\nremoved old/old-1\n"),
                    AgentProcess.command(AgentProcess.currentJar(), "reload", "--endpoints=" + url));
            assertEquals(0, monitor.metric("rollcall_reload_failed"));
            awaitTag(monitor, "web", "green");
            awaitTag(monitor, "new", "blue");
            Await.until(
                    "the service is removed",
                    () -> !monitor.get("/v1/services/old?all=true").body().contains("old-1"));
            assertEquals(
                    "{\"added\":[],\"changed\":[],\"removed\":[],\"warnings\":[]}",
                    send("PUT", url, chunked("")).body());

            write(services, "web", "red");
            assertEquals(new AgentProcess.Result(0, ""), reloadAsUnit(agent, directory));
            awaitTag(monitor, "web", "red");
            assertEquals(0, agent.terminate());
        }
    }

    /** Runs the command of the systemd unit, which sends SIGHUP. */
    private static AgentProcess.Result reloadAsUnit(AgentProcess agent, Path runtimeDirectory) throws Exception {
        String unit = Files.readString(Path.of("../../../deploy/systemd/rollcall.service"));
        String command = unit.replace("\\\n", " ").replaceFirst("(?s).*\nExecReload=([^\n]*).*", "$1");
        ProcessBuilder builder = new ProcessBuilder("sh", "-c", "timeout 60 " + command).redirectErrorStream(true);
        builder.environment().put("MAINPID", Long.toString(agent.pid()));
        builder.environment().put("RUNTIME_DIRECTORY", runtimeDirectory.toString());
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return new AgentProcess.Result(process.waitFor(), output);
    }

    private static void write(Path directory, String name, String tag) throws IOException {
        Files.writeString(
                directory.resolve(name + ".yaml"),
                "services: [{name: %s, id: %s-1, port: 1, tags: [%s], checks: [ttl: 1h]}]".formatted(name, name, tag));
    }

    private static void awaitTag(AgentMonitor monitor, String service, String tag) {
        Await.until(
                service + " is " + tag,
                () -> monitor.get("/v1/services/" + service + "?all=true")
                        .body()
                        .contains('"' + tag + '"'));
    }

    private static HttpRequest.BodyPublisher chunked(String body) {
        return HttpRequest.BodyPublishers.fromPublisher(HttpRequest.BodyPublishers.ofString(body));
    }

    private static HttpResponse<String> send(String method, String url, String body) throws Exception {
        return send(method, url, HttpRequest.BodyPublishers.ofString(body));
    }

    private static HttpResponse<String> send(String method, String url, HttpRequest.BodyPublisher body)
            throws Exception {
        HttpRequest request = HttpRequest.newBuilder(URI.create(url + "/v1/agent/reload"))
                .version(HttpClient.Version.HTTP_1_1)
                .method(method, body)
                .build();
        return HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
    }
}
