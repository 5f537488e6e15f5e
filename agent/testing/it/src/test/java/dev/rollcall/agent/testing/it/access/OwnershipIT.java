package dev.rollcall.agent.testing.it.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.Callers.Who;
import dev.rollcall.agent.testing.it.RealEtcd;
import dev.rollcall.agent.testing.it.RunningCommand;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.agent.transport.call.TokenFormats;
import dev.rollcall.agent.transport.net.Http1Connection;
import dev.rollcall.agent.transport.tls.Pem;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.bouncycastle.asn1.x509.CRLReason;
import org.bouncycastle.cert.X509v2CRLBuilder;
import org.bouncycastle.cert.jcajce.JcaX509v2CRLBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a cluster that was set up with {@code auth init} and {@code auth grant-service}. */
class OwnershipIT {
    private static final String DRAIN = "POST /v1/agent/drain {\"service\":\"payments\"}";

    @TempDir
    private Path directory;

    private final List<Integer> ports = TestCluster.ports(8);
    private final int voter = ports.get(0);
    private final int sidecar = ports.get(1);
    private final List<AgentProcess> agents = new ArrayList<>();
    private Callers callers = new Callers(null);

    @AfterEach
    void stop() {
        agents.forEach(AgentProcess::close);
    }

    private AgentProcess start(String name, int port, String... flags) {
        AgentProcess agent = new AgentProcess(
                        name,
                        directory,
                        List.of(
                                "--name=" + name,
                                "--data-dir=" + directory.resolve(name),
                                callers.listenUrls(port),
                                "--drain-delay=0s"))
                .withArguments(flags);
        agents.add(agent);
        agent.start();
        return agent;
    }

    private AgentProcess startVoter(String... flags) {
        AgentProcess agent = start(
                "n1",
                voter,
                Stream.concat(
                                Stream.of(
                                        "--bcrypt-cost=4",
                                        "--initial-cluster=n1=" + callers.url("127.0.0.1", ports.get(2))),
                                Stream.of(flags))
                        .toArray(String[]::new));
        callers.awaitStatus(200, Who.LOCAL, voter, "GET /readyz");
        return agent;
    }

    private AgentProcess startSidecar(String... flags) {
        AgentProcess agent = start(
                "sidecar",
                sidecar,
                Stream.concat(
                                Stream.of(
                                        "--join=" + callers.url("127.0.0.1", voter),
                                        "--agent-user=payments",
                                        "--agent-password-file=" + directory.resolve("passwords/payments.password")),
                                Stream.of(flags))
                        .toArray(String[]::new));
        callers.awaitStatus(200, Who.LOCAL, sidecar, "GET /readyz");
        return agent;
    }

    private String asRoot(String... words) {
        return callers.ok(
                voter,
                Stream.concat(Stream.of(words), Stream.of("--directory=" + directory.resolve("passwords")))
                        .toArray(String[]::new));
    }

    private void setUpUsers() {
        asRoot("auth", "init");
        asRoot("auth", "grant-service", "payments");
    }

    private Who token(String user) {
        return Who.withToken(asRoot("token", "create", user));
    }

    private String expect(int status, Who who, int port, String request, String... headers) {
        HttpResponse<String> response = callers.send(who, port, request, headers);
        assertEquals(status, response.statusCode(), () -> request + ": " + response.body());
        return response.body();
    }

    private List<String> history(Who who, int port) {
        return new JsonObject(expect(200, who, port, "GET /v1/services/payments/history"))
                .getJsonArray("events").stream()
                        .map(JsonObject.class::cast)
                        .map(event -> event.getString("event") + " " + event.getString("user", "-"))
                        .toList();
    }

