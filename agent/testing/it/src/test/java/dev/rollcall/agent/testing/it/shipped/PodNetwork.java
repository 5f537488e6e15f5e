package dev.rollcall.agent.testing.it.shipped;

import dev.rollcall.agent.storeclient.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Five pods of the StatefulSet {@code rollcall}, each with a network namespace and an address of its own, and a name server
 * with the records of Kubernetes. Needs no root.
 */
final class PodNetwork implements AutoCloseable {
    private static final int PODS = 5;

    private static final String SETUP = """
            set -e
            for file in resolv.conf nsswitch.conf hosts; do mount --bind "$0/$file" "/etc/$file"; done
            ip link set lo up
            ip link add pods type bridge
            ip addr add 10.9.2.1/24 dev pods
            ip link set pods up
            for i in 0 1 2 3 4; do
                touch "$0/pod$i"
                unshare --net="$0/pod$i" true
                nsenter --net="$0/pod$i" sh -ec "ip link add eth0 type veth peer name pod$i netns $$
                    ip addr add 10.9.2.1$i/24 dev eth0; ip link set eth0 up; ip link set lo up"
                ip link set "pod$i" master pods up
            done
            exec unbound -d -c "$0/unbound.conf"
            """;

    private final Path directory;
    private final Program nameServer;

    /** Skips the test if a program is not installed. */
    PodNetwork(Path directory) throws IOException {
        List.of("unbound", "ip").forEach(Program::assume);
        Program.assumeNamespaces();
        this.directory = directory;
        Files.writeString(directory.resolve("resolv.conf"), """
                nameserver 10.9.2.1
                search default.svc.cluster.local svc.cluster.local cluster.local
                options ndots:5
                """);
        Files.writeString(directory.resolve("nsswitch.conf"), "hosts: files dns\n");
        Files.writeString(directory.resolve("hosts"), "127.0.0.1 localhost\n");
        StringBuilder zone = new StringBuilder("""
                server:
                  interface: 10.9.2.1
                  access-control: 10.9.2.0/24 allow
                  username: ""
                  chroot: ""
                  pidfile: ""
                  use-syslog: no
                  local-zone: "." static
                """);
        for (int pod = 0; pod < PODS; pod++) {
            String name = host(pod) + ".cluster.local";
            // The address of a pod also has a name in each other Service that selects it.
            String reverse = pod == 0 ? "10-9-2-10.rollcall.default.svc.cluster.local" : name;
            zone.append("  local-data: \"%s. 1 IN A 10.9.2.1%d\"\n".formatted(name, pod));
            zone.append("  local-data-ptr: \"10.9.2.1%d %s\"\n".formatted(pod, reverse));
        }
        Files.writeString(directory.resolve("unbound.conf"), zone);
        nameServer = Program.start(
                List.of("unshare", "--user", "--map-root-user", "--net", "--mount", "sh", "-c", SETUP, "" + directory));
        nameServer.await("start of service");
    }

    /** The name of a pod in the chart. */
    static String host(int pod) {
        return "rollcall-" + pod + ".rollcall-peers.default.svc";
    }

    /** Returns a command line that runs a program in a pod. */
    List<String> in(int pod, List<String> program) {
        List<String> command = new ArrayList<>(
                List.of("nsenter", "--target=" + nameServer.pid(), "--user", "--mount", "--preserve-credentials"));
        command.addAll(List.of("nsenter", "--net=" + directory.resolve("pod" + pod)));
        command.addAll(program);
        return command;
    }

    @Override
    public void close() {
        nameServer.close();
    }
}
