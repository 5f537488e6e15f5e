package dev.rollcall.agent.testing.it.commands;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.agent.testing.it.TestCommands;
import dev.rollcall.client.fixture.Await;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code rollcall doctor} on real agents in which something is wrong. */
@LongTest
class DoctorIT {
    private final ByteArrayOutputStream output = new ByteArrayOutputStream();

    private int run(String... command) {
        output.reset();
        PrintStream out = new PrintStream(output, true, StandardCharsets.UTF_8);
        return TestCommands.run(List.of(command), Map.of(), out, out);
    }

    private String output() {
        return output.toString(StandardCharsets.UTF_8);
    }

    private void assertProblem(String problem, String... command) {
        assertEquals(1, run(command), this::output);
        assertTrue(output().contains(problem), this::output);
    }

    @Test
    void findsProblemsOfCluster(@TempDir Path directory) throws Exception {
        try (TestCluster cluster = new TestCluster(directory)) {
            cluster.start();
            String[] byMember = {"doctor", "--endpoints", cluster.url(0)};
            String[] byClientAgent = {"doctor", "--endpoints", cluster.url(3)};
            assertEquals(0, run(byMember), this::output);
            assertTrue(output().endsWith("\nno problems\n"), this::output);
            assertEquals(0, run(byClientAgent), this::output);
            assertTrue(output().contains("n0, n1 and n2 respond"), this::output);

            for (int i = 0; i < 3; i++) {
                put(cluster.url(0) + "/v1/agent/service/register", "{\"Name\":\"web\",\"ID\":\"w1\",\"Port\":1}");
                awaitEvents(cluster, "registered", i + 1);
                put(cluster.url(0) + "/v1/agent/service/deregister/w1", "");
                awaitEvents(cluster, "deregistered", i + 1);
            }
            assertProblem(" was registered and removed 3 times in the last hour", byMember);

            String check = "{\"TCP\":\"127.0.0.1:1\",\"Interval\":\"1s\"}";
            put(cluster.url(0) + "/v1/agent/service/register", "{\"Name\":\"api\",\"Port\":1,\"Check\":" + check + "}");
            String[] add = {"member", "add", "n4", "--peer-urls", "http://127.0.0.1:1", "--endpoints", cluster.url(0)};
            // Refused until all members have been connected for 5 s.
            Await.until("the member is added", () -> run(add) == 0);
            post(cluster.url(0) + "/v3/maintenance/alarm", "{\"action\":\"ACTIVATE\",\"alarm\":\"CORRUPT\"}");
            assertProblem("api has no endpoint", byClientAgent);
            assertTrue(output().contains("was added and never started"), this::output);
            assertTrue(output().contains("4 voters tolerate no more failures than 3"), this::output);
            assertTrue(output().contains("3 of 4 voters respond: one more failure stops the cluster"), this::output);
            assertTrue(output().contains("has raised the alarm CORRUPT"), this::output);

            cluster.agent(2).kill();
            assertProblem("n2 is down: " + cluster.url(2) + " (connection refused) and", byClientAgent);
            assertTrue(output().contains("agents: n2 does not respond"), this::output);
            assertTrue(output().contains("there is no leader, so writes and registrations wait: 2 of 4"), this::output);
            assertProblem(" does not respond: cannot connect", "doctor", "--endpoints", cluster.url(2));
        }
    }

    private static void awaitEvents(TestCluster cluster, String type, int count) {
        Await.until(count + " events " + type, () -> {
            String history = cluster.get(0, "/v1/services/web/history").body();
            return history.split("\"event\":\"" + type + "\"", -1).length > count;
        });
    }

    private static void put(String url, String body) throws Exception {
        send(HttpRequest.newBuilder(URI.create(url)).PUT(HttpRequest.BodyPublishers.ofString(body)));
    }

    private static void post(String url, String body) throws Exception {
        send(HttpRequest.newBuilder(URI.create(url)).POST(HttpRequest.BodyPublishers.ofString(body)));
    }

