package dev.rollcall.examples.demo;

import dev.rollcall.examples.ExampleService;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A service instance and its agent: two processes that can be stopped separately. */
final class Sidecar {

    private final String agentName;
    private final boolean voter;
    private final String service;
    private final String instance;
    private final int servicePort;
    private final int clientPort;
    private final int peerPort;
    private final int dnsPort;

    private volatile @Nullable ChildProcess agent;
    private volatile @Nullable ChildProcess app;

    Sidecar(String agentName, boolean voter, String service, String instance, PortAllocator ports) {
        this.agentName = agentName;
        this.voter = voter;
        this.service = service;
        this.instance = instance;
        this.clientPort = ports.allocate();
        this.peerPort = voter ? ports.allocate() : 0;
        this.servicePort = ports.allocate();
        this.dnsPort = ports.allocate();
    }

    String agentName() {
        return agentName;
    }

    boolean isVoter() {
        return voter;
    }

    String service() {
        return service;
    }

    String instance() {
        return instance;
    }

    int clientPort() {
        return clientPort;
    }

    String clientAddress() {
        return "127.0.0.1:" + clientPort;
    }

    /** Returns the DNS port of the agent. */
    int dnsPort() {
        return dnsPort;
    }

    String peerUrl() {
        return "http://127.0.0.1:" + peerPort;
    }

    /** Returns the agent's process, which must have been started. */
    ChildProcess agent() {
        return Objects.requireNonNull(agent, agentName);
    }

    /** Returns the service's process, which must have been started. */
    ChildProcess app() {
        return Objects.requireNonNull(app, instance);
    }

    /** Whether the agent can respond: it was started, and has neither exited nor been paused. */
    boolean isAgentRunning() {
        ChildProcess process = agent;
        return process != null && process.isAlive() && !process.isPaused();
    }

    boolean isAgentPaused() {
        ChildProcess process = agent;
        return process != null && process.isPaused();
    }

    void startApp(DemoProcesses children) {
        app = children.example(
                instance,
                ExampleService.class,
                List.of("--name", service, "--id", instance, "--port", "" + servicePort));
    }

    /** Starts or restarts the agent, on its existing data if there is any. */
    void startAgent(DemoProcesses children, DemoCluster cluster, Demo.Settings settings) {
        List<String> arguments = new ArrayList<>(List.of(
                "agent",
                "--name=" + agentName,
                "--listen-client-urls=http://" + clientAddress(),
                "--advertise-client-urls=http://" + clientAddress(),
                "--dns-listen=127.0.0.1:" + dnsPort,
                "--service=" + service,
                "--service-id=" + instance,
                "--service-address=127.0.0.1",
                "--service-port=" + servicePort,
                "--check=http://127.0.0.1:" + servicePort + "/health",
                "--check-interval=500ms",
                "--ttl=" + settings.ttlSeconds() + "s",
                "--drain-delay=" + settings.drainDelaySeconds() + "s"));
        if (voter) {
            arguments.addAll(List.of(
                    "--data-dir", children.directory().resolve(agentName).toString(),
                    "--listen-peer-urls", peerUrl(),
                    "--initial-advertise-peer-urls", peerUrl(),
                    "--initial-cluster", cluster.initialCluster(),
                    "--initial-cluster-state", "new",
                    "--initial-cluster-token", "rollcall-demo"));
        } else {
            arguments.addAll(List.of("--role", "client", "--join", cluster.voterAddresses()));
        }
        agent = children.rollcall(agentName, arguments);
    }
}
