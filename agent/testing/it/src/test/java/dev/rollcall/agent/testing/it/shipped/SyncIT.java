package dev.rollcall.agent.testing.it.shipped;

import static dev.rollcall.agent.testing.it.shipped.PodContainer.objects;
import static dev.rollcall.agent.testing.it.shipped.SyncedCluster.SERVICES;
import static dev.rollcall.agent.testing.it.shipped.SyncedCluster.SLICES;
import static dev.rollcall.agent.testing.it.shipped.SyncedCluster.json;
import static dev.rollcall.agent.testing.it.shipped.SyncedCluster.records;
import static dev.rollcall.agent.testing.it.shipped.SyncedCluster.service;
import static dev.rollcall.agent.testing.it.shipped.SyncedCluster.slice;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.Callers.Who;
import dev.rollcall.agent.testing.it.ControlPlane;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.RealEtcd;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.agent.testing.it.shipped.SyncedCluster.Replica;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.yaml.snakeyaml.Yaml;

/** Runs {@code rollcall kubernetes sync} between a real API server and a voter. The test stands in for the kubelet. */
@LongTest
class SyncIT {
    private static final String PODS = "/api/v1/namespaces/default/pods";

    private static SyncedCluster cluster;
    private static ControlPlane api;

    @TempDir
    Path directory;

    private Callers callers = new Callers(null);
    private AgentProcess voter;
    private int port;

    @BeforeAll
    static void startKubernetes(@TempDir Path shared) throws Exception {
        cluster = new SyncedCluster(shared);
        api = cluster.api;
        api.startControllers("endpointslice");
    }

    @AfterAll
    static void stopKubernetes() {
        if (cluster != null) {
            cluster.close();
        }
    }

    @AfterEach
    void stop() {
        String logs = cluster.logs();
        System.out.println(logs);
        cluster.killReplicas();
        if (voter != null) {
            voter.close();
        }
        assertFalse(logs.contains("Unhandled"), logs);
    }

    private void startVoter(String... flags) {
        List<Integer> ports = TestCluster.ports(2);
        port = ports.get(0);
        voter = new AgentProcess(
                        "voter",
                        directory,
                        List.of("--name=voter", "--data-dir=" + directory.resolve("voter"), callers.listenUrls(port)))
                .withArguments(flags);
        if (Stream.of(flags).noneMatch(flag -> flag.startsWith("--join"))) {
            voter.withArguments("--listen-peer-urls=" + callers.url("127.0.0.1", ports.get(1)));
        }
        voter.start();
        callers.awaitStatus(200, Who.LOCAL, port, "GET /readyz");
    }

    private Replica startSync(String... options) throws IOException {
        return cluster.start(callers.url("127.0.0.1", port), options);
    }

    private List<JsonObject> instances(String target) {
        return objects(
                new JsonObject(callers.send(Who.LOCAL, port, "GET /v1/services/" + target + "?all=true")
                        .body()),
                "instances");
    }

    private void awaitInstances(String target, String... expected) {
        cluster.await(
                List.of(expected),
                () -> instances(target).stream()
                        .map(one ->
                                one.getString("address") + ":" + one.getInteger("port") + " " + one.getString("status"))
                        .sorted()
                        .toList());
    }

    private static List<JsonObject> slicesOf(String service) throws Exception {
        return objects(api.get(SLICES + "?labelSelector=kubernetes.io/service-name%3D" + service), "items");
    }

    private static void awaitReady(String service, String... expected) {
        cluster.await(
                List.of(expected),
                () -> slicesOf(service).stream()
                        .flatMap(slice -> objects(slice, "endpoints").stream()
                                .filter(one -> one.getJsonObject("conditions").getBoolean("ready"))
                                .map(one -> one.getJsonArray("addresses").getString(0) + ":"
                                        + PodContainer.at(slice, "/ports/0/port")))
                        .sorted()
                        .toList());
    }

    private static void awaitEvent(String service, String text) {
        cluster.await(
                true,
                () -> api.get("/api/v1/events?fieldSelector=involvedObject.name%3D" + service)
                        .encode()
                        .contains(text));
    }

    private static void register(String service, String... addresses) throws Exception {
        api.create(SERVICES, service(service, "register", "true"));
        api.create(SLICES, slice(service, 0, addresses));
    }

    private static void setReady(String ready) throws Exception {
        api.patch(
                PODS + "/orders-1/status",
                json(
                        "{'status':{'phase':'Running','podIP':'10.1.0.1','podIPs':[{'ip':'10.1.0.1'}],'conditions':[{'type':'Ready','status':'"
                                + ready + "'}]}}"));
    }

