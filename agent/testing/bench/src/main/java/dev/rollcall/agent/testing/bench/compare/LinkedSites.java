package dev.rollcall.agent.testing.bench.compare;

import dev.rollcall.agent.cli.CommandException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * Two network namespaces, east and west, whose only route to each other is a slow link. This process reaches each of them without a
 * delay, over a pair of virtual interfaces. It must be {@link Isolation isolated}.
 */
final class LinkedSites implements AutoCloseable {
    static final String EAST = "10.1.0.1";
    static final String SIDECAR = "10.1.0.2";
    static final String WEST = "10.2.0.1";
    static final int ROLLCALL = 2379;
    static final int CONSUL = 8500;
    static final Poll POLL = new Poll(120, 20);
    private static final String LINK = "link";
    private static final String LINK_SCRIPT = ".ci/suites/checks/sites/link.py";

    private final Path directory;
    private final Processes processes;
    /** The id of a process in east and in west. */
    private List<String> holders = List.of();

    LinkedSites(Path parent) {
        directory = Directories.create(parent, "sites-");
        processes = new Processes(directory);
    }

    void connect(int roundTripMs) throws InterruptedException {
        Path script = Directories.aboveOwnJar(LINK_SCRIPT)
                .findFirst()
                .orElseThrow(() -> new CommandException(LINK_SCRIPT + " is not found: run this in a checkout"));
        ServerProcess link =
                processes.start(LINK, List.of("python3", script.toString(), Integer.toString(roundTripMs)));
        processes.await(LINK, POLL, "up", () -> link.output().matches("\\d+ \\d+\n"));
        holders = List.of(link.output().strip().split(" ", -1));
        for (int site = 1; site <= holders.size(); site++) {
            // The names are new, because the kernel removes the interfaces of an ended namespace some time later.
            String commands = """
                    ip link add "to$1" type veth peer name bench netns "$1"
                    ip address add "10.9.$2.1/30" dev "to$1"
                    ip link set "to$1" up
                    nsenter --target="$1" --net ip address add "10.9.$2.2/30" dev bench
                    nsenter --target="$1" --net ip link set bench up
                    ip route replace "10.$2.0.0/24" via "10.9.$2.2" dev "to$1"
                    """;
            ServerProcess.outputOf("ip", "sh", "-ec", commands, "sh", holders.get(site - 1), Integer.toString(site));
        }
    }

    Path directory() {
        return directory;
    }

    /** Drops all packets between the sites. */
    void cut() throws InterruptedException {
        ServerProcess link = processes.get(LINK);
        link.signal("USR1");
        processes.await(LINK, POLL, "cut", () -> link.output().contains("cut"));
    }

    /** Times a connection from east to west. Late timers make the link slower than its setting. */
    long roundTripNanos() throws InterruptedException {
        String url = "http://" + WEST + ":" + ROLLCALL + "/livez";
        List<String> curl = List.of("curl", "--noproxy", "*", "-so", "/dev/null", "-w", "%{time_connect}", url);
        return Math.round(1e9
                * Double.parseDouble(
                        ServerProcess.outputOf("curl", at(EAST, curl).toArray(String[]::new))));
    }

    /** Counts both directions, with the headers of IP and TCP. */
    long linkBytes() throws IOException {
        String devices = Files.readString(Path.of("/proc", holders.get(0), "net/dev"));
        String[] counters = devices.split("wan:", -1)[1].strip().split("\\s+", -1);
        return Long.parseLong(counters[0]) + Long.parseLong(counters[8]);
    }

    HttpApi startRollcall(Product rollcall, String host) throws InterruptedException {
        String url = "http://" + host + ":" + ROLLCALL;
        List<String> flags = List.of(
                "--name=" + host,
                "--data-dir=" + directory.resolve(host),
                "--datacenter=" + siteOf(host),
                "--listen-client-urls=" + url,
                "--insecure",
                host.equals(SIDECAR) ? "--join=" + EAST + ":" + ROLLCALL : "--advertise-client-urls=" + url);
        return start(host, ROLLCALL, rollcall.command(flags), "/readyz");
    }

    HttpApi startConsul(Product consul, String host) throws InterruptedException {
        List<String> role = switch (host) {
            case WEST -> List.of("-server", "-bootstrap");
            case EAST -> List.of("-server", "-bootstrap", "-retry-join-wan=" + WEST, "-retry-interval-wan=1s");
            default -> List.of("-retry-join=" + EAST);
        };
        List<String> flags = List.of(
                "-node=" + host.replace('.', '-'),
                "-data-dir=" + directory.resolve("consul-" + host),
                "-datacenter=" + siteOf(host),
                "-bind=" + host,
                "-client=" + host,
                "-hcl=disable_update_check = true");
        return start(host, CONSUL, consul.with(flags).command(role), "/v1/catalog/services?dc=west");
    }

    private HttpApi start(String host, int port, List<String> command, String readyPath) throws InterruptedException {
        String name = host + ":" + port;
        HttpApi api = new HttpApi(host, port);
        processes.start(name, at(host, command));
        processes.await(name, POLL, "ready", () -> api.tryGet(readyPath).isPresent());
        return api;
    }

    private List<String> at(String host, List<String> command) {
        Stream<String> enter = Stream.of("nsenter", "--target=" + holders.get(host.equals(WEST) ? 1 : 0), "--net");
        return Stream.concat(enter, command.stream()).toList();
    }

    private static String siteOf(String host) {
        return host.equals(WEST) ? "west" : "east";
    }

    @Override
    public void close() {
        processes.close();
    }
}
