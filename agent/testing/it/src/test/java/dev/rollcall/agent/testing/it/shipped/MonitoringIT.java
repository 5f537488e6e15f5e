package dev.rollcall.agent.testing.it.shipped;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.DnsAgent;
import dev.rollcall.agent.testing.it.IsolatedNetwork;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.transport.tls.CertificateAuthority.Use;
import dev.rollcall.agent.transport.tls.CertificateAuthority.Validity;
import dev.rollcall.agent.transport.tls.CertificateDirectory;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.model.LinkState;
import dev.rollcall.registry.model.SiteCopy;
import dev.rollcall.registry.model.SiteDirectory;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs Prometheus with the scrape jobs for Kubernetes and the alert rules, and brings about the cause of each alert. Only times are
 * replaced, which alerts.test.yaml tests.
 */
@LongTest
class MonitoringIT {
    private static final String FIRST = "http://10.9.1.1:2379";
    private static final String SECOND = "http://10.9.1.2:2379";
    private static final int SYNC_POD = 4;
    private static final String API = "http://127.0.0.1:9090/api/v1/";

    private final Deque<AutoCloseable> resources = new ArrayDeque<>();
    private final Set<String> fired = new TreeSet<>();
    private final Path directory;

    @SuppressWarnings("NullAway.Init")
    private IsolatedNetwork network;

    MonitoringIT(@TempDir Path directory) {
        this.directory = directory;
    }

    @AfterEach
    void close() throws Exception {
        while (!resources.isEmpty()) {
            resources.pop().close();
        }
    }

    @Test
    void eachAlertFiresForItsCauseAndNoneWithout() throws Exception {
        Program.assume("prometheus");
        network = new IsolatedNetwork(directory);
        resources.push(network);
        Path services = Files.writeString(
                directory.resolve("services.yaml"), "services: [{name: web, port: 2381, address: 10.9.1.1}]");
        AgentProcess first = start(
                1,
                voter(
                        1,
                        "--services-file=" + services,
                        "--quota-backend-bytes=4000000",
                        "--dns-listen=127.0.0.1:8600"));
        publishPods(1);
        startPrometheus();
        assertHealthy();

        network.send("PUT", FIRST + "/v1/agent/maintenance?enable=true", "");
        fires("RollcallServiceWithoutEndpoints");
        Files.writeString(services, "services: [");
        first.signal("HUP");
        fires("RollcallReloadFailed");
        network.send(
                "POST",
                FIRST + "/v3/kv/put",
                put("rollcall/external/db/d", "invalid").encode());
        fires("RollcallExternalServicesUnchecked");
        loseInstances();
        fires("RollcallProtectionActive");
        loseKubernetes();

        AgentProcess sidecar = start(3, List.of("--join=" + FIRST), anotherVersion());
        start(2, withExpiringCertificate(voter(2, "--backup-interval=1s")));
        publishPods(1, 2, 3);
        fires("RollcallCertificateExpires");
        fires("RollcallMixedVersions");
        fires("RollcallMembersDisagree"); // the second voter is a cluster of its own
        Await.until(
                "the agent is listed", () -> network.get(FIRST + "/v1/agents").contains("\"pod3\""));
        JsonObject used = put(DnsAgent.instance("used", "u1", "10.9.1.2", 2381));
        network.send("POST", FIRST + "/v3/kv/put", used.encode());
        Await.until(
                "a client of the agent uses a service",
                () -> network.get("http://10.9.1.3:2379/v1/services/used").contains("\"u1\""));
        first.signal("STOP");
        fires("RollcallListsUnconfirmed");
        sidecar.kill();
        first.signal("CONT");
        Await.until("a file is in place of the backups", () -> {
            network.run("sh", "-c", "rm -rf \"$0\" && : >\"$0\"", "" + directory.resolve("backups2"));
            return true;
        });
        fires("RollcallBackupOverdue");
        fillRegistry();
        fires("RollcallRegistryNearlyFull");
        fires("RollcallListsIncomplete");
        loseSite();
        fires("RollcallAgentsVanished");

        publishPods(1);
        fillStore();
        fires("RollcallDiskNearlyFull");
        first.kill();
        fires("RollcallNoLeader");
        // Kubernetes lists no pods without a node.
        publishPods();
        Await.until("no target is left", () -> query("up{job='rollcall'}").isEmpty());
        assertFalse(query(rule("RollcallNoLeader").getString("query")).isEmpty(), "the alert ends with the last pod");

        assertEquals(
                Set.of("RollcallSyncProblems"), // its cause needs an API server
                rules().map(rule -> rule.getString("name"))
                        .filter(name -> !fired.contains(name))
                        .collect(Collectors.toSet()));
    }

