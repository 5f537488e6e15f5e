package dev.rollcall.examples.demo;

import dev.rollcall.examples.Gateway;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The processes of the demo: voters with orders-1, payments-1 and payments-2, client agents with orders-2 and orders-3,
 * and two gateways, one with retries and one without. orders-4 and its client agent start later.
 */
final class DemoCluster {

    static final List<String> SERVICES = List.of("orders", "payments");

    private final DemoProcesses children;
    private final Demo.Settings settings;
    private final List<Sidecar> voters;
    private final List<Sidecar> clients;
    private final Sidecar laterSidecar;
    private final int gatewayWithoutRetries;
    private final int gatewayWithRetries;

    private int commands;

    DemoCluster(DemoProcesses children, Demo.Settings settings) {
        this.children = children;
        this.settings = settings;
        PortAllocator ports = new PortAllocator(settings.firstPort());
        gatewayWithoutRetries = ports.allocate();
        gatewayWithRetries = ports.allocate();
        voters = List.of(
                new Sidecar("n1", true, "orders", "orders-1", ports),
                new Sidecar("n2", true, "payments", "payments-1", ports),
                new Sidecar("n3", true, "payments", "payments-2", ports));
        clients = List.of(
                new Sidecar("c1", false, "orders", "orders-2", ports),
                new Sidecar("c2", false, "orders", "orders-3", ports));
        laterSidecar = new Sidecar("c3", false, "orders", "orders-4", ports);
    }

    List<Sidecar> voters() {
        return voters;
    }

    /** Returns the client agents with orders-2 and orders-3. */
    List<Sidecar> clients() {
        return clients;
    }

    /** Returns the sidecars that start first. */
    List<Sidecar> initialSidecars() {
        return Stream.concat(voters.stream(), clients.stream()).toList();
    }

    /** Returns all sidecars, including the one that starts later. */
    List<Sidecar> all() {
        return Stream.concat(initialSidecars().stream(), Stream.of(laterSidecar))
                .toList();
    }

    Sidecar laterSidecar() {
        return laterSidecar;
    }

    Sidecar sidecarOf(String instance) {
        return all().stream()
                .filter(sidecar -> sidecar.instance().equals(instance))
                .findFirst()
                .orElseThrow();
    }

    int gatewayWithoutRetries() {
        return gatewayWithoutRetries;
    }

    int gatewayWithRetries() {
        return gatewayWithRetries;
    }

    /** Starts an instance and its agent. */
    void start(Sidecar sidecar) {
        sidecar.startApp(children);
        startAgent(sidecar);
    }

    /** Starts only the agent, to replace one that was killed while its service kept running. */
    void startAgent(Sidecar sidecar) {
        sidecar.startAgent(children, this, settings);
    }

    /** Starts a command of {@code rollcall}. */
    ChildProcess startCommand(List<String> arguments) {
        return children.rollcall(arguments.get(0) + "-" + ++commands, arguments);
    }

    void startGateways() {
        startGateway(gatewayWithoutRetries, "off");
        startGateway(gatewayWithRetries, "on");
    }

    private void startGateway(int port, String retries) {
        children.example(
                "gateway-retries-" + retries,
                Gateway.class,
                List.of(
                        "--agents",
                        voterAddresses(),
                        "--services",
                        String.join(",", SERVICES),
                        "--port",
                        "" + port,
                        "--retries",
                        retries));
    }

    /** Returns {@code name=peerUrl} of each voter, separated by commas. */
    String initialCluster() {
        return voters.stream()
                .map(voter -> voter.agentName() + "=" + voter.peerUrl())
                .collect(Collectors.joining(","));
    }

    /** Returns {@code host:port} of each voter, separated by commas. */
    String voterAddresses() {
        return voters.stream().map(Sidecar::clientAddress).collect(Collectors.joining(","));
    }
}
