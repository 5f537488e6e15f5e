package dev.rollcall.agent.testing.releases;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.DnsAgent;
import dev.rollcall.agent.testing.it.RunningCommand;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs the gateway files that the last release prints or ships, with an agent and {@code rollcall template} of this build. Only
 * addresses are replaced.
 */
@SuppressWarnings("NullAway.Init")
class ReleasedGatewaysIT {
    private static final String PRINTED = "xds bootstrap envoy";
    private static final String STANDBY = "127.0.0.4";

    @TempDir
    static Path outputs;

    private static Vertx vertx;
    private static DnsAgent agent;
    private static DnsAgent west;

    /** All instances have this port, because nginx reads no ports from DNS. */
    private static int servicePort;

    private final int port = TestCluster.ports(1).get(0);
    private final Path directory;

    ReleasedGatewaysIT(@TempDir Path directory) {
        this.directory = directory;
    }

    /** The service has two instances and a standby. The one at 127.0.0.N responds with status 200 + N. */
    @BeforeAll
    static void startAgents(@TempDir Path ofEast, @TempDir Path ofWest) throws Exception {
        vertx = Vertx.vertx();
        agent = new DnsAgent(ofEast, Map.of());
        west = new DnsAgent(ofWest, Map.of());
        servicePort = TestCluster.ports(1).get(0);
        for (int host : List.of(2, 3, 4)) {
            String address = "127.0.0." + host;
            Await.value(vertx.createHttpServer()
                    .requestHandler(request ->
                            request.response().setStatusCode(200 + host).end())
                    .listen(servicePort, address));
            (address.equals(STANDBY) ? west : agent)
                    .put("web", "w" + host, address, servicePort, "traefik.enable=true");
        }
        rollcall(AgentProcess.currentJar(), "site add west --join=127.0.0.1:" + west.clientPort());
        rollcall(AgentProcess.currentJar(), "failover web --to=west");
        AgentMonitor monitor = new AgentMonitor(agent.clientPort());
        Await.until(
                "the service has its standby",
                () -> monitor.get("/v1/services/web?standby=true").body().contains(STANDBY));
    }

    @AfterAll
    static void stopAgents() {
        Await.value(vertx.close());
        agent.close();
        west.close();
    }

    /** @param file a command, or a file in {@code sidecar-examples} with options for its template */
    @ParameterizedTest
    @ValueSource(
            strings = {
                PRINTED,
                PRINTED + " --service=web",
                PRINTED + " --no-resilience",
                PRINTED + " --no-resilience --service=web",
                "caddy/Caddyfile",
                "envoy/envoy.yaml",
                "haproxy/haproxy.cfg",
                "haproxy/haproxy.cfg.ftl",
                "haproxy/haproxy.cfg.ftl --no-resilience",
                "nginx/dns.conf",
                "nginx/upstreams.conf.ftl",
                "nginx/upstreams.conf.ftl --no-resilience",
                "traefik/traefik.yml",
                "traefik/routes.yml.ftl",
                "traefik/routes.yml.ftl --no-resilience"
            })
    void forwardsToEachInstance(String file) throws Exception {
        List<String> command = command(Release.LAST, file);
        Program.assume(command.get(0));
        List<String> inOwnHome = List.of("env", "XDG_CONFIG_HOME=" + directory, "XDG_DATA_HOME=" + directory);
        try (RunningCommand gateway = new RunningCommand(directory, inOwnHome, command)) {
            for (int status : List.of(202, 203)) {
                try {
                    Await.until("a response has status " + status, () -> status() == status);
                } catch (ConditionTimeoutException timeout) {
                    throw new AssertionError(gateway.out() + gateway.err(), timeout);
                }
            }
            for (int i = 0; i < 20; i++) {
                int status = status();
                assertTrue(status == 202 || status == 203, "a response has status " + status);
            }
            JsonObject xds = new JsonObject(StoredData.send(agent.clientPort(), "GET /v1/agent")).getJsonObject("xds");
            assertEquals(0, xds.getInteger("rejections"), gateway::err);
        }
    }

    /** Writes the files of a gateway, and returns its command line. */
    private List<String> command(Release release, String file) throws Exception {
        if (file.startsWith(PRINTED)) {
            return envoy(write("envoy.yaml", rollcall(release.jar(), file)));
        }
        String[] words = file.split(" ", 2);
        Path source = release.tree().resolve("sidecar-examples").resolve(words[0]);
        String text = Files.readString(source);
        if (words[0].endsWith(".ftl")) {
            boolean hasStandby = text.contains("standby(") && words.length == 1;
            String options = words.length > 1 ? " " + words[1] : "";
            text = rollcall(AgentProcess.currentJar(), "template --once" + options, "" + source);
            assertTrue(!hasStandby || text.contains(STANDBY), text);
        }
        String written = write(source.getFileName().toString().replace(".ftl", ""), text);
        return switch (words[0]) {
            case "caddy/Caddyfile" -> List.of("caddy", "run", "--config", written);
            case "envoy/envoy.yaml" -> envoy(written);
            case "haproxy/haproxy.cfg", "haproxy/haproxy.cfg.ftl" -> List.of("haproxy", "-db", "-f", written);
            case "nginx/dns.conf" -> nginx(written);
            case "nginx/upstreams.conf.ftl" -> nginx(copy(source.resolveSibling("nginx.conf")));
            case "traefik/traefik.yml" -> traefik(written);
            case "traefik/routes.yml.ftl" -> traefik(copy(source.resolveSibling("from-template.yml")));
            default -> throw new IllegalArgumentException(file);
        };
    }

    private static List<String> envoy(String file) {
        return List.of("envoy", "-c", file, "--concurrency", "1", "--disable-hot-restart", "--log-level", "warn");
    }

    private List<String> nginx(String file) {
        return List.of("nginx", "-p", "" + directory, "-c", file, "-g", "daemon off; master_process off;");
    }

    private static List<String> traefik(String file) {
        return List.of("traefik", "--configFile=" + file);
    }

    private String copy(Path source) throws IOException {
        return write(source.getFileName().toString(), Files.readString(source));
    }

    private String write(String name, String text) throws IOException {
        String local = text.replace("0.0.0.0", "127.0.0.1")
                .replaceAll("\\b8000\\b", "" + port)
                .replaceAll(":8080\\b", ":" + servicePort)
                .replaceAll(":8600\\b", ":" + agent.dnsPort())
                .replaceAll(":2379\\b", ":" + agent.clientPort());
        return Files.writeString(directory.resolve(name), local).toString();
    }

    /** Runs a command of any build at the agent, and returns its standard output. */
    private static String rollcall(Path jar, String line, String... more) throws Exception {
        List<String> words = new ArrayList<>(List.of(line.split(" ", -1)));
        words.addAll(List.of(more));
        words.add("--endpoints=127.0.0.1:" + agent.clientPort());
        try (RunningCommand command = new RunningCommand(outputs, AgentProcess.rollcall(jar), words)) {
            assertEquals(0, command.exitCode(), command::err);
            return command.out();
        }
    }

    /** Some files route by the host, and others by the path. */
    private int status() throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout(30_000);
            socket.getOutputStream().write("GET /web/ HTTP/1.1\r\nHost: web\r\n\r\n".getBytes(US_ASCII));
            return Integer.parseInt(new String(socket.getInputStream().readNBytes(12), US_ASCII).substring(9));
        }
    }
}
