package dev.rollcall.agent.testing.it;

import dev.rollcall.agent.storeclient.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * A network of its own, with the name server unbound. Processes in it resolve names with that server only. Needs no root.
 *
 * <p>The addresses 10.9.1.1 to 10.9.1.9 belong to the processes in the network. Packets to {@link #DEAD} and {@link #DEAD_TOO}
 * get no response, as from a host that is gone.
 */
public final class IsolatedNetwork implements AutoCloseable {
    public static final String DEAD = "10.9.0.98";
    public static final String DEAD_TOO = "10.9.0.99";

    private static final String SETUP = """
            for file in resolv.conf nsswitch.conf hosts; do mount --bind "$0/$file" "/etc/$file" || exit; done
            ip link set lo up
            for i in 1 2 3 4 5 6 7 8 9; do ip addr add "10.9.1.$i/32" dev lo; done
            ip link add left type veth peer name right
            ip addr add 10.9.0.1/24 dev left
            ip link set left up
            ip link set right up
            for dead in 98 99; do ip neigh add "10.9.0.$dead" lladdr 02:00:00:00:00:01 dev left; done
            exec unbound -d -c "$0/unbound.conf"
            """;

    private final Path directory;
    private final Program nameServer;

    /** Skips the test if a program is not installed. */
    public IsolatedNetwork(Path directory) throws IOException {
        List.of("unbound", "ip", "curl").forEach(Program::assume);
        Program.assumeNamespaces();
        this.directory = directory;
        Files.writeString(directory.resolve("resolv.conf"), "nameserver 127.0.0.1\n");
        Files.writeString(directory.resolve("nsswitch.conf"), "hosts: files dns\n");
        Files.writeString(directory.resolve("hosts"), "127.0.0.1 localhost\n");
        writeRecords(Map.of());
        nameServer = Program.start(
                List.of("unshare", "--user", "--map-root-user", "--net", "--mount", "sh", "-c", SETUP, "" + directory));
        nameServer.await("start of service");
    }

    private void writeRecords(Map<String, List<String>> addresses) throws IOException {
        StringBuilder text = new StringBuilder("""
                server:
                  interface: 127.0.0.1
                  username: ""
                  chroot: ""
                  pidfile: ""
                  use-syslog: no
                  local-zone: "test." static
                  local-zone: "svc." static
                """);
        addresses.forEach((name, all) -> all.forEach(address -> text.append("  local-data: \"%s. 1 IN %s %s\"\n"
                .formatted(name, name.startsWith("_") ? "SRV" : address.indexOf(':') < 0 ? "A" : "AAAA", address))));
        Files.writeString(directory.resolve("unbound.conf"), text);
    }

    /** Replaces the records of the name server. Names end in {@code .test} or {@code .svc}; those of SRV records begin with {@code _}. */
    public void setAddresses(Map<String, List<String>> addresses) throws IOException, InterruptedException {
        writeRecords(addresses);
        nameServer.signal("HUP");
        nameServer.await("start of service");
    }

    /** Command line to prepend so that a process runs in this network. */
    public List<String> enter() {
        return List.of(
                "nsenter", "--target=" + nameServer.pid(), "--user", "--net", "--mount", "--preserve-credentials");
    }

    /** Runs a program in this network and returns its output. */
    public String run(String... program) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(enter());
        command.addAll(List.of(program));
        return Program.run(0, command);
    }

    /** Starts a program in this network. */
    public Program start(String... program) throws IOException {
        List<String> command = new ArrayList<>(enter());
        command.addAll(List.of(program));
        return Program.start(command);
    }

    /** Sends a request that has to succeed, and returns the body of its response. */
    public String send(String method, String url, String body) throws IOException, InterruptedException {
        Path file = Files.writeString(directory.resolve("request"), body);
        return run(
                "curl", "-sS", "--fail-with-body", "--max-time", "50", "-X", method, "--data-binary", "@" + file, url);
    }

    /** Returns the body of a response with status 200. */
    public String get(String url) throws IOException, InterruptedException {
        return run("curl", "-fsS", "--max-time", "5", url);
    }

    @Override
    public void close() {
        nameServer.close();
    }
}
