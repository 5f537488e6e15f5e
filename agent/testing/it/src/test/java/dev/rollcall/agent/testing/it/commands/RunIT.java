package dev.rollcall.agent.testing.it.commands;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.RunningCommand;
import dev.rollcall.agent.testing.it.SharedVoter;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.client.fixture.FreePorts;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code rollcall run} through the launcher. The commands are shell scripts; this test listens on their port. */
class RunIT {
    /** Prints each signal, and ends when its input does. */
    private static final String SCRIPT = """
            for signal in HUP INT TERM; do trap "echo $signal; interrupted=1" $signal; done
            echo started
            while interrupted=; read -r line || [ "$interrupted" ]; do :; done
            exit 7""";

    @TempDir
    @SuppressWarnings("NullAway.Init")
    static Path directory;

    @SuppressWarnings("NullAway.Init")
    private static ServerSocket port;

    @BeforeAll
    static void start() throws IOException {
        Program.assume("setsid");
        port = new ServerSocket(0, 1_000, InetAddress.getLoopbackAddress());
    }

    @AfterAll
    static void stop() throws IOException {
        if (port != null) {
            port.close();
        }
    }

    @Test
    void passesArgumentsStreamsLocaleAndExitCode() throws Exception {
        String script = "cat; echo \"$LC_ALL\" \"$@\"; echo error >&2; exit 42";
        try (RunningCommand run =
                local("streams", "--", "sh", "-c", script, "sh", "--help", "--", "--join", "@x", "")) {
            try (OutputStream in = run.process.getOutputStream()) {
                in.write("input\n".getBytes(StandardCharsets.UTF_8));
            }
            assertEquals(42, run.exitCode(), run::err);
            assertEquals("input\nPOSIX --help -- --join @x \n", run.out());
            assertEquals("error\n", run.err());
            assertEquals(0, instances("streams").size());
        }
    }

    @Test
    void isStartingUntilItsChecksPass() throws Exception {
        try (RunningCommand run = local("slow", "--check=ttl:1h", "--", "sh", "-c", SCRIPT)) {
            Await.until(
                    "it runs", () -> !run.out().isEmpty() && !instances("slow").isEmpty());
            assertEquals("starting", instances("slow").getJsonObject(0).getString("status"));
        }
    }

    @Test
    void drainsOnlyItsInstanceBeforeTheProcessGetsCtrlC() throws Exception {
        try (RunningCommand first = local("two", "--service-id=a", "--drain-delay=1h", "--", "sh", "-c", SCRIPT);
                RunningCommand second = local("two", "--service-id=b", "--drain-delay=0", "--", "sh", "-c", SCRIPT)) {
            Await.until("both get traffic", () -> endpoints("two").size() == 2);
            Await.until("both have their traps", () -> (first.out() + second.out()).equals("started\nstarted\n"));

            first.signal("INT");
            Await.until("the first is drained", () -> endpoints("two").size() == 1);
            first.signal("HUP");
            Await.until(
                    "the first process has SIGHUP, and no SIGINT",
                    () -> first.out().equals("started\nHUP\n"));
            assertTrue(endpoints("two").getJsonObject(0).getString("id").startsWith("b-"));

            second.signal("INT");
            Await.until("the second process has SIGINT", () -> second.out().equals("started\nINT\n"));
            assertEquals(0, endpoints("two").size());
            second.process.getOutputStream().close();
            assertEquals(7, second.exitCode());
        }
    }

    @Test
    void registersAgainAndEndsWithItsProcess() throws Exception {
        String[] words = {
            "--ttl=12s",
            "--service-id=x",
            "--service-tag=t",
            "--service-meta=k=v=w",
            "--service-zone=z",
            "--service-weight=5",
            "--",
            "sh",
            "-c",
            "echo $$; exec sleep 600"
        };
        try (RunningCommand run = local("lost", words)) {
            Await.until(
                    "it gets traffic",
                    () -> endpoints("lost").size() == 1 && run.out().endsWith("\n"));
            try (RunningCommand same = local("lost", words)) {
                assertEquals(1, same.exitCode());
                assertTrue(same.err().contains("process " + run.process.pid() + " has registered x"), same::err);
            }

            put("/v1/agent/service/deregister/x");
            Await.until("it is registered again", () -> run.err().contains("registered it again"));
            Await.until("it gets traffic again", () -> endpoints("lost").size() == 1);
            JsonObject record = instances("lost").getJsonObject(0);
            assertEquals(
                    "[\"t\"] {\"k\":\"v=w\"} z 5",
                    record.getValue("tags") + " " + record.getValue("meta") + " " + record.getValue("zone") + " "
                            + record.getValue("weight"));

            ProcessHandle.of(Long.parseLong(run.out().strip())).orElseThrow().destroyForcibly();
            assertEquals(128 + 9, run.exitCode());
            assertEquals(0, instances("lost").size());
        }
    }

