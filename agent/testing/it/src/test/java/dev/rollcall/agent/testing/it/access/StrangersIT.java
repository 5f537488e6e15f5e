package dev.rollcall.agent.testing.it.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import dev.rollcall.agent.adapters.xds.XdsProto.DiscoveryRequest;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.Callers.GrpcResult;
import dev.rollcall.agent.testing.it.Callers.Who;
import dev.rollcall.agent.testing.it.FoundedCluster;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.storage.api.GrpcStatus;
import dev.rollcall.storage.api.LeaseGrantRequest;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.WatchCreateRequest;
import dev.rollcall.storage.api.WatchRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which APIs serve another host in each set-up, at a voter and at a client agent. {@link AccessTableIT} has all HTTP routes. */
class StrangersIT {
    private static final String SERVED = "served";
    private static final String REFUSED = "refused";
    private static final ByteString OWN_KEY = ByteString.copyFromUtf8("rollcall/endpoints/payments/p1");
    private static final ByteString OTHER_KEY = ByteString.copyFromUtf8("colour");
    private static final String ADS =
            "/envoy.service.discovery.v3.AggregatedDiscoveryService/StreamAggregatedResources";

    private static final Map<String, String> REQUESTS = Map.of(
            "v1 lookup", "GET /v1/services",
            "v1 register", "PUT /v1/services/payments/instances/PORT {'address':'127.0.0.7','port':80,'checks':[]}",
            "v3 range", "POST /v3/kv/range {'key':<rollcall/endpoints/payments/p1>}",
            "v3 put", "POST /v3/kv/put {'key':<colour>}",
            "consul lookup", "GET /v1/catalog/services",
            "consul register", Callers.register("payments", "consul-PORT"),
            "consul key", "PUT /v1/kv/colour blue",
            "eureka lookup", "GET /eureka/apps",
            "dns lookup", "GET /resolve?name=payments");

    private record Call(EtcdMethod method, Message request) {}

    private static final Map<String, Call> CALLS = Map.of(
            "grpc range",
                    new Call(
                            EtcdMethod.RANGE,
                            RangeRequest.newBuilder().setKey(OWN_KEY).build()),
            "grpc watch",
                    new Call(
                            EtcdMethod.WATCH,
                            WatchRequest.newBuilder()
                                    .setCreateRequest(
                                            WatchCreateRequest.newBuilder().setKey(OWN_KEY))
                                    .build()),
            "grpc put own",
                    new Call(
                            EtcdMethod.PUT,
                            PutRequest.newBuilder().setKey(OWN_KEY).build()),
            "grpc put other",
                    new Call(
                            EtcdMethod.PUT,
                            PutRequest.newBuilder().setKey(OTHER_KEY).build()),
            "grpc lease",
                    new Call(
                            EtcdMethod.LEASE_GRANT,
                            LeaseGrantRequest.newBuilder().setTTL(60).build()),
            "grpc members", new Call(EtcdMethod.MEMBER_LIST, Empty.getDefaultInstance()),
            "grpc snapshot", new Call(EtcdMethod.SNAPSHOT, Empty.getDefaultInstance()),
            "grpc users", new Call(EtcdMethod.USER_LIST, Empty.getDefaultInstance()));

    private static final String NOTHING = "";
    private static final String EVERYTHING = ".*";
    private static final String READS = ".* (lookup|range|watch|members|lease)";

    private final Path directory;
    private final Callers plain = new Callers(null);
    private final List<Integer> ports = TestCluster.ports(3);
    private final List<Integer> clientPorts = ports.subList(0, 2);
    private final int voter = ports.get(0);
    private final List<AgentProcess> agents = new ArrayList<>();

    StrangersIT(@TempDir Path directory) {
        this.directory = directory;
    }

    @AfterEach
    void stop() {
        agents.forEach(AgentProcess::close);
    }

