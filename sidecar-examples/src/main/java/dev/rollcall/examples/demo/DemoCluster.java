package dev.rollcall.examples.demo;

import dev.rollcall.examples.Gateway;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The processes of the demo: voters with orders-1, payments-1 and payments-2, client agents with orders-2 and orders-3,
 * and two gateways, one with retries and one without. orders-4 and its client agent start later.
 */
final class DemoCluster {

    static final List<String> SERVICES = List.of("orders", "payments");
    static final Duration DRAIN_DELAY = Duration.ofSeconds(2);

    /** The lease TTL of each instance. */
    final Duration ttl;

    final List<Sidecar> voters;

    /** The client agents with orders-2 and orders-3. */
    final List<Sidecar> clients;

    final Sidecar laterSidecar;
    final LoadGenerator withoutRetries;
    final LoadGenerator withRetries;
    final List<LoadGenerator> gateways;
    private final DemoProcesses children;
    private final PortAllocator ports;
    private int commands;

    DemoCluster(Vertx vertx, DemoProcesses children, Demo.Settings settings) {
        this.children = children;
        ttl = Duration.ofSeconds(settings.ttlSeconds());
        ports = new PortAllocator(settings.firstPort());
        withoutRetries = new LoadGenerator(vertx, ports.allocate(), "off");
        withRetries = new LoadGenerator(vertx, ports.allocate(), "on");
        gateways = List.of(withoutRetries, withRetries);
        voters = List.of(
                sidecar("n1", true, "orders-1"), sidecar("n2", true, "payments-1"), sidecar("n3", true, "payments-2"));
        clients = List.of(sidecar("c1", false, "orders-2"), sidecar("c2", false, "orders-3"));
        laterSidecar = sidecar("c3", false, "orders-4");
    }

    private Sidecar sidecar(String agentName, boolean voter, String instance) {
        int clientPort = ports.allocate();
        int peerPort = voter ? ports.allocate() : 0;
        return new Sidecar(children, agentName, instance, clientPort, peerPort, ports.allocate(), ports.allocate());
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

    Sidecar sidecarOf(String instance) {
        return all().stream()
                .filter(sidecar -> sidecar.instance().equals(instance))
                .findFirst()
                .orElseThrow();
    }

    /** Starts a command of {@code rollcall}. */
    DemoProcess startCommand(List<String> arguments) {
        return children.rollcall(arguments.get(0) + "-" + ++commands, arguments);
    }

    /** Starts the {@link #initialSidecars} and the gateways. */
    void start() {
        initialSidecars().forEach(sidecar -> sidecar.start(this));
        for (LoadGenerator gateway : gateways) {
            List<String> flags = List.of(
                    "--agents=" + voterAddresses(),
                    "--services=" + String.join(",", SERVICES),
                    "--port=" + gateway.port,
                    "--retries=" + gateway.retries);
            children.example("gateway-retries-" + gateway.retries, Gateway.class, flags);
        }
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