    /** Writes what the importer of a site that was too large leaves behind when it loses the link. */
    private void loseSite() throws Exception {
        LinkState lost =
                new LinkState(LinkState.Phase.LOST, System.currentTimeMillis() - 60_000, "no route", List.of("web"));
        JsonObject link = put(SiteDirectory.LINKS + "west", lost.encode().encode());
        JsonObject copy = put(
                SiteCopy.prefix("west") + "web/w",
                DnsAgent.instance("web", "w", "10.9.1.9", 80).encode());
        network.send("POST", FIRST + "/v3/kv/put", copy.encode());
        network.send("POST", FIRST + "/v3/kv/put", link.encode());
        network.send("PUT", FIRST + "/v1/services/web/failover", "{\"to\":[\"west\"],\"force\":true}");
        fires("RollcallSiteLinkDown");
        fires("RollcallSiteIncomplete");
        fires("RollcallFailoverActive");
        assertFalse(query("rollcall_site_lag_seconds >= 60 and (rollcall_site_bytes > 0) < rollcall_site_limit_bytes")
                .isEmpty());
        network.send(
                "POST",
                FIRST + "/v3/kv/deleterange",
                JsonObject.of("key", link.getString("key")).encode());
        Await.until(
                "the series end with the link",
                () -> !network.get(FIRST + "/metrics").contains("site=\"west\""));
    }

    /** One sync has left its state behind, and another one does not reach its API server. */
    private void loseKubernetes() throws Exception {
        String state = JsonObject.of("identity", "", "goneSinceMs", System.currentTimeMillis())
                .encode();
        network.send(
                "POST",
                FIRST + "/v3/kv/put",
                put("rollcall/imports/gone/state", state).encode());
        Files.writeString(directory.resolve("kubeconfig"), """
                current-context: test
                contexts: [{name: test, context: {cluster: test}}]
                clusters: [{name: test, cluster: {server: "https://10.9.1.5:6443"}}]
                """);
        try (Program sync = network.start(
                System.getProperty("java.home") + "/bin/java",
                "-XX:TieredStopAtLevel=1",
                "-jar",
                "" + AgentProcess.currentJar(),
                "kubernetes",
                "sync",
                "--endpoints=" + FIRST,
                "--kubeconfig=" + directory.resolve("kubeconfig"),
                "--listen=10.9.1.4:2381")) {
            publishPods(1, SYNC_POD);
            sync.await("waiting for");
            fires("RollcallSyncGone");
            fires("RollcallSyncStalled");
            fires("RollcallSyncDisconnected");
            assertEquals(1, query("rollcall_sync_problems{job='rollcall'} == 0").size());
        }
    }

    private void assertHealthy() throws Exception {
        Await.until(
                "agent and service are scraped",
                () -> query("count by (job) (up == 1)").size() == 2);
        for (JsonObject panel : objects(new JsonObject(Shipped.file("deploy/monitoring/dashboard.json")), "panels")
                .toList()) {
            for (JsonObject target : objects(panel, "targets").toList()) {
                String expression = target.getString("expr").replace("$__rate_interval", "1m");
                List<String> labels = Pattern.compile("\\{\\{(\\w+)}}")
                        .matcher(target.getString("legendFormat", ""))
                        .results()
                        .map(label -> label.group(1))
                        .toList();
                Await.until(
                        expression + " has data with the labels " + labels,
                        () -> query(expression).stream()
                                .anyMatch(series -> series.getJsonObject("metric")
                                        .fieldNames()
                                        .containsAll(labels)));
            }
        }
        for (JsonObject rule : rules().toList()) {
            Await.until(
                    rule.getString("name") + " has no cause",
                    () -> query(rule.getString("query")).isEmpty());
        }
        Await.until("no alert is pending or firing", () -> query("ALERTS").isEmpty());
    }

