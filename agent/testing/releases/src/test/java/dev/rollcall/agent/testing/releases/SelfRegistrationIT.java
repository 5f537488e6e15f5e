package dev.rollcall.agent.testing.releases;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.RunningCommand;
import dev.rollcall.client.Endpoint;
import dev.rollcall.client.Health;
import dev.rollcall.client.Instance;
import dev.rollcall.client.Registration;
import dev.rollcall.client.Rollcall;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.client.syntax.Labels;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code rollcall run}, the library and the commands with registered names, at agents of this build and of the last release. */
class SelfRegistrationIT {
    private static final String NAME = "Order_Service.v2";
    private static final Path CURRENT = AgentProcess.currentJar();

    private final JarCommands commands = new JarCommands(CURRENT);
    private final ServerSocket port = new ServerSocket(0, 1_000);
    private final Path directory;
    private final AgentProcess agent;
    private final String endpoint;

    SelfRegistrationIT(@TempDir Path directory) throws Exception {
        this.directory = directory;
        agent = AgentProcess.singleVoter("n1", directory).withArguments("--drain-delay=0", "--enable-script-checks");
        endpoint = "127.0.0.1:" + agent.clientPort();
    }

    @AfterEach
    void stop() throws IOException {
        agent.close();
        port.close();
    }

    @Test
    void commandsAndTheLibraryTakeAndShowRegisteredNames() throws Exception {
        start(CURRENT);
        try (RunningCommand run = run(CURRENT, NAME, "--service-id=W_1");
                Rollcall client = Rollcall.builder().agents(endpoint).build()) {
            await("instances ORDER_service.v2", "passing .* W_1");
            for (String command : List.of("services", "instances", "history", "agents")) {
                await(command, NAME);
            }
            await("checks " + NAME, "\\(W_1\\): check .* is passing");
            await("history " + NAME + " --instance W_1", "W_1");
            Path template = Files.writeString(
                    directory.resolve("t.ftl"),
                    "<#list services() as s>${s} ${service(s)[0].name} ${service(s)[0].registeredId}</#list>");
            await("template --once " + template, NAME + " " + NAME + " W_1");
            for (String name : List.of(NAME, Labels.of(NAME))) {
                Endpoint found = firstEndpoint(client, name);
                assertEquals(List.of(NAME, "W_1"), List.of(found.service(), found.registeredId()));
            }
            await("drain " + NAME + "/w_1", "draining");
            await("doctor", NAME + " has no endpoint");
            await("set " + NAME + " W_1 --reset", "passing");
            await("drain --undo " + NAME, NAME + " .* W_1");
            await("register My_DB/Main_1 --address 127.0.0.1 --port 1", "My_DB/Main_1 is registered");
            await("deregister my_db/main_1", "is deregistered");
            await("auth grant-service " + NAME + " --json --directory " + directory, "service-" + Labels.of(NAME));
            await("xds bootstrap envoy --service " + NAME, "\"order_service.v2\"");

            Registration library = client.register(options());
            await("set My_Lib/My_Lib-80 --weight 1", "weight 1");
            library.report(Health.warning("slow"));
            await("instances My_Lib", "warning +z +1 ");
            assertEquals(1, firstEndpoint(client, "My_Lib").weight());
            end(run, NAME);
        }
    }

    @Test
    void oneProbeFindsAClosedPort() throws Exception {
        start(CURRENT);
        try (RunningCommand run = run(CURRENT, "web")) {
            await("instances web", "passing");
            // The saved definition shows the setting without a measurement of time.
            Path saved = directory.resolve("n1/services.json");
            Pattern setting = Pattern.compile("\"refusedIsCritical\":(\\w+)");
            Await.until(
                    "it is saved",
                    () -> setting.matcher(RunningCommand.read(saved)).find());
            assertEquals(
                    "true",
                    setting.matcher(RunningCommand.read(saved))
                            .results()
                            .findFirst()
                            .orElseThrow()
                            .group(1));
            end(run, "web");
        }
    }

    @Test
    void registrationsOutlastADowngradeAndAnUpgrade() throws Exception {
        Path release = Release.LAST.jar();
        String[] checks = {
            "--service-weight=7",
            "--service-tag=t",
            "--service-meta=k=",
            "--check=exec:true",
            "--check=tcp://" + endpoint,
            "--check=http://" + endpoint + "/version",
            "--check-header=X-A: b"
        };
        start(CURRENT);
        try (RunningCommand run = run(CURRENT, "new", checks);
                RunningCommand released = run(release, "old", checks);
                Rollcall client = Rollcall.builder().agents(endpoint).build()) {
            Registration library = client.register(options());
            await("instances old", "passing");
            await("instances new", "passing");
            assertEquals(inConsul("old"), inConsul("new"));
            for (Path jar : List.of(release, CURRENT)) {
                assertEquals(0, agent.terminate(), agent::log);
                start(jar);
                library.report(Health.warning("at " + jar));
                await("checks My_Lib", Pattern.quote("at " + jar));
                assertEquals(
                        Labels.ofInstance("My_Lib-80", "n1"),
                        firstEndpoint(client, "My_Lib").id());
                for (String name : List.of("new", "old")) {
                    await(
                            "instances " + name,
                            Labels.ofInstance(name + "-" + port.getLocalPort(), "n1") + " .* passing +- +7 ");
                }
                assertEquals(inConsul("old"), inConsul("new"));
            }
            end(run, "new");
            end(released, "old");
        }
    }

    /** Returns what Consul's API shows of a service and its checks, without what differs between two services. */
    private List<String> inConsul(String name) throws Exception {
        String body = new AgentMonitor(agent.clientPort())
                .get("/v1/agent/health/service/name/" + name)
                .body();
        assertTrue(body.contains("rollcall run"), body);
        return List.of(body.replace(name, "")
                .replaceAll("\"(Output|Notes|\\w*Status|ContentHash|\\w+Index)\":(\\d+|\"(\\\\.|[^\"])*\")", "")
                .split(",", -1));
    }

    private static Instance options() {
        return Instance.of("My_Lib", 80)
                .withZone("z")
                .withTtl(Duration.ofMinutes(1))
                .withDrainDelay(Duration.ZERO);
    }

    private static Endpoint firstEndpoint(Rollcall client, String name) throws Exception {
        CompletableFuture<Endpoint> first = new CompletableFuture<>();
        client.subscribe(name, endpoints -> endpoints.forEach(first::complete));
        return first.get(1, TimeUnit.MINUTES);
    }

    private void start(Path jar) {
        agent.setJar(jar);
        agent.start();
        new AgentMonitor(agent.clientPort()).awaitReady();
    }

    private RunningCommand run(Path jar, String service, String... options) throws IOException {
        List<String> line = new ArrayList<>(List.of(
                "run", "--endpoints=" + endpoint, "--service=" + service, "--service-port=" + port.getLocalPort()));
        line.addAll(List.of(options));
        line.addAll(List.of("--", "cat"));
        return new RunningCommand(
                directory, List.of(jar.resolveSibling("rollcall").toString()), line);
    }

    private void end(RunningCommand run, String service) throws Exception {
        run.process.getOutputStream().close();
        assertEquals(0, run.exitCode(), run::err);
        assertFalse(run.err().contains("cannot deregister"), run::err);
        await("instances " + service, "no instance");
    }

    private void await(String line, String pattern) {
        Awaitility.await()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(500))
                .atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> {
                    String output =
                            commands.run(line + " --endpoints=" + endpoint).output();
                    assertTrue(Pattern.compile(pattern).matcher(output).find(), line + ": " + output);
                });
    }
}
