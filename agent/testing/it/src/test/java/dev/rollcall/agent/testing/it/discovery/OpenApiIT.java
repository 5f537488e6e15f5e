package dev.rollcall.agent.testing.it.discovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.Callers.Who;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.agent.testing.it.discovery.ApiDescription.Operation;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.platform.process.Version;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ProxySelector;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Compares {@code /v1/openapi.json} with the routes and responses of real agents, and with {@code docs/reference/http-api.md}. */
@SuppressWarnings("NullAway.Init")
class OpenApiIT {
    /** The routes of the web page, of etcd and of Consul. */
    private static final Pattern OTHER_APIS =
            Pattern.compile("\\S+ (/|/(ui|eureka)/\\*|/v3(beta)?/\\*)|PUT /v1/agent/reload"
                    + "|\\S+ /v1/(catalog|health|kv|session|status|agent/(check|health|service|join|force-leave))/.*"
                    + "|\\S+ /v1/(txn|agent/(checks|host|maintenance|members|metrics|monitor|self|services))");
    /** Each includes the earlier ones. */
    private static final List<String> PERMISSIONS =
            List.of("none", "list", "read", "write", "settings", "agent", "root");

    private static final String DNS_QUERY = "AAABAAABAAAAAAAAA3dlYgdzZXJ2aWNlCHJvbGxjYWxsAAABAAE";
    private static final String INSTANCE = "/v1/services/web/instances/ext";

    /** Requests that succeed, in this order. Each GET is also sent as HEAD, if the document has that. */
    private static final String REQUESTS = """
            POST /v1/external {'service':'web','id':'ext','address':'127.0.0.1','port':PORT,'zone':'a','tags':['t'],\
            'meta':{'k':'v'},'weight':5,'checks':[{'target':'tcp://127.0.0.1:PORT','interval':'1s','timeout':'1s'}]}
            PUT /v1/services/web/instances/Own_1?scope=agent {'port':80,'tags':['blue'],'checks':[{'id':'c','ttl':'1h'}]}
            PUT /v1/services/web/instances/Own_1/checks/c
            PUT /v1/services/web/instances/Own_1/checks/c {'status':'warning','output':'slow'}
            GET /v1/external?service=web
            GET /v1/settings/external
            POST /v1/settings/external {'instances':[{'service':'web','address':'127.0.0.1','port':80}]}
            POST /v1/settings {'changes':[{'kind':'protect','name':'web','to':{'below':5},'owner':'o'}],'reason':'r','dryRun':true}
            GET /v1/caller?service=web
            GET /v1/services?rules=true
            POST /v1/services/web/instances/ext/override?wait=true {'drain':true,'weight':7,'tags':['u'],'reason':'r','for':'1h'}
            POST /v1/services/web/instances/ext/override {'drain':false,'weight':null}
            GET /v1/services/web/instances/ext/checks
            PUT /v1/services/web/split {'split':{'blue':10,'green':0},'force':true}
            PUT /v1/services/web/protect {'below':50}
            GET /v1/services/web/protect
            GET /v1/services/web/keys
            GET /v1/services/web/split
            GET /v1/forecast?lost=a
            PUT /v1/services/web/failover {'to':['west'],'below':2,'returnAfterSeconds':5,'tags':['blue'],'force':true}
            GET /v1/services/web/failover
            PUT /v1/failover {'to':['west'],'force':true}
            GET /v1/failover
            GET /v1/sites
            DELETE /v1/failover
            GET /v1/services/web?site=all
            GET /v1/services/web?tag=blue&zone=a&meta=k&port=grpc
            GET /v1/services
            GET /v1/services/web
            GET /v1/services/web?all=true
            GET /v1/instances?search=web
            GET /v1/instances/search?address=127.0.0.1
            GET /v1/prometheus/targets
            GET /resolve?name=web&type=SRV
            GET /resolve?name=unknown
            GET /dns-query?dns=DNS_QUERY
            POST /dns-query DNS_MESSAGE
            DELETE /v1/services/web/instances/ext/override?reason=done
            DELETE /v1/services/web/split
            DELETE /v1/services/web/protect
            DELETE /v1/services/web/failover
            DELETE /v1/services/web/instances/Own_1
            DELETE /v1/external/web/ext
            POST /v1/agent/drain?wait=true {'service':'web'}
            GET /v1/agent
            POST /v1/agent/drain
            POST /v1/agent/drain {'undo':true}
            POST /v1/agent/drain {'untilRestart':true}
            POST /v1/agent/drain {'undo':true}
            POST /v1/agent/handover {'for':'5s'}
            POST /v1/agent/handover {'undo':true}
            POST /v1/agent/reload
            POST /v1/services/web/confirm
            GET /v1/history?limit=1&since=1h&until=0s&before=1000000
            GET /v1/services/web/history?instance=ext
            GET /v1/services/web/consumers
            GET /v1/agents
            GET /v1/members
            GET /health?serializable=true&exclude=NOSPACE
            GET /livez?verbose
            GET /readyz?exclude=non_learner
            GET /readyz/linearizable_read
            GET /version
            GET /metrics
            GET /v1/openapi.json
            GET /v1/traefik/middlewares
            GET /debug/config
            GET /debug/log
            GET /debug/routes
            GET /debug/threads
            """;

