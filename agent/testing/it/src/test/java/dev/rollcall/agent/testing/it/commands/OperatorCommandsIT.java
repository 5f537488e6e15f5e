package dev.rollcall.agent.testing.it.commands;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.agent.testing.it.TestCommands;
import dev.rollcall.client.fixture.Await;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands of {@code docs/reference/commands.md} at a voter, for an external instance and one of a client agent. */
class OperatorCommandsIT {
    private String endpoint = "";

    @Test
    void changesInstancesOfOtherAgents(@TempDir Path directory) throws Exception {
        int clientPort = TestCluster.ports(1).get(0);
        try (AgentProcess voter = AgentProcess.singleVoter("n1", directory).withArguments("--drain-delay=0s");
                AgentProcess client = new AgentProcess(
                        "c1",
                        directory,
                        List.of(
                                "--name=c1",
                                "--join=127.0.0.1:" + voter.clientPort(),
                                "--data-dir=" + directory.resolve("c1"),
                                "--listen-client-urls=http://127.0.0.1:" + clientPort,
                                "--service=web",
                                "--service-id=web-1",
                                "--service-port=" + voter.clientPort()))) {
            voter.start();
            client.start();
            endpoint = "127.0.0.1:" + voter.clientPort();
            new AgentMonitor(voter.clientPort()).awaitReady();

            Await.until(
                    "the voter has its list",
                    () -> new AgentMonitor(voter.clientPort())
                                    .get("/v1/services/web")
                                    .statusCode()
                            == 200);
            ByteArrayOutputStream watched = new ByteArrayOutputStream();
            Thread watch = new Thread(() -> run("instances web --watch", watched));
            watch.start();
            try {
                Await.until("web passes", () -> watched.toString(UTF_8).contains("passing"));
                assertPrints(
                        "drain web/web-1 --reason disk --for 2h --wait",
                        "web-1: draining; set at agent n1 on .*, until .*: disk");
                Await.until(
                        "the table shows the drain",
                        () -> watched.toString(UTF_8).contains(": disk"));
            } finally {
                watch.interrupt();
                watch.join();
            }
            assertPrints(
                    "set web web-1 --weight 5 --tag canary --reason trial", "web-1: weight 5, tags canary; .*: trial");
            assertPrints("drain web --id web-1 --undo --reason done", "web-1 .* passing .* 5 +canary");
            assertFalse(output("set web/web-1 --reset --reason done").contains("canary"));
            assertPrints("checks web", "web-1: check .* is passing");
            Await.until("c1 is listed", () -> output("agents").matches("(?s).*\nc1 .* client .* alive .* web\n.*"));

            assertPrints(
                    "register db --address 127.0.0.1 --port 5432 --id db-1 --check none", "db/db-1 is registered, .*");
            Await.until("db is listed", () -> output("services").contains("\ndb "));
            assertPrints("instances db", "db-1 +127.0.0.1:5432 .* yes +100%");
            new AgentMonitor(clientPort).get("/v1/services/db");
            Await.until("c1 uses db", () -> output("consumers db").contains("\nc1 "));
            assertPrints("drain db/db-1", "rollcall: db has no healthy instance left.*");
            assertFalse(output("drain db/db-1 --undo").contains("no healthy instance"));
            assertPrints("drain --endpoints 127.0.0.1:" + clientPort, "rollcall: web has no healthy instance left.*");
            assertPrints("deregister db", "db/db-1 is deregistered");
        }
    }

    @Test
    void logAndHistoryNameWhatAClientOfTheStoreHasDeleted(@TempDir Path directory) {
        try (AgentProcess voter = AgentProcess.singleVoter("n1", directory)) {
            voter.start();
            endpoint = "127.0.0.1:" + voter.clientPort();
            new AgentMonitor(voter.clientPort()).awaitReady();
            for (String service : List.of("db", "mail", "old")) {
                output("register " + service + " --address 127.0.0.1 --port 5432 --tag v2 --id one --check none");
            }
            output("site name east");
            output("failover --default --to west --force");
            output("failover mail --to west --force");
            output("split db v2=10");
            output("protect db --below 50%");
            output("split old v2=20");
            Await.until("the history is recorded", () -> output("history old").contains("v2=20"));
            output("split old --reset");
            output("deregister old");

            output("kv del rollcall/external/mail/one");
            Await.until("the log has the key", () -> voter.log().contains("mail/one (127.0.0.1:5432)"));
            output("kv del rollcall/ --prefix");
            for (String deleted :
                    List.of("split v2=10", "protect --below 50%", "failover --to west", "127.0.0.1:5432", "east")) {
                Await.until("the log has " + deleted, () -> namesDeletion(voter.log(), deleted));
                Await.until("the history has " + deleted, () -> namesDeletion(output("history"), deleted));
            }
            assertTrue(namesDeletion(output("history db"), "split v2=10"));
            assertFalse(namesDeletion(voter.log(), "old/one") || namesDeletion(voter.log(), "old ("), voter::log);
        }
    }

    private static boolean namesDeletion(String text, String record) {
        return text.lines().anyMatch(line -> line.contains("deleted from the store") && line.contains(record));
    }

    private void assertPrints(String command, String linePattern) {
        String output = output(command);
        assertTrue(output.lines().anyMatch(line -> line.matches(linePattern)), output);
    }

    private String output(String command) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        assertEquals(0, run(command, bytes), () -> bytes.toString(UTF_8));
        return bytes.toString(UTF_8);
    }

    private int run(String command, ByteArrayOutputStream bytes) {
        PrintStream out = new PrintStream(bytes, true, UTF_8);
        return TestCommands.run(List.of(command.split(" ", -1)), Map.of("ROLLCALL_ENDPOINTS", endpoint), out, out);
    }
}