    @Test
    void neitherProcessNorInstanceOutlivesSigkill() throws Exception {
        String script = "trap 'echo TERM; exit' TERM; echo started; sleep 600 & wait";
        try (RunningCommand local = local("killed", "--ttl=2s", "--", "sh", "-c", script);
                RunningCommand own = own("killed", "--drain-delay=0", "--data-dir=killed", "--", "sh", "-c", script)) {
            Await.until("both get traffic", () -> endpoints("killed").size() == 2);
            Await.until("both have their traps", () -> (local.out() + own.out()).equals("started\nstarted\n"));

            local.signal("KILL");
            own.signal("KILL");

            Await.until(
                    "both processes end",
                    () -> local.out().contains("TERM") && own.out().contains("TERM"));
            Await.until("both instances end", () -> instances("killed").isEmpty());
        }
    }

    @Test
    void restartsItsOwnAgentAndStopsItBeforeTheProcess() throws Exception {
        try (RunningCommand run =
                own("own", "--service-id", "x", "--datacenter", "dc2", "--drain-delay=0", "--", "sh", "-c", SCRIPT)) {
            Await.until(
                    "it gets traffic",
                    () -> endpoints("own").size() == 1 && !run.out().isEmpty());
            JsonObject firstAgent = instances("own").getJsonObject(0).getJsonObject("agent");

            run.process
                    .descendants()
                    .filter(child -> child.info().commandLine().orElse("").contains("--role=client"))
                    .forEach(ProcessHandle::destroyForcibly);
            Await.until(
                    "another agent has it",
                    () -> instances("own").stream()
                            .anyMatch(record -> !((JsonObject) record)
                                    .getJsonObject("agent")
                                    .equals(firstAgent)));

            run.signal("TERM");
            Await.until("the process has SIGTERM", () -> run.out().equals("started\nTERM\n"));
            Await.until("it is deregistered", () -> instances("own").isEmpty());
            run.process.getOutputStream().close();
            assertEquals(7, run.exitCode());
        }
    }

    @Test
    void badInputStartsAndRegistersNothing() throws Exception {
        assertFails(127, "cannot run 'no-such-program': not found", local("bad", "--", "no-such-program"));
        assertFails(126, "not an executable file", local("bad", "--", directory.toString()));
        assertFails(2, "write it after --", local("bad", "touch", "ran"));
        assertFails(2, "the flags of an agent need --join", local("bad", "--datacenter", "a", "--", "touch", "ran"));
        assertFails(1, "--enable-script-checks", local("bad", "--check", "exec:true", "--", "touch", "ran"));
        assertFails(2, "--no-such-flag", own("bad", "--no-such-flag", "--", "touch", "ran"));
        assertFails(2, "--init is not for the agent of a command", own("bad", "--init", "--", "touch", "ran"));
        assertFails(2, "none does not exist", own("bad", "--join-file=none", "--", "touch", "ran"));
        String open = "--listen-client-urls=http://" + Callers.REMOTE + ":" + FreePorts.next();
        assertFails(2, "or add --insecure", own("bad", open, "--", "touch", "ran"));

        assertFalse(Files.exists(directory.resolve("ran")));
        assertEquals(0, instances("bad").size());
    }

    @Test
    void itsOwnAgentServesOtherHostsIfItIsInsecure() throws Exception {
        int listener = FreePorts.next();
        String open = "--listen-client-urls=http://" + Callers.REMOTE + ":" + listener;
        try (RunningCommand run = own("open", open, "--insecure", "--drain-delay=0s", "--", "cat")) {
            new Callers(null).awaitStatus(200, Callers.Who.STRANGER, listener, "GET /v1/services/open");
            run.process.getOutputStream().close();
            assertEquals(0, run.exitCode(), run::err);
        }
    }

    private static void assertFails(int exitCode, String message, RunningCommand command) throws InterruptedException {
        try (command) {
            assertEquals(exitCode, command.exitCode(), command::err);
            assertTrue(command.err().contains(message), command::err);
        }
    }

    private static RunningCommand local(String service, String... words) throws IOException {
        return run("--endpoints", service, words);
    }

    private static RunningCommand own(String service, String... words) throws IOException {
        return run("--join", service, words);
    }

    private static RunningCommand run(String agentOption, String service, String... words) throws IOException {
        List<String> line = new ArrayList<>(List.of(
                "run",
                agentOption + "=127.0.0.1:" + SharedVoter.port(),
                "--service=" + service,
                "--service-address=127.0.0.1",
                "--service-port=" + port.getLocalPort()));
        line.addAll(List.of(words));
        return new RunningCommand(directory, line);
    }

    private static JsonArray endpoints(String service) throws IOException, InterruptedException {
        return get("/v1/services/" + service).getJsonArray("endpoints");
    }

    private static JsonArray instances(String service) throws IOException, InterruptedException {
        return get("/v1/services/" + service + "?all=true").getJsonArray("instances");
    }

    private static JsonObject get(String path) throws IOException, InterruptedException {
        return new JsonObject(new AgentMonitor(SharedVoter.port()).get(path).body());
    }

    private static void put(String path) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + SharedVoter.port() + path))
                .PUT(HttpRequest.BodyPublishers.ofString(""))
                .build();
        assertEquals(
                200,
                HttpClient.newHttpClient()
                        .send(request, HttpResponse.BodyHandlers.discarding())
                        .statusCode());
    }
}
