package dev.rollcall.agent.testing.it.discovery;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.SharedVoter;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpVersion;
import java.util.List;
import org.junit.jupiter.api.Test;

class HeadRequestsIT {
    private static final List<String> PATHS = List.of(
            "/metrics",
            "/readyz",
            "/version",
            "/nope",
            "/ui/",
            "/resolve?name=web",
            "/dns-query?dns=AAABAAABAAAAAAAAA3dlYgdzZXJ2aWNlCHJvbGxjYWxsAAABAAE",
            "/v1/agent",
            "/v1/agent/self",
            "/v1/agent/service/nope",
            "/v1/catalog/node/nope",
            "/v1/catalog/services",
            "/v1/history",
            "/v1/kv/a",
            "/v1/members",
            "/v1/openapi.json",
            "/v1/services/my_app",
            "/v3/kv/range");

    @Test
    void responsesOverHttp2HaveSameStatusAndNoBody() {
        Vertx vertx = Vertx.vertx();
        try {
            AgentMonitor monitor = new AgentMonitor(SharedVoter.port());

            Await.until("the table is loaded", () -> monitor.get("/v1/services").statusCode() == 200);
            HttpClient http1 = vertx.createHttpClient();
            HttpClient http2 = vertx.createHttpClient(new HttpClientOptions()
                    .setProtocolVersion(HttpVersion.HTTP_2)
                    .setHttp2ClearTextUpgrade(false));
            for (String path : PATHS) {
                assertEquals(head(http1, SharedVoter.port(), path), head(http2, SharedVoter.port(), path), path);
            }
        } finally {
            Await.value(vertx.close());
        }
    }

    private static String head(HttpClient http, int port, String path) {
        return Await.value(http.request(HttpMethod.HEAD, port, "127.0.0.1", path)
                .compose(request -> request.send()
                        .compose(response ->
                                response.body().map(body -> response.statusCode() + ", " + body.length() + " bytes"))));
    }
}