    @Test
    void insecureServesAnyoneUntilAuthenticationIsEnabled() {
        start("n1", "--insecure", plain.listenUrls(voter), "--initial-cluster=n1=" + peerUrl(plain), "--bcrypt-cost=4");
        start("app", "--insecure", plain.listenUrls(ports.get(1)), "--join=127.0.0.1:" + voter);
        clientPorts.forEach(port -> assertServes(EVERYTHING, plain, Who.STRANGER, port));

        plain.ok(voter, "auth", "init", "--directory=" + directory);
        plain.ok(voter, "auth", "grant-service", "payments", "--directory=" + directory);
        AgentProcess sidecar = agents.get(1);
        sidecar.kill();
        sidecar.withArguments(
                        "--agent-user=payments", "--agent-password-file=" + directory.resolve("payments.password"))
                .start();
        for (int port : clientPorts) {
            plain.awaitStatus(401, Who.STRANGER, port, "GET /v1/services");
            assertServes(NOTHING, plain, Who.STRANGER, port);
        }
    }

    @Test
    void tlsWithoutAuthenticationRefusesOtherHosts() {
        Path certificates = createCertificates();
        Callers tls = new Callers(certificates);
        String certificate = "--cert-file=" + certificates.resolve("server.crt");
        String key = "--key-file=" + certificates.resolve("server.key");
        String store = plain.url("127.0.0.1", voter);
        start("n1", certificate, key, tls.listenUrls(voter) + "," + store, "--initial-cluster=n1=" + peerUrl(plain));
        start("app", certificate, key, tls.listenUrls(ports.get(1)), "--join=" + store);

        for (int port : clientPorts) {
            assertServes(EVERYTHING, tls, new Who("127.0.0.1", "", ""), port);
            assertServes(NOTHING, tls, Who.STRANGER, port);
            // This agent has no authority with which it could verify a certificate.
            assertServes(NOTHING, tls, Who.ANONYMOUS, port);
            HttpResponse<String> response = tls.send(Who.STRANGER, port, "GET /v1/services");
            assertEquals(401, response.statusCode());
            assertTrue(response.body().contains("auth init") && response.body().contains("--insecure"), response::body);
        }
        for (EtcdMethod method : EtcdMethod.values()) {
            GrpcResult result = tls.grpc(Who.STRANGER, voter, method, Empty.getDefaultInstance());
            assertTrue(result.status() == GrpcStatus.UNAUTHENTICATED, () -> method + ": " + result);
        }
    }

    @Test
    void tlsWithoutAuthenticationServesTheCertificatesOfTheCluster() {
        Path certificates = createCertificates();
        Callers tls = new Callers(certificates);
        String files = "--certs-dir=" + certificates;
        start("n1", files, tls.listenUrls(voter), "--initial-cluster=n1=" + peerUrl(tls));
        start("app", files, tls.listenUrls(ports.get(1)), "--join=" + tls.url(Callers.REMOTE, voter));
        clientPorts.forEach(port -> assertServes(EVERYTHING, tls, Who.ANONYMOUS, port));
    }

    @Test
    void aClusterWithAnAuthorityServesEachKeyWithItsRights() throws Exception {
        try (FoundedCluster cluster = new FoundedCluster(directory)) {
            int sidecar = cluster.join("app", "payments");
            Who operator = cluster.logIn("alice");
            Who selfSigned = cluster.selfSigned("root");
            String payments = "|.* register|grpc put own";
            assertServes(READS, plain, Who.LOCAL, cluster.port());
            assertServes(READS + payments, plain, Who.LOCAL, sidecar);
            for (int port : List.of(cluster.port(), sidecar)) {
                Callers tls = port == sidecar ? cluster.callersOfSidecars() : cluster.callers();
                assertServes(NOTHING, tls, Who.STRANGER, port);
                assertServes(NOTHING, tls, selfSigned, port);
                // As in etcd, its JSON API ignores certificates.
                assertServes("(?!v3)(" + READS + payments + ")", tls, cluster.keyOf("app"), port);
            }
            assertServes("(?!v3).*", cluster.callers(), operator, cluster.port());
            // A client agent could claim any key, so it gives none more rights than it has itself.
            assertServes("(?!v3)(" + READS + payments + ")", cluster.callersOfSidecars(), operator, sidecar);

            Set<EtcdMethod> ofOperators = EnumSet.range(EtcdMethod.INVITE, EtcdMethod.AUDIT);
            for (Who who : List.of(Who.STRANGER, selfSigned, cluster.keyOf("app"))) {
                for (EtcdMethod method : ofOperators) {
                    GrpcResult result = cluster.callers().grpc(who, cluster.port(), method, Empty.getDefaultInstance());
                    assertEquals(REFUSED, outcome(result), () -> who + ", " + method);
                }
            }
            assertEquals(
                    REFUSED,
                    outcome(cluster.callers()
                            .grpc(operator, cluster.port(), EtcdMethod.FOUND, Empty.getDefaultInstance())));
        }
    }