    @Test
    void podsAndMachinesFindEachOther() throws Exception {
        startVoter();
        startSync().awaitReady();
        api.create(
                "/api/v1/nodes",
                json("{'metadata':{'name':'node-1','labels':{'topology.kubernetes.io/zone':'eu-1'}}}"));
        api.create(
                PODS,
                json(
                        "{'metadata':{'name':'orders-1','labels':{'app':'orders'}},'spec':{'nodeName':'node-1','containers':[{'name':'app','image':'app'}]}}"));
        api.create(
                SERVICES,
                service("orders", "register", "true")
                        .put(
                                "spec",
                                json(
                                        "{'selector':{'app':'orders'},'ports':[{'name':'http','port':80,'targetPort':8080},{'name':'grpc','port':9090}]}")));
        setReady("False");
        awaitInstances("orders", "10.1.0.1:8080 critical");
        setReady("True");
        awaitInstances("kubernetes.orders:grpc", "10.1.0.1:9090 passing");
        JsonObject pod = instances("orders").get(0);
        assertEquals("eu-1", pod.getString("zone"));
        String refusal =
                callers.run(port, "drain", "orders/" + pod.getString("id")).output();
        assertTrue(refusal.contains("is imported from kubernetes"), refusal);
        assertTrue(callers.ok(port, "checks", "orders").contains("no checks"));

        api.create(SERVICES, service("machines", "target", "orders"));
        callers.ok(port, "register", "orders", "--id=a", "--address=10.2.0.1", "--port=81", "--check=none");
        callers.ok(port, "register", "orders", "--id=b", "--address=10.2.0.2", "--port=82", "--check=none");
        callers.ok(port, "register", "orders", "--id=c", "--address=127.0.0.1", "--port=81", "--check=none");
        awaitReady("machines", "10.2.0.1:81", "10.2.0.2:82");
        awaitEvent("machines", "c is left out");
        callers.ok(port, "split", "orders", "kubernetes=10");
        cluster.await(true, () -> Math.abs(instances("orders").get(3).getDouble("share") - 10) < 0.001);
        callers.ok(port, "deregister", "orders", "b");
        callers.ok(port, "deregister", "orders", "c");
        awaitReady("machines", "10.2.0.1:81");
        api.delete(SLICES + "?labelSelector=kubernetes.io/service-name%3Dmachines");
        awaitReady("machines", "10.2.0.1:81");

        api.delete(PODS + "/orders-1");
        awaitInstances("orders", "10.1.0.1:8080 draining", "10.2.0.1:81 passing");
        api.delete(PODS + "/orders-1?gracePeriodSeconds=0");
        awaitInstances("orders", "10.2.0.1:81 passing");
        api.patch(SERVICES + "/machines", json("{'metadata':{'annotations':null}}"));
        cluster.await(List.of(), () -> slicesOf("machines"));
    }

    @Test
    void slicesAddUpAndNamespacesStayApart() throws Exception {
        startVoter();
        Replica first = startSync().awaitReady();
        api.create(SLICES, slice("cart", 1, "10.1.1.1", "10.1.1.2"));
        api.create(SLICES, slice("cart", 2, "10.1.1.2", "10.1.1.3"));
        register("cart");
        awaitInstances("cart", "10.1.1.1:8080 passing", "10.1.1.2:8080 passing", "10.1.1.3:8080 passing");
        JsonArray shared = records(port, "cart/10-1-1-2");
        api.delete(SLICES + "/cart-1");
        awaitInstances("cart", "10.1.1.2:8080 passing", "10.1.1.3:8080 passing");
        assertEquals(shared, records(port, "cart/10-1-1-2"));

        api.createNamespace("staging");
        api.create(SLICES.replace("default", "staging"), slice("cart", 0, "10.9.9.9"));
        api.create(SERVICES.replace("default", "staging"), service("cart", "register", "true"));
        awaitEvent("cart", "belongs to the namespace default");
        first.stop();
        api.delete(SERVICES + "/cart");
        startSync(
                        "--kubeconfig=" + api.kubeconfig(api.url(), JsonObject.of("tokenFile", "" + cluster.tokenFile)),
                        "KUBERNETES_AUTH_SERVICEACCOUNT_TOKEN=/none")
                .awaitReady();
        awaitInstances("cart");
        api.create(
                SERVICES, service("cart", "register", "cart").mergeIn(service("cart", "shared-with", "staging"), true));
        awaitInstances("cart", "10.1.1.2:8080 passing", "10.1.1.3:8080 passing", "10.9.9.9:8080 passing");
    }

