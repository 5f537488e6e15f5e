package dev.rollcall.agent.testing.it.shipped;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.IsolatedNetwork;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the configurations in the manual as they are printed, in a network with its own name server. */
@LongTest
class ManualSnippetsIT {
    private static final String AGENT = "http://127.0.0.1:2379";

    private final Deque<AutoCloseable> resources = new ArrayDeque<>();
    private final Path directory;

    @SuppressWarnings("NullAway.Init")
    private IsolatedNetwork network;

    ManualSnippetsIT(@TempDir Path directory) {
        this.directory = directory;
    }

    @BeforeEach
    void createNetwork() throws IOException {
        network = new IsolatedNetwork(directory);
        resources.push(network);
    }

    @AfterEach
    void close() throws Exception {
        while (!resources.isEmpty()) {
            resources.pop().close();
        }
    }

    @Test
    void noAddressMakesNginxRejectTheTemplateInAMountedFile() throws Exception {
        Program.assume("nginx");
        network.setAddresses(Map.of("web.test", List.of("10.9.1.1")));
        startAgent("--listen-metrics-urls=http://10.9.1.1:8080");
        register("web", "web.test");
        register("gone", "gone.invalid");
        RawRecord invalid = new RawRecord("invalid", "invalid", "1::2::3");
        List<String> put = new ArrayList<>(AgentProcess.rollcall());
        put.addAll(List.of("kv", "put", invalid.key(), invalid.value()));
        network.run(put.toArray(String[]::new));
        Await.until(
                "it is listed",
                () -> network.get(AGENT + "/v1/services/invalid?all=true").contains(invalid.address()));
        register("late", "late.test");
        assertEquals(
                JsonArray.of(), new JsonObject(network.get(AGENT + "/v1/services/invalid")).getJsonArray("endpoints"));

        Path mounted = write("mounted", "# a longer text\n".repeat(100));
        Path upstreams = write("upstreams.conf", "");
        network.run("mount", "--bind", "" + mounted, "" + upstreams);
        Path template = write("t.ftl", Shipped.snippet("docs/reference/run-and-template.md", "<#list services()"));
        List<String> command = new ArrayList<>(AgentProcess.rollcall());
        command.addAll(List.of("template", "" + template, "--to=" + upstreams, "--empty-delay=1ms"));
        Program updater = own(network.start(command.toArray(String[]::new)));
        updater.await("wrote");

        write("nginx.conf", Shipped.file("sidecar-examples/nginx/nginx.conf"));
        own(network.start(
                "nginx", "-p", "" + directory, "-c", "nginx.conf", "-g", "daemon off; master_process off; user root;"));
        Await.until(
                "nginx forwards",
                () -> network.get("http://127.0.0.1:8000/livez").endsWith("ok\n"));

        network.setAddresses(Map.of("late.test", List.of("10.9.1.2")));
        Await.until(
                "the name is looked up again", () -> Files.readString(mounted).contains("10.9.1.2:8080"));
        assertTrue(Files.readString(mounted).contains("10.9.1.1:8080"), "a failed lookup keeps the address");
        network.send("PUT", AGENT + "/v1/agent/service/maintenance/web?enable=true", "");
        Await.until("the drain applies", () -> !Files.readString(mounted).contains("10.9.1.1"));
    }

    @Test
    void unboundAsksTheAgent() throws Exception {
        Program.assume("dig");
        startAgent("--dns-listen=127.0.0.1:8600");
        register("web", "10.9.1.1");
        Path file = write("stub.conf", Shipped.snippet("docs/guides/discovery.md", "server:") + """
                server:
                  interface: 127.0.0.1@5353
                  username: ""
                  chroot: ""
                  pidfile: ""
                  use-syslog: no
                """);
        own(network.start("unbound", "-d", "-c", "" + file)).await("start of service");
        Await.until(
                "the name resolves",
                () -> network.run("dig", "@127.0.0.1", "-p5353", "+short", "web.service.rollcall")
                        .equals("10.9.1.1\n"));
    }

