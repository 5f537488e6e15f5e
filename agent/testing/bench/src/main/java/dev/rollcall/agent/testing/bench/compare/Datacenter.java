package dev.rollcall.agent.testing.bench.compare;

import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** One server and two client agents of Rollcall or Consul, on the loopback address, with Consul's HTTP API and DNS. */
final class Datacenter implements AutoCloseable {
    private static final Poll POLL = new Poll(120, 20);

    private final Product product;
    private final Path directory;
    private final List<Agent> agents = new ArrayList<>();

    /** @param peerPort at which the agents of a product find each other */
    record Agent(ServerProcess process, int httpPort, int dnsPort, int peerPort) {
        InetSocketAddress http() {
            return new InetSocketAddress(InetAddress.getLoopbackAddress(), httpPort);
        }

        InetSocketAddress dns() {
            return new InetSocketAddress(InetAddress.getLoopbackAddress(), dnsPort);
        }

        HttpApi api() {
            return new HttpApi("127.0.0.1", httpPort);
        }

        HttpApi.Response get(String path) throws IOException {
            return api().get(path);
        }

        JsonObject json(String path) throws IOException {
            return new JsonObject(get(path).body());
        }

        void put(String path, String body) throws IOException {
            api().put(path, body);
        }

        /** Repeats a request until its response contains a text. */
        void await(String path, String text) throws InterruptedException {
            POLL.until(() -> has(path, text), () -> path + " does not have " + text + ":\n" + process.tail());
        }

        private boolean has(String path, String text) {
            process.requireAlive();
            return api().tryGet(path).orElse("").contains(text);
        }
    }

    /** @param parent a new directory is created there */
    Datacenter(Product product, Path parent) {
        this.product = product;
        this.directory = Directories.create(parent, product.name() + "-");
    }

    /**
     * Starts one agent after the other, each until it answers queries.
     *
     * @param more further flags of the agents server, first and second
     */
    void start(Function<String, List<String>> more) throws InterruptedException {
        for (String name : List.of("server", "first", "second")) {
            List<Integer> ports = Ports.free(4);
            List<String> flags = product.isRollcall() ? rollcall(name, ports) : consul(name, ports);
            List<String> command = product.with(flags).command(more.apply(name));
            ServerProcess process = new ServerProcess(command, directory.resolve(name + ".log"));
            Agent agent = new Agent(process, ports.get(0), ports.get(1), ports.get(2));
            agents.add(agent);
            process.start();
            agent.await("/v1/catalog/services", "{");
        }
    }

    private List<String> rollcall(String name, List<Integer> ports) {
        return List.of(
                "--name=" + name,
                "--data-dir=" + directory.resolve(name),
                "--listen-client-urls=" + Ports.url(ports.get(0)),
                "--dns-listen=127.0.0.1:" + ports.get(1),
                agents.isEmpty()
                        ? "--initial-advertise-peer-urls=" + Ports.url(ports.get(2))
                        : "--join=127.0.0.1:" + agents.get(0).httpPort());
    }

    /** Consul would ask its maker for updates. Its cache for DNS is off by default; that for HTTP is a parameter. */
    private List<String> consul(String name, List<Integer> ports) {
        return List.of(
                "-node=" + name,
                "-data-dir=" + directory.resolve(name),
                "-bind=127.0.0.1",
                "-http-port=" + ports.get(0),
                "-dns-port=" + ports.get(1),
                "-serf-lan-port=" + ports.get(2),
                "-server-port=" + ports.get(3),
                "-serf-wan-port=-1",
                "-hcl=disable_update_check = true",
                "-hcl=dns_config { use_cache = true }",
                "-hcl=ports { grpc = -1 }",
                agents.isEmpty()
                        ? "-hcl=server = true, bootstrap = true"
                        : "-retry-join=127.0.0.1:" + agents.get(0).peerPort());
    }

    Agent server() {
        return agents.get(0);
    }

    /** The client agent that registers services. */
    Agent first() {
        return agents.get(1);
    }

    /** The client agent that is asked for them. */
    Agent second() {
        return agents.get(2);
    }

    /** Returns the name of a service in DNS. */
    String dnsName(String service) {
        return service + (product.isRollcall() ? ".service.rollcall." : ".service.consul.");
    }

    /** Processor time of all three agents, in milliseconds. */
    double cpuMs() {
        return agents.stream()
                .mapToDouble(agent -> ProcFiles.cpuUs(agent.process().pid()) / 1_000)
                .sum();
    }

    @Override
    public void close() {
        agents.forEach(agent -> agent.process().close());
    }
}
