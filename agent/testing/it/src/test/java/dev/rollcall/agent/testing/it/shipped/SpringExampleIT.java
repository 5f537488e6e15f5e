package dev.rollcall.agent.testing.it.shipped;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the Spring Boot example, which registers and finds services with Spring Cloud Consul. Skipped unless it has been built:
 * {@code mvn -f sidecar-examples/spring package}.
 */
@Timeout(600)
class SpringExampleIT {
    private static final Path JAR = Path.of("../../../sidecar-examples/spring/target/spring-example.jar");
    private static final String STARTED = ": Started ";

    @Test
    void applicationsFindEachOther(@TempDir Path directory) throws Exception {
        assumeTrue(Files.exists(JAR), "the Spring example is not built: run mvn -f sidecar-examples/spring package");
        List<Integer> ports = TestCluster.ports(2);
        int first = ports.get(0);
        int second = ports.get(1);
        try (AgentProcess agent = AgentProcess.singleVoter("n1", directory)) {
            agent.start();
            AgentMonitor monitor = new AgentMonitor(agent.clientPort());
            monitor.awaitReady();
            try (Program one = spring(first, agent);
                    Program two = spring(second, agent)) {
                one.await(STARTED);
                two.await(STARTED);
                Await.until(
                        "both applications are called by name",
                        () -> responses(first).equals(Set.of(hello(first), hello(second))));
                agent.kill();
                agent.start();
                monitor.awaitReady();
                Await.until(
                        "both are registered again",
                        () -> monitor.get("/v1/agent/services").body().matches("(?s).*:" + first + "\\b.*")
                                && monitor.get("/v1/agent/services").body().matches("(?s).*:" + second + "\\b.*"));
                two.signal("TERM");
                Await.until(
                        "the stopped application is deregistered",
                        () -> !monitor.get("/v1/services/hello?all=true").body().contains(":" + second));
                Await.until(
                        "the other one gets all calls", () -> responses(first).equals(Set.of(hello(first))));
                one.signal("TERM");
                Await.until(
                        "no application is registered",
                        () -> monitor.get("/v1/services/hello").body().contains("\"endpoints\":[]"));
            }
            assertEquals(0, agent.terminate());
        }
    }

    @Test
    void applicationReadsAndFollowsItsConfiguration(@TempDir Path directory) throws Exception {
        assumeTrue(Files.exists(JAR), "the Spring example is not built: run mvn -f sidecar-examples/spring package");
        int port = TestCluster.ports(1).get(0);
        Callers callers = new Callers(null);
        try (AgentProcess agent = AgentProcess.singleVoter("n1", directory)) {
            agent.start();
            callers.awaitStatus(
                    200, Callers.Who.LOCAL, agent.clientPort(), "PUT /v1/kv/config/application/message welcome");
            try (Program application = spring(port, agent)) {
                application.await(STARTED);
                assertEquals(
                        "welcome from port " + port + "\n",
                        new AgentMonitor(port).get("/").body());
                callers.awaitStatus(
                        200, Callers.Who.LOCAL, agent.clientPort(), "PUT /v1/kv/config/hello/message good morning");
                Await.until(
                        "it has the change",
                        () -> new AgentMonitor(port).get("/").body().startsWith("good morning from"));
            }
        }
    }

    @Test
    void applicationRegistersWithItsToken(@TempDir Path directory) throws Exception {
        assumeTrue(Files.exists(JAR), "the Spring example is not built: run mvn -f sidecar-examples/spring package");
        int port = TestCluster.ports(1).get(0);
        Callers callers = new Callers(null);
        try (AgentProcess agent = AgentProcess.singleVoter("n1", directory)
                .withArguments("--anonymous-hosts=none", "--require-read-permission")) {
            agent.start();
            int api = agent.clientPort();
            new AgentMonitor(api).awaitReady();
            String[] root = {"--endpoints=127.0.0.1:" + api, "--directory=" + directory.resolve("passwords")};
            callers.ok(api, "auth", "init", root[0], root[1]);
            callers.ok(api, "auth", "grant-service", "hello", root[0], root[1]);
            String token = callers.ok(api, "token", "create", "hello", root[0], root[1]);
            try (Program application = spring(port, agent, "--spring.cloud.consul.discovery.acl-token=" + token)) {
                application.await(STARTED);
                Await.until(
                        "the application is called by name",
                        () -> responses(port).equals(Set.of(hello(port))));
                application.signal("TERM");
                Await.until(
                        "it is deregistered",
                        () -> new AgentMonitor(api)
                                .get("/v1/services/hello/history?token=" + token)
                                .body()
                                .matches(".*\"deregistered\"[^}]*\"user\":\"hello\".*"));
            }
        }
    }

    private static Program spring(int port, AgentProcess agent, String... more) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Xmx128m",
                "-jar",
                JAR.toString(),
                "--server.port=" + port,
                "--spring.cloud.consul.port=" + agent.clientPort()));
        command.addAll(List.of(more));
        return Program.start(command);
    }

    private static String hello(int port) {
        return "hello from port " + port + "\n";
    }

    private static Set<String> responses(int port) throws IOException, InterruptedException {
        Set<String> responses = new TreeSet<>();
        for (int i = 0; i < 4; i++) {
            responses.add(new AgentMonitor(port).get("/call/hello").body());
        }
        return responses;
    }
}