    private final Callers callers = new Callers(null);
    private final List<Integer> ports = TestCluster.ports(4);
    private final int voter = ports.get(0);
    private final int client = ports.get(1);
    private ApiDescription api;
    private int instances;

    @TempDir
    private Path directory;

    @Test
    @Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void agentsBehaveAsDescribed() throws Exception {
        String grpc = "http://127.0.0.1:" + ports.get(2);
        // Without HTTP on the voter's client URL, the client agent has its own code for lists of all services.
        try (AgentProcess n1 = start(
                        "n1",
                        "--initial-cluster=n1=http://127.0.0.1:" + ports.get(3),
                        "--listen-client-urls=" + grpc,
                        callers.listenUrls(voter).replace("client-urls", "client-http-urls"));
                AgentProcess c1 = start(
                        "c1", "--join=" + grpc, callers.listenUrls(client), "--hold-used-only", "--catalog=off")) {
            for (int port : List.of(voter, client)) {
                callers.awaitStatus(200, Who.LOCAL, port, "GET /v1/services/web");
                register(port);
            }
            api = new ApiDescription(send(client, "GET /v1/openapi.json").body());
            assertEquals(Version.ROLLCALL, api.version());
            compareWithRouter();
            compareWithManual();

            for (int port : List.of(voter, client)) {
                requests().forEach(request -> expect(200, Who.ANONYMOUS, port, request));
                checkEventStreams(port);
                checkErrors(port);
            }
            expect(200, Who.LOCAL, voter, "GET /livez/serializable_read");
            expect(200, Who.LOCAL, voter, "GET /v1/services/web?filter=port==80");
            expect(400, Who.LOCAL, voter, "GET /v1/instances?filter=port");
            expect(501, Who.LOCAL, client, "GET /v1/instances?filter=port==80");
            assertEquals(Set.of(), api.unexercised(), "operations and events that this test lacks");

            checkMassLoss();
            checkPermissions();
            assertFalse(n1.log().contains(" ERROR "), n1::log);
            assertFalse(c1.log().contains(" ERROR "), c1::log);
            n1.kill();
            checkOutage();
        }
    }

    private AgentProcess start(String name, String... flags) throws IOException {
        AgentProcess agent = new AgentProcess(
                        name,
                        directory,
                        List.of(
                                "--name=" + name,
                                "--data-dir=" + directory.resolve(name),
                                "--drain-delay=0s",
                                "--require-read-permission",
                                "--agent-user=agent",
                                "--agent-password-file=" + Files.writeString(directory.resolve(name + ".pw"), "agent")))
                .withArguments(flags);
        agent.start();
        return agent;
    }

    private List<String> requests() {
        List<String> requests = new ArrayList<>();
        for (String line : Callers.encoded(REQUESTS).lines().toList()) {
            String request = line.replace("PORT", Integer.toString(voter))
                    .replace("DNS_QUERY", DNS_QUERY)
                    .replace("DNS_MESSAGE", new String(Base64.getDecoder().decode(DNS_QUERY), StandardCharsets.UTF_8));
            requests.add(request);
            if (request.startsWith("GET ") && api.find(request).item().has("head")) {
                requests.add(request.replaceFirst("GET", "HEAD"));
            }
        }
        return requests;
    }

