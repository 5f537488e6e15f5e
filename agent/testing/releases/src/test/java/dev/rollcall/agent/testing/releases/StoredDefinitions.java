package dev.rollcall.agent.testing.releases;

import static dev.rollcall.agent.testing.releases.StoredData.put;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;

/** A voter in the recorded data since 0.5.0 with definitions that a later build can refuse, or treats in another way. */
final class StoredDefinitions {
    static final String MEMBER = "d1";
    static final String EXPECTATION = "definitions";

    /** The status of each service with a command. Only Consul's {@code Args} take the exit code 1 as a warning. */
    private static final Map<String, String> COMMANDS =
            Map.of("args", "passing", "nagios", "warning", "container", "critical", "command", "critical");

    private StoredDefinitions() {}

    /** The agent finds a stand-in for {@code docker}, which fails as it does for a container that has stopped. */
    static AgentProcess agent(Path directory) throws IOException {
        Path programs = Files.createDirectories(directory.resolve("programs"));
        Files.setPosixFilePermissions(
                Files.writeString(programs.resolve("docker"), "#!/bin/sh\nexit 1\n"),
                PosixFilePermissions.fromString("rwx------"));
        return AgentProcess.singleVoter(MEMBER, directory)
                .withArguments("--drain-delay=0s")
                .under(List.of(), Map.of("PATH", programs + File.pathSeparator + System.getenv("PATH")));
    }

    static void write(Release release, Path directory) throws Exception {
        try (AgentProcess agent = agent(directory).withArguments("--enable-script-checks")) {
            agent.setJar(release.jar());
            agent.start();
            new AgentMonitor(agent.clientPort()).awaitReady();
            register(agent, "args", "'Check':{'Args':['true'],'Interval':'1s'}");
            register(agent, "nagios", "'Check':{'Args':['false'],'Interval':'1s'}");
            register(agent, "container", "'Check':{'DockerContainerID':'db','Args':['true'],'Interval':'1s'}");
            register(agent, "ignored", "'Namespace':'staging','Chek':{'TTL':'1s'},'Connect':{'Native':true}");
            register(agent, "numbered", "'Check':{'TTL':'87600h'},'Checks':[{'TTL':'87600h'}]");
            put(agent, "/v1/services/command/instances/c", """
                    {"address":"127.0.0.1","port":1,"checks":[{"command":["false"],"interval":"1s","fall":1}]}""");
            StoredData.send(agent.clientPort(), """
                    POST /v1/external {"service":"unchecked","id":"u","address":"127.0.0.1","port":1}""");
            assertEquals(0, agent.terminate(), agent::log);
        }
    }

    private static void register(AgentProcess agent, String name, String fields) throws Exception {
        String body = "{'Name':'" + name + "','Address':'127.0.0.1','Port':1," + fields + "}";
        put(agent, "/v1/agent/service/register", body.replace('\'', '"'));
    }

    /** The definitions in {@code services.json}. */
    static JsonArray saved(Path directory) throws IOException {
        return new JsonObject(Files.readString(directory.resolve(MEMBER).resolve(StoredData.SERVICES)))
                .getJsonArray("services");
    }

    /** For an agent that may run no commands. */
    static void assertCommandsAreRefused(AgentProcess agent) {
        COMMANDS.keySet().forEach(service -> awaitStatus(agent, service, "critical", "--enable-script-checks"));
        assertOthers(agent);
    }

    static void assertCommandsRun(AgentProcess agent) {
        COMMANDS.forEach((service, status) ->
                awaitStatus(agent, service, status, status.equals("passing") ? "" : "exit code 1"));
        assertOthers(agent);
    }

    /** The release has saved no trace of the fields that it ignored. */
    private static void assertOthers(AgentProcess agent) {
        awaitStatus(agent, "ignored", "passing", "");
        awaitStatus(agent, "unchecked", "passing", "");
        awaitStatus(agent, "numbered", "critical", "ttl");
    }

    private static void awaitStatus(AgentProcess agent, String service, String status, String reason) {
        Awaitility.await()
                .pollDelay(Duration.ZERO)
                .atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> {
                    String body = StoredData.send(agent.clientPort(), "GET /v1/services/" + service + "?all=true");
                    JsonArray instances = new JsonObject(body).getJsonArray("instances");
                    assertEquals(1, instances.size(), body);
                    assertEquals(status, instances.getJsonObject(0).getString("status"), body);
                    assertTrue(
                            instances.getJsonObject(0).getString("reason", "").contains(reason), body);
                });
    }
}
