package dev.rollcall.agent.testing.bench.compare;

import dev.rollcall.agent.cli.CommandException;
import dev.rollcall.agent.testing.bench.load.DnsLoad;
import io.netty.handler.codec.dns.DnsRecordType;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Compares Rollcall's DNS server with unbound: both have the same records and get the same queries in turn, for some seconds. */
@Command(
        name = "dns",
        description = "Compares DNS over UDP with unbound: starts both with the same records and queries them in turn."
                + " Prints medians.",
        footer = {"", "Example: rollcall bench dns --rounds 5 --seconds 5"})
public final class DnsBenchmark extends ServersCommand {
    private static final String NAME = "orders.service.rollcall.";
    private static final int ENDPOINTS = 5;
    private static final double WARM_UP_S = 5;

    /** @param cpuUs processor time of the server per response */
    private record Round(double perSecond, double p50Ms, double p99Ms, double cpuUs) {}

    private record Server(String name, ServerProcess process, int port) {}

    @Option(names = "--unbound", paramLabel = "PATH", description = "unbound's executable" + DEFAULT)
    private Path unbound = Path.of("unbound");

    @Option(names = "--rounds", paramLabel = "N", description = "rounds of each load" + DEFAULT)
    private int rounds = 5;

    @Option(names = "--seconds", paramLabel = "N", description = "duration of a round" + DEFAULT)
    private int seconds = 5;

    @Override
    void validate() {
        refuseIf(rounds < 1 || seconds < 1, "--rounds and --seconds: 1 or more expected");
    }

    @Override
    void run(Path launcher, Path directory) throws IOException, InterruptedException {
        List<Integer> ports = Ports.free(4);
        try (var rollcall = new ServerProcess(agent(launcher, directory, ports), directory.resolve("rollcall.log"));
                var rival = new ServerProcess(unbound(directory, ports.get(3)), directory.resolve("unbound.log"))) {
            rollcall.start();
            rival.start();
            List<Server> servers =
                    List.of(new Server("Rollcall", rollcall, ports.get(2)), new Server("unbound", rival, ports.get(3)));
            Datacenter.Agent agent = new Datacenter.Agent(rollcall, ports.get(0), ports.get(2), ports.get(1));
            for (int i = 1; i <= ENDPOINTS; i++) {
                agent.await("/resolve?name=orders", "127.0.0." + i);
            }
            addLine("| queries in flight | type | | Rollcall | unbound |\n|---|---|---|---|---|");
            for (Server server : servers) {
                measure(server, DnsRecordType.A, 64, WARM_UP_S);
                measure(server, DnsRecordType.SRV, 64, WARM_UP_S);
            }
            for (int inFlight : new int[] {1, 64}) {
                for (DnsRecordType type : List.of(DnsRecordType.A, DnsRecordType.SRV)) {
                    log(inFlight + " in flight, " + type.name());
                    addRows(servers.get(0), servers.get(1), type, inFlight);
                }
            }
        }
    }

    private void addRows(Server rollcall, Server rival, DnsRecordType type, int inFlight) throws InterruptedException {
        List<Round> ours = new ArrayList<>();
        List<Round> theirs = new ArrayList<>();
        for (int round = 0; round < rounds; round++) {
            ours.add(measure(rollcall, type, inFlight, seconds));
            theirs.add(measure(rival, type, inFlight, seconds));
        }
        String head = "| " + inFlight + " | " + type.name() + " | ";
        addLine(head + "queries/s | %,.0f | %,.0f |", median(ours, Round::perSecond), median(theirs, Round::perSecond));
        addLine(head + "p50 ms | %.3f | %.3f |", median(ours, Round::p50Ms), median(theirs, Round::p50Ms));
        addLine(head + "p99 ms | %.3f | %.3f |", median(ours, Round::p99Ms), median(theirs, Round::p99Ms));
        addLine(head + "server CPU us/query | %.1f | %.1f |", median(ours, Round::cpuUs), median(theirs, Round::cpuUs));
    }

    private static double median(List<Round> measured, Function<Round, Double> figure) {
        return Figure.median(measured.stream().map(figure).toList());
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

    private static List<String> agent(Path launcher, Path directory, List<Integer> ports) throws IOException {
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

    private List<String> unbound(Path directory, int port) throws IOException {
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