    /** A route for all methods names those that it serves when it refuses another one. */
    private void compareWithRouter() {
        Set<String> mounted = new TreeSet<>();
        for (String route : send(voter, "GET /debug/routes").body().lines().toList()) {
            if (!route.startsWith("* ")) {
                mounted.add(route);
            } else if (!OTHER_APIS.matcher(route).matches()) {
                String path = route.substring(2);
                HttpResponse<String> refusal = send(
                        voter,
                        "PATCH " + path.replace(":check", "serializable_read").replaceAll(":\\w+|\\*", "x"));
                if (!refusal.body().contains("of Consul is not supported")) {
                    for (String method :
                            refusal.headers().firstValue("Allow").orElse("*").split(", ", -1)) {
                        mounted.add(method + " " + path);
                    }
                    assertEquals(405, refusal.statusCode(), route);
                    assertEquals(
                            path.matches("/(health|livez|readyz|version|metrics).*")
                                    ? "text/plain; charset=utf-8"
                                    : "application/problem+json",
                            refusal.headers().firstValue("Content-Type").orElse(""),
                            route);
                }
            }
        }
        assertSameRoutes(
                "the router",
                mounted.stream()
                        .filter(OTHER_APIS.asMatchPredicate().negate())
                        .map(route -> route.replaceAll(":(\\w+)", "{$1}")),
                api.operations().stream().map(Operation::route));
    }

    private void compareWithManual() throws IOException {
        Pattern route = Pattern.compile("`([A-Z]+ /[^`]*)`");
        assertSameRoutes(
                "docs/reference/http-api.md",
                Files.readAllLines(Path.of("../../../docs/reference/http-api.md")).stream()
                        .filter(line -> line.startsWith("| `"))
                        .map(row -> row.split("\\|", -1))
                        .flatMap(cells -> route.matcher(cells[1])
                                .results()
                                .map(found -> found.group(1) + cells[2].stripTrailing())),
                api.operations().stream()
                        .filter(operation -> !operation.method().equals("HEAD"))
                        .map(operation -> operation.route() + " " + operation.permission()));
    }

    private static void assertSameRoutes(String source, Stream<String> found, Stream<String> described) {
        Set<String> actual = found.collect(Collectors.toSet());
        Set<String> expected = described.collect(Collectors.toSet());
        assertEquals(
                List.of(),
                Stream.concat(
                                actual.stream()
                                        .filter(route -> !expected.contains(route))
                                        .map(route -> "openapi.json lacks " + route),
                                expected.stream()
                                        .filter(route -> !actual.contains(route))
                                        .map(route -> source + " lacks " + route))
                        .toList());
    }

    private void checkEventStreams(int port) {
        for (String path : List.of("/v1/services", "/v1/services/web", "/v1/services/web?all=true")) {
            try (Events events = new Events(port, "GET " + path)) {
                events.next();
                register(port);
                events.next();
            }
        }
        new Events(port, "GET /v1/services/web/instances/web-" + instances + "/connection").close();
        expect(400, Who.LOCAL, port, "GET /v1/services?search=web", "Accept", "text/event-stream");
    }

