package dev.rollcall.agent.testing.releases;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.Callers.Who;
import dev.rollcall.agent.testing.it.RealEtcd;
import dev.rollcall.agent.testing.it.RunningCommand;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Links a cluster with authentication to the last release behind mutual TLS, and to an etcd. */
class SitesIT {
    private final Callers plain = new Callers(null);
    private final List<Integer> ports = TestCluster.ports(5);
    private final int voter = ports.get(0);
    private final int sidecar = ports.get(2);
    private final int west = ports.get(3);
    private final List<AgentProcess> agents = new ArrayList<>();
    private final Path directory;
    private final Callers secure;

    SitesIT(@TempDir Path directory) {
        this.directory = directory;
        this.secure = new Callers(directory.resolve("certs"));
    }

    @AfterEach
    void stop() {
        agents.forEach(AgentProcess::close);
    }

    private String[] words(String line) {
        return line.replace("DIR", directory.toString()).split(" ");
    }

    private AgentProcess agent(String name, String flags) {
        agents.add(new AgentProcess(name, directory, List.of(words("--name=" + name + " --drain-delay=0s " + flags))));
        return agents.get(agents.size() - 1);
    }

    private String asRoot(String line) {
        return plain.ok(voter, words(line + " --user=root --password-file=DIR/east/root.password"));
    }

    private void refused(String user, String line, String reason) {
        AgentProcess.Result result =
                plain.run(voter, words(line + " --user=" + user + " --password-file=DIR/east/" + user + ".password"));
        assertTrue(result.exitCode() != 0 && result.output().contains(reason), result::output);
    }

    /** Waits until both agents show exactly these addresses, of which the last digits are enough. */
    private void expect(String path, String... addresses) {
        for (int port : List.of(voter, sidecar)) {
            Awaitility.await()
                    .atMost(Duration.ofMinutes(1))
                    .pollDelay(Duration.ZERO)
                    .untilAsserted(() -> {
                        HttpResponse<String> response = plain.send(Who.LOCAL, port, "GET " + path);
                        assertEquals(200, response.statusCode(), response::body);
                        Stream<String> found = Pattern.compile(
                                        "\"(?:address|ServiceAddress|data)\":\"198\\.51\\.100\\.(\\d+)")
                                .matcher(response.body())
                                .results()
                                .map(one -> one.group(1));
                        assertEquals(List.of(addresses), found.sorted().toList(), path + ": " + response.body());
                    });
        }
    }

    private String get(int status, Who who, String path) {
        HttpResponse<String> response = plain.send(who, sidecar, "GET " + path);
        assertEquals(status, response.statusCode(), response::body);
        return response.body();
    }

    private String firstEvent(String path) {
        var response = plain.later(
                Who.LOCAL, sidecar, "GET " + path, HttpResponse.BodyHandlers.ofLines(), "Accept", "text/event-stream");
        try (Stream<String> lines = response.join().body()) {
            return lines.filter(line -> line.startsWith("data:")).findFirst().orElseThrow();
        }
    }

    private static String register(String service, String address, String more) {
        return Callers.encoded("PUT /v1/agent/service/register {'Name':'" + service + "','ID':'" + service + address
                + "','Tags':['primary'],'Port':80,'Address':'" + address + "'" + more + "}");
    }

    @Test
    void linksWorkWithCredentialsThatNoAgentCanRead() throws Exception {
        plain.ok(voter, words("certs init --directory=DIR/certs --hosts=127.0.0.1," + Callers.REMOTE));
        AgentProcess other = agent(
                "w1",
                "--bcrypt-cost=4 --certs-dir=DIR/certs --initial-cluster=w1=https://127.0.0.1:" + ports.get(4) + " "
                        + secure.listenUrls(west));
        other.setJar(Release.LAST.jar());
        other.start();
        agent(
                        "e1",
                        "--bcrypt-cost=4 --log-level=debug --initial-cluster=e1=http://127.0.0.1:" + ports.get(1) + " "
                                + plain.listenUrls(voter))
                .start();
        plain.awaitStatus(200, Who.LOCAL, voter, "GET /readyz");
        plain.ok(voter, words("auth init --directory=DIR/east"));
        asRoot("auth grant-service web --directory=DIR/east");
        asRoot("site name east");
        agent(
                        "e2",
                        "--hold-used-only --require-read-permission --agent-user=web --agent-password-file=DIR/east/web.password --join=127.0.0.1:"
                                + voter + " " + plain.listenUrls(sidecar))
                .start();
        secure.awaitStatus(200, Who.LOCAL, west, "GET /readyz");
        secure.awaitStatus(
                200,
                Who.LOCAL,
                west,
                register("web", "198.51.100.20", ",'TaggedAddresses':{'wan':{'Address':'198.51.100.2','Port':81}}"));
        secure.awaitStatus(200, Who.LOCAL, west, register("web", "127.0.0.1", ""));
        secure.awaitStatus(200, Who.LOCAL, west, register("db", "198.51.100.3", ""));
        secure.ok(west, words("auth init --directory=DIR/west"));
        secure.ok(west, words("auth grant-site east --directory=DIR/west"));
        String token = secure.ok(west, words("token create site-east --directory=DIR/west"));
        Files.writeString(directory.resolve("token"), "\uFEFF" + token + "\r\n");
        plain.awaitStatus(200, Who.LOCAL, sidecar, "GET /readyz");
        plain.awaitStatus(200, Who.LOCAL, sidecar, register("web", "198.51.100.1", ""));

        addWest();
        lookUp();
        failOver();
        linkEtcd();

        refused("web", "kv get rollcall-voters/ --prefix", "permission denied");
        String readable = asRoot("kv get rollcall/ --prefix")
                + get(200, Who.LOCAL, "/v1/sites")
                + agents.get(1).log()
                + agents.get(2).log();
        List.of(token, "PRIVATE KEY").forEach(text -> assertFalse(readable.contains(text), text));
        assertFalse(readable.contains(" ERROR "), () -> readable.substring(readable.indexOf(" ERROR ")));
        assertTrue(asRoot("site remove west").contains("still name west"));
        assertTrue(asRoot("site remove west").contains("no link to west"));
        expect("/v1/services/web");
        assertEquals("", asRoot("kv get rollcall/sites/west/ --prefix"));
        assertTrue(get(404, Who.LOCAL, "/v1/services/web?site=west").contains("east, south"));
        assertTrue(get(500, Who.LOCAL, "/v1/health/service/web?dc=west").contains("No path to datacenter"));
        assertTrue(
                get(200, Who.LOCAL, "/resolve?name=web.service.west.rollcall").contains("\"Status\":3"));
    }

