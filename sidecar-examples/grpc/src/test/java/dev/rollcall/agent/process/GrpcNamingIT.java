package dev.rollcall.agent.process;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.registry.fixture.Await;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Calls a gRPC service by name while its instances come and go. */
class GrpcNamingIT {
    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    @Test
    void callsFollowInstances() throws Exception {
        Server one = Hello.serve("one");
        Server two = Hello.serve("two");
        AgentProcess voter = AgentProcess.singleVoter("n1", directory);
        AgentProcess client = new AgentProcess(
                "c1",
                directory,
                List.of(
                        "--role=client",
                        "--join=127.0.0.1:" + voter.clientPort(),
                        "--listen-client-urls=http://127.0.0.1:"
                                + TestCluster.ports(1).get(0)));
        try (voter;
                client) {
            voter.under(List.of(), register(one)).start();
            ManagedChannel channel = Grpc.newChannelBuilder(
                            "rollcall://127.0.0.1:" + voter.clientPort() + "/hello",
                            InsecureChannelCredentials.create())
                    .defaultLoadBalancingPolicy("round_robin")
                    .build();
            Await.until("the first instance responds", () -> responses(channel).equals(Set.of("one")));
            client.under(List.of(), register(two)).start();
            Await.until("both respond", () -> responses(channel).equals(Set.of("one", "two")));
            assertEquals(0, client.terminate());
            Await.until("the second is gone", () -> responses(channel).equals(Set.of("one")));
            channel.shutdownNow();
        } finally {
            one.shutdownNow();
            two.shutdownNow();
        }
    }

    private static Map<String, String> register(Server server) {
        return Map.of(
                "ROLLCALL_APP_NAME", "hello",
                "ROLLCALL_APP_ADDRESS", "127.0.0.1",
                "ROLLCALL_APP_PORT", "" + server.getPort());
    }

    private static Set<String> responses(ManagedChannel channel) {
        Set<String> responses = new TreeSet<>();
        for (int i = 0; i < 4; i++) {
            responses.add(Hello.call(channel));
        }
        return responses;
    }
}
