package dev.rollcall.agent.testing.bench.compare;

import dev.rollcall.agent.cli.CommandException;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** A new voter or a new server of r-nacos, with the requests of its own HTTP API. Its instances have no health checks. */
final class RegistryServer implements AutoCloseable {
    static final String NACOS = "r-nacos";
    /** The service of the lookups, and the user who may read it. */
    private static final String SERVICE = "web";

    private static final String HOST = "127.0.0.1";
    private static final String FORM = "application/x-www-form-urlencoded";
    private static final Poll START = new Poll(60, 100);

    private final Product product;
    private final Path directory;
    private final Processes processes;
    private final HttpApi api;
    private final String password = UUID.randomUUID().toString();
    private final boolean withUsers;
    /** Empty without users. */
    private String token = "";

    /** A request with the placeholders {@code <service>}, {@code <id>}, {@code <address>} and {@code <version>}. */
    record Registration(String method, String path, String type, String body) {}

    /** @param withUsers whether lookups will need a token */
    RegistryServer(Product product, Path parent, boolean withUsers) throws IOException {
        this.product = product;
        this.withUsers = withUsers;
        this.directory = Directories.create(parent, "server-");
        this.processes = new Processes(directory);
        this.api = new HttpApi(HOST, port());
    }

    /** Starts the server, and registers this many instances of the service that {@link #lookupUrl} names. */
    void start(int instances) throws IOException, InterruptedException {
        processes.start(product.name(), product.isRollcall() ? rollcall() : nacos());
        processes.await(product.name(), START, "ready", this::acceptsRegistration);
        for (int i = 0; i < instances; i++) {
            register(SERVICE, i);
        }
        if (withUsers && product.isRollcall()) {
            command("auth", "grant-service", SERVICE);
            command("auth", "init");
            token = command("token", "create", SERVICE);
            processes.await(
                    product.name(),
                    START,
                    "closed",
                    () -> api.tryGet(lookupPath()).isEmpty());
        }
        if (withUsers && api.tryGet(lookupPath()).isPresent()) {
            throw new CommandException(product + " answers a lookup without a token");
        }
        processes.await(product.name(), START, "listing " + instances + " instances", () -> listed() == instances);
    }

    private List<String> rollcall() {
        List<String> flags = new ArrayList<>(
                List.of("--data-dir=" + directory.resolve("data"), "--listen-client-urls=" + Ports.url(port())));
        if (withUsers) {
            flags.addAll(List.of("--require-read-permission", "--anonymous-hosts=none"));
        }
        return product.command(flags);
    }

    /** No line is logged for a request, and instances stay healthy without heartbeats and probes. */
    private List<String> nacos() {
        return List.of(
                "env",
                "--chdir=" + directory,
                "RUST_LOG=warn",
                "RNACOS_DATA_DIR=" + directory.resolve("data").toAbsolutePath(),
                "RNACOS_SDK_HOST=" + HOST,
                "RNACOS_HTTP_PORT=" + port(),
                "RNACOS_ENABLE_OPEN_API_AUTH=" + withUsers,
                "RNACOS_INIT_ADMIN_USERNAME=" + SERVICE,
                "RNACOS_INIT_ADMIN_PASSWORD=" + password,
                "RNACOS_NAMING_HEALTH_TIMEOUT_SECOND=3600",
                "RNACOS_NAMING_INSTANCE_TIMEOUT_SECOND=7200",
                "RNACOS_NAMING_PERPETUAL_INSTANCE_PROBE_INTERVAL_SECOND=3600",
                product.command().get(0));
    }

    private boolean acceptsRegistration() {
        try {
            if (withUsers && !product.isRollcall()) {
                String login = "username=" + SERVICE + "&password=" + password;
                token = new JsonObject(api.send("POST", "/nacos/v1/auth/login", FORM, login)).getString("accessToken");
            }
            register("start", 0);
            return true;
        } catch (IOException notYet) {
            return false;
        }
    }

    private String command(String... words) {
        List<String> line = new ArrayList<>(List.of(words));
        line.addAll(List.of("--directory=" + directory.resolve("passwords"), "--endpoints=" + HOST + ":" + port()));
        return Product.output(line);
    }

    /** The instance is persistent at r-nacos. */
    Registration registration() {
        return product.isRollcall()
                ? new Registration(
                        "PUT",
                        "/v1/services/<service>/instances/i<id>",
                        "application/json",
                        "{\"address\":\"<address>\",\"port\":80,\"checks\":[],\"meta\":{\"v\":\"<version>\"}}")
                : new Registration(
                        "POST",
                        "/nacos/v1/ns/instance",
                        FORM,
                        "serviceName=<service>&ip=<address>&port=80&ephemeral=false&metadata=%7B%22v%22%3A%22<version>%22%7D");
    }

    private void register(String service, int id) throws IOException {
        Registration request = registration();
        api.send(
                request.method(),
                withToken(fill(request.path(), service, id)),
                request.type(),
                fill(request.body(), service, id));
    }

    private static String fill(String text, String service, int id) {
        return text.replace("<service>", service)
                .replace("<id>", Integer.toString(id))
                .replace("<address>", "127.1." + id / 250 + "." + (id % 250 + 1))
                .replace("<version>", "0");
    }

    private String withToken(String path) {
        String parameter = product.isRollcall() ? "token=" : "accessToken=";
        return token.isEmpty() ? path : path + (path.contains("?") ? "&" : "?") + parameter + token;
    }

    private long listed() {
        return api.tryGet(withToken(lookupPath()))
                .map(list -> list.split("\"port\"", -1).length - 1)
                .orElse(-1);
    }

    private String lookupPath() {
        return (product.isRollcall() ? "/v1/services/" : "/nacos/v1/ns/instance/list?healthyOnly=true&serviceName=")
                + SERVICE;
    }

    String url() {
        return Ports.url(port());
    }

    /** Returns the URL of the healthy instances. */
    String lookupUrl() {
        return url() + lookupPath();
    }

    /** Returns the headers that a lookup needs. */
    List<String> headers() {
        return token.isEmpty() ? List.of() : List.of("Authorization: Bearer " + token);
    }

    long pid() {
        return processes.get(product.name()).pid();
    }

    private int port() {
        return product.isRollcall() ? 2379 : 8848;
    }

    @Override
    public void close() {
        processes.close();
        Directories.delete(directory);
    }
}
