package dev.rollcall.agent.testing.it.discovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.RunningCommand;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A sidecar of staging that has joined production. */
class EnvironmentsIT {
    private static final String REASON = "--datacenter staging, but its cluster is the site prod";
    private final int port = TestCluster.ports(1).get(0);
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    @TempDir
    private Path directory;

    private void assertCommand(String line, int exitCode, String expected) throws Exception {
        try (RunningCommand command =
                new RunningCommand(directory, List.of((line + " --endpoints=127.0.0.1:" + port).split(" ")))) {
            int actual = command.exitCode();
            String output = command.out() + command.err();
            assertEquals(exitCode, actual, output);
            assertTrue(output.contains(expected), output);
        }
    }

    private HttpResponse<String> send(String method, String path, String body) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                .method(method, HttpRequest.BodyPublishers.ofString(body.replace('\'', '"')))
                .build();
        return http.send(request, HttpResponse.BodyHandlers.ofString());
    }

    private void assertResponse(String method, String path, String body, int status) throws Exception {
        HttpResponse<String> response = send(method, path, body);
        assertEquals(status, response.statusCode(), response.body());
        assertEquals(status == 403, response.body().contains(REASON), response.body());
    }

    @Test
    void registersNothingUntilTheNamesAgree() throws Exception {
        try (AgentProcess voter = AgentProcess.singleVoter("n1", directory).withArguments("--datacenter=prod");
                AgentProcess sidecar = new AgentProcess(
                        "c1",
                        directory,
                        List.of(
                                "--name=c1",
                                "--datacenter=staging",
                                "--data-dir=" + directory.resolve("c1"),
                                "--join=127.0.0.1:" + voter.clientPort(),
                                "--listen-client-urls=http://127.0.0.1:" + port))) {
            voter.start();
            sidecar.start();
            AgentMonitor prod = new AgentMonitor(voter.clientPort());
            Await.until("it knows", () -> sidecar.log().contains(REASON));
            // Without services, the voter has no record and has to be asked.
            assertCommand("doctor", 1, "c1 (--datacenter staging)");
            assertCommand("site name staging", 1, "n1 (--datacenter prod) would register nothing");
            assertResponse("PUT", "/v1/agent/service/register", "{'Name':'db','Port':80}", 403);
            assertFalse(voter.log().contains("this agent has --datacenter"), voter::log);

            assertCommand("site name staging --force", 0, "n1 (--datacenter prod)");
            Await.until(
                    "it is admitted",
                    () -> send("PUT", "/v1/agent/service/register", "{'Name':'web','Port':80}")
                                    .statusCode()
                            == 200);
            Await.until(
                    "it registers", () -> prod.get("/v1/services/web").body().contains("passing"));

            assertCommand("site name prod", 1, "c1 (--datacenter staging) would register nothing");
            assertCommand("site name prod --force", 0, "their instances leave: c1 (--datacenter staging)");
            Await.until(
                    "it leaves",
                    () -> !prod.get("/v1/services/web?all=true").body().contains("\"port\""));
            assertTrue(new AgentMonitor(port).get("/v1/agent").body().contains(REASON));
            assertResponse("PUT", "/v1/agent/service/register", "{'Name':'db','Port':80}", 403);
            assertResponse("PUT", "/v1/services/db/instances/a", "{'port':80}", 403);
            assertResponse("POST", "/v1/external", "{'service':'db','address':'127.0.0.1','port':80}", 403);
            assertResponse("PUT", "/v1/catalog/register", "{'Node':'x','Address':'127.0.0.1'}", 403);

            assertCommand("site name staging --force", 0, "n1 (--datacenter prod)");
            Await.until("it returns", () -> prod.get("/v1/services/web").body().contains("passing"));
        }
    }
}
