package dev.rollcall.agent.testing.it.discovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.TestBuild;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.core.fixture.Records;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.resolver.RollcallOptions;
import dev.rollcall.registry.resolver.RollcallResolver;
import dev.rollcall.registry.resolver.ServiceAddress;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.options.GetOption;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three voters, two client agents and a gateway go through kills, pauses, a removed member and a restore. Every list that
 * an agent returns meanwhile is recorded and checked. At the end, all agents, DNS, the gateway and the store agree.
 */
@LongTest
class DiscoveryHistoryIT {
    private static final int FAULTS = TestBuild.rounds(2, 8);
    private static final int FAILED = 1;
    private static final int IN_MAINTENANCE = 4;
    /** The restore removes this service, and gives the revisions of its records to others. */
    private static final String LOST = "lost";

    private final Random random = new Random(TestBuild.SEED);
    private final Vertx vertx = Vertx.vertx();
    private final ScheduledExecutorService observers = Executors.newScheduledThreadPool(5);
    private final List<ServiceHost> hosts = new ArrayList<>();
    private final Queue<Observation> observations = new ConcurrentLinkedQueue<>();
    private final Set<String> reachedByGateway = ConcurrentHashMap.newKeySet();
    private final Set<String> unhealthy = new TreeSet<>();
    private final Path directory;
    private final TestCluster cluster;

    /** @param currentAtNanos the earliest time at which the list was current, according to its age */
    private record Observation(String agent, String service, long currentAtNanos, Set<String> endpoints) {}

    DiscoveryHistoryIT(@TempDir Path directory) {
        this.directory = directory;
        this.cluster = new TestCluster(directory);
    }

    @AfterEach
    void stop() {
        observers.shutdownNow();
        hosts.forEach(ServiceHost::close);
        Await.value(vertx.close());
    }

    @Test
    void noListIsWrongAndAllAgreeAtTheEnd() throws Exception {
        Program.assume("dig");
        start();
        Path snapshot = directory.resolve("backup.db");
        run("snapshot", "save", snapshot.toString(), "--endpoints=" + cluster.url(0));
        hosts.get(FAILED).report(false);
        hosts.get(IN_MAINTENANCE).startMaintenance();
        Set<String> takenOut = Set.of(hosts.get(FAILED).id, hosts.get(IN_MAINTENANCE).id);
        unhealthy.addAll(takenOut);
        putRecords(LOST, 5);
        awaitAgreement();
        observe();

        injectFaults();
        // The cluster refuses a removal shortly after a fault.
        Await.until("n2 is removed and has exited", 90, () -> {
            AgentProcess.command(AgentProcess.currentJar(), "member", "remove", "n2", "--endpoints=" + cluster.url(0));
            return !hosts.get(2).agent.alive();
        });
        assertTrue(hosts.get(2).agent.log().contains("removed"), hosts.get(2).agent::log);
        restart(hosts.get(3 + random.nextInt(2)));
        // The snapshot has these instances as passing, until their agents correct it.
        observations.forEach(
                list -> assertTrue(list.endpoints().stream().noneMatch(takenOut::contains), list::toString));

        hosts.get(3).agent.signal("STOP");
        long restoredNanos = restore(snapshot);
        putRecords("later", 100);
        hosts.get(3).agent.signal("CONT");
        awaitAgreement();
        List<Observation> afterRestore = observations.stream()
                .filter(list -> list.service().equals(LOST) && list.currentAtNanos() - restoredNanos > 0)
                .toList();
        assertTrue(afterRestore.size() > hosts.size(), afterRestore::toString);
        afterRestore.forEach(list -> assertEquals(Set.of(), list.endpoints(), list::toString));

        injectFaults();
        awaitAgreement();
        awaitGateway();
    }

