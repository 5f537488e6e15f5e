package dev.rollcall.agent.testing.it.commands;

import static dev.rollcall.agent.testing.it.RunningCommand.read;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.DnsAgent;
import dev.rollcall.agent.testing.it.RunningCommand;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.agent.testing.it.TestCommands;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.client.syntax.Labels;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code rollcall template} with an agent, and the example with nginx. */
class TemplateIT {
    private static final Path EXAMPLE =
            Path.of("../../../sidecar-examples/nginx").toAbsolutePath();

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    @SuppressWarnings("NullAway.Init")
    private DnsAgent agent;

    @BeforeEach
    void start() {
        agent = new DnsAgent(directory, Map.of());
    }

    @AfterEach
    void stop() {
        agent.close();
    }

    @Test
    void weightsOfASplitFitIntoHaproxy() throws Exception {
        Callers callers = new Callers(null);
        for (String tag : List.of("v1", "v2")) {
            String body =
                    "{'service':'web','id':'%s','tags':['%1$s'],'address':'10.0.0.1','port':80,'weight':300,'checks':[]}";
            callers.awaitStatus(
                    200,
                    Callers.Who.LOCAL,
                    agent.clientPort(),
                    "POST /v1/external " + body.formatted(tag).replace('\'', '"'));
        }
        Path out = directory.resolve("out");
        Files.writeString(directory.resolve("t.ftl"), "<#list resolved('web') as i>${i.weight} </#list>");
        try (RunningCommand follow = template("t.ftl", "--to=out")) {
            Await.until(
                    "they have their own weights",
                    () -> RunningCommand.read(out).equals("300 300 "));
            String split = "PUT /v1/services/web/split {\"split\":{\"v2\":5}}";
            callers.awaitStatus(200, Callers.Who.LOCAL, agent.clientPort(), split);
            Await.until("the split is written", () -> !RunningCommand.read(out).equals("300 300 "));
            assertEquals("247 13 ", RunningCommand.read(out), follow::err);
        }
    }

    @Test
    void nginxFollowsInstances() throws Exception {
        Program.assume("nginx");
        int port = TestCluster.ports(1).get(0);
        Files.writeString(
                directory.resolve("nginx.conf"),
                Files.readString(EXAMPLE.resolve("nginx.conf")).replace("127.0.0.1:8000", "127.0.0.1:" + port));
        String source = EXAMPLE.resolve("upstreams.conf.ftl").toString();
        try (RunningCommand once = template(source, "--to=upstreams.conf", "--once")) {
            assertEquals(0, once.exitCode(), once::err);
        }
        HttpServer one = serve(201);
        HttpServer two = serve(202);
        try (Program nginx =
                        Program.start(List.of("nginx", "-p", "" + directory, "-c", "nginx.conf", "-g", "daemon off;"));
                RunningCommand follow = template(
                        source, "--to=upstreams.conf", "--exec", "nginx -p \"$PWD\" -c nginx.conf -s reload")) {
            try {
                Await.until("nginx has no servers", () -> statuses(port).equals(Set.of(502)));
                agent.put("web", "w1", "127.0.0.1", one.getAddress().getPort());
                agent.put("web", "w2", "127.0.0.1", two.getAddress().getPort());
                Await.until("both servers get requests", () -> statuses(port).equals(Set.of(201, 202)));
                agent.delete("web", "w1");
                Await.until("one server gets requests", () -> statuses(port).equals(Set.of(202)));
                follow.signal("TERM");
                assertEquals(0, follow.exitCode(), follow::err);
            } finally {
                // Its workers would outlive SIGKILL.
                ProcessHandle.of(nginx.pid()).ifPresent(master -> {
                    master.destroy();
                    master.onExit().join();
                });
            }
        } finally {
            one.stop(0);
            two.stop(0);
        }
    }

    @Test
    void keepsTheFileThroughOutagesAndErrors() throws Exception {
        Path source = Files.writeString(
                directory.resolve("t.ftl"),
                "<#list services() as s>${s}=<#list service(s) as i>${i.tags[0]};</#list></#list>\n");
        Path out = directory.resolve("out");
        Path log = directory.resolve("log");
        agent.put("a", "a1", "10.0.0.1", 80, "x y");

        try (RunningCommand follow = template("t.ftl", "--to=out", "--exec", "test -e ready && cat out >> log")) {
            Await.until("the failure is reported", () -> follow.err().contains("failed with exit code 1"));
            Files.createFile(directory.resolve("ready"));
            Await.until("the command is repeated", () -> read(log).equals("a=x%20y;\n"));

            agent.process().kill();
            Await.until("the outage is reported", () -> follow.err().contains("no current list"));
            try (RunningCommand once = template("t.ftl", "--to=out", "--once")) {
                assertEquals(1, once.exitCode());
                assertTrue(once.err().contains("no agent responds"), once::err);
            }
            agent.process().start();
            Await.until("the outage ends", () -> follow.err().contains("current again"));

            agent.put("b", "b1", "10.0.0.2", 80);
            Await.until("the error is reported", () -> follow.err().contains("t.ftl:1: "));
            assertEquals("a=x%20y;\n", read(out));

            Files.writeString(source, "${services()?size}\n");
            follow.signal("HUP");
            Await.until(
                    "the command has run once for each text", () -> read(log).equals("a=x%20y;\n2\n"));
        }
    }

    @Test
    void servicesAreRegisteredNamesOrLabels() throws Exception {
        String label = Labels.of("Order_Service");
        agent.put("api", "a", "10.0.0.1", 80);
        agent.put(DnsAgent.instance(label, "o", "10.0.0.2", 81).put("consul", JsonObject.of("name", "Order_Service")));
        Files.writeString(directory.resolve("t.ftl"), "<#list services() as s>${s}=${service(s)[0].port} </#list>");
        String registered = "Order_Service=81 api=80 ";
        String labels = "api=80 " + label + "=81 ";

        Await.until("both services are listed", () -> withNames("").equals(registered));
        assertEquals(labels, withNames("", "--names", "labels"));
        assertEquals(labels, withNames("Labels"));
        assertEquals(registered, withNames("labels", "--names=registered"));
        assertTrue(withNames("dns").contains("ROLLCALL_TEMPLATE_NAMES: 'dns' has to be registered or labels"));
    }

    /** Returns the result or the error, with this value of the variable. */
    private String withNames(String variable, String... options) {
        List<String> line = new ArrayList<>(
                List.of("template", directory + "/t.ftl", "--once", "--endpoints=127.0.0.1:" + agent.clientPort()));
        line.addAll(List.of(options));
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(bytes, true, StandardCharsets.UTF_8);
        TestCommands.run(line, Map.of("ROLLCALL_TEMPLATE_NAMES", variable), out, out);
        return bytes.toString(StandardCharsets.UTF_8);
    }

    private RunningCommand template(String... words) throws IOException {
        List<String> line = new ArrayList<>(List.of("template", "--endpoints=127.0.0.1:" + agent.clientPort()));
        line.addAll(List.of(words));
        return new RunningCommand(directory, line);
    }

    private static Set<Integer> statuses(int port) throws IOException, InterruptedException {
        Set<Integer> statuses = new TreeSet<>();
        for (int i = 0; i < 6; i++) {
            statuses.add(new AgentMonitor(port).get("/").statusCode());
        }
        return statuses;
    }

    private static HttpServer serve(int status) throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            exchange.sendResponseHeaders(status, -1);
            exchange.close();
        });
        server.start();
        return server;
    }
}