    @Test
    void refusesALinkUnderAnotherNameThanTheDatacenterOfItsVoters() {
        plain.ok(voter, words("certs init --directory=DIR/certs --hosts=127.0.0.1," + Callers.REMOTE));
        String peers = "--initial-cluster=w1=https://127.0.0.1:" + ports.get(4);
        agent("w1", "--datacenter=west --certs-dir=DIR/certs " + peers + " " + secure.listenUrls(west))
                .start();
        agent("e1", "--initial-cluster=e1=http://127.0.0.1:" + ports.get(1) + " " + plain.listenUrls(voter))
                .start();
        plain.awaitStatus(200, Who.LOCAL, voter, "GET /readyz");
        secure.awaitStatus(200, Who.LOCAL, west, "GET /readyz");
        String join = " --join=" + secure.url(Callers.REMOTE, west)
                + " --join-cacert=DIR/certs/ca.crt --join-cert=DIR/certs/agent.crt --join-key=DIR/certs/agent.key";

        Await.until(
                "the voter has named its cluster",
                () -> secure.ok(west, "kv", "get", "rollcall/instances/.name").contains("west"));

        AgentProcess.Result refused = plain.run(voter, words("site add north" + join));
        assertTrue(refused.exitCode() != 0 && refused.output().contains("is the site west"), refused::output);
        String added = plain.ok(voter, words("site add west" + join));
        assertTrue(added.contains("the link to west is up"), added);
    }

    private void addWest() throws Exception {
        String add = "site add west --join=" + secure.url(Callers.REMOTE, west)
                + " --join-cacert=DIR/certs/ca.crt --join-cert=DIR/certs/agent.crt --join-key=DIR/certs/agent.key";
        refused("web", add, "role root");
        refused("root", "site add all --join=127.0.0.1:1", "reserved");
        refused("root", add, "may read rollcall/instances/");
        assertEquals("", asRoot("kv get rollcall-voters/ --prefix"));
        assertTrue(asRoot(add + " --join-token-file=DIR/token").contains("loopback"));
        refused("root", add + " --join-token-file=DIR/east/web.password", "refuses the link");
        refused("root", "site add west --join=127.0.0.1:" + west, "--join-cacert");
        interruptReplacement();
    }