    @Test
    void outagesAndTakeoversChangeNothingButWhatWasDeleted() throws Exception {
        startVoter();
        register("stays", "10.1.2.1");
        register("goes", "10.1.2.2");
        String page = Files.readString(Path.of("../../../docs/guides/kubernetes.md"));
        Map<String, Object> example = new Yaml().load(page.replaceAll("(?s).*```yaml(\\sapiVersion.*?)```.*", "$1"));
        api.create(SERVICES, new JsonObject(example));
        callers.ok(port, "register", "db", "--address=10.2.2.1", "--port=5432", "--tag=primary", "--check=none");
        Replica first = startSync().awaitReady();
        awaitInstances("stays", "10.1.2.1:8080 passing");
        awaitInstances("goes", "10.1.2.2:8080 passing");
        awaitReady("db", "10.2.2.1:5432");
        JsonArray records = records(port, "stays/");
        List<JsonObject> slices = slicesOf("db");

        // The watches of the paused replica expire, because a new API server knows no earlier changes.
        first.command().signal("STOP");
        api.create(SLICES, slice("unrelated", 0));
        api.stopApiServer();
        Replica blind = startSync().awaitActive();
        assertEquals(503, blind.monitor().get("/readyz").statusCode());
        blind.command().close();
        api.startApiServer();
        api.delete(SERVICES + "/goes");
        first.command().signal("CONT");
        awaitInstances("goes");

        voter.kill();
        Replica second = startSync();
        cluster.await(1.0, () -> second.monitor().metric("rollcall_sync_connected", "side=\"kubernetes\""));
        voter.start();
        second.awaitReady();
        first.stop();
        second.awaitActive();

        api.delete("/api/v1/namespaces/default/serviceaccounts/rollcall-sync");
        api.createAccount("default", "rollcall-sync");
        cluster.await(true, () -> second.command().err().contains("Unauthorized"));
        Files.writeString(cluster.tokenFile, api.token("default", "rollcall-sync"));
        register("later", "10.1.2.3");
        awaitInstances("later", "10.1.2.3:8080 passing");
        assertEquals(records, records(port, "stays/"));
        assertEquals(slices, slicesOf("db"));
    }

    @Test
    void instancesWithoutASyncSaySoAndLeaveAlsoOnEtcd() throws Exception {
        try (RealEtcd etcd = RealEtcd.assume(directory)) {
            startVoter("--join=127.0.0.1:" + etcd.port());
            register("left", "10.1.3.1");
            Replica only = cluster.start(
                    "127.0.0.1:" + etcd.port(), "--expire-after=20s", "--namespaces=default", "--direction=in");
            awaitInstances("left", "10.1.3.1:8080 passing");
            cluster.await(true, () -> callers.ok(port, "history", "left").contains("registered"));
            only.stop();
            cluster.await(1.0, () -> new AgentMonitor(port).metric("rollcall_imports_abandoned"));
            awaitInstances("left");
            cluster.await(true, () -> callers.ok(port, "history", "left").contains("deregistered"));
            assertTrue(callers.ok(port, "history", "left").contains("the sync of kubernetes is gone since"));
        }
    }

