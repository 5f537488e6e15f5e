package dev.rollcall.agent.server.identity;

import dev.rollcall.agent.server.config.KubernetesConfig;
import dev.rollcall.agent.store.etcd.auth.AccountTokens;
import dev.rollcall.agent.storeclient.identity.InvitationLine;
import dev.rollcall.agent.transport.tls.TlsCredentials;
import dev.rollcall.agent.transport.tls.TlsSettings;
import dev.rollcall.registry.model.JsonInput;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import dev.rollcall.storage.api.InvitationText;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The requests to the API server that joining by ServiceAccount needs. Each has a connection of its own. */
record KubernetesApi(Vertx vertx, KubernetesConfig config) {
    private static final String KEY = "invitation";
    private static final int TIMEOUT_MS = 5_000;

    /** Returns what the voters have published; null if no cluster has been founded. */
    Future<@Nullable InvitationText> invitation() {
        return send(HttpMethod.GET, configMap(), "").map(body -> {
            String line = new JsonReader(JsonInput.object("the ConfigMap", body))
                    .child("data")
                    .text(KEY);
            return line.isEmpty() ? null : InvitationLine.parse(line);
        });
    }

    /** Publishes an invitation that has no secret, unless the ConfigMap has it. */
    Future<?> publish(InvitationText own) {
        String patch = JsonObject.of("data", JsonObject.of(KEY, InvitationLine.encode(own)))
                .encode();
        return invitation()
                .otherwiseEmpty()
                .compose(found ->
                        own.equals(found) ? Future.succeededFuture() : send(HttpMethod.PATCH, configMap(), patch));
    }

    Future<AccountTokens> signingKeys() {
        return send(HttpMethod.GET, "/openid/v1/jwks", "").map(AccountTokens::of);
    }

    private String configMap() {
        return "/api/v1/namespaces/" + config.namespace() + "/configmaps/" + config.name();
    }

    private Future<String> send(HttpMethod method, String path, String body) {
        RequestOptions request = new RequestOptions()
                .setMethod(method)
                .setHost(config.api().host())
                .setPort(config.api().port())
                .setURI(path)
                .setTimeout(TIMEOUT_MS)
                .putHeader("Content-Type", "application/merge-patch+json");
        return vertx.executeBlocking(() -> options(request), false)
                .compose(options -> {
                    HttpClientAgent client = vertx.createHttpClient(options);
                    return client.request(request)
                            .compose(sent -> (body.isEmpty() ? sent.send() : sent.send(body))
                                    .compose(response -> response.body()
                                            .compose(content -> response.statusCode() == 200
                                                    ? Future.succeededFuture(content.toString())
                                                    : Future.<String>failedFuture("status " + response.statusCode()))))
                            .timeout(2L * TIMEOUT_MS, TimeUnit.MILLISECONDS)
                            .eventually(client::close);
                })
                .recover(cause -> Future.failedFuture(new EtcdException(
                        GrpcStatus.UNAVAILABLE,
                        "rollcall: " + method + " " + path + " at the API server has failed: " + cause.getMessage())));
    }

    /** Reads the files, and adds the token to the request. */
    private HttpClientOptions options(RequestOptions request) throws IOException {
        request.putHeader("Authorization", "Bearer " + config.token("api-token"));
        var files = new TlsSettings.Files(
                null, null, config.credentials().resolve("ca.crt").toString(), null);
        HttpClientOptions http = new HttpClientOptions().setSsl(true).setConnectTimeout(TIMEOUT_MS);
        TlsCredentials.of(
                        "API server",
                        new TlsSettings(files, TlsSettings.Verification.OF_SERVERS, TlsSettings.Protocols.DEFAULT))
                .applyTo(http);
        return http;
    }
}
