package dev.rollcall.agent.testing.it;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.channel.GrpcChannel;
import dev.rollcall.agent.transport.channel.GrpcClient;
import dev.rollcall.agent.transport.channel.ResponseListener;
import dev.rollcall.agent.transport.net.HostAddress;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.agent.transport.tls.TlsCredentials;
import dev.rollcall.agent.transport.tls.TlsSettings;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.model.HostPort;
import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http2.Http2Headers;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import javax.net.SocketFactory;
import org.jspecify.annotations.Nullable;

/** Sends HTTP requests and runs commands with the credentials of a user. */
public final class Callers {
    /** An address of this host that agents take for another one. */
    public static final String REMOTE = HostAddress.primary().orElseThrow();

    private final @Nullable Path certificates;
    private final TlsSettings.Verification verification;
    private final Map<String, HttpClient> clients = new HashMap<>();

    /** @param certificates directory of {@code certs init}; null without TLS */
    public Callers(@Nullable Path certificates) {
        this(certificates, TlsSettings.Verification.OF_SERVERS);
    }

    public Callers(@Nullable Path certificates, TlsSettings.Verification verification) {
        this.certificates = certificates;
        this.verification = verification;
    }

    /**
     * A caller.
     *
     * @param certificate name of its files; empty for none
     * @param token empty for none
     */
    public record Who(String host, String certificate, String token) {
        public static final Who LOCAL = new Who("127.0.0.1", "agent", "");
        public static final Who ANONYMOUS = new Who(REMOTE, "agent", "");
        public static final Who STRANGER = new Who(REMOTE, "", "");

        public static Who withToken(String token) {
            return new Who(REMOTE, "agent", token);
        }

        public static Who withCertificate(String user) {
            return new Who(REMOTE, "client-" + user, "");
        }
    }

    public String url(String host, int port) {
        return (certificates == null ? "http://" : "https://") + new HostPort(host, port);
    }

    public String listenUrls(int port) {
        return "--listen-client-urls=" + url("127.0.0.1", port) + "," + url(REMOTE, port);
    }

    /** @param request method, path and an optional body, separated by spaces */
    public HttpResponse<String> send(Who who, int port, String request, String... headers) {
        return later(who, port, request, HttpResponse.BodyHandlers.ofString(), headers)
                .join();
    }

    public <T> CompletableFuture<HttpResponse<T>> later(
            Who who, int port, String request, HttpResponse.BodyHandler<T> body, String... headers) {
        String[] parts = request.split(" ", 3);
        String text = parts.length < 3 ? "" : parts[2];
        String json = text.startsWith("{'") ? text.replace('\'', '"') : text;
        HttpRequest.Builder builder = HttpRequest.newBuilder(URI.create(url(who.host(), port) + parts[1]))
                .timeout(Duration.ofSeconds(60))
                .method(parts[0], HttpRequest.BodyPublishers.ofString(json));
        if (!who.token().isEmpty()) {
            builder.header("Authorization", "Bearer " + who.token());
        }
        if (headers.length > 0) {
            builder.headers(headers);
        }
        return clients.computeIfAbsent(who.certificate(), this::client).sendAsync(builder.build(), body);
    }

    /** Returns the factory of connections with the certificate that names no user. */
    public SocketFactory sockets() {
        return certificates == null
                ? SocketFactory.getDefault()
                : clients.computeIfAbsent("agent", this::client).sslContext().getSocketFactory();
    }

