package dev.rollcall.agent.testing.releases;

import static dev.rollcall.agent.testing.releases.StoredData.put;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.rollcall.agent.discovery.keyvalue.EtcdKeyValue;
import dev.rollcall.agent.storeclient.Clients;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.ControlPlane;
import dev.rollcall.agent.testing.it.RunningCommand;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.core.imports.Importer;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.platform.loop.EventLoop;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/** The rules, links, copies and imports in the recorded data since 0.3.0: how a release writes them, and their effects. */
final class StoredRouting {
    static final List<String> RECORDS = List.of(
            "rollcall/instances/shop/.rules",
            "rollcall/instances/.name",
            "rollcall/instances/.defaults",
            "rollcall/instances/.sites",
            "rollcall/instances/.link.west",
            "rollcall/instances/.importer.west",
            "rollcall/instances-failover/",
            "rollcall-voters/.sites/west",
            "rollcall/links/west",
            "rollcall/sites/west/",
            "rollcall/imports/k8s/state",
            "rollcall/imports/k8s/owner");

    static final String FAILOVER_PAGE = "/v1/services/billing/failover";

    static final List<String> PAGES = List.of(
            "/v1/services/shop?all=true",
            "/v1/services/shop/split",
            FAILOVER_PAGE,
            "/v1/services/billing?site=west&all=true",
            "/v1/services/pods",
            "/v1/services/Own_Api:grpc",
            "/v1/failover",
            "/v1/catalog/datacenters");

    /** The ports and weights of the endpoints of each target. */
    private static final Map<String, String> EFFECTS = Map.of(
            "shop", "1=9000 2=1000",
            "billing@east", "3=100",
            "replica.billing", "4=100",
            "mail", "6=7500 7=2500",
            "exempt", "",
            "exempt@west", "8=100",
            "pods:http", "8080=30");

    /** Outlasts the time between the recording and any test. */
    private static final String NEVER = "--expire-after=438000h";

    private StoredRouting() {}

    /** Whether a recording with these expectations has them. */
    static boolean isIn(JsonObject expected) {
        return expected.getJsonObject("pages").containsKey(FAILOVER_PAGE);
    }

    static void write(Release release, AgentProcess voter, OtherSite west, Path directory) throws Exception {
        JarCommands commands = new JarCommands(release.jar());
        west.voter.withArguments("--bcrypt-cost=4").setJar(release.jar());
        west.start();
        register(west.voter, "billing", 5, "replica", ",'wanAddress':'127.0.0.9:4'");
        register(west.voter, "mail", 6, "old", "");
        register(west.voter, "mail", 7, "new", "");
        register(west.voter, "exempt", 8, "old", "");
        run(commands, west.voter, "site name west");
        run(commands, west.voter, "split mail new=25");
        Files.writeString(directory.resolve("root.password"), StoredData.PASSWORD);
        run(commands, west.voter, "auth init --directory=" + directory);
        run(commands, west.voter, "auth grant-site east --directory=" + directory);
        String token = run(commands, west.voter, "token create site-east --user=root:" + StoredData.PASSWORD);

        register(voter, "shop", 1, "old", ",'ports':{'grpc':11}");
        register(voter, "shop", 2, "canary", ",'wanAddress':'127.0.0.9'");
        register(voter, "billing", 3, "primary", "");
        put(voter, "/v1/services/Own_Api/instances/Own_1", """
                {"address":"127.0.0.1","port":1,"ports":{"http":1,"grpc":2},"wan-address":"127.0.0.9","ttl":"1h",
                 "checks":[{"id":"alive","ttl":"87600h"},{"command":["true"],"tag":"primary"}]}""");
        put(voter, "/v1/services/Own_Api/instances/Own_1/checks/alive", "");
        for (String line : List.of(
                "site name east",
                "site add west --join=127.0.0.1:%d --services=billing,mail,exempt --join-token-file=%s %s"
                        .formatted(OtherSite.PORT, Files.writeString(directory.resolve("token"), token), NEVER),
                "split shop canary=10",
                "failover billing --to=west --below=2 --return-after=45s --tags=replica",
                "failover --default --to=west",
                "failover exempt --off")) {
            run(commands, voter, line);
        }
        importPods(release, voter, directory);
    }