    private String peerUrl(Callers scheme) {
        return scheme.url("127.0.0.1", ports.get(2));
    }

    private Path createCertificates() {
        Path certificates = directory.resolve("certs");
        plain.ok(voter, "certs", "init", "--hosts=" + Callers.REMOTE, "--directory=" + certificates);
        return certificates;
    }

    private void start(String name, String... flags) {
        AgentProcess agent = new AgentProcess(name, directory, List.of(flags))
                .withArguments("--name=" + name, "--data-dir=" + directory.resolve(name), "--drain-delay=0s");
        agents.add(agent);
        agent.start();
        agent.await("is ready", () -> agent.log().contains("ready to serve"));
    }

    /** Requires that an agent serves health, its version, its metrics and the requests whose names match, and refuses all others. */
    private static void assertServes(String pattern, Callers callers, Who who, int port) {
        for (String path : List.of("/health", "/livez", "/readyz", "/version", "/metrics")) {
            callers.awaitStatus(200, who, port, "GET " + path);
        }
        assertEquals(
                SERVED,
                outcome(callers.grpc(who, port, "/grpc.health.v1.Health/Check", Empty.getDefaultInstance(), true)));

        Map<String, String> outcomes = new TreeMap<>();
        REQUESTS.forEach((name, request) -> outcomes.put(
                name,
                outcome(callers.send(who, port, Callers.encoded(request.replace("PORT", Integer.toString(port)))))));
        CALLS.forEach(
                (name, call) -> outcomes.put(name, outcome(callers.grpc(who, port, call.method(), call.request()))));
        DiscoveryRequest subscription = DiscoveryRequest.newBuilder()
                .setTypeUrl("type.googleapis.com/envoy.config.endpoint.v3.ClusterLoadAssignment")
                .addResourceNames("payments")
                .build();
        outcomes.put("xds lookup", outcome(callers.grpc(who, port, ADS, subscription, false)));
        assertEquals(
                "",
                outcomes.entrySet().stream()
                        .filter(each -> !each.getValue().equals(each.getKey().matches(pattern) ? SERVED : REFUSED))
                        .map(Object::toString)
                        .collect(Collectors.joining("\n")),
                () -> who + " at port " + port);
    }

    private static String outcome(HttpResponse<String> response) {
        int status = response.statusCode();
        if (status == 401 || status == 403 || isRefusalOfEtcd(response.body())) {
            return REFUSED;
        }
        return status == 200 ? SERVED : status + " " + response.body();
    }

    private static String outcome(GrpcResult result) {
        if (result.status() == GrpcStatus.UNAUTHENTICATED
                || result.status() == GrpcStatus.PERMISSION_DENIED
                || isRefusalOfEtcd(result.text())) {
            return REFUSED;
        }
        return result.status() == 0 ? SERVED : result.toString();
    }

    /** etcd reports a missing user as an invalid argument, and the refusal of a watch in a message. */
    private static boolean isRefusalOfEtcd(String text) {
        return text.contains("etcdserver: user name is empty")
                || text.contains("etcdserver: permission denied")
                || text.contains("this key is not enrolled");
    }
}
