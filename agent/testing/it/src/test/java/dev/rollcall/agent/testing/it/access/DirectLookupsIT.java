package dev.rollcall.agent.testing.it.access;

import static dev.rollcall.agent.transport.net.Http1Connection.get;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.Callers.Who;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.agent.transport.net.Http1Connection;
import dev.rollcall.client.fixture.Await;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Compares the responses on a lasting connection with those on a new one, whose first request always passes the router. The voter
 * requires read permission, and its client agent does not.
 */
@SuppressWarnings("NullAway.Init")
class DirectLookupsIT {
    private static final String REFUSALS = "rollcall_access_refusals_total";
    private static final String LIST = get("/v1/services/web");
    private static final String HEALTH = get("/v1/health/service/web?passing");

    private static final String APPLICATION = get("/eureka/apps/WEB");

    /** The question is for the SRV records of web.service.rollcall. */
    private static final String DNS = get("/dns-query?dns=AAABAAABAAAAAAAAA3dlYgdzZXJ2aWNlCHJvbGxjYWxsAAAhAAE");

    private static final String RESOLVE = get("/resolve?name=web&type=SRV");

    private static final List<String> DIRECT = List.of(
            LIST,
            HEALTH,
            APPLICATION,
            get("/eureka/apps/web", "Accept: text/plain", "Accept: application/json"),
            get("/v1/services/web?all=true"),
            get("/v1/services/web?tag=none&standby"),
            get("/v1/services/web?_=1"),
            get("/v1/services/web?token=a"),
            get("/v1/services/web:grpc"),
            get("/v1/services/unknown"),
            get("/v1/services/web", "Origin: http://other.example", "Connection: keep-alive"),
            get("/v1/health/service/web?dc=dc1&stale&cached"),
            get("/v1/health/checks/web?pretty"),
            get("/v1/catalog/service/web"));

    private static final List<String> ROUTED = List.of(
            get("/v1/services/web?tga=a"),
            get("/v1/services/web?site=west"),
            get("/v1/services/web?filter=Port==1"),
            get("/eureka/apps/UNKNOWN"),
            get("/eureka/apps/WEB", "Authorization: Basic YTpi"),
            get("/resolve?name=web&type=MX"),
            get("/resolve?name=web&tag=a"),
            get("/dns-query?dns=AA"),
            get("/v1/services/web?all=1"),
            get("/v1/services/web?tag=%"),
            get("/v1/services/web", "Content-Type: application/grpc"),
            get("/v1/services/web", "Content-Length: 2") + "{}",
            get("/v1/health/service/web?index=1&wait=1ms"),
            get("/v1/health/service/web?consistent"),
            get("/v1/health/service/web?ns=other"),
            get("/v1/health/service/web", "X-Consul-Partition: other"),
            get("/v1/health/service/web?dc=west"),
            APPLICATION.replace("localhost", "other.example.com"),
            DNS.replace("localhost", "other.example.com"),
            LIST.replace("localhost", "other.example.com"),
            HEALTH.replace("localhost", "other.example.com"),
            LIST.replace("GET", "HEAD"),
            LIST.replace("GET", "DELETE"));

    /** Paths that are nearly those of a lookup, or of a route that any host name may have. */
    private static final Map<String, Integer> STATUSES = Map.of(
            get("/v1/services/web/"), 200,
            get("/v1/services/web", "Host: localhost"), 400,
            get("/v1/services/%77eb"), 200,
            get("/v1/services/w%zz"), 400,
            get("/v1/services/web/unknown"), 404,
            get("/v1/services/web/split"), 200,
            LIST.replace("GET", "DELETE"), 405,
            get("/health/../v1/services/web").replace("localhost", "other.example.com"), 421,
            get("/version").replace("localhost", "other.example.com"), 200);

    private final List<Integer> ports = TestCluster.ports(3);
    private final int voterPort = ports.get(0);
    private final int clientPort = ports.get(1);
    private final List<AgentProcess> agents = new ArrayList<>();

    @TempDir
    Path directory;

    private Callers callers;

