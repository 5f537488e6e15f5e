package dev.rollcall.agent.testing.it.limits;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.TestCommands;
import dev.rollcall.client.Instance;
import dev.rollcall.client.Registration;
import dev.rollcall.client.Rollcall;
import dev.rollcall.client.Subscription;
import dev.rollcall.client.fixture.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests event streams over HTTP/2 and TLS whose lists are larger than the flow-control window, and change while they are sent. */
@LongTest
class LargeEventsIT {
    private static final int ROUNDS = 5;
    private static final int INSTANCES = 14;
    private static final String[] TAGS =
            IntStream.range(0, 200).mapToObj(tag -> tag + "t".repeat(200)).toArray(String[]::new);

    @Test
    void eventThatFollowsAnotherAtOnceDoesNotBlockTheEventLoop(@TempDir Path directory) {
        Path certs = directory.resolve("certs");
        List<String> init = List.of("certs", "init", "--hosts=127.0.0.1", "--directory=" + certs);
        assertEquals(0, TestCommands.run(init, Map.of(), System.out, System.err));
        try (AgentProcess agent = AgentProcess.singleVoter("n1", directory)) {
            String url = "https://127.0.0.1:" + agent.clientPort();
            agent.withArguments(
                            "--listen-client-urls=" + url,
                            "--advertise-client-urls=" + url,
                            "--cert-file=" + certs.resolve("server.crt"),
                            "--key-file=" + certs.resolve("server.key"))
                    .start();
            Await.until("the agent is ready", () -> agent.log().contains("ready to serve"));
            try (Rollcall client = Rollcall.builder()
                    .agents(url)
                    .caFile(certs.resolve("ca.crt"))
                    .build()) {
                Subscription web = client.subscribe("web", endpoints -> {});
                for (int round = 0; round < ROUNDS; round++) {
                    List<Registration> instances = new ArrayList<>();
                    for (int port = 1; port <= INSTANCES; port++) {
                        Registration instance = client.register(
                                Instance.of("web", port).withTags(TAGS).withDrainDelay(Duration.ZERO));
                        assertEquals(Optional.empty(), instance.problem());
                        instances.add(instance);
                    }
                    Await.until("the subscriber has all", () -> web.endpoints().size() == INSTANCES);
                    instances.parallelStream().forEach(Registration::close);
                    Await.until("the subscriber has none", () -> web.endpoints().isEmpty());
                }
            }
        }
    }
}
