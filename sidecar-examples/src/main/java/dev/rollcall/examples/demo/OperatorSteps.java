package dev.rollcall.examples.demo;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** The steps of the demo that an operator takes with commands, at an agent that does not own the instance. */
record OperatorSteps(DemoCluster cast, ClusterView view, StepRunner steps, Terminal screen) {
    private static final Duration COMMAND_LIMIT = Duration.ofSeconds(5);
    private static final Duration LIST_UPDATE_LIMIT = Duration.ofSeconds(1);
    private static final Duration FIRST_CHECK_LIMIT = Duration.ofSeconds(3);
    private static final Duration SAMPLE_LIMIT = Duration.ofSeconds(10);

    /** Registers a service that has no agent. */
    void registerExternal(int port) {
        run(
                cast.clients().get(0),
                "register",
                "db",
                "--id",
                "db-1",
                "--address",
                "127.0.0.1",
                "--port",
                Integer.toString(port),
                "--check",
                "tcp://127.0.0.1:" + port);
        steps.await(
                "a voter has checked it, and every agent lists it",
                FIRST_CHECK_LIMIT,
                () -> cast.initialSidecars().stream().allMatch(sidecar -> view.endpointsAre(sidecar, "db", "db-1")));
    }

    /** Drains orders-2 at the agent of payments-1, and undoes that at the one of orders-3. */
    void drainFromAnotherAgent() {
        Sidecar agent = cast.sidecarOf("payments-1");
        run(agent, "drain", "orders/orders-2", "--reason", "new-disk");
        steps.await(
                "no agent and no gateway has orders-2 in its list",
                LIST_UPDATE_LIMIT,
                () -> view.endpointsAreEverywhere("orders", "orders-1", "orders-3"));
        run(agent, "instances", "orders");
        run(cast.sidecarOf("orders-3"), "drain", "orders/orders-2", "--undo");
        steps.await(
                "all have it again",
                LIST_UPDATE_LIMIT,
                () -> view.endpointsAreEverywhere("orders", "orders-1", "orders-2", "orders-3"));
    }

    /** Gives orders-3 a share of 10 %, counts its responses, and ends the split. */
    void splitTraffic(DemoHttpClient api) {
        Sidecar agent = cast.sidecarOf("payments-1");
        run(agent, "set", "orders/orders-3", "--tag", "canary");
        steps.await(
                "canary.orders is orders-3",
                LIST_UPDATE_LIMIT,
                () -> view.endpointsAre(agent, "canary.orders", "orders-3"));
        run(agent, "split", "orders", "canary=10");
        steps.await(
                "orders-3 gets 8 to 12 % of 200 requests through a gateway",
                SAMPLE_LIMIT, () -> {
                    List<String> instances = Stream.generate(
                                    () -> api.getObject(cast.gatewayWithoutRetries(), "/orders/"))
                            .limit(200)
                            .takeWhile(Objects::nonNull)
                            .map(response -> response.getString("instance"))
                            .toList();
                    return instances.size() == 200 && Math.abs(Collections.frequency(instances, "orders-3") - 20) <= 4;
                });
        run(agent, "split", "orders", "--reset");
    }

    /** Runs a command at an agent, and prints its output. */
    void run(Sidecar agent, String... words) {
        List<String> command = new ArrayList<>(List.of(words));
        command.addAll(List.of("--endpoints", agent.clientAddress()));
        ChildProcess process = cast.startCommand(command);
        steps.await("./rollcall " + String.join(" ", command), COMMAND_LIMIT, () -> !process.isAlive());
        process.output().forEach(line -> screen.print("    " + line));
        steps.require(process.exitCode() == 0, "the command's exit code is " + process.exitCode());
    }
}
