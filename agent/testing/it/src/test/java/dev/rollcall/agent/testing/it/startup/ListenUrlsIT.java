package dev.rollcall.agent.testing.it.startup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.LiveCluster;
import dev.rollcall.agent.testing.it.TestCluster;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code --listen-client-http-urls} and {@code --listen-metrics-urls}. */
class ListenUrlsIT {
    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    @Test
    void separatesPortsByPurpose() throws Exception {
        List<Integer> ports = TestCluster.ports(2);
        String web = "http://127.0.0.1:" + ports.get(0);
        String metrics = "http://127.0.0.1:" + ports.get(1);
        List<String> flags = List.of("--listen-client-http-urls=" + web, "--listen-metrics-urls=" + metrics);
        try (LiveCluster cluster = new LiveCluster(directory, flags).start("n1")) {
            for (String at : List.of(web, metrics)) {
                assertEquals(200, status(at + "/health"));
                assertEquals(200, status(at + "/livez"));
                assertEquals(200, status(at + "/readyz"));
                assertTrue(get(at + "/metrics").body().contains("etcd_server_has_leader 1"));
            }
            assertEquals(200, status(web + "/v1/members"));
            assertEquals(404, status(metrics + "/v1/members"));
            assertEquals(404, status(metrics + "/livez/../v1/members"));
            assertEquals(421, status(cluster.node("n1").client + "/health"));
        }
    }

    private int status(String url) throws Exception {
        return get(url).statusCode();
    }

    private HttpResponse<String> get(String url) throws Exception {
        return http.send(HttpRequest.newBuilder(URI.create(url)).build(), HttpResponse.BodyHandlers.ofString());
    }
}
