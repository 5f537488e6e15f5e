package dev.rollcall.agent.testing.bench.compare;

import dev.rollcall.agent.cli.CommandException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Compares one voter with one server of r-nacos, each over its own HTTP API. */
@Command(
        name = "nacos",
        description =
                "Compares registrations, lookups and memory of one voter with r-nacos. It needs wrk, ip and user namespaces.",
        footer = {"", "Example: rollcall bench nacos --rnacos ~/.cargo/bin/rnacos"})
public final class NacosBenchmark extends ServersCommand {
    private static final String HOST = "127.0.0.1";
    private static final int SERVICES = 60;
    private static final int REPLICAS = 5;
    private static final int MAX_CLIENTS = 16;
    private static final int REST_SECONDS = 15;
    private static final Poll START = new Poll(60, 200);

    // Scripts for wrk, which gets the path without the number of the service.
    private static final String IN_TURN = """
            local requests, sent = {}, 0
            function init() for number = 0, %d do requests[number] = wrk.format(nil, wrk.path .. number) end end
            function request() sent = sent + 1; return requests[sent %% %d] end
            """.formatted(SERVICES - 1, SERVICES);
    private static final String ALL_DIFFERENT = """
            local head, sent = nil, 0
            function init() head = wrk.format(nil, wrk.path .. 0):sub(1, -3) end
            function request() sent = sent + 1; return head .. "X-Count: " .. sent .. "\\r\\n\\r\\n" end
            """;

    @Option(names = "--rnacos", paramLabel = "PATH", description = "the executable of r-nacos (default: Rollcall only)")
    private @Nullable Path rnacos;

    @Option(names = "--rounds", paramLabel = "N", description = "rounds of each load of lookups" + DEFAULT)
    private int rounds = 5;

    @Option(names = "--seconds", paramLabel = "S", description = "duration of a round" + DEFAULT)
    private int seconds = 4;

    /** @param lookup the path of the healthy instances, without the name of the service at its end */
    private record Server(Product product, int port, String lookup) {
        String name() {
            return product.name();
        }

        /** Registers an instance without health checks. Rollcall syncs each one to its disk. */
        void register(String service, String address, boolean persistent) throws IOException {
            HttpApi api = new HttpApi(HOST, port);
            if (product.isRollcall()) {
                api.put(
                        lookup + service + "/instances/" + service + "-" + address.replace('.', '-'),
                        "{\"address\":\"" + address + "\",\"port\":8080,\"checks\":[]}");
            } else {
                String form = "serviceName=" + service + "&ip=" + address + "&port=8080&ephemeral=" + !persistent;
                api.send("POST", "/nacos/v1/ns/instance", "application/x-www-form-urlencoded", form);
            }
        }

        boolean acceptsRegistration() {
            try {
                register("start", HOST, true);
                return true;
            } catch (IOException notYet) {
                return false;
            }
        }
    }

    @Override
    void validate() {
        refuseIf(rounds < 1 || seconds < 1, "--rounds and --seconds must be at least 1");
    }

    /** r-nacos listens on all interfaces. */
    @Override
    boolean isIsolated() {
        return true;
    }

    @Override
    void run(Path rollcall, Path directory) throws IOException, InterruptedException {
        // By default, the JDK keeps five connections to a server.
        System.setProperty("http.maxConnections", Integer.toString(MAX_CLIENTS));
        List<String> flags =
                List.of("--data-dir=" + directory.resolve("voter"), "--listen-client-urls=" + Ports.url(2379));
        List<Server> servers = new ArrayList<>();
        servers.add(new Server(Product.rollcall(rollcall).with(flags), 2379, "/v1/services/"));
        if (rnacos != null) {
            servers.add(nacos(rnacos, directory));
        }
        MedianTable table = MedianTable.of(servers.stream().map(Server::product).toList());
        try (Processes processes = new Processes(directory)) {
            for (Server server : servers) {
                processes.start(server.name(), server.product().command());
                processes.await(server.name(), START, "ready", server::acceptsRegistration);
            }
            register(servers, table, "first", 1, false, "one after the other, ephemeral at r-nacos");
            register(servers, table, "second", 1, true, "one after the other, persistent");
            register(servers, table, "third", MAX_CLIENTS, true, "from " + MAX_CLIENTS + " clients, persistent");
            Map<String, String> scripts = new LinkedHashMap<>();
            scripts.put("of one service", "wrk.path = wrk.path .. 0");
            scripts.put("of " + SERVICES + " services in turn", IN_TURN);
            scripts.put("with a header that differs in each request", ALL_DIFFERENT);
            for (Map.Entry<String, String> load : scripts.entrySet()) {
                log("lookups " + load.getKey());
                Path script = Files.writeString(directory.resolve("load.lua"), load.getValue());
                for (int round = 0; round < rounds; round++) {
                    for (Server server : servers) {
                        lookUp(server, processes.get(server.name()).pid(), script, directory, table, load.getKey());
                    }
                }
            }
            TimeUnit.SECONDS.sleep(REST_SECONDS);
            for (Server server : servers) {
                long pid = processes.get(server.name()).pid();
                table.add(server.name(), "private memory at rest, MiB", 0, ProcFiles.anonymousMib(pid));
                table.add(server.name(), "resident memory at rest, MiB", 0, ProcFiles.residentMib(pid));
            }
        }
        addTable(table);
    }

