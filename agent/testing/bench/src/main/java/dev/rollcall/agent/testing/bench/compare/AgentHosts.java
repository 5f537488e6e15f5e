package dev.rollcall.agent.testing.bench.compare;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Three servers and many client agents of Rollcall or Consul, each a process with a loopback address of its own. Agent n offers five
 * services, together with nine other agents, and its clients use those of agent n + 1. Both products are asked over Consul's API.
 */
final class AgentHosts implements AutoCloseable {
    /** Instances of a service. */
    static final int REPLICAS = 10;

    static final List<String> SERVERS = List.of("127.10.0.1", "127.10.0.2", "127.10.0.3");
    private static final int SERVICES = 5;
    private static final int PORT = 2379;
    private static final int FOUNDING_SECONDS = 60;

    private final Product product;
    private final List<String> agentFlags;
    private final Path directory;
    private final Processes processes;
    private final List<String> agents;
    private final boolean secure;
    private final Map<String, String> invitations = new HashMap<>();

    /**
     * @param agentFlags further flags of Rollcall's client agents
     * @param secure whether Rollcall's first server founds the cluster, and all others join by invitation
     */
    AgentHosts(Product product, int size, List<String> agentFlags, boolean secure, Path parent) {
        this.secure = secure;
        this.product = product;
        this.agentFlags = agentFlags;
        directory = Directories.create(parent, product.name() + "-");
        processes = new Processes(directory);
        agents = IntStream.range(0, size)
                .mapToObj(n -> "127.20." + n / 250 + "." + (n % 250 + 1))
                .toList();
    }

    List<String> agents() {
        return agents;
    }

    /** Returns the address of an agent. The numbers form a ring. */
    String agent(int number) {
        return agents.get(Math.floorMod(number, agents.size()));
    }

    List<String> offered(int number) {
        return IntStream.range(0, SERVICES)
                .mapToObj(i -> "group" + number % (agents.size() / REPLICAS) + "-" + i)
                .toList();
    }

    void startServers() throws IOException, InterruptedException {
        for (String server : SERVERS) {
            start(server, List.of());
            if (secure && invitations.isEmpty()) {
                new Poll(FOUNDING_SECONDS, 100)
                        .until(() -> api(server).tryGet("/readyz").isPresent(), () -> server + " is not ready");
                invitations.put("voter", invite("--voter", "--uses=" + (SERVERS.size() - 1)));
                invitations.put("host", invite("--services=group*", "--uses=" + agents.size()));
            }
        }
    }

    private String invite(String... options) throws IOException, InterruptedException {
        List<String> line = new ArrayList<>(List.of(
                "env",
                "ROLLCALL_DATA_DIR=" + directory.resolve(SERVERS.get(0)).resolve("data"),
                "XDG_CONFIG_HOME=" + directory,
                product.command().get(0),
                "invite"));
        line.addAll(List.of(options));
        return ServerProcess.run(line, directory).strip();
    }

    void startAgents() throws IOException {
        for (int number = 0; number < agents.size(); number++) {
            start(agent(number), offered(number));
        }
    }

    private void start(String host, List<String> services) throws IOException {
        Path config = Files.createDirectories(directory.resolve(host).resolve("config"));
        if (!services.isEmpty()) {
            List<JsonObject> definitions = services.stream()
                    .map(name ->
                            JsonObject.of("id", name + "-" + name(host), "name", name, "address", host, "port", 8080))
                    .toList();
            Files.writeString(
                    config.resolve("services.json"),
                    JsonObject.of("services", definitions).encode());
        }
        Path data = config.resolveSibling("data");
        List<String> line = new ArrayList<>(List.of("env", "XDG_STATE_HOME=" + config.getParent()));
        line.addAll(product.command(product.isRollcall() ? rollcall(host, data, config) : consul(host, data, config)));
        processes.start(host, line);
    }

    private List<String> rollcall(String host, Path data, Path config) {
        List<String> flags = new ArrayList<>(List.of(
                "--name=" + name(host), "--data-dir=" + data, "--listen-client-urls=http://" + host + ":" + PORT));
        if (SERVERS.contains(host) && secure) {
            flags.add("--listen-peer-urls=https://" + host + ":2380");
            flags.add(host.equals(SERVERS.get(0)) ? "--init" : "--join=" + invitations.get("voter"));
        } else if (SERVERS.contains(host)) {
            flags.add(SERVERS.stream()
                    .map(server -> name(server) + "=http://" + server + ":2380")
                    .collect(Collectors.joining(",", "--initial-cluster=", "")));
        } else {
            String servers = SERVERS.stream().map(server -> server + ":" + PORT).collect(Collectors.joining(","));
            flags.add("--join=" + (secure ? invitations.get("host") : servers));
            flags.add("--config-dir=" + config);
            flags.addAll(agentFlags);
        }
        return flags;
    }

    private static List<String> consul(String host, Path data, Path config) throws IOException {
        JsonObject settings = new JsonObject()
                .put("node_name", name(host))
                .put("data_dir", data.toString())
                .put("bind_addr", host)
                .put("client_addr", host)
                .put("ports", JsonObject.of("http", PORT, "dns", -1, "serf_wan", -1))
                .put("retry_join", SERVERS)
                .put("retry_interval", "1s")
                .put("disable_update_check", true)
                .put("disable_host_node_id", true);
        if (SERVERS.contains(host)) {
            // The timing that Consul recommends for production.
            settings.put("server", true)
                    .put("bootstrap_expect", SERVERS.size())
                    .put("performance", JsonObject.of("raft_multiplier", 1));
        }
        Files.writeString(config.resolve("agent.json"), settings.encode());
        return List.of("-config-dir=" + config);
    }

    private static String name(String host) {
        return "node-" + host.replace('.', '-');
    }

    static InetSocketAddress socket(String host) {
        return new InetSocketAddress(host, PORT);
    }

    /** Whether all servers vote. Those that have joined begin as learners. */
    static boolean hasAllVoters(String server) {
        return api(server)
                .tryGet("/v1/status/peers")
                .map(JsonArray::new)
                .filter(peers -> peers.size() == SERVERS.size())
                .isPresent();
    }

    static HttpApi api(String host) {
        return new HttpApi(host, PORT).withTimeout(10);
    }

    /** Returns the addresses that a host lists for a service; none if the request fails. */
    static Set<String> endpoints(String host, String service) {
        String list = api(host)
                .tryGet("/v1/health/service/" + service + "?passing&cached")
                .orElse("[]");
        return new JsonArray(list)
                .stream()
                        .map(entry ->
                                ((JsonObject) entry).getJsonObject("Service").getString("Address"))
                        .collect(Collectors.toSet());
    }

    /** Sums a figure of the processes of some hosts, which it gets by their ids. */
    double sum(List<String> hosts, LongToDoubleFunction figure) {
        return hosts.stream()
                .mapToDouble(host -> figure.applyAsDouble(processes.get(host).pid()))
                .sum();
    }

    /** Sends SIGKILL and waits for the end. */
    void kill(String host) {
        processes.get(host).close();
    }

    @Override
    public void close() {
        processes.close();
    }
}
