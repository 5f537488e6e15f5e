package dev.rollcall.agent.client;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import java.util.concurrent.TimeUnit;
import org.apiguardian.api.API;

/** Queries the datacenter of an agent. The etcd API has no such call, so this uses a route of all releases that needs no user. */
@API(status = API.Status.INTERNAL)
public final class AgentDatacenter {
    private static final int TIMEOUT_MS = 3_000;
    private static final int MAX_BYTES = 256 << 10;

    private AgentDatacenter() {}

    /** Fails for an etcd server. */
    public static Future<String> query(Vertx vertx, Endpoint endpoint, ClientOptions options) {
        HttpClientOptions http = new HttpClientOptions().setConnectTimeout(TIMEOUT_MS);
        options.encrypt(endpoint, http);
        HttpClientAgent client = vertx.createHttpClient(http);
        return client.request(HttpMethod.GET, endpoint.port(), endpoint.host(), "/v1/agent/self")
                .compose(request -> request.send().compose(response -> body(request, response)))
                .timeout(TIMEOUT_MS, TimeUnit.MILLISECONDS)
                .map(body -> body.toJsonObject().getJsonObject("Config").getString("Datacenter", ""))
                .eventually(client::close);
    }

    /** The agent belongs to another site, so its response has a limit. */
    private static Future<Buffer> body(HttpClientRequest request, HttpClientResponse response) {
        Buffer body = Buffer.buffer();
        response.exceptionHandler(cause -> {}).handler(part -> {
            if (body.length() + part.length() <= MAX_BYTES) {
                body.appendBuffer(part);
            } else {
                request.reset();
            }
        });
        return response.end().expecting(ended -> response.statusCode() == 200).map(body);
    }
}