    private void fires(String alert) {
        Await.until(alert + " fires, with its texts", () -> {
            String alerts = rule(alert).getJsonArray("alerts").encode();
            return alerts.contains("\"firing\"") && !alerts.contains("error expanding");
        });
        fired.add(alert);
    }

    private void loseInstances() throws Exception {
        network.send("POST", FIRST + "/v3/lease/grant", "{\"ID\":7,\"TTL\":600}");
        for (int i = 1; i <= 3; i++) {
            network.send(
                    "POST",
                    FIRST + "/v3/kv/put",
                    put(DnsAgent.instance("lost", "i" + i, IsolatedNetwork.DEAD, i))
                            .put("lease", 7)
                            .encode());
        }
        Await.until(
                "the instances are listed",
                () -> network.get(FIRST + "/v1/services/lost?all=true").contains("\"i3\""));
        network.send("POST", FIRST + "/v3/lease/revoke", "{\"ID\":7}");
    }

    private void fillRegistry() throws Exception {
        for (int batch = 0;
                network.get("http://10.9.1.2:2381/metrics").matches("(?s).*\nrollcall_table_omitted_instances 0.*");
                batch++) {
            assertTrue(batch < 1_000, "the table has no limit");
            JsonArray puts = new JsonArray();
            for (int i = 0; i < 128; i++) {
                JsonObject instance = DnsAgent.instance("s" + batch, "i" + i, "10.9.1.9", 80);
                for (int key = 0; key < 4; key++) {
                    instance.getJsonObject("meta").put("k" + key, batch + "-" + i + "-" + key + "x".repeat(400));
                }
                puts.add(JsonObject.of("requestPut", put(instance)));
            }
            network.send(
                    "POST",
                    SECOND + "/v3/kv/txn",
                    JsonObject.of("success", puts).encode());
        }
    }

    private void fillStore() throws Exception {
        Path request = Files.writeString(
                directory.resolve("large"), put("large", "x".repeat(200_000)).encode());
        Await.until(
                "the store is full",
                () -> network.run("curl", "-sS", "-d", "@" + request, FIRST + "/v3/kv/put")
                        .contains("space exceeded"));
    }

    private static JsonObject put(JsonObject instance) {
        return put(
                "rollcall/instances/" + instance.getString("service") + "/" + instance.getString("id"),
                instance.encode());
    }

    private static JsonObject put(String key, String value) {
        Base64.Encoder base64 = Base64.getEncoder();
        return JsonObject.of(
                "key",
                base64.encodeToString(key.getBytes(StandardCharsets.UTF_8)),
                "value",
                base64.encodeToString(value.getBytes(StandardCharsets.UTF_8)));
    }

    /** Returns a JVM option that hides the version file of this build. */
    private String anotherVersion() throws IOException {
        Path base = Files.createDirectories(directory.resolve("classes/dev/rollcall/registry/platform/process"));
        Files.writeString(base.resolve("version.properties"), "version=99.0.0\ncommit=unknown\n");
        return "-Xbootclasspath/a:" + directory.resolve("classes");
    }

    private List<String> voter(int pod, String... more) {
        List<String> flags = new ArrayList<>(List.of(more));
        flags.add("--initial-cluster=pod%1$d=http://10.9.1.%1$d:2380".formatted(pod));
        flags.add("--backup-dir=" + directory.resolve("backups" + pod));
        return flags;
    }