    private void checkErrors(int port) throws Exception {
        String owned = new JsonObject(send(port, "GET /v1/agent").body())
                .getJsonArray("services")
                .getJsonObject(0)
                .getString("id");
        Map<Integer, List<String>> errors = Map.of(
                400,
                List.of(
                        "GET /v1/services/web?all=yes",
                        "GET /v1/instances/search",
                        "GET /v1/forecast",
                        "GET /v1/prometheus/targets?search=" + "x".repeat(201),
                        "GET /v1/history?limit=0",
                        "GET /resolve",
                        "GET /dns-query?dns=x",
                        "POST /dns-query x",
                        "POST /v1/agent/drain []",
                        "PUT /v1/services/web/split {'split':{'a':60,'b':50},'force':true}",
                        "GET /v1/services/web:a?port=b",
                        "POST /v1/agent/reload {'file':'x'}",
                        "POST /v1/agent/handover {'for':'2h'}",
                        "POST /v1/external {'service':'web'}",
                        "POST " + INSTANCE + "/override {}"),
                404,
                List.of(
                        "GET /livez/unknown",
                        "GET /readyz/unknown",
                        "GET " + INSTANCE + "/checks",
                        "GET " + INSTANCE + "/connection",
                        "POST " + INSTANCE + "/override {'drain':true}",
                        "DELETE " + INSTANCE + "/override",
                        "DELETE /v1/external/web/ext",
                        "POST /v1/agent/drain {'service':'unknown'}"),
                409,
                List.of(
                        "POST /v1/external {'service':'web','id':'" + owned + "','address':'127.0.0.1','port':80}",
                        "PUT /v1/services/web/split {'split':{'misspelt':10}}",
                        "POST /v1/settings {'changes':[{'kind':'protect','name':'web','from':{'below':1},'to':{'below':2}}]}",
                        "DELETE /v1/external/web/" + owned),
                413,
                List.of("POST /v1/agent/drain " + "x".repeat(17_000), "POST /dns-query " + "x".repeat(5_000)));
        errors.forEach((status, requests) -> requests.forEach(request -> expect(status, Who.LOCAL, port, request)));
        api.operations().stream()
                .filter(operation -> operation.path().contains("{name}"))
                .forEach(operation ->
                        expect(400, Who.LOCAL, port, operation.route().replaceAll("\\{\\w+}", "_".repeat(513))));
        expect(403, Who.LOCAL, port, "POST /v1/agent/drain", "Origin", "http://example.com");
        expect(415, Who.LOCAL, port, "POST /dns-query x", "Content-Type", "text/plain");

        // With the agent as its proxy, the client sends it another Host header.
        HttpResponse<String> misdirected = HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .proxy(ProxySelector.of(new InetSocketAddress(InetAddress.getLoopbackAddress(), port)))
                .build()
                .send(
                        HttpRequest.newBuilder(URI.create("http://example.com/v1/agent"))
                                .build(),
                        HttpResponse.BodyHandlers.ofString());
        assertEquals(421, misdirected.statusCode());
        api.check("GET /v1/agent", misdirected);
    }

    /** The lost instances have ports that accept connections, so that they remain suspects. */
    private void checkMassLoss() {
        callers.etcd(Who.LOCAL, voter, "lease/grant", "{'ID':7,'TTL':600}");
        for (int port : ports.subList(0, 3)) {
            String record = Callers.encoded("{'service':'lost','id':'i" + port + "','address':'127.0.0.1','port':"
                    + port + ",'status':'passing','agent':{'id':'gone'}}");
            callers.etcd(
                    Who.LOCAL,
                    voter,
                    "kv/put",
                    "{'lease':7,'key':<rollcall/instances/lost/i" + port + ">,'value':'"
                            + Base64.getEncoder().encodeToString(record.getBytes(StandardCharsets.UTF_8)) + "'}");
        }
        awaitText(voter, "GET /v1/services/lost", "i" + ports.get(2));
        callers.etcd(Who.LOCAL, voter, "lease/revoke", "{'ID':7}");
        awaitText(voter, "GET /v1/services/lost", "\"protected\"");
        awaitText(voter, "GET /v1/services", "\"suspects\"");
        expect(200, Who.LOCAL, voter, "POST /v1/services/lost/confirm");
        awaitText(voter, "GET /v1/history", "\"confirmed\"");
    }