    /** No line is logged for a request, and instances stay healthy without heartbeats and probes. */
    private static Server nacos(Path program, Path directory) {
        List<String> command = List.of(
                "env",
                "--chdir=" + directory,
                "RUST_LOG=warn",
                "RNACOS_DATA_DIR=" + directory.resolve("nacos").toAbsolutePath(),
                "RNACOS_SDK_HOST=" + HOST,
                "RNACOS_HTTP_PORT=8848",
                "RNACOS_NAMING_HEALTH_TIMEOUT_SECOND=3600",
                "RNACOS_NAMING_INSTANCE_TIMEOUT_SECOND=7200",
                "RNACOS_NAMING_PERPETUAL_INSTANCE_PROBE_INTERVAL_SECOND=3600",
                Product.executable(program, "--rnacos"));
        return new Server(
                new Product("r-nacos", command), 8848, "/nacos/v1/ns/instance/list?healthyOnly=true&serviceName=");
    }

    /** Registers the instances of all services with a prefix. */
    private static void register(
            List<Server> servers, MedianTable table, String prefix, int clients, boolean persistent, String what)
            throws InterruptedException {
        for (Server server : servers) {
            try (LoadThreads workers = new LoadThreads(clients)) {
                long startNanos = System.nanoTime();
                List<Future<Integer>> registrations = IntStream.range(0, SERVICES * REPLICAS)
                        .mapToObj(i -> workers.start(() -> {
                            int service = i / REPLICAS;
                            server.register(
                                    prefix + service, "127.1." + service + "." + (i % REPLICAS + 1), persistent);
                            return i;
                        }))
                        .toList();
                for (Future<Integer> registration : registrations) {
                    LoadThreads.await(registration);
                }
                double rate = registrations.size() * 1e9 / (System.nanoTime() - startNanos);
                table.add(server.name(), "registrations " + what + ", per s", 0, rate);
            }
        }
    }

    private void lookUp(Server server, long pid, Path script, Path directory, MedianTable table, String what)
            throws IOException, InterruptedException {
        String path = server.lookup() + "first";
        for (int service = 0; service < SERVICES; service++) {
            String list = new HttpApi(HOST, server.port()).get(path + service).body();
            if (list.split("\"port\"", -1).length != REPLICAS + 1) {
                throw new CommandException(server.name() + " does not list " + REPLICAS + " instances: " + list);
            }
        }
        double cpuUs = ProcFiles.cpuUs(pid);
        String url = Ports.url(server.port()) + path;
        String report = ServerProcess.run(
                List.of("wrk", "--threads=1", "--connections=32", "--duration=" + seconds, "--script=" + script, url),
                directory);
        if (report.contains("Non-2xx") || report.contains("Socket errors")) {
            throw new CommandException("lookups at " + server.name() + " have failed:\n" + report);
        }
        double eachUs = (ProcFiles.cpuUs(pid) - cpuUs) / ServerProcess.number(report, "(\\d+) requests in");
        table.add(
                server.name(),
                "lookups " + what + ", per s",
                0,
                ServerProcess.number(report, "Requests/sec:\\s+([\\d.]+)"));
        table.add(server.name(), "CPU for a lookup " + what + ", us", 0, eachUs);
    }
}
