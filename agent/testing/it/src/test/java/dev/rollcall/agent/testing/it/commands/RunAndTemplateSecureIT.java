package dev.rollcall.agent.testing.it.commands;

import static dev.rollcall.agent.testing.it.RunningCommand.read;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.FoundedCluster;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.RunningCommand;
import dev.rollcall.agent.testing.it.TestCommands;
import dev.rollcall.client.fixture.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code rollcall run} and {@code rollcall template} with TLS and a login, which a restart of the member ends, and with an invitation. */
@LongTest
class RunAndTemplateSecureIT {
    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    @Test
    void bothLogInAgainAfterARestart() throws Exception {
        Path certs = directory.resolve("certs");
        assertEquals(0, command("certs", "init", "--hosts=127.0.0.1", "--directory=" + certs));
        try (AgentProcess agent = AgentProcess.singleVoter("secure", directory)) {
            int port = agent.clientPort();
            String url = "https://127.0.0.1:" + port;
            agent.withArguments(
                            "--listen-client-urls=" + url,
                            "--advertise-client-urls=" + url,
                            "--cert-file=" + certs.resolve("server.crt"),
                            "--key-file=" + certs.resolve("server.key"),
                            "--anonymous-hosts=none",
                            "--require-read-permission")
                    .start();
            Await.until("the agent is ready", () -> agent.log().contains("ready to serve"));
            String endpoints = "--endpoints=" + url;
            String ca = "--cacert=" + certs.resolve("ca.crt");
            String passwords = "--directory=" + directory;
            assertEquals(0, command("auth", "init", endpoints, ca, passwords));
            assertEquals(0, command("auth", "grant-service", "web", endpoints, ca, passwords));
            Files.writeString(directory.resolve("t.ftl"), "${service('web')?size}");
            Path out = directory.resolve("out");

            try (RunningCommand template = asWeb("template", url, "t.ftl --to=out --empty-delay=0");
                    RunningCommand refused = asWeb("run", url, "--service=db --service-port=1 -- cat");
                    // The check of the port reaches the agent.
                    RunningCommand run = asWeb(
                            "run",
                            url,
                            "--service=web --service-address=127.0.0.1 --service-port=" + port
                                    + " --drain-delay=0 -- cat")) {
                assertEquals(1, refused.exitCode());
                assertTrue(refused.err().contains("403"), refused::err);
                Await.until("the file has the instance", () -> read(out).equals("1"));

                agent.kill();
                Await.until("a heartbeat fails", () -> run.err().contains("cannot renew"));
                agent.start();
                Await.until("a heartbeat succeeds", () -> run.err().contains("the agent accepts the heartbeats"));
                Await.until("the list is current", () -> template.err().contains("current again"));

                run.signal("TERM");
                assertEquals(128 + 15, run.exitCode());
                Await.until("the file has no instance", () -> read(out).equals("0"));
            }
        }
    }

    @Test
    void runJoinsWithAnInvitationAndKeepsItsKey() throws Exception {
        try (FoundedCluster cluster = new FoundedCluster(directory)) {
            String invitation = cluster.ok("invite", "--services=web");
            Files.writeString(directory.resolve("invitation"), invitation + "\n");
            // The invitation serves once, so the second start needs the key of the first.
            for (String join : List.of("--join=" + invitation, "--join-file=invitation")) {
                try (RunningCommand run = runWeb(join, cluster.port())) {
                    Await.until("web is listed", () -> !run.process.isAlive() || isListed(cluster));
                    assertTrue(run.process.isAlive(), run::err);
                    List<String> children = run.process
                            .descendants()
                            .flatMap(child -> child.info().commandLine().stream())
                            .filter(line -> line.contains("--role=client"))
                            .toList();
                    assertTrue(!children.isEmpty() && !children.toString().contains(invitation), children::toString);
                    run.process.getOutputStream().close();
                    assertEquals(0, run.exitCode(), run::err);
                    Await.until("web is deregistered", () -> !isListed(cluster));
                }
            }

            try (RunningCommand run = runWeb("--join=" + cluster.ok("invite", "--voter"), cluster.port())) {
                assertEquals(2, run.exitCode());
                assertTrue(run.err().contains("use one of 'rollcall invite --services NAME'"), run::err);
            }
        }
    }

    private RunningCommand runWeb(String join, int port) throws IOException {
        String service =
                " --service=web --service-address=127.0.0.1 --service-port=" + port + " --drain-delay=0s -- cat";
        List<String> starter =
                List.of("env", "XDG_STATE_HOME=" + directory.resolve("state"), RunningCommand.launcher());
        return new RunningCommand(directory, starter, List.of(("run " + join + service).split(" ")));
    }

    private static boolean isListed(FoundedCluster cluster) throws IOException, InterruptedException {
        return new AgentMonitor(cluster.port()).get("/v1/services/web").body().contains("\"passing\"");
    }

    private RunningCommand asWeb(String command, String url, String rest) throws IOException {
        String line =
                command + " --endpoints=" + url + " --cacert=certs/ca.crt --user=web --password-file=web.password ";
        return new RunningCommand(directory, List.of((line + rest).split(" ")));
    }

    private static int command(String... words) {
        return TestCommands.run(List.of(words), Map.of(), System.out, System.err);
    }
}
