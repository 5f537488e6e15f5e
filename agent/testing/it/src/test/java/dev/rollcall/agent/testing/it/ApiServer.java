package dev.rollcall.agent.testing.it;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.client.fixture.Await;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** A running kube-apiserver without nodes. It listens on the loopback address, and knows no other. */
public final class ApiServer implements AutoCloseable {
    private static final long START_S = 240;
    static final String TOKEN = "test-token";
    private static final List<String> OWN_OBJECTS =
            List.of("kube-system", "kube-public", "kube-node-lease", "default/services/kubernetes");

    private final Path directory;
    private final int port;
    private final Process process;
    private final HttpClient http;

    /** Starts it, and waits until it is ready. */
    public ApiServer(Path directory, int storePort) throws Exception {
        this(directory, storePort, TestCluster.ports(1).get(0), List.of());
    }

    ApiServer(Path directory, int storePort, int port, List<String> flags) throws Exception {
        this.directory = directory;
        this.port = port;
        Path key = directory.resolve("accounts.key");
        if (!Files.exists(key)) {
            KeyPairGenerator keys = KeyPairGenerator.getInstance("RSA");
            keys.initialize(2048);
            String encoded = Base64.getMimeEncoder()
                    .encodeToString(keys.generateKeyPair().getPrivate().getEncoded());
            Files.writeString(key, "-----BEGIN PRIVATE KEY-----\n" + encoded + "\n-----END PRIVATE KEY-----\n");
        }
        Path tokens = Files.writeString(directory.resolve("tokens.csv"), TOKEN + ",admin,1,system:masters\n");
        ProcessBuilder builder = new ProcessBuilder(
                "kube-apiserver",
                "--etcd-servers=http://127.0.0.1:" + storePort,
                "--etcd-compaction-interval=20s",
                "--bind-address=127.0.0.1",
                "--advertise-address=127.0.0.1",
                "--external-hostname=127.0.0.1",
                "--secure-port=" + port,
                "--endpoint-reconciler-type=none",
                "--service-cluster-ip-range=10.96.0.0/16",
                "--cert-dir=" + directory.resolve("certificates"),
                "--token-auth-file=" + tokens,
                "--authorization-mode=RBAC",
                "--service-account-issuer=https://127.0.0.1",
                "--service-account-key-file=" + key,
                "--service-account-signing-key-file=" + key);
        builder.command().addAll(flags);
        builder.environment().clear(); // no proxy
        process = builder.redirectErrorStream(true)
                .redirectOutput(directory.resolve("apiserver.log").toFile())
                .start();
        try {
            Await.until(
                    "the API server listens", START_S, () -> !process.isAlive() || log().contains("Serving securely"));
            assertEquals(true, process.isAlive(), log());
            http = HttpClient.newBuilder()
                    .version(HttpClient.Version.HTTP_1_1)
                    .sslContext(trust())
                    .build();
            awaitReady();
        } catch (Exception | AssertionError e) {
            process.destroyForcibly();
            throw e;
        }
    }

    private SSLContext trust() throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        try (InputStream in = Files.newInputStream(directory.resolve("certificates/apiserver.crt"))) {
            for (Certificate certificate :
                    CertificateFactory.getInstance("X.509").generateCertificates(in)) {
                store.setCertificateEntry("certificate" + store.size(), certificate);
            }
        }
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(store);
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(null, trust.getTrustManagers(), null);
        return tls;
    }

    /** Waits until it reaches its store and has created its own objects, which {@code /readyz} does not wait for. */
    public void awaitReady() {
        Await.until("the API server is ready", START_S, () -> status("/readyz") == 200);
        for (String name : OWN_OBJECTS) {
            Await.until(name + " exists", START_S, () -> status("/api/v1/namespaces/" + name) == 200);
        }
    }

    /** The options with which Helm uses this server. */
    public List<String> helmOptions() {
        return List.of(
                "--kubeconfig=/dev/null",
                "--kube-apiserver=https://127.0.0.1:" + port,
                "--kube-token=" + TOKEN,
                "--kube-ca-file=" + directory.resolve("certificates/apiserver.crt"));
    }

    private HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(URI.create("https://127.0.0.1:" + port + path))
                .header("Authorization", "Bearer " + TOKEN)
                .timeout(Duration.ofSeconds(90));
    }

    public int status(String path) throws IOException, InterruptedException {
        return http.send(request(path).build(), HttpResponse.BodyHandlers.discarding())
                .statusCode();
    }

    public JsonObject get(String path) throws IOException, InterruptedException {
        return send(200, request(path));
    }

    /** Lists objects without their content. */
    public JsonObject listMetadata(String path) throws IOException, InterruptedException {
        return send(
                200,
                request(path).header("Accept", "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1"));
    }

    public JsonObject create(String path, JsonObject object) throws IOException, InterruptedException {
        return send(
                201,
                request(path)
                        .header("Content-Type", "application/json")
                        .POST(HttpRequest.BodyPublishers.ofString(object.encode())));
    }

    HttpResponse<String> send(String token, String method, String path, String type, String body)
            throws IOException, InterruptedException {
        HttpRequest.Builder request = request(path)
                .setHeader("Authorization", "Bearer " + token)
                .header("Content-Type", type)
                .method(method, HttpRequest.BodyPublishers.ofString(body));
        return http.send(request.build(), HttpResponse.BodyHandlers.ofString());
    }

    private JsonObject send(int status, HttpRequest.Builder request) throws IOException, InterruptedException {
        HttpResponse<String> response = http.send(request.build(), HttpResponse.BodyHandlers.ofString());
        assertEquals(status, response.statusCode(), response::body);
        return new JsonObject(response.body());
    }

    /** Opens a watch for later changes. It ends after ten minutes, so that a missing event fails the test. */
    public Stream<JsonObject> watch(String path) throws IOException, InterruptedException {
        String version = listMetadata(path).getJsonObject("metadata").getString("resourceVersion");
        HttpResponse<Stream<String>> response = http.send(
                request(path + "?watch=true&timeoutSeconds=600&resourceVersion=" + version)
                        .build(),
                HttpResponse.BodyHandlers.ofLines());
        assertEquals(200, response.statusCode());
        return response.body().map(JsonObject::new);
    }

    public String log() throws IOException {
        return Files.readString(directory.resolve("apiserver.log"));
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
