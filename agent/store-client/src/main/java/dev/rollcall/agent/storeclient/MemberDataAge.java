package dev.rollcall.agent.storeclient;

import dev.rollcall.agent.transport.net.StoreEndpoint;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.SocketAddress;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Queries the age of a member's data. The etcd API has no such call, so this reads the {@code Age} header of a service
 * lookup.
 */
final class MemberDataAge {
    private static final String LOOKUP = "/v1/services";
    private static final int TIMEOUT_MS = 2_000;

    private MemberDataAge() {}

    /**
     * Returns the age in milliseconds, rounded up. Fails for a member without data and for an etcd server.
     *
     * @param address the address of the endpoint that is in use, because its host may have several
     */
    static Future<Long> query(Vertx vertx, StoreEndpoint endpoint, SocketAddress address, ClientOptions options) {
        HttpClientOptions http = new HttpClientOptions().setConnectTimeout(TIMEOUT_MS);
        options.encrypt(endpoint, http);
        HttpClientAgent client = vertx.createHttpClient(http);
        RequestOptions lookup = new RequestOptions()
                .setMethod(HttpMethod.HEAD)
                .setHost(endpoint.host())
                .setPort(endpoint.port())
                .setServer(address)
                .setURI(LOOKUP);
        return client.request(lookup)
                .compose(request -> request.send())
                .timeout(TIMEOUT_MS, TimeUnit.MILLISECONDS)
                .compose(response -> read(endpoint, response))
                .eventually(client::close);
    }

    private static Future<Long> read(StoreEndpoint endpoint, HttpClientResponse response) {
        @Nullable String age = response.getHeader("Age");
        if (response.statusCode() == 200 && age != null && age.matches("\\d{1,12}")) {
            return Future.succeededFuture(TimeUnit.SECONDS.toMillis(Long.parseLong(age) + 1));
        }
        return Future.failedFuture("member " + endpoint + " does not report the age of its data");
    }
}