    @AfterEach
    void stop() {
        agents.forEach(AgentProcess::close);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void directRepliesEqualThoseOfTheRouter(boolean tls) throws Exception {
        start(tls);
        register("w1");
        try (Http1Connection lasting = connect(clientPort)) {
            compareAll(lasting);
            // With two instances, the order of the records changes.
            List.of(DNS, RESOLVE).forEach(request -> awaitDirect(clientPort, () -> compare(lasting, request)));
            Await.until(
                    "the voter gives the name",
                    () -> fresh(clientPort, get("/v1/services/webb")).contains("\"nearest\":\"web\""));
            register("w2");
            assertTrue(lasting.exchange(LIST).contains("w2"));
            compareAll(lasting);
            assertNotEquals(timeless(lasting.exchange(RESOLVE)), timeless(lasting.exchange(RESOLVE)));

            String stream = get("/v1/services/web", "Accept: text/event-stream");
            assertTrue(lasting.exchange(stream).contains("text/event-stream"));
        }
        if (!tls) {
            checkEndOfInput();
        }
        checkPermissions();
        checkOutage();
    }

    private void start(boolean tls) {
        Path certificates = directory.resolve("certs");
        callers = new Callers(tls ? certificates : null);
        List<String> common = new ArrayList<>(List.of("--drain-delay=0s", "--catalog=off"));
        if (tls) {
            new Callers(null)
                    .ok(voterPort, "certs", "init", "--hosts=" + Callers.REMOTE, "--directory=" + certificates);
            common.add("--certs-dir=" + certificates);
        }
        String cluster = "--initial-cluster=voter=" + callers.url("127.0.0.1", ports.get(2));
        start("voter", voterPort, common, cluster, "--require-read-permission", "--bcrypt-cost=4");
        start("client", clientPort, common, "--join=" + callers.url("127.0.0.1", voterPort));
        callers.awaitStatus(200, Who.LOCAL, voterPort, "GET /readyz");
        callers.awaitStatus(200, Who.LOCAL, clientPort, "GET /v1/services/web");
    }

    private void start(String name, int port, List<String> common, String... own) {
        AgentProcess agent = new AgentProcess(name, directory, common)
                .withArguments("--name=" + name, "--data-dir=" + directory.resolve(name), callers.listenUrls(port))
                .withArguments(own);
        agents.add(agent);
        agent.start();
    }

    private void register(String id) {
        assertEquals(
                200,
                callers.send(Who.LOCAL, clientPort, Callers.register("web", id)).statusCode());
        Await.until(id + " is listed", () -> fresh(clientPort, LIST).contains(id));
    }

    private void compareAll(Http1Connection lasting) throws IOException {
        for (String request : ROUTED) {
            double before = hits(clientPort);
            compare(lasting, request);
            compare(lasting, request);
            assertEquals(before, hits(clientPort), request);
        }
        for (String request : DIRECT) {
            awaitDirect(clientPort, () -> compare(lasting, request));
        }
        for (Map.Entry<String, Integer> expected : STATUSES.entrySet()) {
            String response = lasting.exchange(expected.getKey());
            assertTrue(response.startsWith("HTTP/1.1 " + expected.getValue()), expected.getKey() + response);
        }
        List<String> pipelined = new ArrayList<>(DIRECT);
        pipelined.add(get("/v1/health/service/web?consistent"));
        pipelined.addAll(DIRECT);
        lasting.send(String.join("", pipelined));
        for (String request : pipelined) {
            assertEquals(timeless(fresh(clientPort, request)), timeless(lasting.read()), request);
        }
    }

    /** The agent often reads the last request and the end of the input at once. */
    private void checkEndOfInput() throws IOException {
        for (int round = 0; round < 50; round++) {
            Socket socket = new Socket(InetAddress.getLoopbackAddress(), clientPort);
            try (Http1Connection connection = new Http1Connection(socket)) {
                connection.exchange(LIST);
                connection.send(LIST);
                socket.shutdownOutput();
                assertTrue(connection.read().contains("w2"));
            }
        }
    }

    private void checkPermissions() throws IOException {
        try (Http1Connection lasting = connect(voterPort)) {
            String proxied = get("/v1/services/web", "X-Forwarded-For: 192.0.2.1");
            for (int round = 0; round < 3; round++) {
                assertTrue(lasting.exchange(proxied).startsWith("HTTP/1.1 200"));
            }
            callers.addUser(Who.LOCAL, voterPort, "reader", "READ", "rollcall/instances/web/");
            String passwords = "--directory=" + directory.resolve("passwords");
            callers.ok(voterPort, "auth", "init", passwords);
            Await.until("a token is needed", () -> lasting.exchange(proxied).startsWith("HTTP/1.1 401"));

            String token = "Authorization: Bearer " + callers.ok(voterPort, "token", "create", "reader", passwords);
            List<String> requests = List.of(
                    get("/v1/services/web", token),
                    get("/v1/health/service/web", token),
                    get("/eureka/apps/WEB", token));
            for (String request : requests) {
                awaitDirect(
                        voterPort, () -> assertTrue(lasting.exchange(request).startsWith("HTTP/1.1 200"), request));
            }
            double refused = metric(voterPort, REFUSALS);
            for (String request : requests) {
                String other = request.replace("web", "db").replace("WEB", "DB");
                assertTrue(lasting.exchange(other).startsWith("HTTP/1.1 403"), other);
                assertTrue(
                        lasting.exchange(request.replace("Bearer ", "Bearer x")).startsWith("HTTP/1.1 401"), request);
            }
            assertEquals(refused + 2 * requests.size(), metric(voterPort, REFUSALS));
            checkAdvice(lasting, passwords);
            String resolve = get("/resolve?name=web&type=SRV", token);
            awaitDirect(voterPort, () -> assertTrue(lasting.exchange(resolve).contains("w1")));

            Who root = Who.withToken(callers.ok(voterPort, "token", "create", "root", passwords));
            callers.etcd(root, voterPort, "auth/user/revoke", "{'name':'reader','role':'reader'}");
            for (String request : requests) {
                Await.until(
                        "the reader is refused", () -> lasting.exchange(request).startsWith("HTTP/1.1 403"));
            }
            assertFalse(lasting.exchange(resolve).contains("w1"));
        }
    }

    /** The nearest name is one that the caller may read. */
    private void checkAdvice(Http1Connection lasting, String passwords) throws IOException {
        Who root = Who.withToken(callers.ok(voterPort, "token", "create", "root", passwords));
        callers.addUser(root, voterPort, "other", "READ", "rollcall/instances/wex/");
        String token = "Authorization: Bearer " + callers.ok(voterPort, "token", "create", "other", passwords);
        Await.until(
                "root gets the name",
                () -> callers.send(root, voterPort, "GET /v1/services/wex")
                        .body()
                        .contains("\"nearest\":\"web\""));
        String response = lasting.exchange(get("/v1/services/wex", token));
        assertTrue(response.contains("not-registered") && !response.contains("web"), response);
    }

    private void checkOutage() throws IOException {
        try (Http1Connection lasting = connect(clientPort)) {
            lasting.exchange(HEALTH);
            agents.get(0).kill();
            Await.until("the list is outdated", () -> lasting.exchange(HEALTH).contains("KnownLeader: false"));
            long first = age(lasting.exchange(LIST));
            Await.until("the age grows", () -> age(lasting.exchange(LIST)) > first);
            for (String request : DIRECT) {
                compare(lasting, request);
                compare(lasting, request);
            }
            long before = age(fresh(clientPort, LIST));
            long direct = age(lasting.exchange(LIST));
            assertTrue(before <= direct && direct <= age(fresh(clientPort, LIST)));
            assertFalse(lasting.exchange(HEALTH).contains("KnownLeader: true"));
        }
    }

    /** The list can change between two requests, for example when the agent begins to doubt its records. */
    private void compare(Http1Connection lasting, String request) throws IOException {
        String before = timeless(fresh(clientPort, request));
        String response = timeless(lasting.exchange(request));
        if (before.equals(timeless(fresh(clientPort, request)))) {
            assertEquals(before, response, request);
        }
    }

    private static String timeless(String response) {
        return response.replaceAll("\r\n(Age|age|X-Consul-LastContact): \\d+", "\r\n$1: ?");
    }

    private static long age(String response) {
        Matcher age = Pattern.compile("\r\nAge: (\\d+)").matcher(response);
        assertTrue(age.find(), response);
        return Long.parseLong(age.group(1));
    }

    private interface Exchange {
        void run() throws IOException;
    }

    /** Repeats a request until it gets a direct reply. Rights that are a second old are asked for by the router. */
    private void awaitDirect(int port, Exchange exchange) {
        double before = hits(port);
        Await.until("a direct reply", () -> {
            exchange.run();
            exchange.run();
            return hits(port) > before;
        });
    }

    private double hits(int port) {
        return metric(port, "rollcall_direct_lookups_total");
    }

    private double metric(int port, String name) {
        return callers.send(Who.LOCAL, port, "GET /metrics")
                .body()
                .lines()
                .filter(line -> line.startsWith(name))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                .sum();
    }

    private String fresh(int port, String request) throws IOException {
        try (Http1Connection connection = connect(port)) {
            return connection.exchange(request);
        }
    }

    private Http1Connection connect(int port) throws IOException {
        return new Http1Connection(callers.sockets(), port);
    }
}
