package dev.rollcall.agent.testing.it.executable;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import dev.rollcall.agent.adapters.xds.XdsProto.DiscoveryRequest;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.Callers.Who;
import dev.rollcall.agent.testing.it.FoundedCluster;
import dev.rollcall.agent.testing.it.NativeOnly;
import dev.rollcall.agent.transport.agents.FollowRequest;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.storage.api.AuditRequest;
import dev.rollcall.storage.api.AuditResponse;
import dev.rollcall.storage.api.CertificateResponse;
import dev.rollcall.storage.api.DescribeRequest;
import dev.rollcall.storage.api.DescribeResponse;
import dev.rollcall.storage.api.InviteRequest;
import dev.rollcall.storage.api.InviteResponse;
import dev.rollcall.storage.api.RenewRequest;
import dev.rollcall.storage.api.RevokeRequest;
import dev.rollcall.storage.api.RevokeResponse;
import dev.rollcall.storage.api.RotateRequest;
import dev.rollcall.storage.api.RotateResponse;
import dev.rollcall.storage.api.ServerReflectionRequest;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.protobuf.ProtoUtils;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Calls what the access table has only one row for, or none: gRPC methods, the paths of the JSON API, and the files of the page. */
@NativeOnly
@SuppressWarnings("NullAway.Init")
class EveryMethodIT {
    private static final String ADS = "envoy.service.discovery.v3.AggregatedDiscoveryService/";
    private static final String EDS = "envoy.service.endpoint.v3.EndpointDiscoveryService/";

    private static final String TRUST = "rollcallpb.Trust";

    private final Callers http = new Callers(null);
    private final Set<String> services = new TreeSet<>();
    private AgentProcess agent;
    private ManagedChannel channel;

    @BeforeEach
    void start(@TempDir Path directory) {
        agent = AgentProcess.singleVoter("n1", directory).withArguments("--grpc-reflection=true", "--bcrypt-cost=4");
        agent.start();
        channel = Grpc.newChannelBuilder("127.0.0.1:" + agent.clientPort(), InsecureChannelCredentials.create())
                .build();
        http.awaitStatus(200, Who.LOCAL, agent.clientPort(), "GET /readyz");
    }

    @AfterEach
    void stop() {
        channel.shutdownNow();
        agent.close();
    }

    @Test
    void tablesOfConformanceCallEachMethodOfEtcd() throws IOException {
        Set<String> called = matches(
                Path.of("src/test/resources/dev/rollcall/agent/server/conformance"), "(?m)^(?:\\w+[:>] )*(\\w+)");
        assertEquals(
                List.of(),
                Stream.of(EtcdMethod.values())
                        .filter(method ->
                                !method.service().startsWith("rollcallpb.") && !called.contains(method.method()))
                        .toList());
    }

    @Test
    void otherGrpcMethodsRespond() throws Exception {
        for (EtcdMethod method : EtcdMethod.values()) {
            if (method == EtcdMethod.FOLLOW) {
                FollowRequest.Builder ofLease = FollowRequest.newBuilder().setLease(1);
                ofLease.getWatchBuilder().getCreateRequestBuilder();
                assertResponds("^OK ", method.path().substring(1), ofLease.build());
            } else if (method.service().startsWith("rollcallpb.")
                    && !method.service().equals(TRUST)) {
                assertResponds(
                        "^(OK|INVALID_ARGUMENT|FAILED_PRECONDITION|NOT_FOUND) ",
                        method.path().substring(1),
                        Empty.getDefaultInstance());
            }
        }
        assertResponds("^OK 1: 1", "grpc.health.v1.Health/Check", Empty.getDefaultInstance());
        assertResponds("^OK 1: 1", "grpc.health.v1.Health/Watch", Empty.getDefaultInstance());
        for (String version : List.of("v1", "v1alpha")) {
            assertResponds(
                    "^OK .*RangeRequest",
                    "grpc.reflection." + version + ".ServerReflection/ServerReflectionInfo",
                    ServerReflectionRequest.newBuilder()
                            .setFileContainingSymbol("etcdserverpb.KV")
                            .build());
        }
        http.awaitStatus(200, Who.LOCAL, agent.clientPort(), Callers.register("web", "web-1"));
        Await.until("web is listed", () -> get("/v1/services/web").contains("127.0.0.7"));
        DiscoveryRequest assignment = subscription("endpoint.v3.ClusterLoadAssignment");
        assertResponds("^OK .*web", ADS + "StreamAggregatedResources", subscription("listener.v3.Listener"));
        assertResponds("^OK .*web", ADS + "StreamAggregatedResources", subscription("cluster.v3.Cluster"));
        assertResponds("^OK .*web", EDS + "StreamEndpoints", assignment);
        assertResponds("incremental xDS", ADS + "DeltaAggregatedResources", assignment);
        assertResponds("incremental xDS", EDS + "DeltaEndpoints", assignment);

        // An agent does not list its services, so their names are taken from the modules that add them.
        for (String module : List.of("store", "server")) {
            Set<String> named =
                    matches(Path.of("../..", module, "src/main/java"), "\"([a-z.]+\\.v\\d\\w*\\.[A-Z]\\w+)\"");
            assertTrue(!named.isEmpty() && services.containsAll(named), () -> "call each of " + named);
        }
    }

