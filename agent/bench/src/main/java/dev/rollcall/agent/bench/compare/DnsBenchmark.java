package dev.rollcall.agent.bench.compare;

import dev.rollcall.agent.bench.load.DnsLoad;
import dev.rollcall.agent.cli.CommandException;
import io.netty.handler.codec.dns.DnsRecordType;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Compares Rollcall's DNS server with unbound: both have the same records and get the same queries in turn, for some seconds. */
public record DnsBenchmark(Path directory, Path launcher, Path unbound, int rounds, double seconds) {
    private static final String NAME = "orders.service.rollcall.";
    private static final int ENDPOINTS = 5;
    private static final double WARM_UP_S = 5;

    /** @param cpuUs processor time of the server per response */
    private record Round(double perSecond, double p50Ms, double p99Ms, double cpuUs) {}

    private record Server(String name, ServerProcess process, int port) {}

    /**
     * Runs the comparison.
     *
     * @param log receives each step
     * @return a table in Markdown
     */
    public String run(Consumer<String> log) throws IOException, InterruptedException {
        List<Integer> ports = Ports.free(4);
        try (ServerProcess rollcall = new ServerProcess(agent(ports), directory.resolve("rollcall.log"));
                ServerProcess unbound = new ServerProcess(unbound(ports.get(3)), directory.resolve("unbound.log"))) {
            rollcall.start();
            unbound.start();
            List<Server> servers = List.of(
                    new Server("Rollcall", rollcall, ports.get(2)), new Server("unbound", unbound, ports.get(3)));
            Datacenter.Agent agent = new Datacenter.Agent(rollcall, ports.get(0), ports.get(2), ports.get(1));
            for (int i = 1; i <= ENDPOINTS; i++) {
                agent.await("/resolve?name=orders", "127.0.0." + i);
            }
            StringBuilder table = new StringBuilder("""
                | queries in flight | type | | Rollcall | unbound |
                |---|---|---|---|---|
                """);
            for (Server server : servers) {
                measure(server, DnsRecordType.A, 64, WARM_UP_S);
                measure(server, DnsRecordType.SRV, 64, WARM_UP_S);
            }
            for (int inFlight : new int[] {1, 64}) {
                for (DnsRecordType type : List.of(DnsRecordType.A, DnsRecordType.SRV)) {
                    log.accept(inFlight + " in flight, " + type.name());
                    table.append(rows(servers, type, inFlight));
                }
            }
            return table.toString();
        }
    }

    private String rows(List<Server> servers, DnsRecordType type, int inFlight) throws InterruptedException {
        Map<String, List<Round>> results = new LinkedHashMap<>();
        for (int round = 0; round < rounds; round++) {
            for (Server server : servers) {
                results.computeIfAbsent(server.name(), name -> new ArrayList<>())
                        .add(measure(server, type, inFlight, seconds));
            }
        }
        String head = "| " + inFlight + " | " + type.name() + " | ";
        return row(head + "queries/s", "%,.0f", results, Round::perSecond)
                + row(head + "p50 ms", "%.3f", results, Round::p50Ms)
                + row(head + "p99 ms", "%.3f", results, Round::p99Ms)
                + row(head + "server CPU us/query", "%.1f", results, Round::cpuUs);
    }

    private static String row(
            String head, String format, Map<String, List<Round>> results, Function<Round, Double> figure) {
        return results.values().stream()
                .map(measured -> Figure.median(measured.stream().map(figure).toList()))
                .map(median -> " | " + String.format(Locale.ROOT, format, median))
                .collect(Collectors.joining("", head, " |\n"));
    }

    private static Round measure(Server server, DnsRecordType type, int inFlight, double seconds)
            throws InterruptedException {
        InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), server.port());
        try (DnsLoad load = new DnsLoad(address, NAME, type, inFlight)) {
            double before = ProcFiles.cpuUs(server.process().pid());
            DnsLoad.Result result = load.run(seconds);
            double cpuUs = ProcFiles.cpuUs(server.process().pid()) - before;
            if (result.responses() == 0 || result.failed() > 0) {
                throw new CommandException(
                        result.failed() + " of " + result.responses() + " responses of " + server.name()
                                + " have no answers:\n" + server.process().tail());
            }
            return new Round(
                    result.perSecond(), result.percentileMs(50), result.percentileMs(99), cpuUs / result.responses());
        }
    }

    private List<String> agent(List<Integer> ports) throws IOException {
        StringBuilder services = new StringBuilder("services:\n");
        for (int i = 1; i <= ENDPOINTS; i++) {
            // The health check connects to the agent's client port, so that it passes.
            services.append(
                    "  - {name: orders, id: o%1$s, address: 127.0.0.%1$s, port: 80, checks: [{tcp: '127.0.0.1:%2$s'}]}\n"
                            .formatted(i, ports.get(0)));
        }
        Path file = Files.writeString(directory.resolve("services.yaml"), services);
        return List.of(
                launcher.toString(),
                "agent",
                "--data-dir=" + directory.resolve("data"),
                "--listen-client-urls=" + Ports.url(ports.get(0)),
                "--initial-advertise-peer-urls=" + Ports.url(ports.get(1)),
                "--dns-listen=127.0.0.1:" + ports.get(2),
                "--services-file=" + file);
    }

    private List<String> unbound(int port) throws IOException {
        StringBuilder data = new StringBuilder();
        for (int i = 1; i <= ENDPOINTS; i++) {
            data.append("""
                  local-data: "%1$s 0 IN A 127.0.0.%2$s"
                  local-data: "%1$s 0 IN SRV 0 100 80 o%2$s.%1$s"
                  local-data: "o%2$s.%1$s 0 IN A 127.0.0.%2$s"
                """.formatted(NAME, i));
        }
        Path file = Files.writeString(directory.resolve("unbound.conf"), """
            server:
              interface: 127.0.0.1
              port: %d
              username: ""
              chroot: ""
              pidfile: ""
              use-syslog: no
              num-threads: 1
              local-zone: "rollcall." static
            """.formatted(port) + data);
        return List.of(unbound.toString(), "-d", "-c", file.toString());
    }
}