    @Test
    void restartKeepsSuspectsUnresolvedNamesAndUnreadableNamespaces() throws Exception {
        startVoter();
        api.createNamespace("closed");
        api.create(SLICES.replace("default", "closed"), slice("hidden", 0, "10.1.5.1"));
        api.create(SERVICES.replace("default", "closed"), service("hidden", "register", "true"));
        api.create(SERVICES, service("lost", "target", "lost"));
        api.create(SERVICES, service("named", "target", "named"));
        callers.ok(port, "register", "named", "--address=db.test", "--port=1", "--check=none");
        Path hosts = Files.writeString(directory.resolve("hosts"), "10.2.5.1 db.test\n");
        String resolver = "ROLLCALL_JAVA_OPTS=-Djdk.net.hosts.file=" + hosts;
        Replica first = startSync(resolver);
        try (ServerSocket machine = new ServerSocket(0, 1_000, InetAddress.getByName(Callers.REMOTE))) {
            String address = Callers.REMOTE + ":" + machine.getLocalPort();
            callers.etcd(Who.LOCAL, port, "lease/grant", "{'ID':7,'TTL':600}");
            for (String id : List.of("a", "b", "c")) {
                JsonObject record = json("{'service':'lost','status':'passing','agent':{'id':'m'}}")
                        .put("id", id)
                        .put("address", Callers.REMOTE)
                        .put("port", machine.getLocalPort());
                callers.etcd(
                        Who.LOCAL,
                        port,
                        "kv/put",
                        "{'lease':7,'key':<rollcall/instances/lost/" + id + ">,'value':<" + record + ">}");
            }
            awaitReady("lost", address);
            awaitReady("named", "10.2.5.1:1");
            awaitInstances("hidden", "10.1.5.1:8080 passing");
            cluster.await(true, () -> callers.ok(port, "history", "lost").contains("registered"));
            first.stop();
            callers.etcd(Who.LOCAL, port, "lease/revoke", "{'ID':7}");
            cluster.await(
                    3L,
                    () -> callers.ok(port, "history", "lost")
                            .lines()
                            .filter(line -> line.contains("expired"))
                            .count());
            Files.writeString(hosts, "");
            // A new port name shows when the slices were planned again.
            for (String name : List.of("lost", "named")) {
                api.patch(SERVICES + "/" + name, json("{'spec':{'ports':[{'name':'next','port':80}]}}"));
            }
            api.install("narrow", json("{'sync':{'enabled':true,'services':['*'],'namespaces':['default']}}"));
            Path config = api.kubeconfig(api.token("default", "narrow-sync"));
            Files.writeString(config, "\uFEFF" + Files.readString(config).replace("\n", "\r\n"));
            startSync(resolver, "--namespaces=closed,default", "--kubeconfig=" + config)
                    .awaitReady();
            for (String name : List.of("lost", "named")) {
                cluster.await("next", () -> PodContainer.at(slicesOf(name).get(0), "/ports/0/name"));
            }
            awaitReady("lost", address);
            awaitReady("named", "10.2.5.1:1");
            cluster.await(true, () -> callers.ok(port, "instances", "hidden").contains("may not read its namespace"));
        }
    }

    @Test
    void userWithTlsRegistersOnlyItsServices() throws Exception {
        Path certs = directory.resolve("certs");
        String passwords = "--directory=" + directory;
        callers.ok(1, "certs", "init", "--directory=" + certs, "--hosts=127.0.0.1," + Callers.REMOTE);
        callers = new Callers(certs);
        startVoter("--certs-dir=" + certs);
        callers.ok(port, "auth", "init", passwords);
        callers.ok(port, "auth", "grant-sync", "granted", passwords);
        register("denied", "10.1.4.1");
        register("granted", "10.1.4.2");
        Path password = directory.resolve("rollcall-sync.password");
        startSync(
                        "--cacert=" + certs + "/ca.crt",
                        "--cert=" + certs + "/agent.crt",
                        "--key=" + certs + "/agent.key",
                        "--user=rollcall-sync",
                        "--password-file=" + password)
                .awaitReady();
        awaitInstances("granted", "10.1.4.2:8080 passing");
        awaitEvent("denied", "permission denied");
        callers.ok(port, "auth", "grant-sync", "granted", "denied", passwords);
        awaitInstances("denied", "10.1.4.1:8080 passing");
        assertFalse(cluster.logs().contains(Files.readString(password).strip()));
    }

    @Test
    void wrongAnnotationsCostNoTrafficAfterARestart() throws Exception {
        startVoter();
        register("typo", "10.1.7.1");
        api.create(SERVICES, service("typo-out", "target", "machine"));
        callers.ok(port, "register", "machine", "--address=10.2.7.1", "--port=81", "--check=none");
        Replica first = startSync().awaitReady();
        awaitInstances("typo", "10.1.7.1:8080 passing");
        awaitReady("typo-out", "10.2.7.1:81");
        JsonArray records = records(port, "typo/10-1-7-1");
        first.stop();

        api.patch(SERVICES + "/typo", json("{'metadata':{'annotations':{'rollcall.dev/weight':'1O'}}}"));
        api.patch(SERVICES + "/typo-out", json("{'metadata':{'annotations':{'rollcall.dev/target':'machine?tga=a'}}}"));
        startSync().awaitReady();
        awaitEvent("typo", "rollcall.dev/weight");
        awaitEvent("typo-out", "rollcall.dev/target");
        api.create(SLICES, slice("typo", 1, "10.1.7.2"));
        awaitInstances("typo", "10.1.7.1:8080 passing", "10.1.7.2:8080 passing");
        assertEquals(records, records(port, "typo/10-1-7-1"));
        awaitReady("typo-out", "10.2.7.1:81");

        api.delete(SERVICES + "/typo");
        api.delete(SERVICES + "/typo-out");
        awaitInstances("typo");
        awaitReady("typo-out");
    }
}