    @Test
    void sidecarOfASecureClusterRegistersItsServiceAndNoOther() throws Exception {
        Path certs = directory.resolve("certs");
        callers.ok(
                voter,
                "certs",
                "init",
                "--hosts=" + Callers.REMOTE,
                "--agent-hosts=" + Callers.REMOTE,
                "--directory=" + certs);
        Path own = Files.createDirectory(directory.resolve("own"));
        for (String file : List.of("ca.crt", "agent.crt", "agent.key")) {
            Files.copy(certs.resolve(file), own.resolve(file));
        }
        callers = new Callers(certs);
        String cluster =
                "--initial-cluster=n1=https://127.0.0.1:" + ports.get(2) + ",n2=https://127.0.0.1:" + ports.get(3);
        AgentProcess n1 =
                start("n1", voter, cluster, "--certs-dir=" + certs, "--service=orders", "--service-port=" + voter);
        start("n2", ports.get(4), cluster, "--certs-dir=" + certs);
        callers.awaitStatus(200, Who.LOCAL, voter, "GET /readyz");
        setUpUsers();
        setUpUsers();
        AgentProcess agent = startSidecar("--certs-dir=" + own, "--service=billing", "--service-port=" + sidecar);

        expect(200, Who.LOCAL, sidecar, Callers.register("payments", "p1"));
        assertTrue(expect(403, Who.LOCAL, sidecar, Callers.register("orders", "p1"))
                .contains("grant-service orders"));
        expect(403, Who.withCertificate("root"), sidecar, Callers.register("orders", "o2"));
        assertTrue(
                expect(200, Who.ANONYMOUS, sidecar, "GET /v1/services/payments").contains("\"p1-"));
        assertTrue(expect(401, Who.ANONYMOUS, sidecar, DRAIN).contains("--anonymous-hosts"));
        assertTrue(callers.run(sidecar, "drain", "payments").output().contains("--anonymous-hosts"));
        Await.until("the configured service is refused", () -> agent.log().contains("the store refuses billing/"));
        Await.until(
                "the refusal is logged",
                () -> agent.log().contains("refused POST /v1/agent/drain from " + Callers.REMOTE));
        String doctor = callers.run(sidecar, "doctor").output();
        assertTrue(
                doctor.contains("could not register billing") && doctor.contains("could not register orders"), doctor);
        assertTrue(expect(200, Who.ANONYMOUS, sidecar, "GET /metrics")
                .contains("rollcall_access_refusals_total{reason=\"denied\"} 2"));

        assertFalse(n1.log().contains("refused /etcdserverpb.KV/Range"), n1::log);

        // The voters have no flags for a user.
        Await.until(
                "both members respond",
                () -> !expect(200, Who.ANONYMOUS, voter, "GET /v1/members").contains("\"term\":null"));
        expect(200, Who.withCertificate("root"), voter, "POST /v1/agent/drain");
        Who payments = token("payments");
        for (String key : List.of(
                "rollcall/history/payments/x",
                "rollcall/history-recorder",
                "rollcall/instances/payments-2/x",
                "rollcall/endpoints/orders/x")) {
            expect(403, payments, sidecar, "POST /v3/kv/put " + Callers.encoded("{'key':<" + key + ">}"));
        }

        // Through a client agent, a certificate has what the agent's user has too.
        String[] root = {"--cert=" + certs.resolve("client-root.crt"), "--key=" + certs.resolve("client-root.key")};
        callers.ok(sidecar, "kv", "put", "rollcall/critical/payments/x", "1", root[0], root[1]);
        assertEquals(
                "rollcall/critical/payments/x\n1",
                callers.ok(sidecar, "kv", "get", "rollcall/critical/payments/x", root[0], root[1]));
        assertTrue(callers.run(sidecar, "kv", "put", "other", "1", root[0], root[1])
                .output()
                .contains("the agent's user payments"));
        String external = "POST /v1/external {\"service\":\"orders\",\"address\":\"127.0.0.7\",\"port\":80}";
        assertTrue(expect(403, Who.withCertificate("root"), sidecar, external).contains("a certificate"));
        expect(200, Who.withCertificate("root"), sidecar, "GET /debug/config");
        Who forged = Who.withToken(new TokenFormats.Forwarded("root", payments.token()).encode());
        expect(401, forged, voter, "POST /v1/agent/drain");
        expect(401, forged, voter, "GET /debug/config");
        expect(403, forged, voter, "POST /v3/auth/user/add {\"name\":\"x\",\"options\":{\"no_password\":true}}");
        expect(403, forged, voter, "POST /v3/kv/range " + Callers.encoded("{'key':<other>}"));
        expect(
                403,
                forged,
                voter,
                "POST /v3/kv/txn " + Callers.encoded("{'success':[{'request_put':{'key':<other>}}]}"));

        expect(200, Who.withCertificate("root"), sidecar, DRAIN);
        Await.until(
                "the drain is recorded", () -> history(Who.ANONYMOUS, sidecar).contains("draining root"));
        expect(200, token("root"), sidecar, "POST /v1/services/orders/confirm");
        expect(200, payments, voter, "POST /v1/services/payments/confirm");
        Await.until(
                "all users are recorded",
                () -> history(Who.ANONYMOUS, sidecar)
                        .equals(List.of("confirmed payments", "draining root", "registered payments")));
    }

