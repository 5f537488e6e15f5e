package dev.rollcall.agent.testing.bench.compare;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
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

    private final Product product;
    private final List<String> agentFlags;
    private final Path directory;
    private final Processes processes;
    private final List<String> agents;

    /** @param agentFlags further flags of Rollcall's client agents */
    AgentHosts(Product product, int size, List<String> agentFlags, Path parent) {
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

    void startServers() throws IOException {
        for (String server : SERVERS) {
            start(server, List.of());
        }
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
        processes.start(
                host,
                product.command(product.isRollcall() ? rollcall(host, data, config) : consul(host, data, config)));
    }

    private List<String> rollcall(String host, Path data, Path config) {
        List<String> flags = new ArrayList<>(List.of(
                "--name=" + name(host), "--data-dir=" + data, "--listen-client-urls=http://" + host + ":" + PORT));
        if (SERVERS.contains(host)) {
            flags.add(SERVERS.stream()
                    .map(server -> name(server) + "=http://" + server + ":2380")
                    .collect(Collectors.joining(",", "--initial-cluster=", "")));
        } else {
            flags.add(SERVERS.stream()
                    .map(server -> server + ":" + PORT)
                    .collect(Collectors.joining(",", "--join=", "")));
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
