package dev.rollcall.agent.testing.it;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.agent.storeclient.Program;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A Kubernetes cluster without nodes, on the loopback address: an API server with RBAC, a voter as its store, and on request a
 * controller manager. Requests are those of the administrator unless they take a token.
 */
public final class ControlPlane implements AutoCloseable {
    /** The chart of this checkout. */
    public static final Path CHART =
            Path.of("../../../deploy/helm/rollcall").toAbsolutePath().normalize();

    public static final String ADMIN_TOKEN = ApiServer.TOKEN;

    private final Path directory;
    private final List<String> flags;
    private final int port = TestCluster.ports(1).get(0);
    private final AgentProcess store;
    private @Nullable ApiServer api;
    private @Nullable Process controllers;

    /**
     * Starts the API server and waits until it accepts pods in the namespace {@code default}. Skips the test if it is not installed.
     *
     * @param flags more flags of the API server
     */
    public ControlPlane(Path parent, String... flags) throws Exception {
        Program.assume("kube-apiserver");
        this.directory = Files.createTempDirectory(parent, "kubernetes");
        this.flags = List.of(flags);
        store = AgentProcess.singleVoter("store", directory);
        try {
            store.start();
            new AgentMonitor(store.clientPort()).awaitReady();
            startApiServer();
            createAccount("default", "default");
        } catch (Exception | AssertionError e) {
            close();
            throw e;
        }
    }

    /** Starts the stopped API server with the same port, certificate and objects. The flags apply to this start only. */
    public void startApiServer(String... more) throws Exception {
        List<String> all = new ArrayList<>(flags);
        all.addAll(List.of(more));
        api = new ApiServer(directory, store.clientPort(), port, all);
    }

    /** Returns the store of the API server, whose requests wait while that is paused. */
    public AgentProcess store() {
        return store;
    }

    /** Kills the API server. */
    public void stopApiServer() {
        if (api != null) {
            api.close();
            api = null;
        }
    }

    /** Starts a controller manager with controllers such as {@code endpointslice} and {@code garbagecollector}. It does not wait. */
    public void startControllers(String... names) throws IOException {
        Program.assume("kube-controller-manager");
        ProcessBuilder builder = new ProcessBuilder(
                "kube-controller-manager",
                "--kubeconfig=" + kubeconfig(ADMIN_TOKEN),
                "--controllers=" + String.join(",", names),
                "--secure-port=0",
                "--leader-elect=false",
                "--flex-volume-plugin-dir=" + directory.resolve("plugins"));
        builder.environment().clear(); // no proxy
        controllers = builder.redirectErrorStream(true)
                .redirectOutput(directory.resolve("controllers.log").toFile())
                .start();
    }

    /** The running API server, for its watches and its log. */
    public ApiServer api() {
        return Objects.requireNonNull(api, "the API server is stopped");
    }

    public int port() {
        return port;
    }

    public String url() {
        return "https://127.0.0.1:" + port;
    }

    /** The certificates that a client of the API server trusts. */
    public Path caFile() {
        return directory.resolve("certificates/apiserver.crt");
    }

    /** Sends a request and accepts any status. The body of a PATCH is a JSON merge patch. */
    public HttpResponse<String> send(String token, String method, String path, @Nullable JsonObject body)
            throws IOException, InterruptedException {
        String type = method.equals("PATCH") ? "application/merge-patch+json" : "application/json";
        return api().send(token, method, path, type, body == null ? "" : body.encode());
    }

    /** Sends a request that must succeed. */
    public JsonObject call(String method, String path, @Nullable JsonObject body)
            throws IOException, InterruptedException {
        HttpResponse<String> response = send(ADMIN_TOKEN, method, path, body);
        assertEquals(2, response.statusCode() / 100, response::body);
        return new JsonObject(response.body());
    }

    public JsonObject get(String path) throws IOException, InterruptedException {
        return call("GET", path, null);
    }

    public JsonObject create(String path, JsonObject object) throws IOException, InterruptedException {
        return call("POST", path, object);
    }

    public JsonObject patch(String path, JsonObject changes) throws IOException, InterruptedException {
        return call("PATCH", path, changes);
    }

    public JsonObject delete(String path) throws IOException, InterruptedException {
        return call("DELETE", path, null);
    }

    /** Creates a namespace with the service account that its pods need. */
    public void createNamespace(String name) throws IOException, InterruptedException {
        create("/api/v1/namespaces", named(name));
        createAccount(name, "default");
    }

    public void createAccount(String namespace, String name) throws IOException, InterruptedException {
        create("/api/v1/namespaces/" + namespace + "/serviceaccounts", named(name));
    }

    private static JsonObject named(String name) {
        return JsonObject.of("metadata", JsonObject.of("name", name));
    }

    /** A new token of a service account. It is valid for an hour, or until the account is deleted. */
    public String token(String namespace, String account) throws IOException, InterruptedException {
        return create("/api/v1/namespaces/" + namespace + "/serviceaccounts/" + account + "/token", JsonObject.of())
                .getJsonObject("status")
                .getString("token");
    }

    /** Writes a new kubeconfig file with a token. */
    public Path kubeconfig(String token) throws IOException {
        return kubeconfig(url(), JsonObject.of("token", token));
    }

    /** Writes a new kubeconfig file, for example with the URL of a proxy, or with a {@code tokenFile} for its user. */
    public Path kubeconfig(String server, JsonObject user) throws IOException {
        JsonObject config = JsonObject.of("apiVersion", "v1", "kind", "Config", "current-context", "test")
                .put(
                        "clusters",
                        entry("cluster", JsonObject.of("server", server, "certificate-authority", "" + caFile())))
                .put("users", entry("user", user))
                .put("contexts", entry("context", JsonObject.of("cluster", "test", "user", "test")));
        return Files.writeString(Files.createTempFile(directory, "kubeconfig", ""), config.encodePrettily());
    }

    private static JsonArray entry(String kind, JsonObject content) {
        return JsonArray.of(JsonObject.of("name", "test", kind, content));
    }

    /** Installs or upgrades a release of {@link #CHART}, and returns Helm's output. */
    public String install(String release, JsonObject values, String... options) throws Exception {
        return install(release, CHART, values, options);
    }

    /** The same for any chart. Hooks are left out, because Helm would wait for a Job that no node runs. */
    public String install(String release, Path chart, JsonObject values, String... options) throws Exception {
        Path file = Files.writeString(Files.createTempFile(directory, "values", ".json"), values.encode());
        List<String> words =
                new ArrayList<>(List.of("upgrade", "--install", "--no-hooks", release, "" + chart, "--values=" + file));
        words.addAll(List.of(options));
        return helm(words.toArray(String[]::new));
    }

    /** Runs Helm, by default in the namespace {@code default}, and returns its output. */
    public String helm(String... words) throws Exception {
        return helm(0, words);
    }

    public String helm(int exitCode, String... words) throws Exception {
        Program.assume("helm");
        List<String> line = new ArrayList<>(List.of(
                "env", "-i", "PATH=" + System.getenv("PATH"), "HOME=" + directory, "helm", "--namespace=default"));
        line.addAll(api().helmOptions());
        line.addAll(List.of(words));
        return Program.run(exitCode, line);
    }

    @Override
    public void close() {
        if (controllers != null) {
            controllers.destroyForcibly().onExit().join();
        }
        stopApiServer();
        store.close();
    }
}
