package dev.rollcall.examples.demo;

import dev.rollcall.examples.ExampleService;
import java.util.ArrayList;
import java.util.List;

/**
 * A service instance and its agent: two processes that can be stopped separately.
 *
 * @param peerPort 0 for a client agent
 */
record Sidecar(
        DemoProcesses children,
        String agentName,
        String instance,
        int clientPort,
        int peerPort,
        int servicePort,
        int dnsPort) {
    boolean isVoter() {
        return peerPort != 0;
    }

    String service() {
        return instance.substring(0, instance.indexOf('-'));
    }

    String clientAddress() {
        return "127.0.0.1:" + clientPort;
    }

    String peerUrl() {
        return "http://127.0.0.1:" + peerPort;
    }

    /** Returns the agent's process, which must have been started. */
    DemoProcess agent() {
        return children.last(agentName).orElseThrow();
    }

    /** Returns the service's process, which must have been started. */
    DemoProcess app() {
        return children.last(instance).orElseThrow();
    }

    /** Whether the agent can respond: it was started, and has neither exited nor been paused. */
    boolean isAgentRunning() {
        return children.last(agentName).filter(DemoProcess::isAlive).isPresent() && !isAgentPaused();
    }

    boolean isAgentPaused() {
        return children.last(agentName).filter(DemoProcess::isPaused).isPresent();
    }

    /** Starts the instance and its agent. */
    void start(DemoCluster cluster) {
        startApp();
        startAgent(cluster);
    }

    void startApp() {
        List<String> flags = List.of("--name=" + service(), "--id=" + instance, "--port=" + servicePort);
        children.example(instance, ExampleService.class, flags);
    }

    /** Starts or restarts the agent, on its existing data if there is any. */
    void startAgent(DemoCluster cluster) {
        List<String> arguments = new ArrayList<>(List.of(
                "agent",
                "--name=" + agentName,
                "--listen-client-urls=http://" + clientAddress(),
                "--advertise-client-urls=http://" + clientAddress(),
                "--dns-listen=127.0.0.1:" + dnsPort,
                "--service=" + service(),
                "--service-id=" + instance,
                "--service-address=127.0.0.1",
                "--service-port=" + servicePort,
                "--check=http://127.0.0.1:" + servicePort + "/health",
                "--check-interval=500ms",
                "--ttl=" + cluster.ttl.toSeconds() + "s",
                "--drain-delay=" + DemoCluster.DRAIN_DELAY.toSeconds() + "s"));
        if (isVoter()) {
            arguments.addAll(List.of(
                    "--data-dir", children.directory.resolve(agentName).toString(),
                    "--listen-peer-urls", peerUrl(),
                    "--initial-advertise-peer-urls", peerUrl(),
                    "--initial-cluster", cluster.initialCluster(),
                    "--initial-cluster-state", "new",
                    "--initial-cluster-token", "rollcall-demo"));
        } else {
            arguments.addAll(List.of("--role", "client", "--join", cluster.voterAddresses()));
        }
        children.rollcall(agentName, arguments);
    }
}