    @Test
    void tokensOutlastRolesRestartsAndRestoresUntilTheyEnd() throws Exception {
        Path key = Files.writeString(directory.resolve("jwt.key"), "k".repeat(64));
        AgentProcess n1 = startVoter("--auth-token=jwt,sign-method=HS256,priv-key=" + key);
        setUpUsers();
        Who root = token("root");
        Who kept = token("payments");
        Who revoked = token("payments");
        Who brief = Who.withToken(asRoot("token", "create", "payments", "--ttl=2s", "--description=a job"));
        asRoot("auth", "grant-service", "team-a-*");
        asRoot("token", "revoke", revoked.token());
        String list = asRoot("token", "list", "payments");
        assertTrue(
                list.contains("a job")
                        && list.contains(String.valueOf(TokenFormats.idOf(kept.token())))
                        && !list.contains("rct_"),
                list);
        assertEquals(
                1,
                callers.run(voter, "token", "list", "--token=" + kept.token()).exitCode());
        callers.ok(voter, "snapshot", "save", directory.resolve("backup.db").toString(), "--user=root:" + root.token());
        n1.kill();
        String secret = kept.token().substring(kept.token().lastIndexOf('_'));
        assertFalse(Files.readString(directory.resolve("backup.db"), StandardCharsets.ISO_8859_1)
                .contains(secret));
        AgentProcess.Result restored = AgentProcess.command(
                AgentProcess.currentJar(),
                "snapshot",
                "restore",
                directory.resolve("backup.db").toString(),
                "--replace",
                "--name=n1",
                "--data-dir=" + directory.resolve("n1"),
                "--initial-cluster=n1=http://127.0.0.1:" + ports.get(2));
        assertEquals(0, restored.exitCode(), restored::output);
        n1.start();
        callers.awaitStatus(200, Who.LOCAL, voter, "GET /readyz");

        String request = Callers.register("payments", "p1");
        expect(200, Who.ANONYMOUS, voter, request, "X-Consul-Token", kept.token());
        expect(200, Who.ANONYMOUS, voter, request.replace("register ", "register?token=" + kept.token() + " "));
        expect(401, revoked, voter, request);
        expect(401, Who.withToken(kept.token() + "0"), voter, request);
        callers.awaitStatus(401, brief, voter, request);
        Who team = token("team-a");
        expect(200, team, voter, Callers.register("team-a-web", "w1"));
        expect(403, team, voter, Callers.register("team-ab", "w2"));
        callers.etcd(root, voter, "auth/user/delete", "{'name':'team-a'}");
        expect(401, team, voter, Callers.register("team-a-web", "w1"));
        assertFalse(n1.log().contains(secret), n1::log);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void logoutEndsTheTokenOnEveryMember(boolean jwt) throws Exception {
        Path key = Files.writeString(directory.resolve("jwt.key"), "k".repeat(64));
        String[] flags = {
            "--initial-cluster=n1=http://127.0.0.1:" + ports.get(2) + ",n2=http://127.0.0.1:" + ports.get(3),
            "--bcrypt-cost=4",
            "--auth-token=" + (jwt ? "jwt,sign-method=HS256,priv-key=" + key : "simple")
        };
        int second = ports.get(4);
        start("n1", voter, flags);
        AgentProcess n2 = start("n2", second, flags);
        callers.awaitStatus(200, Who.LOCAL, voter, "GET /readyz");
        callers.awaitStatus(200, Who.LOCAL, second, "GET /readyz");
        callers.addUser(Who.LOCAL, voter, "alice", "READ", "rollcall/");
        asRoot("auth", "init");
        Who ended = callers.logIn(voter, "alice", "alice");
        Who kept = callers.logIn(voter, "alice", "alice");
        String range = "POST /v3/kv/range " + Callers.encoded("{'key':<rollcall/x>}");
        expect(200, ended, voter, "GET /v1/services");
        expect(200, ended, second, range);

        callers.etcd(ended, voter, "auth/token/revoke", "{}");
        expect(401, ended, voter, "GET /v1/services");
        callers.awaitStatus(401, ended, second, range);
        expect(200, kept, second, range);
        n2.terminate();
        n2.start();
        callers.awaitStatus(200, Who.LOCAL, second, "GET /readyz");
        expect(401, ended, second, range);
    }

    @Test
    void revokedCertificateLosesItsOpenConnections() throws Exception {
        Path certs = directory.resolve("certs");
        callers.ok(voter, "certs", "init", "--hosts=" + Callers.REMOTE, "--users=alice,bob", "--directory=" + certs);
        callers = new Callers(certs);
        Path list = revoke(certs);
        startVoter("--certs-dir=" + certs, "--client-crl-file=" + list);
        List<String> alice = follow(Who.withCertificate("alice"), voter, "GET /v1/services");
        List<String> bob = follow(Who.withCertificate("bob"), voter, "GET /v1/services");

        revoke(certs, "alice");
        Await.until("the stream ends", () -> alice.contains("ended"));
        expect(200, Who.LOCAL, voter, Callers.register("payments", "p1"));
        Await.until("the other one goes on", () -> bob.toString().contains("payments"));
    }

    /** Writes the list of revoked certificates. */
    private static Path revoke(Path certs, String... users) throws Exception {
        X509v2CRLBuilder list = new JcaX509v2CRLBuilder(certificate(certs.resolve("ca.crt")), Date.from(Instant.now()));
        for (String user : users) {
            BigInteger serial =
                    certificate(certs.resolve("client-" + user + ".crt")).getSerialNumber();
            list.addCRLEntry(serial, Date.from(Instant.now()), CRLReason.keyCompromise);
        }
        PrivateKey key = Pem.privateKey(Files.readAllBytes(certs.resolve("ca.key")));
        byte[] encoded = list.build(new JcaContentSignerBuilder("SHA256withECDSA").build(key))
                .getEncoded();
        String text = "-----BEGIN X509 CRL-----\n" + Base64.getMimeEncoder().encodeToString(encoded)
                + "\n-----END X509 CRL-----\n";
        return Files.writeString(certs.resolve("revoked.crl"), text);
    }

    private static X509Certificate certificate(Path file) throws Exception {
        try (InputStream text = Files.newInputStream(file)) {
            return (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(text);
        }
    }

    @Test
    void revocationEndsOpenRequests() throws Exception {
        startVoter();
        setUpUsers();
        Who root = token("root");
        callers.addUser(root, voter, "reader", "READ", "rollcall/instances/payments/");
        callers.addUser(root, voter, "dns", "READ", "rollcall/instances/orders/");
        Path password = Files.writeString(directory.resolve("dns"), "dns");
        startSidecar("--require-read-permission", "--read-user=dns", "--read-password-file=" + password);
        expect(200, Who.LOCAL, sidecar, Callers.register("payments", "p1"));
        expect(200, root, voter, Callers.register("orders", "o1"));
        Who reader = token("reader");
        Await.until("the sidecar has both", () -> dnsAnswers(root, "orders") + dnsAnswers(root, "payments") == 2);
        assertEquals(List.of(1, 0), List.of(dnsAnswers(reader, "payments"), dnsAnswers(reader, "orders")));
        List<String> one = follow(reader, "GET /v1/services/payments");
        List<String> all = follow(reader, "GET /v1/services");
        Who other = token("payments");
        List<String> watch =
                follow(other, "POST /v3/watch " + Callers.encoded("{'create_request':{'key':<rollcall/x>}}"));
        List<String> ofToken = follow(other, "GET /v1/services");
        CompletableFuture<HttpResponse<String>> blocking = callers.later(
                reader,
                sidecar,
                "GET /v1/health/service/payments?wait=5m&index="
                        + callers.send(reader, sidecar, "GET /v1/health/service/payments")
                                .headers()
                                .firstValue("X-Consul-Index")
                                .orElseThrow(),
                HttpResponse.BodyHandlers.ofString());
        Await.until(
                "all streams are open",
                () -> one.toString().contains("p1")
                        && all.toString().contains("payments")
                        && !watch.isEmpty()
                        && !ofToken.isEmpty());

        callers.etcd(root, voter, "auth/user/revoke", "{'name':'reader','role':'reader'}");
        asRoot("token", "revoke", other.token());
        Await.until(
                "the streams end",
                () -> one.contains("ended")
                        && ofToken.contains("ended")
                        && watch.toString().contains("invalid auth token"));
        Await.until("the list loses the service", () -> all.toString().contains("\"removed\":[\"payments\"]"));
        assertEquals(403, blocking.join().statusCode());
        assertFalse(all.toString().contains("orders"), all::toString);
    }

    /** Returns the number of addresses in the answer of the sidecar. */
    private int dnsAnswers(Who who, String service) {
        String query =
                "\0\0\1\0\0\1\0\0\0\0\0\0" + (char) service.length() + service + "\7service\10rollcall\0\0\1\0\1";
        String path = "GET /dns-query?dns="
                + Base64.getUrlEncoder().withoutPadding().encodeToString(query.getBytes(StandardCharsets.ISO_8859_1));
        return callers.later(who, sidecar, path, HttpResponse.BodyHandlers.ofByteArray())
                .join()
                .body()[7];
    }

    /** Returns the lines of a stream of the sidecar, and at last "ended". */
    private List<String> follow(Who who, String request) {
        return follow(who, sidecar, request);
    }

    private List<String> follow(Who who, int port, String request) {
        List<String> lines = new CopyOnWriteArrayList<>();
        Stream<String> body = callers.later(
                        who, port, request, HttpResponse.BodyHandlers.ofLines(), "Accept", "text/event-stream")
                .join()
                .body();
        Thread reader = new Thread(() -> {
            try {
                body.forEach(lines::add);
            } catch (UncheckedIOException reset) {
                // It has ended too.
            }
            lines.add("ended");
        });
        reader.setDaemon(true);
        reader.start();
        return lines;
    }

    @Test
    void checksKeepTheirSecretsAndGainNoPermissions() throws Exception {
        AgentProcess n1 = startVoter(
                "--service=web",
                "--service-port=1",
                "--check=http://127.0.0.1:1/health?key=SECRET",
                "--log-level=debug");
        Await.until("the check has failed", () -> n1.log().contains("connection refused"));
        assertFalse(expect(200, Who.ANONYMOUS, voter, "GET /v1/agent").contains("SECRET"));
        setUpUsers();
        Who root = token("root");
        Await.until(
                "the record omits the target",
                () -> !expect(200, Who.LOCAL, voter, "GET /v1/instances").contains("/health"));
        assertFalse(expect(200, Who.LOCAL, voter, "GET /v1/agent").contains("/health"));
        assertTrue(expect(200, root, voter, "GET /v1/agent").contains("connection refused"));
        assertFalse(n1.log().contains("SECRET")
                || expect(200, Who.LOCAL, voter, "GET /v1/history").contains("SECRET"));

        String check = "{'Name':'payments','Check':{'Interval':'1s','Method':'POST','HTTP':'http://127.0.0.1:" + voter
                + "/v1/agent/drain','Header':{'X-Rollcall-Check':[]}}}";
        expect(200, token("payments"), voter, "PUT /v1/agent/service/register " + Callers.encoded(check));
        Await.until(
                "the agent refuses its own check",
                () -> expect(200, root, voter, "GET /v1/agent/checks").contains("HTTP 401"));
        expect(401, Who.LOCAL, voter, "POST /v1/agent/drain", "X-Forwarded-For", "192.0.2.1");
    }

    @Test
    void sessionsAreRenewedAsTheirCreator() throws Exception {
        startVoter();
        setUpUsers();
        Who root = token("root");
        callers.addUser(root, voter, "app", "READWRITE", "consul/");
        callers.addUser(root, voter, "viewer", "READ", "consul/", "rollcall/");
        Path password = Files.writeString(directory.resolve("viewer"), "viewer");
        startSidecar("--read-user=viewer", "--read-password-file=" + password);

        Who app = token("app");
        String id = new JsonObject(expect(200, app, sidecar, "PUT /v1/session/create")).getString("ID");
        assertEquals("true", expect(200, app, sidecar, "PUT /v1/kv/lock?acquire=" + id));
        String lease = callers.etcd(root, voter, "kv/range", "{'key':<consul/sessions/" + id + ">}")
                .getJsonArray("kvs")
                .getJsonObject(0)
                .getString("lease");
        AtomicLong least = new AtomicLong(Long.MAX_VALUE);
        Await.until("the lease is renewed", () -> {
            long ttl = Long.parseLong(callers.etcd(root, voter, "lease/timetolive", "{'ID':'" + lease + "'}")
                    .getString("TTL"));
            return ttl > least.accumulateAndGet(ttl, Math::min) + 2;
        });
        assertTrue(expect(403, callers.logIn(voter, "app", "app"), sidecar, "PUT /v1/session/create")
                .contains("token create"));
        assertTrue(expect(200, Who.ANONYMOUS, sidecar, "GET /v1/kv/lock").contains(id));
        expect(401, Who.ANONYMOUS, sidecar, "DELETE /v1/kv/?recurse");
        expect(403, Who.LOCAL, sidecar, "DELETE /v1/kv/?recurse");
        expect(200, root, sidecar, "POST /v1/services/orders/confirm");
    }

    @Test
    void ownerDrainsWithoutAQuorumAndWithoutAStore() throws Exception {
        String cluster =
                "--initial-cluster=n1=http://127.0.0.1:" + ports.get(2) + ",n2=http://127.0.0.1:" + ports.get(3);
        AgentProcess n1 = start("n1", voter, cluster);
        AgentProcess n2 = start("n2", ports.get(4), cluster);
        callers.awaitStatus(200, Who.LOCAL, voter, "GET /readyz");
        setUpUsers();
        asRoot("auth", "grant-service", "orders");
        Who owner = token("payments");
        Who foreign = token("orders");
        Files.writeString(directory.resolve("passwords/payments.password"), owner.token());
        AgentProcess agent = startSidecar("--anonymous-hosts=none");
        expect(401, Who.LOCAL, sidecar, Callers.register("payments", "p1"));
        expect(200, owner, sidecar, Callers.register("payments", "p1"));

        // With a token as its password, an agent logs in without a quorum.
        n2.kill();
        agent.kill();
        agent.start();
        callers.awaitStatus(200, owner, sidecar, "GET /v1/services/payments");
        expect(403, foreign, sidecar, DRAIN);
        callers.send(owner, sidecar, DRAIN);
        assertTrue(expect(200, owner, sidecar, "GET /v1/agent").contains("\"status\":\"draining\""));

        n1.kill();
        expect(200, owner, sidecar, "POST /v1/agent/drain {\"undo\":true}");
        expect(403, foreign, sidecar, DRAIN);
        expect(401, Who.ANONYMOUS, sidecar, DRAIN);
        expect(503, Who.withToken("unknown"), sidecar, DRAIN);
        expect(401, Who.LOCAL, sidecar, "GET /debug/config");
    }

    @Test
    void callerOnTheHostIsNamedAsTheUserOfTheAgent() {
        startVoter();
        setUpUsers();
        AgentProcess agent = startSidecar();
        expect(200, Who.LOCAL, sidecar, Callers.register("payments", "p1"));
        Await.until("the history has begun", () -> history(Who.LOCAL, sidecar).size() == 1);
        expect(200, Who.LOCAL, sidecar, "POST /v1/services/payments/confirm");
        Await.until("both are recorded", () -> history(Who.LOCAL, sidecar).size() == 2);
        assertEquals(List.of("confirmed payments", "registered payments"), history(Who.LOCAL, sidecar));

        expect(403, Who.LOCAL, sidecar, "PUT /v1/kv/a");
        Await.until("the refusal is logged", () -> agent.log().contains("refused PUT /v1/kv/a"));
        assertTrue(agent.log().contains("for user payments: etcdserver: permission denied"), agent::log);
    }

    @Test
    void spacesAroundATokenInAPasswordFileAreIgnored() throws Exception {
        startVoter();
        setUpUsers();
        Path file = directory.resolve("passwords/payments.password");
        Files.writeString(file, token("payments").token() + " \r\n");
        callers.ok(
                voter, "kv", "put", "rollcall/critical/payments/x", "1", "--user=payments", "--password-file=" + file);
        startSidecar();
    }

    @Test
    void agentThatNeedsAUserForItsServiceIsNotReady() {
        startVoter();
        String join = "--join=127.0.0.1:" + voter;
        int proxy = ports.get(4);
        start("sidecar", sidecar, join, "--service=payments", "--service-port=" + voter);
        start("proxy", proxy, join);
        callers.awaitStatus(200, Who.LOCAL, sidecar, "GET /readyz");
        callers.awaitStatus(200, Who.LOCAL, proxy, "GET /readyz");
        setUpUsers();
        assertTrue(expect(503, Who.LOCAL, sidecar, "GET /readyz").contains("--agent-user"));
        // It still forwards the calls of clients that have users of their own.
        expect(200, Who.LOCAL, proxy, "GET /readyz");
    }

    @Test
    void runWithItsOwnAgentStartsOnlyAPermittedService() throws Exception {
        startVoter();
        setUpUsers();
        try (RunningCommand refused = runAsPayments("orders");
                RunningCommand permitted = runAsPayments("payments")) {
            assertEquals(1, refused.exitCode(), refused::err);
            assertTrue(refused.err().contains("grant-service orders"), refused::err);
            assertFalse(Files.exists(directory.resolve("orders")));
            assertEquals(0, permitted.exitCode(), permitted::err);
            assertTrue(Files.exists(directory.resolve("payments")));
        }
    }

    private RunningCommand runAsPayments(String service) throws IOException {
        String line = "run --join=127.0.0.1:" + voter
                + " --agent-user=payments --agent-password-file=passwords/payments.password --drain-delay=0s"
                + " --service-port=1 --service=" + service + " -- touch " + service;
        return new RunningCommand(directory, List.of(line.split(" ")));
    }

    @Test
    void revokedServiceLeavesTheLeaseOfTheOthers() {
        startVoter();
        setUpUsers();
        asRoot("auth", "grant-service", "orders", "--for=payments");
        Who root = token("root");
        AgentProcess agent = startSidecar();
        expect(200, Who.LOCAL, sidecar, Callers.register("payments", "p1"));
        expect(200, Who.LOCAL, sidecar, Callers.register("orders", "o1"));
        callers.etcd(root, voter, "auth/user/revoke", "{'name':'payments','role':'service-orders'}");
        expect(200, Who.LOCAL, sidecar, "PUT /v1/agent/check/warn/p1-ttl");
        Await.until(
                "orders has expired",
                () -> expect(200, root, voter, "GET /v1/services/orders/history")
                        .contains("expired"));
        assertEquals(List.of("warning -", "registered payments"), history(root, voter), agent::log);
        assertFalse(agent.log().contains("the store refuses payments/"), agent::log);
        expect(200, Who.LOCAL, sidecar, "POST /v1/agent/drain");
        expect(200, Who.LOCAL, sidecar, "PUT /v1/agent/service/deregister/o1");
    }

    @Test
    void registrationWaitsForTheFirstLogin() throws Exception {
        String cluster =
                "--initial-cluster=n1=http://127.0.0.1:" + ports.get(2) + ",n2=http://127.0.0.1:" + ports.get(3);
        start("n1", voter, cluster);
        AgentProcess n2 = start("n2", ports.get(4), cluster);
        callers.awaitStatus(200, Who.LOCAL, voter, "GET /readyz");
        setUpUsers();
        n2.kill();
        start(
                "sidecar",
                sidecar,
                "--join=127.0.0.1:" + voter,
                "--agent-user=payments",
                "--agent-password-file=" + directory.resolve("passwords/payments.password"));
        callers.awaitStatus(200, Who.LOCAL, sidecar, "GET /v1/agent");
        expect(200, Who.LOCAL, sidecar, Callers.register("payments", "p1"));
        n2.start();
        Await.until(
                "it is registered",
                () -> callers.send(Who.LOCAL, voter, "GET /v1/services/payments")
                        .body()
                        .contains("p1-"));
    }

    @Test
    void worksOnEtcd() throws Exception {
        try (RealEtcd etcd = RealEtcd.assume(directory)) {
            String store = "--endpoints=127.0.0.1:" + etcd.port();
            asRoot("auth", "init", store);
            asRoot("auth", "grant-service", "payments", store);
            AgentProcess.Result token = callers.run(
                    voter, "token", "create", "root", store, "--directory=" + directory.resolve("passwords"));
            assertTrue(token.output().contains("no long-lived tokens"), token::output);
            String join = "--join=127.0.0.1:" + etcd.port();
            start(
                    "shared",
                    voter,
                    join,
                    "--agent-user=rollcall-voter",
                    "--agent-password-file=" + directory.resolve("passwords/rollcall-voter.password"));
            callers.awaitStatus(200, Who.LOCAL, voter, "GET /v1/services");
            start(
                    "sidecar",
                    sidecar,
                    join,
                    "--require-read-permission",
                    "--agent-user=payments",
                    "--agent-password-file=" + directory.resolve("passwords/payments.password"));
            callers.awaitStatus(200, Who.LOCAL, sidecar, "GET /v1/services");
            Who root = callers.logIn(
                    voter,
                    "root",
                    Files.readString(directory.resolve("passwords/root.password"))
                            .strip());
            callers.addUser(root, voter, "owner", "READWRITE", "rollcall/instances/payments/");
            callers.addUser(root, voter, "foreign", "READWRITE", "rollcall/instances/orders/");
            Who owner = callers.logIn(voter, "owner", "owner");
            Who foreign = callers.logIn(voter, "foreign", "foreign");

            expect(200, owner, sidecar, Callers.register("payments", "p1"));
            expect(200, foreign, voter, Callers.register("orders", "o1"));
            expect(401, Who.ANONYMOUS, voter, "GET /v1/services");
            expect(200, foreign, voter, "GET /v1/services");
            expect(403, Who.LOCAL, sidecar, Callers.register("orders", "o2"));
            expect(403, foreign, sidecar, DRAIN);
            expect(401, Who.ANONYMOUS, sidecar, DRAIN);
            expect(401, Who.withToken("unknown.1"), sidecar, DRAIN);
            expect(403, owner, sidecar, "GET /debug/log");
            expect(200, root, sidecar, "GET /debug/log");
            Await.until(
                    "the sidecar has both",
                    () -> expect(200, root, sidecar, "GET /v1/instances").contains("o1"));
            String list = expect(200, owner, sidecar, "GET /v1/services");
            assertTrue(list.contains("payments") && !list.contains("orders"), list);
            Await.until(
                    "the agent that may has recorded it",
                    () -> history(owner, sidecar).contains("registered (token)"));
            etcd.signal("STOP");
            expect(401, Who.LOCAL, voter, "POST /v1/agent/drain");
            callers.send(owner, sidecar, DRAIN);
            assertTrue(expect(200, Who.LOCAL, sidecar, "GET /v1/agent").contains("\"status\":\"draining\""));
        }
    }

    @Test
    void agentServesOtherHostsOnlyWithAnAnswerOfTheStore() {
        AgentProcess agent = start("sidecar", sidecar, "--join=127.0.0.1:" + voter);
        callers.awaitStatus(200, Who.LOCAL, sidecar, "GET /debug/config");
        String register = Callers.register("payments", "p1");
        for (String request : List.of("GET /debug/log", "GET /v1/agent", "GET /v1/kv/a", register)) {
            assertTrue(expect(503, Who.ANONYMOUS, sidecar, request).contains("has reached no voter"));
        }
        expect(200, Who.ANONYMOUS, sidecar, "GET /metrics");

        AgentProcess n1 = startVoter();
        callers.awaitStatus(200, Who.LOCAL, sidecar, "GET /readyz");
        expect(200, Who.ANONYMOUS, sidecar, register);
        Await.until(
                "it is listed",
                () -> expect(200, Who.ANONYMOUS, sidecar, "GET /v1/services/payments")
                        .contains("p1"));
        restartAlone(agent, n1, "\"enabled\":false");
        callers.awaitStatus(200, Who.ANONYMOUS, sidecar, "GET /v1/services/payments");

        n1.start();
        callers.awaitStatus(200, Who.LOCAL, voter, "GET /readyz");
        setUpUsers();
        restartAlone(agent, n1, "\"enabled\":true");
        expect(401, Who.ANONYMOUS, sidecar, "GET /v1/agent");
        expect(401, Who.ANONYMOUS, sidecar, register);
    }

    @Test
    void restartedAgentThatHadAuthenticationUsesNoStoreWithoutUsers() throws Exception {
        AgentProcess n1 = startVoter();
        setUpUsers();
        AgentProcess agent = startSidecar();
        String register = Callers.register("payments", "p1");
        expect(200, Who.LOCAL, sidecar, register);
        restartAlone(agent, n1, "\"enabled\":true");
        agent.terminate();

        Path data = Files.move(directory.resolve("n1"), directory.resolve("unmounted"));
        AgentProcess empty = startVoter("--initial-cluster-token=another");
        agent.start();
        agent.await("refuses the store", () -> agent.log().contains("delete " + directory.resolve("sidecar")));
        expect(401, Who.ANONYMOUS, sidecar, register);
        assertFalse(expect(200, Who.LOCAL, voter, "GET /v1/services").contains("payments"));

        // A store whose operator has disabled authentication is used.
        agent.terminate();
        empty.kill();
        Files.move(directory.resolve("n1"), directory.resolve("empty"));
        Files.move(data, directory.resolve("n1"));
        n1.start();
        callers.awaitStatus(200, Who.LOCAL, voter, "GET /readyz");
        callers.etcd(token("root"), voter, "auth/disable", "{}");
        agent.start();
        callers.awaitStatus(200, Who.ANONYMOUS, sidecar, register);
    }

    @Test
    void savedListsServeAGatewayWithALongLivedToken() {
        AgentProcess n1 = startVoter();
        setUpUsers();
        Who gateway = token("payments");
        Who unseen = token("payments");
        AgentProcess agent = startSidecar();
        expect(200, Who.LOCAL, sidecar, Callers.register("payments", "p1"));
        String lookup = "GET /v1/services/payments";
        Await.until("it is listed", () -> expect(200, gateway, sidecar, lookup).contains("p1"));
        restartAlone(agent, n1, "\"enabled\":true");

        callers.awaitStatus(200, gateway, sidecar, lookup);
        expect(503, gateway, sidecar, DRAIN);
        expect(503, unseen, sidecar, lookup);
        expect(401, Who.ANONYMOUS, sidecar, lookup);
        assertFalse(
                RunningCommand.read(directory.resolve("sidecar/saved-lists")).contains(gateway.token()));
    }

    private void restartAlone(AgentProcess agent, AgentProcess store, String savedAnswer) {
        Path file = directory.resolve("sidecar/authentication.json");
        Await.until(
                "the answer is saved",
                () -> Files.exists(file) && RunningCommand.read(file).contains(savedAnswer));
        agent.terminate();
        store.kill();
        agent.start();
        callers.awaitStatus(200, Who.LOCAL, sidecar, "GET /v1/agent");
    }

    @Test
    void voterLendsOnlyTheUserOfAService() throws Exception {
        startVoter("--service=orders", "--service-port=" + voter);
        expect(200, Who.LOCAL, voter, Callers.register("db", "real"));
        setUpUsers();
        callers.etcd(
                token("root"),
                voter,
                "auth/role/grant",
                "{'name':'rollcall-voter','perm':{'permType':'READWRITE'," + Callers.range("consul/") + "}}");
        for (String user : List.of("", "rollcall-voter")) {
            restartVoterAs(user);
            assertTrue(expect(401, Who.LOCAL, voter, Callers.register("db", "fake"))
                    .contains("--agent-user"));
            expect(401, Who.LOCAL, voter, "PUT /v1/agent/service/deregister/real");
            expect(401, Who.LOCAL, voter, "PUT /v1/kv/a 1");
            expect(401, Who.LOCAL, voter, "GET /v1/kv/a");
            Await.until(
                    "its own service is listed",
                    () -> expect(200, Who.LOCAL, voter, "GET /v1/services/orders")
                            .contains("passing"));
        }
        restartVoterAs("payments");
        expect(200, Who.LOCAL, voter, Callers.register("payments", "p1"));
        expect(403, Who.LOCAL, voter, Callers.register("db", "fake"));
    }

    private void restartVoterAs(String user) {
        if (!user.isEmpty()) {
            agents.get(agents.size() - 1).terminate();
            startVoter(
                    "--service=orders",
                    "--service-port=" + voter,
                    "--agent-user=" + user,
                    "--agent-password-file=" + directory.resolve("passwords/" + user + ".password"));
        }
    }

    @Test
    void strangersLoseCachedResponsesAndOpenRequestsWithAuthInit() throws Exception {
        startVoter();
        asRoot("auth", "grant-service", "payments");
        int dns = ports.get(5);
        startSidecar("--dns-listen=0.0.0.0:" + dns);
        String register =
                "PUT /v1/services/payments/instances/%s {\"address\":\"127.0.0.7\",\"port\":80,\"checks\":[],\"meta\":{\"key\":\"SECRET\"}}";
        expect(200, Who.LOCAL, sidecar, register.formatted("p1"));
        Await.until("DNS has the metadata", () -> dns(Callers.REMOTE, dns, 16).contains("SECRET"));
        List<String> lookups = List.of("GET /v1/services/payments", "GET /v1/health/service/payments");
        for (int round = 0; round < 3; round++) {
            lookups.forEach(lookup -> expect(200, Who.ANONYMOUS, voter, lookup));
        }
        List<String> stream = follow(Who.ANONYMOUS, "GET /v1/services/payments");
        List<String> log = follow(Who.ANONYMOUS, "GET /v1/agent/monitor");
        List<CompletableFuture<HttpResponse<String>>> blocking = new ArrayList<>();
        for (String query : List.of("GET /v1/health/service/payments", "GET /v1/kv/a")) {
            String index = callers.send(Who.ANONYMOUS, sidecar, query)
                    .headers()
                    .firstValue("X-Consul-Index")
                    .orElseThrow();
            blocking.add(callers.later(
                    Who.ANONYMOUS, sidecar, query + "?wait=5m&index=" + index, HttpResponse.BodyHandlers.ofString()));
        }
        Await.until("the stream is open", () -> stream.toString().contains("p1"));

        asRoot("auth", "init");
        // The responses to local callers must not serve the equal requests of others.
        for (int round = 0; round < 3; round++) {
            for (String lookup : lookups) {
                expect(401, Who.ANONYMOUS, voter, lookup);
                assertTrue(exchange("127.0.0.1", lookup).startsWith("HTTP/1.1 200"));
                assertTrue(exchange(Callers.REMOTE, lookup).startsWith("HTTP/1.1 401"));
            }
        }
        expect(200, Who.LOCAL, sidecar, register.formatted("later"));
        Await.until("the streams end", () -> stream.contains("ended") && log.contains("ended"));
        assertFalse(stream.toString().contains("later"), stream::toString);
        blocking.forEach(
                query -> assertTrue(List.of(401, 403).contains(query.join().statusCode()), query.join()::body));

        assertFalse(dns(Callers.REMOTE, dns, 16).contains("SECRET"));
        assertTrue(dns(Callers.REMOTE, dns, 1).contains("\177\0\0\7"));
        assertTrue(dns("127.0.0.1", dns, 16).contains("SECRET"));
        expect(200, token("payments"), sidecar, lookups.get(0));
    }

    /** Returns the second response on a connection, which a direct route may serve. The headers are the same for all hosts. */
    private String exchange(String host, String request) throws IOException {
        try (Http1Connection connection = new Http1Connection(new Socket(host, voter))) {
            String head = request + " HTTP/1.1\r\nHost: localhost\r\n\r\n";
            connection.exchange(head);
            return connection.exchange(head);
        }
    }

    /** Returns the response of a DNS listener about payments. */
    private static String dns(String host, int port, int type) {
        byte[] query = ("\0\0\1\0\0\1\0\0\0\0\0\0\10payments\7service\10rollcall\0\0" + (char) type + "\0\1")
                .getBytes(StandardCharsets.ISO_8859_1);
        try (DatagramSocket socket = new DatagramSocket()) {
            socket.setSoTimeout(30_000);
            socket.send(new DatagramPacket(query, query.length, new InetSocketAddress(host, port)));
            DatagramPacket response = new DatagramPacket(new byte[512], 512);
            socket.receive(response);
            return new String(response.getData(), 0, response.getLength(), StandardCharsets.ISO_8859_1);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void readUserAndAnonymousHostsGrantStrangersTheirReads() throws Exception {
        startVoter("--anonymous-hosts=all");
        setUpUsers();
        Who root = token("root");
        callers.addUser(root, voter, "viewer", "READ", "rollcall/instances/orders/");
        expect(200, root, voter, Callers.register("orders", "o1"));
        expect(200, root, voter, Callers.register("payments", "p1"));
        expect(200, Who.ANONYMOUS, voter, "GET /v1/services/payments");
        expect(401, Who.ANONYMOUS, voter, Callers.register("orders", "o2"));

        startSidecar(
                "--read-user=viewer",
                "--read-password-file=" + Files.writeString(directory.resolve("viewer"), "viewer"));
        String list = expect(200, Who.ANONYMOUS, sidecar, "GET /v1/catalog/services");
        assertTrue(list.contains("orders") && !list.contains("payments"), list);
        expect(403, Who.ANONYMOUS, sidecar, "GET /v1/services/payments");
        assertEquals(
                List.of(1, 0), List.of(dnsAnswers(Who.ANONYMOUS, "orders"), dnsAnswers(Who.ANONYMOUS, "payments")));
        expect(200, Who.LOCAL, sidecar, "GET /v1/services/payments");
        expect(401, Who.ANONYMOUS, sidecar, Callers.register("payments", "p2"));

        callers.etcd(root, voter, "auth/user/revoke", "{'name':'viewer','role':'viewer'}");
        callers.awaitStatus(401, Who.ANONYMOUS, sidecar, "GET /v1/services");
    }

    @Test
    void agentThatReachesOnlyAnAgentWithoutAStoreServesNoDiagnostics() {
        start(
                "auto",
                ports.get(4),
                "--role=auto",
                "--join=127.0.0.1:" + voter,
                "--listen-peer-urls=http://127.0.0.1:" + ports.get(3));
        callers.awaitStatus(200, Who.LOCAL, ports.get(4), "GET /livez");
        start("sidecar", sidecar, "--join=127.0.0.1:" + ports.get(4));
        callers.awaitStatus(200, Who.LOCAL, sidecar, "GET /v1/agent");
        // Until the other agent has responded, this one has reached nothing.
        callers.awaitStatus(503, Who.LOCAL, sidecar, "GET /debug/config");
        expect(503, Who.LOCAL, sidecar, "GET /debug/config");
    }
}