    @Test
    void eachMethodOfTrustWorks(@TempDir Path directory) throws Exception {
        // The start calls Found, and the login calls Invite and Enroll.
        Set<EtcdMethod> called = EnumSet.of(EtcdMethod.FOUND, EtcdMethod.ENROLL);
        try (FoundedCluster cluster = new FoundedCluster(directory)) {
            Who alice = cluster.logIn("alice");
            BiFunction<EtcdMethod, Message.Builder, Callers.GrpcResult> call = (method, request) -> {
                called.add(method);
                return cluster.callers().grpc(alice, cluster.port(), method, request.build());
            };
            String chain = call.apply(
                            EtcdMethod.RENEW, RenewRequest.newBuilder().setReissue(true))
                    .as(CertificateResponse.parser())
                    .getChain();
            assertTrue(chain.contains("BEGIN CERTIFICATE"), chain);
            String id = call.apply(
                            EtcdMethod.INVITE,
                            InviteRequest.newBuilder().setUses(1).setTtlSeconds(600))
                    .as(InviteResponse.parser())
                    .getInvitation()
                    .getId();
            assertTrue(call.apply(EtcdMethod.REVOKE, RevokeRequest.newBuilder().setInvitation(id))
                    .as(RevokeResponse.parser())
                    .hasHeader());
            assertTrue(call.apply(EtcdMethod.ROTATE, RotateRequest.newBuilder())
                    .as(RotateResponse.parser())
                    .hasHeader());
            DescribeResponse described = call.apply(EtcdMethod.DESCRIBE, DescribeRequest.newBuilder())
                    .as(DescribeResponse.parser());
            assertEquals(2, described.getAuthoritiesCount());
            assertEquals(2, described.getEnrollmentsCount());
            AuditResponse audit = call.apply(
                            EtcdMethod.AUDIT, AuditRequest.newBuilder().setLimit(100))
                    .as(AuditResponse.parser());
            assertTrue(
                    audit.getRecordsList().stream()
                            .anyMatch(each -> each.getUser().equals("alice")),
                    audit::toString);
        }
        assertEquals(
                Stream.of(EtcdMethod.values())
                        .filter(method -> method.service().equals(TRUST))
                        .toList(),
                List.copyOf(called));
    }

    /** Most empty requests are refused, but only after they have been translated. */
    @Test
    void eachPathOfTheJsonApiResponds() throws IOException {
        Set<String> paths = matches(
                Path.of("../../store/src/main/java/dev/rollcall/agent/store/etcd/json"), "entry\\(\"(/v3/.*?)\"");
        Map<String, String> bodies = Map.of(
                "/v3/watch",
                "{'create_request':{'key':<k>}}",
                "/v3/election/campaign",
                "{'name':<e>}",
                "/v3/election/observe",
                "{'name':<e>}");
        assertTrue(paths.containsAll(bodies.keySet()), paths::toString);
        for (String path : paths) {
            String request = "POST " + path + " " + Callers.encoded(bodies.getOrDefault(path, "{}"));
            try (Stream<String> lines = http.later(
                            Who.LOCAL, agent.clientPort(), request, HttpResponse.BodyHandlers.ofLines())
                    .join()
                    .body()) {
                JsonObject response = new JsonObject(lines.findFirst().orElseThrow());
                assertTrue(
                        response.isEmpty()
                                || response.containsKey("header")
                                || response.containsKey("result")
                                || response.getString("message", "")
                                        .matches("(etcdserver|election|auth|mvcc): .*|.* must be provided"),
                        () -> path + ": " + response);
            }
        }
    }

    @Test
    void servesEachFileOfThePage() throws IOException {
        Path sources = Path.of("../../adapters/http/src/main/resources/dev/rollcall/agent/adapters/http/ui");
        for (Path file : files(sources)) {
            String served = get("/ui/" + sources.relativize(file));
            assertTrue(
                    Stream.of(Files.readString(file).split("\\$\\{(version|writes)}"))
                            .allMatch(served::contains),
                    () -> file + ": " + served);
        }
        assertTrue(new JsonObject(get("/v1/openapi.json")).containsKey("paths"));
    }

    private String get(String path) {
        return http.send(Who.LOCAL, agent.clientPort(), "GET " + path).body();
    }

    private static DiscoveryRequest subscription(String type) {
        return DiscoveryRequest.newBuilder()
                .setTypeUrl("type.googleapis.com/envoy.config." + type)
                .addResourceNames("web")
                .build();
    }

    /** Looks for a pattern in the status and the first message, whose fields have numbers instead of names. */
    private void assertResponds(String pattern, String method, Message request) throws Exception {
        services.add(method.replaceFirst("/.*", ""));
        MethodDescriptor.Marshaller<Message> any = ProtoUtils.marshaller(Empty.getDefaultInstance());
        ClientCall<Message, Message> call = channel.newCall(
                MethodDescriptor.newBuilder(any, any)
                        .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
                        .setFullMethodName(method)
                        .build(),
                CallOptions.DEFAULT);
        CompletableFuture<String> first = new CompletableFuture<>();
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(Message message) {
                        first.complete("OK " + message);
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        first.complete(status.getCode() + " " + status.getDescription());
                    }
                },
                new Metadata());
        call.request(1);
        call.sendMessage(request);
        if (!(request instanceof DiscoveryRequest)) {
            call.halfClose();
        }
        String response = first.get(60, TimeUnit.SECONDS);
        assertTrue(Pattern.compile(pattern, Pattern.DOTALL).matcher(response).find(), () -> method + ": " + response);
    }

    /** The first group of each match in the files below a directory. */
    private static Set<String> matches(Path directory, String pattern) throws IOException {
        Set<String> found = new TreeSet<>();
        for (Path file : files(directory)) {
            Pattern.compile(pattern)
                    .matcher(Files.readString(file))
                    .results()
                    .forEach(match -> found.add(match.group(1)));
        }
        return found;
    }

    private static List<Path> files(Path directory) throws IOException {
        try (Stream<Path> all = Files.walk(directory)) {
            return all.filter(Files::isRegularFile).toList();
        }
    }
}