    /** Returns the flags of a voter whose peer port has a certificate in the last days of its year. */
    private List<String> withExpiringCertificate(List<String> flags) throws IOException {
        Instant now = Instant.now();
        Validity validity = new Validity(now.minus(Duration.ofDays(360)), now.plus(Duration.ofDays(5)));
        var peer = CertificateDirectory.open(directory.resolve("certs"), "ca", validity)
                .issue("peer", null, Use.PEER, List.of("10.9.1.2"), validity);
        return Stream.concat(
                        flags.stream().map(flag -> flag.replace("=http://", "=https://")),
                        Stream.of("--peer-cert-file=" + peer.certificate(), "--peer-key-file=" + peer.key()))
                .toList();
    }

    private AgentProcess start(int pod, List<String> flags, String... jvm) {
        String host = "http://10.9.1." + pod;
        AgentProcess agent = new AgentProcess("pod" + pod, directory, flags)
                .withArguments(
                        "--name=pod" + pod,
                        "--data-dir=" + directory.resolve("pod" + pod),
                        "--listen-client-urls=" + host + ":2379",
                        "--listen-metrics-urls=" + host + ":2381")
                .withJvm(Stream.concat(Stream.of("-Xmx96m"), Stream.of(jvm)).toArray(String[]::new))
                .under(network.enter(), Map.of());
        agent.setOnJvm(jvm.length > 0); // the version of the native executable is fixed
        resources.push(agent);
        agent.start();
        Await.until(
                "pod " + pod + " is ready",
                () -> !agent.alive() || network.get(host + ":2381/readyz").endsWith("ok\n"));
        assertTrue(agent.alive(), agent::log);
        return agent;
    }

    /** Publishes the records that Kubernetes has for the Services of the chart. */
    private void publishPods(int... pods) throws Exception {
        Map<String, List<String>> records = new TreeMap<>(Map.of("rollcall.default.svc", List.of("10.9.1.1")));
        for (int pod : pods) {
            String service = pod == SYNC_POD ? "rollcall-sync.default.svc" : "rollcall-peers.default.svc";
            String name = "rollcall-" + pod + "." + service;
            records.put(name, List.of("10.9.1." + pod));
            records.computeIfAbsent("_metrics._tcp." + service, absent -> new ArrayList<>())
                    .add("0 1 2381 " + name + ".");
        }
        network.setAddresses(records);
    }

    private void startPrometheus() throws IOException {
        Files.writeString(
                directory.resolve("alerts.yaml"),
                Shipped.file("deploy/monitoring/alerts.yaml").replaceAll(" for: \\w+\n", " for: 0s\n"));
        Path file = Files.writeString(
                directory.resolve("prometheus.yaml"),
                "global: { scrape_interval: 1s, evaluation_interval: 500ms }\nrule_files: [alerts.yaml]\n"
                        + Shipped.file("deploy/monitoring/prometheus-kubernetes.yaml")
                                .replace("10s", "1s")
                                .replace(
                                        "/etc/rollcall/monitor.token",
                                        "" + Files.writeString(directory.resolve("token"), "unused")));
        Program prometheus = network.start(
                "prometheus", "--config.file=" + file, "--storage.tsdb.path=" + directory.resolve("prometheus"));
        resources.push(prometheus);
        prometheus.await("Server is ready");
    }

    private JsonObject rule(String name) throws Exception {
        return rules().filter(rule -> rule.getString("name").equals(name))
                .findFirst()
                .orElseThrow();
    }

    private Stream<JsonObject> rules() throws Exception {
        return objects(data("rules"), "groups").flatMap(group -> objects(group, "rules"));
    }

    private List<JsonObject> query(String expression) throws Exception {
        return objects(data("query?query=" + URLEncoder.encode(expression, StandardCharsets.UTF_8)), "result")
                .toList();
    }

    private JsonObject data(String path) throws Exception {
        return new JsonObject(network.send("GET", API + path, "")).getJsonObject("data");
    }

    private static Stream<JsonObject> objects(JsonObject parent, String field) {
        return parent.getJsonArray(field, new JsonArray()).stream().map(JsonObject.class::cast);
    }
}