    /** Each request is served with the permission that its operation names, and refused with the next lower one. */
    private void checkPermissions() {
        callers.addUser(Who.LOCAL, voter, "list", "READ", "other/");
        callers.addUser(Who.LOCAL, voter, "read", "READ", "rollcall/instances/web/");
        callers.addUser(Who.LOCAL, voter, "write", "READWRITE", "rollcall/instances/web/");
        callers.addUser(Who.LOCAL, voter, "settings", "READ", "rollcall/");
        callers.addUser(Who.LOCAL, voter, "agent", "READWRITE", "rollcall/");
        callers.addUser(Who.LOCAL, voter, "root", "READ");
        callers.etcd(Who.LOCAL, voter, "auth/enable", "{}");
        List<Who> users = PERMISSIONS.stream()
                .map(name -> name.equals("none") ? Who.ANONYMOUS : callers.logIn(voter, name, name))
                .toList();
        for (int port : List.of(voter, client)) {
            callers.awaitStatus(401, Who.ANONYMOUS, port, "GET /v1/services");
            for (String request : requests()) {
                Operation operation = api.find(request);
                int rank = PERMISSIONS.indexOf(operation.permission());
                assertEquals(rank == 0, operation.node().has("security"), request);
                if (rank > 0) {
                    expect(401, Who.ANONYMOUS, port, request);
                }
                if (rank > 1) {
                    expect(403, users.get(rank - 1), port, request);
                }
                if (rank > PERMISSIONS.indexOf("settings")) {
                    expect(403, users.get(PERMISSIONS.indexOf("write")), port, request);
                }
                expect(200, users.get(rank), port, request);
            }
        }
    }

    private void checkOutage() {
        Map<String, CompletableFuture<HttpResponse<String>>> responses = new HashMap<>();
        for (String path : List.of("/health", "/readyz", "/version", "/v1/members", "/v1/history", "/v1/instances")) {
            responses.put(
                    "GET " + path,
                    callers.later(Who.LOCAL, client, "GET " + path, HttpResponse.BodyHandlers.ofString()));
        }
        responses.forEach((request, response) -> {
            assertEquals(
                    503,
                    response.join().statusCode(),
                    request + ": " + response.join().body());
            api.check(request, response.join());
        });
        Await.until("an event is stale", () -> {
            try (Events events = new Events(client, "GET /v1/services/web")) {
                return events.next().containsKey("stale");
            }
        });
    }

    private void register(int port) {
        instances++;
        assertEquals(
                200, send(port, Callers.register("web", "web-" + instances)).statusCode());
    }

    private HttpResponse<String> send(int port, String request) {
        return callers.send(Who.LOCAL, port, request);
    }

    private String expect(int status, Who who, int port, String request, String... headers) {
        String sent = Callers.encoded(request);
        HttpResponse<String> response = callers.send(
                who,
                port,
                sent,
                headers.length == 0 && sent.startsWith("POST /dns-query")
                        ? new String[] {"Content-Type", "application/dns-message"}
                        : headers);
        assertEquals(status, response.statusCode(), () -> sent + ": " + response.body());
        api.check(sent, response);
        return response.body();
    }

    private void awaitText(int port, String request, String text) {
        Await.until(request + " has " + text, () -> send(port, request).body().contains(text));
        assertTrue(expect(200, Who.LOCAL, port, request).contains(text), request);
    }

    /** An event stream whose events are checked as they are read. */
    private final class Events implements AutoCloseable {
        private final String request;
        private final Stream<String> body;
        private final Iterator<String> lines;

        Events(int port, String request) {
            HttpResponse<Stream<String>> response = callers.later(
                            Who.LOCAL,
                            port,
                            request,
                            HttpResponse.BodyHandlers.ofLines(),
                            "Accept",
                            "text/event-stream")
                    .join();
            this.request = request;
            this.body = response.body();
            this.lines = body.iterator();
            api.check(request, response);
        }

        JsonObject next() {
            Map<String, String> fields = new HashMap<>();
            for (String line = lines.next(); !line.isEmpty() || fields.isEmpty(); line = lines.next()) {
                String[] field = line.split(": ?", 2);
                if (!field[0].isEmpty()) {
                    fields.put(field[0], field[1]);
                }
            }
            assertEquals(Set.of("event", "id", "data"), fields.keySet());
            api.checkEvent(request, fields.getOrDefault("event", ""), fields.getOrDefault("data", ""));
            JsonObject data = new JsonObject(fields.getOrDefault("data", ""));
            assertEquals(String.valueOf(data.getLong("index")), fields.get("id"));
            return data;
        }

        @Override
        public void close() {
            body.close();
        }
    }
}
