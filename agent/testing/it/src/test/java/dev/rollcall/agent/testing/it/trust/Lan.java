package dev.rollcall.agent.testing.it.trust;

import dev.rollcall.agent.storeclient.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Hosts on one bridge, each with its own network namespace, name and home directory. It has no route outside. Needs no root. */
public final class Lan implements AutoCloseable {
    /** A check that passes as long as its agent runs. */
    public static final String CHECK = "tcp://127.0.0.1:2379";

    private final Path directory;
    private final Program bridge;
    private final List<LanHost> hosts = new ArrayList<>();

    /** Skips the test if a program is not installed. */
    public Lan(Path directory) throws IOException {
        List.of("ip", "curl").forEach(Program::assume);
        Program.assumeNamespaces();
        this.directory = directory;
        this.bridge = hold(
                List.of("unshare", "--user", "--map-root-user", "--net"),
                "ip link add lan type bridge; ip link set lan up");
    }

    /** Returns a process that keeps new namespaces until its input ends. */
    private static Program hold(List<String> unshare, String setup) throws IOException {
        Program holder = Program.start(LanHost.concat(unshare, "sh", "-ec", setup + "; echo held; exec cat"));
        holder.await("held");
        return holder;
    }

    /** Adds a host. The first has the address 10.9.3.1. */
    public LanHost host(String name) throws IOException {
        int number = hosts.size() + 1;
        List<String> atBridge =
                List.of("nsenter", "--target=" + bridge.pid(), "--user", "--net", "--preserve-credentials");
        String link = "host" + number;
        Program holder = hold(LanHost.concat(atBridge, "unshare", "--net", "--uts"), """
                hostname %s
                ip link add eth0 type veth peer name %s netns %d
                nsenter --target=%d --net ip link set %s master lan up
                ip addr add 10.9.3.%d/24 dev eth0; ip link set eth0 up; ip link set lo up""".formatted(
                        name, link, bridge.pid(), bridge.pid(), link, number));
        LanHost host =
                new LanHost(name, "10.9.3." + number, Files.createDirectory(directory.resolve(name + number)), holder);
        hosts.add(host);
        return host;
    }

    /** Adds a host that founds a cluster. */
    public LanHost founder(String name, String... flags) throws IOException {
        return host(name).start(LanHost.concat(List.of("--init"), flags)).awaitReady();
    }

    /** Returns three voters, of which the first has founded the cluster. */
    public List<LanHost> threeVoters(String... founderFlags) throws Exception {
        LanHost first = founder("n1", founderFlags);
        String invitation = first.invite("--voter", "--uses", "2");
        List<LanHost> voters = List.of(
                first, host("n2").start("--join", invitation), host("n3").start("--join", invitation));
        voters.forEach(LanHost::awaitReady);
        first.await("has three voters", () -> first.voters().size() == 3);
        return voters;
    }

    /** Adds a host that registers one instance of a service, and waits until the voter lists it. */
    public LanHost sidecar(String name, LanHost voter, String service) throws Exception {
        LanHost host = host(name).start(serving(service, voter.invite("--services", service)));
        host.await("is listed", () -> voter.addresses(service).contains(host.address()));
        return host;
    }

    /** Adds a host on which an operator has logged in. */
    public LanHost operator(String name, LanHost voter) throws Exception {
        LanHost pc = host("pc");
        pc.rollcall("login", voter.invite("--operator", name));
        return pc;
    }

    /** The flags of a sidecar. */
    public static List<String> serving(String service, String invitation) {
        return List.of("--join", invitation, "--service", service, "--service-port", "8080", "--check", CHECK);
    }

    @Override
    public void close() {
        hosts.forEach(LanHost::close);
        bridge.close();
    }
}