    private static void importPods(Release release, AgentProcess voter, Path directory) throws Exception {
        try (ControlPlane cluster = new ControlPlane(directory)) {
            cluster.create("/api/v1/namespaces/default/services", new JsonObject("""
                    {"metadata":{"name":"pods","annotations":{"rollcall.dev/register":"true","rollcall.dev/weight":"30"}},
                     "spec":{"ports":[{"name":"http","port":80}]}}"""));
            cluster.create("/apis/discovery.k8s.io/v1/namespaces/default/endpointslices", new JsonObject("""
                    {"metadata":{"name":"pods-1","labels":{"kubernetes.io/service-name":"pods"}},"addressType":"IPv4",
                     "ports":[{"name":"http","port":8080}],"endpoints":[{"addresses":["192.0.2.1"],"zone":"eu-3"},
                      {"addresses":["192.0.2.2"],"conditions":{"ready":false}}]}"""));
            List<String> words = List.of(
                    "kubernetes",
                    "sync",
                    "--cluster=k8s",
                    NEVER,
                    "--kubeconfig=" + cluster.kubeconfig(ControlPlane.ADMIN_TOKEN),
                    "--endpoints=127.0.0.1:" + voter.clientPort());
            try (RunningCommand sync = new RunningCommand(directory, AgentProcess.rollcall(release.jar()), words)) {
                Await.until(
                        "the pods are imported",
                        () -> !sync.process.isAlive()
                                || !endpoints(voter, "pods").isEmpty());
                assertFalse(endpoints(voter, "pods").isEmpty(), sync::err);
            }
        }
    }

    /** The stored copies and imports suffice for these lists: neither the other site nor the sync has to run. */
    static void assertEffects(AgentProcess voter) {
        EFFECTS.forEach((target, expected) -> awaitEndpoints(voter, target, expected));
    }

    /** A service with too few endpoints gets the stored copies, as long as their link does not count as lost. */
    static void assertFailsOver(AgentProcess voter) {
        awaitEndpoints(voter, "billing", "3=100 4=100");
    }

    /** The link connects with its stored address and token, and copies only its services. */
    static void assertLinkResumes(AgentProcess voter, OtherSite west) throws Exception {
        west.voter.withExistingCluster();
        west.start();
        register(west.voter, "unlisted", 9, "new", "");
        register(west.voter, "billing", 10, "new", "");
        StoredData.send(west.voter.clientPort(), "DELETE /v1/external/billing/i5");
        awaitEndpoints(voter, "billing", "10=100 3=100");
        assertEquals("", endpoints(voter, "unlisted@west"));
    }

    /** An importer of this build finds the records of the source, and that they belong to another cluster than its own. */
    static void assertImportKeepsItsOwner(AgentProcess voter) {
        Vertx vertx = Vertx.vertx();
        try {
            EventLoop loop = new VertxEventLoop(vertx);
            Importer importer = new Importer(
                    loop,
                    new EtcdKeyValue(Clients.connect(vertx, "127.0.0.1:" + voter.clientPort())),
                    new Importer.Options("k8s", "test", Duration.ofHours(1)),
                    new OtherCluster());
            loop.run(importer::start);
            Await.until("the importer has read the records and the state", () -> {
                Future<String> found = Future.future(
                        read -> loop.run(() -> read.complete(importer.instances() + " " + importer.problem())));
                return Await.value(found).startsWith("2 another source has the name k8s");
            });
        } finally {
            Await.value(vertx.close());
        }
    }

    /** Waits for endpoints that are given as {@code PORT=WEIGHT}, in order and separated by spaces. */
    static void awaitEndpoints(AgentProcess voter, String target, String expected) {
        Awaitility.await()
                .pollDelay(Duration.ZERO)
                .atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> assertEquals(expected, endpoints(voter, target), target));
    }

    private static String endpoints(AgentProcess voter, String target) throws Exception {
        JsonObject list = new JsonObject(StoredData.send(voter.clientPort(), "GET /v1/services/" + target));
        return list.getJsonArray("endpoints").stream()
                .map(JsonObject.class::cast)
                .map(one -> one.getInteger("port") + "=" + one.getInteger("weight"))
                .sorted()
                .collect(Collectors.joining(" "));
    }

    private static void register(AgentProcess voter, String service, int port, String tag, String more)
            throws Exception {
        String body = "{'service':'%s','id':'i%d','address':'127.0.0.1','port':%d,'tags':['%s'],'checks':[]%s}"
                .formatted(service, port, port, tag, more);
        StoredData.send(voter.clientPort(), "POST /v1/external " + body.replace('\'', '"'));
    }

    private static String run(JarCommands commands, AgentProcess voter, String line) throws Exception {
        var result = commands.standardOutput(line + " --endpoints=127.0.0.1:" + voter.clientPort());
        assertEquals(0, result.exit(), line);
        return result.output();
    }

    private record OtherCluster() implements Importer.Source {
        @Override
        public boolean isCurrent() {
            return true;
        }

        @Override
        public String identity() {
            return "other";
        }

        @Override
        public Set<String> services() {
            return Set.of();
        }

        @Override
        public Collection<ServiceInstance> instancesOf(String service, Stream<ServiceInstance> stored) {
            return List.of();
        }

        @Override
        public void written(String service, String problem) {}

        @Override
        public void electionChanged() {}
    }
}