    private void start() throws Exception {
        for (int i = 0; i < cluster.size(); i++) {
            hosts.add(
                    new ServiceHost(cluster.agent(i), URI.create(cluster.url(i)).getPort()));
        }
        cluster.agent(3).withArguments("--name=client");
        int port = TestCluster.ports(1).get(0);
        List<String> flags = List.of(
                "--name=client2",
                "--data-dir=" + directory.resolve("client2"),
                "--join=" + cluster.url(2) + "," + cluster.url(1),
                "--listen-client-urls=http://127.0.0.1:" + port);
        hosts.add(new ServiceHost(new AgentProcess("client2", directory, flags), port));
        hosts.forEach(host -> host.agent.start());
        for (ServiceHost host : hosts) {
            awaitReady(host);
            host.register();
        }
        awaitAgreement();
    }

    private void injectFaults() throws Exception {
        for (int i = 0; i < FAULTS; i++) {
            ServiceHost host = hosts.get(random.nextInt(hosts.size()));
            ServiceHost other = hosts.get(host.equals(hosts.get(0)) ? 3 : 0);
            if (random.nextBoolean()) {
                restart(host);
                continue;
            }
            host.agent.signal("STOP");
            // The paused agent misses a change, and is paused until its lease has expired.
            boolean recovers = !unhealthy.add(other.id);
            if (recovers) {
                unhealthy.remove(other.id);
            }
            other.report(recovers);
            Await.until(host.id + " has expired", () -> {
                HttpResponse<String> all = other.monitor.get("/v1/instances");
                return all.statusCode() == 200 && !all.body().contains(host.id);
            });
            host.agent.signal("CONT");
            awaitAgreement();
        }
    }

    private static void restart(ServiceHost host) {
        host.agent.kill();
        host.agent.start();
        awaitReady(host);
    }

    private static void awaitReady(ServiceHost host) {
        host.agent.await("is ready", () -> host.monitor.get("/readyz").statusCode() == 200);
    }

    /** Restores without a higher revision, which is the harder case. Returns when the old store had ended. */
    private long restore(Path snapshot) throws Exception {
        List<ServiceHost> voters = hosts.subList(0, TestCluster.VOTERS);
        voters.forEach(voter -> voter.agent.close());
        long endedNanos = System.nanoTime();
        for (ServiceHost voter : voters) {
            List<String> command = new ArrayList<>(
                    List.of("snapshot", "restore", snapshot.toString(), "--replace", "--bump-revision=0"));
            command.addAll(
                    voter.agent.arguments("--(name|data-dir|initial-(cluster|cluster-token|advertise-peer-urls))=.*"));
            run(command.toArray(String[]::new));
            voter.agent.start();
        }
        voters.forEach(DiscoveryHistoryIT::awaitReady);
        return endedNanos;
    }

    private void observe() {
        for (ServiceHost host : hosts) {
            var unused = observers.scheduleWithFixedDelay(() -> observe(host), 0, 50, TimeUnit.MILLISECONDS);
        }
        List<String> agents =
                hosts.stream().map(host -> "127.0.0.1:" + host.monitor.port()).toList();
        HttpClient gateway = RollcallResolver.create(vertx, RollcallOptions.of(agents.toArray(String[]::new)))
                .httpClientBuilder()
                .build();
        RequestOptions request =
                new RequestOptions().setServer(ServiceAddress.of("web")).setURI("/");
        vertx.setPeriodic(
                20,
                timer -> gateway.request(request)
                        .compose(open -> open.send().compose(HttpClientResponse::body))
                        .onSuccess(id -> reachedByGateway.add(id.toString())));
    }

    private void observe(ServiceHost host) {
        for (String service : List.of("web", LOST)) {
            long askedNanos = System.nanoTime();
            try {
                HttpResponse<String> response = host.monitor.get("/v1/services/" + service);
                if (response.statusCode() == 200) {
                    // The header is rounded down to seconds.
                    long ageSeconds = response.headers().firstValueAsLong("Age").orElseThrow() + 1;
                    observations.add(new Observation(
                            host.agent.toString(),
                            service,
                            askedNanos - TimeUnit.SECONDS.toNanos(ageSeconds),
                            ids(new JsonObject(response.body()).getJsonArray("endpoints"))));
                }
            } catch (IOException | InterruptedException e) {
                // The agent is killed or paused, or the test has ended.
            }
        }
    }