    private static void send(HttpRequest.Builder request) throws Exception {
        HttpResponse<String> response =
                HttpClient.newHttpClient().send(request.build(), HttpResponse.BodyHandlers.ofString());
        assertEquals(200, response.statusCode(), response::body);
    }

    /** Two voters that were started without each other, by mistake. */
    @Test
    void findsSeparateClusters(@TempDir Path directory) {
        try (AgentProcess first = AgentProcess.singleVoter("n1", directory);
                AgentProcess second = AgentProcess.singleVoter("n2", directory)) {
            first.start();
            second.start();
            new AgentMonitor(first.clientPort()).awaitReady();
            new AgentMonitor(second.clientPort()).awaitReady();
            String at = "127.0.0.1:" + first.clientPort() + ",127.0.0.1:" + second.clientPort();
            assertProblem("belongs to another cluster, with the members n", "doctor", "--endpoints", at);
        }
    }

    @Test
    void findsUserThatMayNotReadServices(@TempDir Path directory) throws Exception {
        int port = TestCluster.ports(1).get(0);
        Path password = Files.writeString(directory.resolve("password"), "secret");
        try (AgentProcess voter = AgentProcess.singleVoter("n1", directory);
                AgentProcess client = new AgentProcess(
                        "c1",
                        directory,
                        List.of(
                                "--name=c1",
                                "--join=127.0.0.1:" + voter.clientPort(),
                                "--listen-client-urls=http://127.0.0.1:" + port,
                                "--agent-user=app",
                                "--agent-password-file=" + password))) {
            voter.start();
            new AgentMonitor(voter.clientPort()).awaitReady();
            String auth = "http://127.0.0.1:" + voter.clientPort() + "/v3/auth/";
            post(auth + "user/add", "{\"name\":\"root\",\"password\":\"secret\"}");
            post(auth + "user/add", "{\"name\":\"app\",\"password\":\"secret\"}");
            post(auth + "user/grant", "{\"user\":\"root\",\"role\":\"root\"}");
            post(auth + "enable", "{}");
            client.start();
            new Callers(null).awaitStatus(200, Callers.Who.LOCAL, port, "GET /v1/agent");
            assertProblem(" is not ready: ", "doctor", "--endpoints", "127.0.0.1:" + port);
            Await.until("the log names the command", () -> client.log().contains("auth grant-service"));
        }
    }

    @Test
    void checksCertificatesOfSecureMember(@TempDir Path directory) {
        String certs = directory.resolve("certs").toString();
        assertEquals(0, run("certs", "init", "--hosts", "127.0.0.1", "--directory", certs));
        List<Integer> ports = TestCluster.ports(2);
        String url = "https://127.0.0.1:" + ports.get(0);
        List<String> doctor = new ArrayList<>(List.of("doctor", "--endpoints", url, "--cacert", certs + "/ca.crt"));
        try (AgentProcess agent = new AgentProcess(
                "n1",
                directory,
                List.of(
                        "--name=n1",
                        "--data-dir=" + directory.resolve("n1"),
                        "--listen-client-urls=" + url,
                        "--initial-cluster=n1=https://127.0.0.1:" + ports.get(1),
                        "--certs-dir=" + certs))) {
            agent.start();
            Await.until("the agent is ready", () -> agent.log().contains("ready to serve client requests"));
            assertProblem("give the certificates with --cacert, --cert and --key", doctor.toArray(String[]::new));
            assertProblem(
                    "it uses TLS: write https://127.0.0.1:" + ports.get(0),
                    "doctor",
                    "--endpoints",
                    "http://127.0.0.1:" + ports.get(0));
            doctor.addAll(List.of("--cert", certs + "/client-root.crt", "--key", certs + "/client-root.key"));
            assertEquals(0, run(doctor.toArray(String[]::new)), this::output);
            assertTrue(output().matches("(?s).*certificates +ok +valid until 20.*"), this::output);
        }
    }
}
