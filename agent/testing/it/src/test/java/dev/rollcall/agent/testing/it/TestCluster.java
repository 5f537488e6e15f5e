package dev.rollcall.agent.testing.it;

import dev.rollcall.client.fixture.Await;
import dev.rollcall.client.fixture.FreePorts;
import io.etcd.jetcd.Client;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Three voters and a client agent on free ports of this machine. */
public final class TestCluster implements AutoCloseable {
    public static final int VOTERS = 3;

    private final HttpClient http = HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .connectTimeout(Duration.ofSeconds(2))
            .build();
    private final List<Integer> clientPorts = ports(VOTERS + 1);
    private final List<AgentProcess> agents = new ArrayList<>();

    public TestCluster(Path directory) {
        List<Integer> peerPorts = ports(VOTERS);
        List<String> initial = new ArrayList<>();
        for (int i = 0; i < VOTERS; i++) {
            initial.add("n" + i + "=http://127.0.0.1:" + peerPorts.get(i));
        }
        for (int i = 0; i < VOTERS; i++) {
            String client = "http://127.0.0.1:" + clientPorts.get(i);
            String peer = "http://127.0.0.1:" + peerPorts.get(i);
            agents.add(new AgentProcess(
                    "n" + i,
                    directory,
                    List.of(
                            "--name=n" + i,
                            "--data-dir=" + directory.resolve("n" + i),
                            "--listen-client-urls=" + client,
                            "--advertise-client-urls=" + client,
                            "--listen-peer-urls=" + peer,
                            "--initial-advertise-peer-urls=" + peer,
                            "--initial-cluster=" + String.join(",", initial),
                            "--initial-cluster-state=new",
                            "--initial-cluster-token=" + directory.getFileName())));
        }
        String join = clientPorts.subList(0, VOTERS).stream()
                .map(port -> "127.0.0.1:" + port)
                .reduce((a, b) -> a + "," + b)
                .orElseThrow();
        agents.add(new AgentProcess(
                "client",
                directory,
                List.of(
                        "--role=client",
                        "--data-dir=" + directory.resolve("client.rollcall"),
                        "--join=" + join,
                        "--listen-client-urls=http://127.0.0.1:" + clientPorts.get(VOTERS))));
    }

    /** Returns that many {@link FreePorts}. */
    public static List<Integer> ports(int count) {
        return Stream.generate(FreePorts::next).limit(count).collect(Collectors.toList());
    }

    /** Starts all agents and waits until each serves linearizable reads and lists all voters by name. */
    public void start() {
        agents.forEach(AgentProcess::start);
        for (int i = 0; i < agents.size(); i++) {
            awaitReady(i);
        }
        for (int i = 0; i < VOTERS; i++) {
            awaitNames(i);
        }
    }

    /** A ready member may not have applied the names of the others yet, and in older releases not even its own. */
    private void awaitNames(int i) {
        Await.until(agents.get(i) + " lists all voters by name", () -> {
            String members = get(i, "/v1/members").body();
            return agents.subList(0, VOTERS).stream().allMatch(voter -> members.contains("\"name\":\"" + voter + '"'));
        });
    }

    /** Agent {@code i}: 0 to 2 are voters, 3 is the client agent. */
    public AgentProcess agent(int i) {
        return agents.get(i);
    }

    public int size() {
        return agents.size();
    }

    public void awaitReady(int i) {
        try {
            Await.until(agents.get(i) + " is ready", () -> {
                if (!agents.get(i).alive()) {
                    throw new IllegalStateException(
                            agents.get(i) + " has exited: " + agents.get(i).log());
                }
                return get(i, "/readyz").statusCode() == 200;
            });
        } catch (RuntimeException late) {
            throw new IllegalStateException(
                    "the log of " + agents.get(i) + ":\n" + agents.get(i).log(), late);
        }
    }

    public HttpResponse<String> get(int i, String path) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create(url(i) + path))
                .timeout(Duration.ofSeconds(5))
                .build();
        return http.send(request, HttpResponse.BodyHandlers.ofString());
    }

    public String url(int i) {
        return "http://127.0.0.1:" + clientPorts.get(i);
    }

    /** A jetcd client that is connected to this agent only. */
    public Client client(int i) {
        return Client.builder()
                .endpoints(url(i))
                .connectTimeout(Duration.ofSeconds(2))
                .retryMaxAttempts(1)
                .build();
    }

    @Override
    public void close() {
        agents.forEach(AgentProcess::close);
    }
}