    private static Set<String> ids(JsonArray instances) {
        return instances.stream()
                .map(instance -> ((JsonObject) instance).getString("id"))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private List<ServiceHost> healthy() {
        return hosts.stream().filter(host -> !unhealthy.contains(host.id)).toList();
    }

    private Set<String> healthyIds() {
        return healthy().stream().map(host -> host.id).collect(Collectors.toSet());
    }

    private void awaitAgreement() {
        Awaitility.await()
                .atMost(90, TimeUnit.SECONDS)
                .pollInterval(500, TimeUnit.MILLISECONDS)
                .ignoreExceptions()
                .untilAsserted(this::assertAgreement);
    }

    private void assertAgreement() throws Exception {
        Map<String, String> stored = stored();
        for (ServiceHost host : hosts) {
            assertTrue(stored.containsKey("web/" + host.id), stored::toString);
            Map<String, String> listed = new TreeMap<>();
            for (Object entry : new JsonObject(host.monitor.get("/v1/instances").body()).getJsonArray("instances")) {
                JsonObject instance = (JsonObject) entry;
                listed.put(
                        instance.getString("service") + "/" + instance.getString("id"), instance.getString("status"));
            }
            assertEquals(stored, listed, host.agent::toString);
            JsonObject web = new JsonObject(host.monitor.get("/v1/services/web").body());
            assertEquals(healthyIds(), ids(web.getJsonArray("endpoints")), host.agent::toString);
            assertEquals(healthy().stream().map(ServiceHost::port).collect(Collectors.toSet()), host.portsInDns());
            JsonObject last = new JsonObject(host.monitor
                            .get("/v1/services/web/history?limit=1&instance=" + host.id)
                            .body())
                    .getJsonArray("events")
                    .getJsonObject(0);
            assertEquals(stored.get("web/" + host.id), last.getString("status"), last::encode);
            assertTrue(!last.getString("event").equals("expired"), last::encode);
        }
    }

    /** Waits until the requests of a whole second reach the healthy instances and no others. */
    private void awaitGateway() {
        Awaitility.await()
                .atMost(60, TimeUnit.SECONDS)
                .pollInterval(1, TimeUnit.SECONDS)
                .untilAsserted(() -> {
                    Set<String> reached = Set.copyOf(reachedByGateway);
                    reachedByGateway.clear();
                    assertEquals(healthyIds(), reached);
                });
    }

    /** The status of each record by service and id, as another client reads it. */
    private Map<String, String> stored() throws Exception {
        Map<String, String> statuses = new TreeMap<>();
        try (Client client = cluster.client(0)) {
            GetOption prefix = GetOption.builder().isPrefix(true).build();
            for (KeyValue pair : client.getKVClient()
                    .get(bytes(InstanceRecord.INSTANCES), prefix)
                    .get(10, TimeUnit.SECONDS)
                    .getKvs()) {
                statuses.put(
                        pair.getKey().toString(StandardCharsets.UTF_8).substring(InstanceRecord.INSTANCES.length()),
                        new JsonObject(pair.getValue().toString(StandardCharsets.UTF_8)).getString("status"));
            }
        }
        return statuses;
    }

    private void putRecords(String service, int count) throws Exception {
        try (Client client = cluster.client(0)) {
            for (int i = 0; i < count; i++) {
                String record = Records.value(Records.instance(service, "i" + i, Status.PASSING));
                client.getKVClient()
                        .put(bytes(Records.key(service, "i" + i)), bytes(record))
                        .get(30, TimeUnit.SECONDS);
            }
        }
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, StandardCharsets.UTF_8);
    }

    private static void run(String... words) throws Exception {
        AgentProcess.Result result = AgentProcess.command(AgentProcess.currentJar(), words);
        assertEquals(0, result.exitCode(), result::output);
    }
}