    private HttpClient client(String name) {
        HttpClient.Builder client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1);
        TlsCredentials tls = credentials(name);
        return (tls == null ? client : client.sslContext(tls.clientContext())).build();
    }

    private @Nullable TlsCredentials credentials(String name) {
        if (certificates == null) {
            return null;
        }
        TlsSettings.KeyFiles own = name.isEmpty()
                ? null
                : new TlsSettings.KeyFiles(certificates + "/" + name + ".crt", certificates + "/" + name + ".key");
        TlsSettings.Files files = new TlsSettings.Files(null, own, certificates + "/ca.crt", null);
        try {
            return TlsCredentials.of(name, new TlsSettings(files, verification, TlsSettings.Protocols.DEFAULT));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * The first message of a gRPC call, or the status that has ended it without one.
     *
     * @param status 0 with a message
     * @param text the message as bytes of ISO 8859-1, or that of the status
     */
    public record GrpcResult(int status, String text) {
        public <T> T as(Parser<T> parser) throws IOException {
            assertEquals(0, status, text);
            return parser.parseFrom(text.getBytes(StandardCharsets.ISO_8859_1));
        }
    }

    public GrpcResult grpc(Who who, int port, EtcdMethod method, Message request) {
        return grpc(who, port, method.path(), request, method != EtcdMethod.WATCH);
    }

    /** @param last whether the request ends the client's stream */
    public GrpcResult grpc(Who who, int port, String path, Message request, boolean last) {
        CompletableFuture<GrpcResult> first = new CompletableFuture<>();
        ResponseListener listener = new ResponseListener() {
            private int status = -1;

            @Override
            public void onHeaders(Http2Headers headers) {
                status = headers.getInt("grpc-status", -1);
            }

            @Override
            public void onMessage(ByteBuf message) {
                first.complete(new GrpcResult(0, message.toString(StandardCharsets.ISO_8859_1)));
            }

            @Override
            public void onClose(@Nullable String error) {
                first.complete(new GrpcResult(status, String.valueOf(error)));
            }
        };
        try (GrpcClient client = new GrpcClient(1, credentials(who.certificate()))) {
            GrpcChannel channel = client.connect(new StoreEndpoint(who.host(), port, certificates != null))
                    .orTimeout(60, TimeUnit.SECONDS)
                    .join();
            channel.eventLoop().execute(() -> {
                if (last) {
                    channel.unary(path, request.toByteArray(), listener);
                } else {
                    channel.open(path, listener).send(request.toByteArray());
                }
            });
            return first.orTimeout(60, TimeUnit.SECONDS).join();
        }
    }

    public void awaitStatus(int status, Who who, int port, String request) {
        Await.until(
                request + " has status " + status,
                () -> later(who, port, request, HttpResponse.BodyHandlers.discarding())
                        .handle((response, failure) -> response != null && response.statusCode() == status)
                        .join());
    }

    /** Runs a command at an agent, with a certificate that names no user. */
    public AgentProcess.Result run(int port, String... words) {
        Map<String, String> environment = new HashMap<>(Map.of("ROLLCALL_ENDPOINTS", url(REMOTE, port)));
        if (certificates != null) {
            environment.putAll(Map.of(
                    "ROLLCALL_CACERT",
                    certificates + "/ca.crt",
                    "ROLLCALL_CERT",
                    certificates + "/agent.crt",
                    "ROLLCALL_KEY",
                    certificates + "/agent.key"));
        }
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream lines = new PrintStream(output, true, StandardCharsets.UTF_8);
        int exit = TestCommands.run(List.of(words), environment, lines, lines);
        return new AgentProcess.Result(exit, output.toString(StandardCharsets.UTF_8));
    }

    /** Runs a command that has to succeed, and returns its output. */
    public String ok(int port, String... words) {
        AgentProcess.Result result = run(port, words);
        assertEquals(0, result.exitCode(), result::output);
        return result.output().strip();
    }

    /** Sends a request of etcd's JSON API that has to succeed. Texts in angle brackets are encoded in Base64. */
    public JsonObject etcd(Who who, int port, String method, String body) {
        HttpResponse<String> response = send(who, port, "POST /v3/" + method + " " + encoded(body));
        assertEquals(200, response.statusCode(), response::body);
        return new JsonObject(response.body());
    }

    public static String encoded(String body) {
        return Pattern.compile("<(.*?)>")
                .matcher(body.replace('\'', '"'))
                .replaceAll(text ->
                        '"' + Base64.getEncoder().encodeToString(text.group(1).getBytes(StandardCharsets.UTF_8)) + '"');
    }

    /** Creates a user, whose password is its name, with a role of that name. */
    public void addUser(Who root, int port, String name, String type, String... prefixes) {
        etcd(root, port, "auth/role/add", "{'name':'" + name + "'}");
        for (String prefix : prefixes) {
            etcd(
                    root,
                    port,
                    "auth/role/grant",
                    "{'name':'" + name + "','perm':{'permType':'" + type + "'," + range(prefix) + "}}");
        }
        etcd(root, port, "auth/user/add", "{'name':'" + name + "','password':'" + name + "'}");
        etcd(root, port, "auth/user/grant", "{'user':'" + name + "','role':'" + name + "'}");
    }

    public static String range(String prefix) {
        int last = prefix.length() - 1;
        return "'key':<" + prefix + ">,'range_end':<" + prefix.substring(0, last) + (char) (prefix.charAt(last) + 1)
                + ">";
    }

    public Who logIn(int port, String user, String password) {
        return Who.withToken(
                etcd(Who.ANONYMOUS, port, "auth/authenticate", "{'name':'" + user + "','password':'" + password + "'}")
                        .getString("token"));
    }

    /** Returns the request that registers an instance with a TTL check. */
    public static String register(String service, String id) {
        return "PUT /v1/agent/service/register "
                + encoded("{'Name':'" + service + "','ID':'" + id
                        + "','Address':'127.0.0.7','Port':80,'Check':{'CheckID':'" + id
                        + "-ttl','TTL':'1h','Status':'passing'}}");
    }
}