    /** Ctrl-C comes while the importer waits for an address that never responds. */
    private void interruptReplacement() throws Exception {
        String working = asRoot("kv get rollcall-voters/ --prefix");
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            silent.setSoTimeout(60_000);
            String line = "site add west --user=root --password-file=DIR/east/root.password --endpoints=127.0.0.1:"
                    + voter + " --join=127.0.0.1:" + silent.getLocalPort();
            try (RunningCommand command = new RunningCommand(directory, List.of(words(line)));
                    Socket importer = silent.accept()) {
                assertTrue(importer.isConnected());
                command.signal("INT");
                assertTrue(command.exitCode() != 0 && command.err().contains("nothing is changed"), command::err);
            }
        }
        assertEquals(working, asRoot("kv get rollcall-voters/ --prefix"));
    }

    private void lookUp() {
        expect("/v1/services/web", "1");
        expect("/v1/services/web?site=west", "2");
        expect("/v1/services/web?site=all", "1", "2");
        expect("/v1/instances?site=west&filter=port==81", "2");
        expect("/v1/catalog/service/web?dc=west", "2");
        expect("/v1/catalog/service/web?dc=all", "1", "2");
        expect("/resolve?name=primary.web.service.west.rollcall", "2");
        expect("/resolve?name=web.service.dc1.rollcall", "1");
        assertFalse(get(200, Who.LOCAL, "/v1/services/web@west").contains("127.0.0.1"));
        assertEquals("[\"east\",\"west\"]", get(200, Who.LOCAL, "/v1/catalog/datacenters"));
        assertEquals(
                Set.of("db", "web"), new JsonObject(get(200, Who.LOCAL, "/v1/catalog/services?dc=west")).fieldNames());
        get(500, Who.LOCAL, "/v1/kv/any?dc=west");

        plain.addUser(Who.withToken(asRoot("token create root")), voter, "reader", "READ", "rollcall/instances/web/");
        Who reader = plain.logIn(voter, "reader", "reader");
        assertTrue(get(200, reader, "/v1/health/service/web?dc=west").contains("\"Datacenter\":\"west\""));
        List.of("/v1/services/db@west", "/v1/services/db?site=all", "/v1/health/service/db?dc=west")
                .forEach(path -> get(403, reader, path));
        assertFalse(get(200, reader, "/v1/services?site=west").contains("db"));

        for (String site : List.of("west", "all")) {
            awaitChange(
                    "/v1/health/service/late-" + site + "?dc=" + site,
                    "198.51.100.4",
                    () -> secure.awaitStatus(200, Who.LOCAL, west, register("late-" + site, "198.51.100.4", "")));
        }
    }

    /** The query waits longer than its client, so only a change can end it. */
    private void awaitChange(String path, String text, Runnable change) {
        String index = plain.send(Who.LOCAL, sidecar, "GET " + path)
                .headers()
                .firstValue("X-Consul-Index")
                .orElseThrow();
        var response = plain.later(
                Who.LOCAL, sidecar, "GET " + path + "&wait=5m&index=" + index, HttpResponse.BodyHandlers.ofString());
        change.run();
        assertTrue(response.join().body().contains(text), response.join()::body);
    }

    private void failOver() {
        refused("web", "failover db --to=west", "403");
        refused("web", "failover --default --to=west", "403");
        refused("web", "failover web --to=wset", "is unknown");
        assertTrue(asRoot("failover wbe --to=west").contains("check its name"));
        asRoot("failover wbe --reset");
        assertFalse(asRoot("failover web --to=west").contains("check its name"));
        asRoot("split web primary=50");
        asRoot("split web --reset");
        plain.awaitStatus(200, Who.LOCAL, sidecar, "PUT /v1/agent/service/deregister/web198.51.100.1");
        List.of("/v1/services/web", "/v1/catalog/service/web", "/resolve?name=web")
                .forEach(path -> expect(path, "2"));
        List<String> subsets =
                List.of("/v1/services/primary.web", "/v1/catalog/service/web?tag=primary", "/resolve?name=primary.web");
        subsets.forEach(this::expect);
        List.of(
                        "/v1/catalog/service/web?dc=east",
                        "/v1/catalog/service/web?filter=primary+in+ServiceTags",
                        "/v1/services/web?filter=primary+in+tags")
                .forEach(this::expect);
        for (String path : List.of("/v1/catalog/services", "/v1/health/state/any")) {
            assertTrue(get(200, Who.LOCAL, path).contains("\"web\""), path);
            assertFalse(get(200, Who.LOCAL, path + "?dc=east").contains("\"web\""), path);
        }
        for (String target : List.of("web", "web?all=true", "web@west", "web@all", "primary.web")) {
            boolean failsOver = target.equals("web") || target.equals("web?all=true");
            String path = "/v1/services/" + target;
            for (String body : List.of(get(200, Who.LOCAL, path), firstEvent(path))) {
                assertEquals(failsOver, body.contains("\"failedOverTo\":[\"west\"]"), path + ": " + body);
            }
        }
        awaitChange(
                "/v1/health/service/web?tag=primary",
                "198.51.100.2",
                () -> asRoot("failover web --to=west --tags=primary"));
        subsets.forEach(path -> expect(path, "2"));
    }

    /** Its user may read one service only. */
    private void linkEtcd() throws IOException {
        try (RealEtcd etcd = RealEtcd.assume(directory)) {
            plain.awaitStatus(200, Who.LOCAL, etcd.port(), "GET /health");
            String record =
                    "{'service':'web','id':'s1','address':'198.51.100.5','port':80,'status':'passing','agent':{'id':'s'}}";
            plain.etcd(
                    Who.LOCAL, etcd.port(), "kv/put", "{'key':<rollcall/instances/web/s1>,'value':<" + record + ">}");
            plain.addUser(Who.LOCAL, etcd.port(), "link", "READ", "rollcall/instances/web/");
            plain.addUser(Who.LOCAL, etcd.port(), "root", "READ");
            plain.etcd(Who.LOCAL, etcd.port(), "auth/enable", "{}");
            Files.writeString(directory.resolve("link"), "link");
            String add =
                    "site add south --join-user=link --join-password-file=DIR/link --join=127.0.0.1:" + etcd.port();
            refused("root", add + " --services=web,db", "does not deliver db");
            asRoot(add + " --services=web");
        }
        expect("/v1/services/web@south", "5");
    }
}