    @Test
    void theServicesFileRegistersItsChecks() throws Exception {
        startAgent("--services-file="
                + write("services.yaml", Shipped.snippet("docs/reference/registration.md", "services:")));
        Await.until("all checks exist", () -> new JsonObject(network.get(AGENT + "/v1/agent/checks")).size() == 5);
    }

    @Test
    void theFileOfTheGuideRegistersItsInstance() throws Exception {
        String file = Shipped.snippet("docs/guides/services.md", "services:");
        startAgent("--services-file=" + write("services.yaml", file));
        Await.until("it is listed", () -> network.get(AGENT + "/v1/instances").contains("web-1"));
    }

    @Test
    void theFilesForRoutingNameTheirPortsAndCheckForATag() throws Exception {
        String web = Shipped.snippet("docs/guides/routing.md", "services:\n  - name: web");
        String db = Shipped.snippet("docs/guides/routing.md", "services:\n  - name: db");
        startAgent("--services-file=" + write("services.yaml", web + db.replace("services:\n", "")));
        Await.until(
                "Prometheus gets the port",
                () -> network.get(AGENT + "/v1/prometheus/targets?port=metrics").contains(":9100"));
        assertTrue(network.get(AGENT + "/v1/agent").contains("\"tag\":\"primary\""));
    }

    @Test
    void theVariablesOfThePackageFormAClusterWithAService() throws Exception {
        String file = Shipped.file("deploy/conf/rollcall.env").replace("#ROLLCALL", "ROLLCALL");
        String founder = Shipped.snippet("deploy/README.md", "ROLLCALL_INIT=");
        String joiner = Shipped.snippet("deploy/README.md", "ROLLCALL_JOIN=");
        assertTrue(file.contains(founder) && file.contains(joiner));
        startWith("n1", founder);
        Await.until("the voter is ready", () -> network.get(AGENT + "/readyz").endsWith("ok\n"));
        List<String> invite = new ArrayList<>(List.of("env", "ROLLCALL_DATA_DIR=" + directory.resolve("n1")));
        invite.addAll(AgentProcess.rollcall());
        invite.addAll(List.of("invite", "--services", "web"));
        String invitation = network.run(invite.toArray(String[]::new)).strip();
        // The port of this agent stands for its service.
        startWith(
                "sidecar",
                joiner.replace("rc1.INVITATION", invitation)
                        + file.substring(file.indexOf("ROLLCALL_APP_NAME")).split("\n\n", 2)[0]
                        + "\nROLLCALL_LISTEN_CLIENT_URLS=https://0.0.0.0:8080");
        Await.until(
                "the service gets traffic",
                () -> network.get(AGENT + "/v1/health/service/web?passing").contains("8080"));
    }

    private void startWith(String name, String lines) {
        Map<String, String> variables = lines.lines()
                .map(line -> line.split("=", 2))
                .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1]));
        own(new AgentProcess(name, directory, List.of("--name=" + name, "--data-dir=" + directory.resolve(name))))
                .under(network.enter(), variables)
                .start();
    }

    private void startAgent(String flag) {
        AgentProcess agent =
                own(new AgentProcess("n1", directory, List.of("--data-dir=" + directory.resolve("n1"), flag)));
        agent.under(network.enter(), Map.of()).start();
        Await.until(
                "the agent is ready",
                () -> !agent.alive() || network.get(AGENT + "/readyz").endsWith("ok\n"));
        assertTrue(agent.alive(), agent::log);
    }

    private void register(String service, String address) throws Exception {
        network.send(
                "PUT",
                AGENT + "/v1/agent/service/register",
                JsonObject.of("Name", service, "Address", address, "Port", 8080).encode());
        Await.until(
                service + " is listed",
                () -> network.get(AGENT + "/v1/catalog/service/" + service).contains(address));
    }

    private Path write(String name, String text) throws IOException {
        return Files.writeString(directory.resolve(name), text);
    }

    private <T extends AutoCloseable> T own(T resource) {
        resources.push(resource);
        return resource;
    }
}
