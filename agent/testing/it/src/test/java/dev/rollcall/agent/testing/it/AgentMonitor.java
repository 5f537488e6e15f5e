package dev.rollcall.agent.testing.it;

import dev.rollcall.client.fixture.Await;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;

/** Reads the health and the metrics of an agent over HTTP. */
public final class AgentMonitor {
    /** Shared, because each client has a thread of its own until it is garbage collected. */
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private final int port;

    public AgentMonitor(int port) {
        this.port = port;
    }

    public int port() {
        return port;
    }

    public HttpResponse<String> get(String path) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                .timeout(Duration.ofSeconds(20))
                .build();
        return HTTP.send(request, HttpResponse.BodyHandlers.ofString());
    }

    public void awaitReady() {
        Await.until("the agent is ready", () -> get("/readyz").statusCode() == 200);
    }

    /** Sum of all series with this name whose labels contain this text. */
    public double metric(String name, String labels) throws IOException, InterruptedException {
        return get("/metrics")
                .body()
                .lines()
                .filter(line -> line.startsWith(name + "{") || line.startsWith(name + " "))
                .filter(line -> line.contains(labels))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
                .reduce((a, b) -> a + b)
                .orElseThrow(() -> new IllegalStateException("no metric " + name + " with " + labels));
    }

    public double metric(String name) throws IOException, InterruptedException {
        return metric(name, "");
    }

    public void awaitZero(String metric) {
        Await.until(metric + " is 0", () -> metric(metric) == 0);
    }

    public long residentMiB() throws IOException, InterruptedException {
        return (long) metric("process_resident_memory_bytes") >> 20;
    }

    public long heapMiB() throws IOException, InterruptedException {
        return (long) metric("jvm_memory_used_bytes", "area=\"heap\"") >> 20;
    }
}
