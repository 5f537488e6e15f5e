package dev.rollcall.agent.cli.doctor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.cli.doctor.AgentReport.ClockOffset;
import dev.rollcall.agent.cli.http.HttpResult;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.agent.transport.tls.AuthorityIds;
import dev.rollcall.agent.transport.tls.CertificateAuthority;
import dev.rollcall.agent.transport.tls.CertificateAuthority.Use;
import dev.rollcall.agent.transport.tls.CertificateAuthority.Validity;
import dev.rollcall.registry.model.JsonReader;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Examines reports of a healthy cluster of three, in which one thing is wrong. */
class DiagnosisTest {
    private static final Instant NOW = Instant.parse("2026-12-21T03:00:00Z");
    private static final StoreEndpoint NOWHERE = new StoreEndpoint("127.0.0.1", 1);
    private static final PortState OPEN = new PortState(null, true, List.of());

    private final JsonArray members = new JsonArray();
    private final Map<Integer, Map<String, String>> metrics = new HashMap<>();
    private final Map<Integer, String> versions = new HashMap<>();
    private final Map<Integer, ClockOffset> clocks = new HashMap<>();
    private final Map<Integer, String> failures = new HashMap<>();
    private final Map<Integer, AgentReport.Unready> unready = new HashMap<>();
    private final Map<String, PortState> ports = new LinkedHashMap<>();
    private final List<JsonObject> services = new ArrayList<>();
    private final List<JsonObject> events = new ArrayList<>();
    private final List<JsonObject> listed = new ArrayList<>();
    private final JsonObject sites = new JsonObject();
    private final JsonObject self = new JsonObject();
    private AgentReport.Cause cause = AgentReport.Cause.OTHER;

    private Map<String, String> metricsOf(int member) {
        return metrics.computeIfAbsent(member, first -> new HashMap<>());
    }

    DiagnosisTest() {
        for (int i = 1; i <= 3; i++) {
            addMember(i);
        }
        metricsOf(1).put("etcd_network_active_peers{Local=\"a1\",Remote=\"a2\"}", "1");
        metricsOf(1).put("etcd_network_active_peers{Local=\"a1\",Remote=\"a3\"}", "1");
        metricsOf(1).put("rollcall_backup_age_seconds", "60");
        metricsOf(1).put("rollcall_backup_interval_seconds", "3600");
    }

    private void addMember(int i) {
        members.add(new JsonObject()
                .put("id", "a" + i)
                .put("name", "n" + i)
                .put("role", "voter")
                .put("leader", i == 1)
                .put("term", 7)
                .put("applied", 900)
                .put("dbSize", 40 << 20)
                .put("dbSizeInUse", 30 << 20)
                .put("dbQuota", 2L << 30)
                .put("errors", new JsonArray())
                .put("peerUrls", new JsonArray().add(peerUrl(i)))
                .put("clientUrls", new JsonArray().add(clientUrl(i))));
        metrics.put(
                i,
                new LinkedHashMap<>(Map.of(
                        "etcd_server_id{server_id=\"a" + i + "\"}",
                        "1",
                        "etcd_server_proposals_applied_total",
                        "900",
                        "etcd_debugging_mvcc_current_revision",
                        "800",
                        "etcd_debugging_mvcc_keys_total",
                        "70",
                        "etcd_disk_wal_fsync_duration_seconds_count",
                        "5000",
                        "rollcall_wal_fsync_recent_seconds",
                        "0.004",
                        "rollcall_disk_free_bytes",
                        "9.0E9",
                        "etcd_mvcc_db_total_size_in_bytes",
                        "41943040",
                        "rollcall_index_bytes",
                        "2000",
                        "rollcall_index_quota_bytes",
                        "66060288")));
        list("n" + i, "voter", "0.1.0", "alive");
        versions.put(i, "0.1.0");
        clocks.put(i, new ClockOffset(-900, 200));
        ports.put(clientUrl(i), OPEN);
        ports.put(peerUrl(i), OPEN);
    }

    private void list(String id, String role, String version, String state) {
        listed.add(new JsonObject()
                .put("id", id)
                .put("role", role)
                .put("version", version)
                .put("state", state)
                .put("services", new JsonArray().add("orders")));
    }

    private static String clientUrl(int member) {
        return "http://10.0.0." + member + ":2379";
    }

    private static String peerUrl(int member) {
        return "http://10.0.0." + member + ":2380";
    }

    private JsonObject member(int i) {
        return members.getJsonObject(i - 1);
    }

    private List<CheckOutcome> diagnose() {
        return Diagnosis.checks(report());
    }

    private ClusterReport report() {
        Map<StoreEndpoint, AgentReport> reports = new LinkedHashMap<>();
        for (int i = 1; i <= members.size(); i++) {
            StringBuilder page = new StringBuilder();
            metrics.getOrDefault(i, Map.of())
                    .forEach((name, value) ->
                            page.append(name).append(' ').append(value).append('\n'));
            String failure = failures.get(i);
            reports.put(
                    new StoreEndpoint("10.0.0." + i, 2379),
                    failure == null
                            ? new AgentReport(
                                    null,
                                    unready.get(i),
                                    versions.getOrDefault(i, ""),
                                    MetricSamples.parse(page.toString()),
                                    clocks.get(i),
                                    List.of(),
                                    new JsonReader(self))
                            : AgentReport.unreachable(cause, failure));
        }
        List<ListedMember> list = ListedMember.parse(new HttpResult(200, members.encode()));
        StoreEndpoint given = new StoreEndpoint("10.0.0.1", 2379);
        return new ClusterReport(
                NOW,
                List.of(given),
                reports,
                Map.of(given, list),
                list,
                ports,
                readers(services),
                readers(events),
                readers(listed),
                new JsonReader(sites));
    }

    /** Otherwise all checks would be skipped, and the result would be that there is no problem. */
    @ParameterizedTest
    @CsvSource({
        "0.1.0, 10.0.0.1:2379 is not connected to a member of its cluster",
        "etcd 3.7.1, '10.0.0.1:2379 is not an agent of Rollcall, but etcd 3.7.1'",
        "'', 10.0.0.1:2379 is not an agent of Rollcall",
    })
    void agentWithoutListOfMembersIsProblem(String version, String problem) {
        members.clear();
        StoreEndpoint given = new StoreEndpoint("10.0.0.1", 2379);
        AgentReport report = new AgentReport(null, null, version, MetricSamples.NONE, null, List.of(), null);
        List<CheckOutcome> checks = Diagnosis.checks(new ClusterReport(
                NOW,
                List.of(given),
                Map.of(given, report),
                Map.of(),
                List.of(),
                Map.of(),
                List.of(),
                List.of(),
                List.of(),
                new JsonReader(sites)));
        assertEquals(problem, checks.get(0).findings().get(0).problem());
    }

    @ParameterizedTest
    @CsvSource({"59, 1", "61, 0"})
    void recentRejectionOfAnXdsClientIsProblem(int minutes, int findings) {
        JsonObject last = JsonObject.of(
                "time",
                NOW.minus(Duration.ofMinutes(minutes)).toString(),
                "client",
                "gw",
                "type",
                "Cluster",
                "message",
                "wrong");
        AgentReport report = new AgentReport(
                null,
                null,
                "",
                MetricSamples.NONE,
                null,
                List.of(),
                new JsonReader(
                        JsonObject.of("xds", JsonObject.of("streams", 1, "rejections", 2, "lastRejection", last))));
        CheckOutcome check = XdsChecks.xds(new ClusterReport(
                        NOW,
                        List.of(NOWHERE),
                        Map.of(NOWHERE, report),
                        Map.of(),
                        List.of(),
                        Map.of(),
                        List.of(),
                        List.of(),
                        List.of(),
                        new JsonReader(sites)))
                .orElseThrow();
        assertEquals(findings, check.findings().size());
        check.findings().forEach(finding -> assertContains("gw a Cluster: wrong", finding.problem()));
    }

    @Test
    void listsMemberWithTwoAddressesOnce() {
        MetricSamples samples = MetricSamples.parse("etcd_server_id{server_id=\"a1\"} 1\n");
        AgentReport report = new AgentReport(null, null, "", samples, null, List.of(), null);
        StoreEndpoint given = new StoreEndpoint("127.0.0.1", 2379);
        StoreEndpoint dead = new StoreEndpoint("10.0.0.2", 2379);
        Map<StoreEndpoint, AgentReport> reports = new LinkedHashMap<>();
        reports.put(given, report);
        reports.put(new StoreEndpoint("10.0.0.1", 2379), report);
        reports.put(dead, AgentReport.unreachable(AgentReport.Cause.OTHER, "cannot connect"));
        ClusterReport cluster = new ClusterReport(
                NOW,
                List.of(given),
                reports,
                Map.of(),
                List.of(),
                Map.of(),
                List.of(),
                List.of(),
                List.of(),
                new JsonReader(sites));
        assertEquals(List.of(given, dead), List.copyOf(cluster.distinctAgents()));
    }

    private JsonObject link(String state) {
        JsonObject link = JsonObject.of("name", "west", "state", state, "lagSeconds", state.equals("up") ? 0 : 70);
        sites.put("links", JsonArray.of(link));
        return link;
    }

    private boolean fails() {
        return diagnose().stream()
                .anyMatch(check -> check.isDecisive() && !check.findings().isEmpty());
    }

    @Test
    void onlyAClusterWithLinksHasTheirCheck() {
        List<CheckOutcome> expected = new ArrayList<>(diagnose());
        sites.put("site", "east").put("links", new JsonArray());
        assertEquals(expected, diagnose());
        link("up");
        expected.add(CheckOutcome.of("links", "west is up (lag 0s)", List.of()));
        assertEquals(expected, diagnose());
        link("connecting");
        assertFalse(fails());
    }

    @ParameterizedTest
    @CsvSource({"lost, '', may be outdated", "expired, '', are missing", "connecting, no route, are missing: no route"})
    void brokenLinkIsProblem(String state, String problem, String effect) {
        link(state).put("problem", problem);
        assertContains("west is " + state + " (lag 70s), so its instances " + effect, onlyProblem("links"));
        assertTrue(fails());
    }

    @Test
    void failoversOmissionsAndIneffectiveRulesAreProblems() {
        link("up").put("unreachable", 2);
        sites.mergeIn(new JsonObject("""
                {"defaultFailover": {"to": ["north"]},
                 "failovers": [{"service": "web", "failover": {"to": ["west", "south"]}, "failedOverTo": ["west"]}]}
                """));
        assertEquals(
                List.of(
                        "web fails over to west",
                        "west: 2 instances at loopback addresses are left out: give them a WAN address",
                        "the rule of failover for all services names north, which has no link",
                        "the rule of failover for web names south, which has no link"),
                SiteChecks.sites(report()).orElseThrow().findings().stream()
                        .map(CheckOutcome.Finding::problem)
                        .toList());
        assertTrue(fails());
    }

    /** Checks that there is one problem, and returns its text and the advice. */
    private String onlyProblem(String check) {
        List<String> all = problems();
        assertEquals(1, all.size(), all::toString);
        assertTrue(all.get(0).startsWith(check + ": "), all::toString);
        return all.get(0).substring(check.length() + 2);
    }

    private List<String> problems() {
        return diagnose().stream()
                .flatMap(check -> check.findings().stream()
                        .map(finding -> check.name() + ": " + finding.problem() + " -> " + finding.action()))
                .toList();
    }

    private static void assertContains(String expected, String text) {
        assertTrue(text.contains(expected), text);
    }

    @Test
    void healthyClusterHasNoProblems() {
        List<CheckOutcome> checks = diagnose();
        assertEquals(List.of(), problems());
        assertEquals(
                List.of(),
                checks.stream()
                        .filter(CheckOutcome::skipped)
                        .map(CheckOutcome::name)
                        .toList());
        assertEquals("n1, n2 and n3 respond", checks.get(0).summary());
    }

    @Test
    void stoppedMember() {
        member(3).putNull("term");
        failures.put(3, "cannot connect");
        PortState closed = new PortState("connection refused", true, List.of());
        ports.put(clientUrl(3), closed);
        ports.put(peerUrl(3), closed);
        metricsOf(1).put("etcd_network_active_peers{Local=\"a1\",Remote=\"a3\"}", "0");
        List<String> problems = problems();
        assertEquals(3, problems.size(), problems::toString);
        assertContains("agents: n3 does not respond ->", problems.get(0));
        assertContains(
                "ports: n3 is down: http://10.0.0.3:2379 (connection refused) and http://10.0.0.3:2380 (connection"
                        + " refused) -> start its agent",
                problems.get(1));
        assertContains("voters: 2 of 3 voters respond: one more failure stops the cluster -> ", problems.get(2));
        addMember(4);
        addMember(5);
        assertContains(
                "voters: 4 of 5 voters respond: 2 more failures stop the cluster -> ",
                problems().get(2));
    }

    /** Until the election, the others still name it as their leader. */
    @Test
    void leaderThatHasJustStopped() {
        member(1).put("leader", false);
        member(3).put("leader", true).putNull("term");
        failures.put(3, "cannot connect");
        ports.put(clientUrl(3), new PortState("connection refused", true, List.of()));
        assertTrue(check("agents").mayBeTransient());
        assertContains(
                "one more failure stops the cluster",
                check("voters").findings().get(0).problem());
    }

    @Test
    void hangingMember() {
        member(3).putNull("term");
        failures.put(3, "timed out");
        assertContains(
                "ports: n3 does not respond to clients at http://10.0.0.3:2379: timed out",
                problems().get(1));
        assertContains("one more failure stops the cluster", problems().get(2));
    }

    /** A firewall between operators and members is no problem if the leader is connected to the peer port. */
    @Test
    void closedPeerPort() {
        ports.put(peerUrl(2), new PortState("connect timed out", true, List.of()));
        assertEquals(List.of(), problems());
        metricsOf(1).put("etcd_network_active_peers{Local=\"a1\",Remote=\"a2\"}", "0");
        assertContains(
                "n2 does not accept members at http://10.0.0.2:2380: connect timed out -> open the port",
                onlyProblem("ports"));
        ports.put(peerUrl(2), OPEN);
        assertContains("the leader n1 has no connection to n2 ->", onlyProblem("ports"));
    }

    @Test
    void memberThatWasNeverStarted() {
        addMember(4);
        member(4).put("name", "").put("role", "learner").putNull("term").put("clientUrls", new JsonArray());
        failures.put(4, "cannot connect");
        assertContains(
                "the member a4 at http://10.0.0.4:2380 was added and never started -> start it with the flags",
                onlyProblem("ports"));
    }

    @ParameterizedTest
    @CsvSource({
        "http://0.0.0.0:2379, that is no address of a machine",
        "http://127.0.0.1:2379, only its own machine can use that",
        "http://localhost:2379, only its own machine can use that",
    })
    void unusableAddress(String url, String reason) {
        member(2).put("clientUrls", new JsonArray().add(url));
        ports.put(url, OPEN);
        assertContains("n2 advertises " + url + ": " + reason + " -> start it with", onlyProblem("addresses"));
        member(2).put("clientUrls", member(1).getJsonArray("clientUrls")).put("peerUrls", new JsonArray().add(url));
        List<String> problems = problems();
        assertContains("ports: n2 advertises http://10.0.0.1:2379, where n1 responds", problems.get(0));
        assertContains("'rollcall member update n2 --peer-urls http://ADDRESS:PORT'", problems.get(1));
    }

    @Test
    void unknownHostName() {
        member(2).put("clientUrls", new JsonArray().add("http://n2.none:2379"));
        ports.put("http://n2.none:2379", new PortState("the name n2.none does not resolve", false, List.of()));
        assertContains(
                "n2 advertises http://n2.none:2379: the name n2.none does not resolve", onlyProblem("addresses"));
    }

    @Test
    void noLeader() {
        member(1).put("leader", false);
        assertContains("there is no leader, although 3 of 3 voters run", onlyProblem("leader"));
        for (int i = 2; i <= 3; i++) {
            member(i).putNull("term");
            failures.put(i, "timed out");
        }
        assertContains(
                "writes and registrations wait: 1 of 3 voters run, 2 are needed -> start n2 and n3; only if",
                problems().get(1));
        assertContains(
                "1 of 3 voters responds: that is no quorum",
                check("voters").findings().get(0).problem());
    }

    @Test
    void evenNumberOfVoters() {
        addMember(4);
        assertContains("4 voters tolerate no more failures than 3 ->", onlyProblem("voters"));
        member(4).put("role", "learner");
        assertEquals(List.of(), problems());
    }

    @Test
    void laggingLearner() {
        addMember(4);
        member(4).put("role", "learner");
        for (int i = 1; i <= 3; i++) {
            member(i).put("applied", 9_000);
        }
        assertContains("n4 is 8100 entries behind ->", onlyProblem("data"));
    }

    @Test
    void membersWithDifferentData() {
        metricsOf(2).put("etcd_debugging_mvcc_keys_total", "69");
        assertContains(
                "members have different data: n1 has revision 800 with 70 keys, n2 has revision 800 with 69 keys",
                onlyProblem("data"));
        metricsOf(2).put("etcd_server_proposals_applied_total", "899");
        assertEquals(List.of(), problems(), "the member is behind");
    }

    @Test
    void writeBetweenTwoMetricsIsNoDifference() {
        ClusterReport equal = report();
        metricsOf(2).put("etcd_debugging_mvcc_keys_total", "71");
        assertEquals(
                List.of(),
                DataComparison.differences(
                        DataComparison.confirmed(List.of(report(), equal).iterator()::next)));
        assertEquals(
                1,
                DataComparison.differences(DataComparison.confirmed(this::report))
                        .size());
    }

    private CheckOutcome check(String name) {
        return diagnose().stream()
                .filter(check -> check.name().equals(name))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void alarms() {
        for (int i = 1; i <= 3; i++) {
            member(i).put("errors", new JsonArray().add("memberID:162 alarm:NOSPACE"));
        }
        assertContains(
                "n2 has no space left, so all members refuse new data -> free disk space", onlyProblem("alarms"));
        for (int i = 1; i <= 3; i++) {
            member(i).put("errors", new JsonArray().add("memberID:162 alarm:CORRUPT"));
        }
        assertContains(
                "n2 has raised the alarm CORRUPT -> compare the members with 'etcdctl endpoint hashkv",
                onlyProblem("alarms"));
    }

    @Test
    void differentVersions() {
        versions.put(3, "0.2.0");
        assertContains("n1 and n2 run 0.1.0, n3 runs 0.2.0 -> finish the upgrade", onlyProblem("versions"));
    }

    @Test
    void agentsOnEtcdAreNoUnfinishedUpgrade() {
        versions.put(3, "etcd 3.4.23");
        assertEquals(List.of(), problems());
        versions.put(2, "etcd 3.5.0");
        assertContains("finish the upgrade", onlyProblem("versions"));
    }

    @Test
    void clockSkew() {
        long sentMs = 1_000_000;
        clocks.put(2, ClockOffset.of(1_035_000, sentMs, sentMs + 300));
        assertContains("the clock of n2 is 34 s ahead of that of n1, n3 and this machine ->", onlyProblem("clocks"));
        clocks.put(2, ClockOffset.of(1_001_000, sentMs, sentMs + 300));
        assertEquals(List.of(), problems(), "less than the measurement can tell");
        clocks.put(2, ClockOffset.of(965_000, sentMs, sentMs + 300));
        assertContains("the clock of n2 is 33 s behind that of n1, n3 and this machine", onlyProblem("clocks"));
    }

    @Test
    void syncThatIsGone() {
        metricsOf(2).put("rollcall_imports_abandoned", "1");
        assertContains("the sync of a Kubernetes cluster is gone", onlyProblem("services"));
    }

    @Test
    void slowDisk() {
        metricsOf(2).put("rollcall_wal_fsync_recent_seconds", "0.12");
        assertContains("the disk of n2 takes 120 ms for an fsync", onlyProblem("disks"));
        metricsOf(2).put("etcd_disk_wal_fsync_duration_seconds_count", "20");
        assertEquals(List.of(), problems(), "the member has just started");
    }

    @Test
    void fullStore() {
        member(2).put("dbSize", 1800L << 20).put("dbSizeInUse", 1700L << 20);
        assertContains(
                "the store of n2 has 1700 MiB of at most 2048 MiB, then writes are refused -> delete keys",
                onlyProblem("space"));
        member(2).put("dbSizeInUse", 100L << 20);
        assertEquals(List.of(), problems(), "writes reuse the free pages");
    }

    @Test
    void fullDisk() {
        metricsOf(3).put("rollcall_disk_free_bytes", "2.0E8");
        assertContains("the disk of n3 has 190 MiB left, below 64 MiB writes are refused", onlyProblem("space"));
    }

    @Test
    void fullMemory() {
        metricsOf(3).put("rollcall_index_bytes", "6.0E7");
        assertContains("the keys of n3 need 57 MiB of at most 63 MiB of memory", onlyProblem("space"));
    }

    @Test
    void certificates() throws Exception {
        Duration year = Duration.ofDays(365);
        ports.put(peerUrl(1), certificate(NOW.minus(year), NOW.plus(year)));
        assertEquals(List.of(), problems());
        ports.put(clientUrl(1), certificate(NOW.minus(year), NOW.plus(Duration.ofDays(20))));
        ports.put(clientUrl(2), certificate(NOW.minus(year), NOW.plus(Duration.ofDays(20))));
        assertContains(
                "certificate expires on 2027-01-10: http://10.0.0.1:2379 and http://10.0.0.2:2379 -> issue new ones",
                onlyProblem("certificates"));
        ports.put(clientUrl(2), OPEN);
        ports.put(clientUrl(1), certificate(NOW.minus(year), NOW.minus(Duration.ofDays(1))));
        assertContains("certificate expired on 2026-12-20: http://10.0.0.1:2379", onlyProblem("certificates"));
        ports.put(clientUrl(1), certificate(NOW.plus(Duration.ofHours(1)), NOW.plus(year)));
        assertContains("certificate not valid before 2026-12-21T04:00:00Z", onlyProblem("certificates"));
        ports.put(clientUrl(1), certificate(NOW.minus(Duration.ofHours(12)), NOW.plus(Duration.ofHours(12))));
        assertEquals(List.of(), problems(), "certificates for a day are replaced every day");
    }

    @Test
    void certificatesForConnectionsToMembers() {
        metricsOf(2).put("rollcall_certificate_expires_soon{use=\"connections to members\"}", "1");
        metricsOf(2).put("rollcall_certificate_expiry_days{use=\"connections to members\"}", "2.5");
        assertContains("certificate expires on 2026-12-23: n2 (connections to members)", onlyProblem("certificates"));
    }

    private static PortState certificate(Instant begin, Instant end) throws Exception {
        Validity validity = new Validity(begin, end);
        String pem = CertificateAuthority.create("test", validity)
                .issue("x", Use.PEER, List.of("n1"), validity)
                .certificate();
        return new PortState(null, true, chain(pem));
    }

    private static List<X509Certificate> chain(String pem) throws Exception {
        return List.of((X509Certificate) CertificateFactory.getInstance("X.509")
                .generateCertificate(new ByteArrayInputStream(pem.getBytes(StandardCharsets.US_ASCII))));
    }

    /** An authority with a certificate that it has issued. All have the same name, as those of {@code certs init}. */
    private record Outside(List<String> ids, List<X509Certificate> issued) {
        static Outside create() throws Exception {
            Validity validity = new Validity(NOW.minus(Duration.ofDays(1)), NOW.plus(Duration.ofDays(365)));
            CertificateAuthority authority = CertificateAuthority.create("ca", validity);
            return new Outside(
                    AuthorityIds.ofTrusted(chain(authority.pem().certificate())),
                    chain(authority
                            .issue(null, Use.PEER, List.of("n1"), validity)
                            .certificate()));
        }
    }

    /** Returns the field {@code trust} in the record of an agent. */
    private JsonObject trustOf(String id) {
        JsonObject agent = listed.stream()
                .filter(each -> each.getString("id").equals(id))
                .findFirst()
                .orElseThrow();
        return agent.put("datacenter", "")
                .put("trust", agent.getJsonObject("trust", new JsonObject()))
                .getJsonObject("trust");
    }

    @Test
    void agentThatHasMissedChangeOfAuthority() throws Exception {
        Outside old = Outside.create();
        Outside next = Outside.create();
        List<String> both = List.of(old.ids().get(0), next.ids().get(0));
        list("app", "client", "0.1.0", "alive");
        trustOf("app").put("servers", old.ids()).put("chain", AuthorityIds.ofChain(old.issued()));
        trustOf("n2").put("clients", both);
        ports.put(clientUrl(1), new PortState(null, true, old.issued()));
        assertEquals(List.of(), problems());

        ports.put(clientUrl(2), new PortState(null, true, next.issued()));
        assertContains(
                "app will be locked out at the next connection, for lack of the authority of the certificate of n2 ->",
                onlyProblem("certificates"));
        assertTrue(fails());
        trustOf("app").put("servers", both);
        assertEquals(List.of(), problems());

        trustOf("n2").put("clients", next.ids());
        assertContains(
                "app will be locked out at the next connection, for a client certificate of an authority unknown to n2 ->",
                onlyProblem("certificates"));
        trustOf("app").put("chain", AuthorityIds.ofChain(next.issued()));
        assertEquals(List.of(), problems());

        ports.put(peerUrl(1), new PortState(null, true, next.issued()));
        trustOf("n3").put("peers", old.ids());
        assertContains("n3 will refuse the next connection between members", onlyProblem("certificates"));
    }

    @Test
    void pinnedCertificateAndUnknownAuthoritiesAreNoLockout() throws Exception {
        Outside outside = Outside.create();
        ports.put(clientUrl(1), new PortState(null, true, outside.issued()));
        list("app", "client", "0.1.0", "alive");
        for (Object servers : List.of(AuthorityIds.ofTrusted(outside.issued()), List.of(), List.of("no id"), 7)) {
            trustOf("app").put("servers", servers);
            assertEquals(List.of(), problems(), servers::toString);
        }
    }

    @Test
    void thousandsOfOutdatedAgentsMakeShortFindings() throws Exception {
        ports.put(clientUrl(1), new PortState(null, true, Outside.create().issued()));
        List<String> old = Outside.create().ids();
        for (int i = 0; i < 2_000; i++) {
            list("app" + i, "client", "0.1.0", "alive");
            trustOf("app" + i).put("servers", old).put("expiring", "2026-12-24T00:00:00Z");
        }
        List<String> all = problems();
        assertEquals(2, all.size());
        assertContains("app4 and 1995 more will be locked out", all.get(0));
        assertContains("certificate expires on 2026-12-24: app0, ", all.get(1));
        assertContains("app19 and 1980 more ->", all.get(1));
    }

    @Test
    void openClusterIsWarning() {
        self.put("authentication", false);
        assertEquals(List.of(), problems());
        self.put("open", JsonArray.of("http://0.0.0.0:2379"));
        assertContains("the cluster is open: any host that reaches http://0.0.0.0:2379 of n1, ", onlyProblem("access"));
        assertFalse(fails());
    }

    @Test
    void unfinishedMoveNamesNextStep() {
        self.put("authentication", false);
        list("app", "client", "0.1.0", "alive");
        List.of("n1", "n2", "n3").forEach(this::trustOf);
        trustOf("n1").put("enrolled", true).put("insecure", true);
        assertContains("-> restart n2 and n3 with --init", onlyProblem("access"));
        trustOf("n2").put("enrolled", true).put("outside", true);
        trustOf("n3").put("enrolled", true);
        assertContains(
                "n1 has --insecure; n2 has outside certificates; authentication is off -> restart app with an invitation",
                onlyProblem("access"));
        trustOf("app").put("enrolled", true);
        assertContains("then restart n1 and n2 without --insecure", onlyProblem("access"));
        trustOf("n1").remove("insecure");
        trustOf("n2").remove("outside");
        assertContains("authentication is off -> run 'rollcall auth init'", onlyProblem("access"));
        assertFalse(fails());
        self.put("authentication", true);
        assertEquals(List.of(), problems());
    }

    @Test
    void memberThatNeedsCertificatesIsUnexaminedUnlessItIsSilent() {
        metricsOf(1).keySet().removeIf(name -> name.startsWith("rollcall_backup"));
        cause = AgentReport.Cause.NO_CERTIFICATES;
        failures.put(2, "TLS: unknown authority");
        assertEquals(List.of(), problems());
        assertContains(
                "backups of n2 need --cacert",
                AccessChecks.unexamined(report()).orElseThrow().summary());
        member(2).remove("term");
        assertTrue(fails());
    }

    @Test
    void instanceThatComesAndGoes() {
        for (int i = 0; i < 3; i++) {
            events.add(event("expired", "o-1"));
            events.add(event("registered", "o-1"));
            events.add(event("expired", "o-" + (i + 2)));
        }
        assertContains(
                "o-1 was registered and removed 3 times in the last hour -> see 'rollcall history orders --instance o-1';"
                        + " its leases expire: check why its agent host7 is killed",
                onlyProblem("registrations"));
    }

    @Test
    void manyInstancesThatComeAndGoAreOneFinding() {
        for (int i = 0; i < 3; i++) {
            for (int instance = 0; instance < 300; instance++) {
                events.add(event("expired", "o-" + instance));
            }
        }
        events.add(event("expired", "o-7"));
        assertContains(
                "o-7 was registered and removed 4 times in the last hour, and 299 more of orders repeatedly -> see",
                onlyProblem("registrations"));
    }

    /** Adds changes of one instance that alternate between two statuses. */
    private void flap(String instance, String failure, int changes, int intervalSeconds, int quietSeconds) {
        for (int i = 0; i < changes; i++) {
            String status = (changes - i) % 2 == 0 ? "passing" : failure;
            Instant time = NOW.minusSeconds(quietSeconds + (long) i * intervalSeconds);
            events.add(event(status, instance).put("status", status).put("time", time.toString()));
        }
    }

    @ParameterizedTest
    @CsvSource({
        "critical, 40, 7, 0, 40 times in the last 5 minutes",
        "warning, 8, 7, 0, 8 times in the last minute",
        "critical, 8, 420, 600, 8 times in the last 59 minutes",
        "critical, 7, 7, 0,",
        "critical, 40, 7, 301,",
        "draining, 40, 7, 0,",
    })
    void namesInstanceThatKeepsFlapping(String failure, int changes, int interval, int quiet, @Nullable String text) {
        flap("o-1", failure, changes, interval, quiet);
        if (text == null) {
            assertEquals(List.of(), problems());
        } else {
            assertContains("o-1 of orders is flapping: its status changed " + text, onlyProblem("flapping"));
            assertTrue(fails());
        }
    }

    @Test
    void countsCombinedChangesAndTagsAsFlapping() {
        String begin = NOW.minusSeconds(50).toString();
        events.add(event("passing", "o-1").put("time", begin).put("count", 30).put("until", NOW.toString()));
        events.addAll(Collections.nCopies(
                8, event("changed", "o-2").put("time", begin).put("reason", "tags from primary to none")));
        events.addAll(Collections.nCopies(
                8, event("changed", "o-3").put("time", begin).put("reason", "weight from 10 to 20")));
        assertContains("changed 30 times in the last minute; 1 more of orders flaps", onlyProblem("flapping"));
    }

    @Test
    void countsElectionsAndReportsFrequentOnes() {
        metricsOf(2).put("rollcall_recent_elections", "3");
        assertEquals("3 in the last 10 minutes", check("elections").summary());
        metricsOf(3).put("rollcall_recent_elections", "4");
        assertContains("elected a leader 4 times in the last 10 minutes", onlyProblem("elections"));
        assertTrue(fails());
        assertFalse(UpgradeGate.isDecisive(check("elections")));
    }

    @Test
    void namesLeaderThatKeepsStalling() {
        metricsOf(1).put("rollcall_recent_leader_stalls", "9");
        assertEquals(List.of(), problems());
        metricsOf(1).put("rollcall_recent_leader_stalls", "10");
        assertContains("n1 has stalled 10 times as the leader", onlyProblem("stalls"));
        assertTrue(fails());
    }

    @Test
    void namesTheRuleOnlyWhereItWouldHelp() {
        JsonObject web = JsonObject.of("name", "web", "instances", 3, "statuses", JsonObject.of("critical", 3));
        services.add(web);
        assertFalse(onlyProblem("services").contains("protect"));
        web.put("portOpen", 3);
        assertContains("'rollcall protect web --below 50%'", onlyProblem("services"));
    }

    @Test
    void namesServiceWhoseRuleKeepsInstances() {
        JsonObject web = JsonObject.of("name", "web", "endpoints", 3, "instances", 3, "protectBelow", 50);
        services.add(web);
        assertEquals(List.of(), problems());
        web.put("kept", 2);
        assertContains(
                "web sends traffic to 2 of its critical instances, because fewer than 50 %", onlyProblem("services"));
    }

    private static JsonObject event(String type, String instance) {
        return new JsonObject()
                .put("service", "orders")
                .put("instance", instance)
                .put("event", type)
                .put("agent", "host7");
    }

    @Test
    void drainedServiceDoesNotBlameItsChecks() {
        services.add(
                JsonObject.of("name", "web", "endpoints", 0, "instances", 2, "statuses", JsonObject.of("draining", 2)));
        assertContains("2 of its 2 instances are drained -> run 'rollcall drain --undo'", onlyProblem("services"));
    }

    @ParameterizedTest
    @CsvSource({"draining, drained", "critical, not healthy"})
    void onlyInstanceIsSingular(String status, String state) {
        services.add(JsonObject.of("name", "web", "instances", 1, "statuses", JsonObject.of(status, 1)));
        assertContains("web has no endpoint: its only instance is " + state, onlyProblem("services"));
    }

    @ParameterizedTest
    @CsvSource({"1, 1 instance is", "2, 2 instances are"})
    void countsStartingInstancesOfServiceThatHasEndpoints(int starting, String counted) {
        JsonObject statuses = JsonObject.of("passing", 1, "starting", starting);
        services.add(JsonObject.of("name", "web", "endpoints", 1, "instances", 1 + starting, "statuses", statuses));
        assertEquals(List.of(), problems());
        assertContains("1 service; " + counted + " still starting", diagnose().toString());
    }

    @Test
    void addressesAreThoseOfMembers() {
        assertContains(
                "members only, not instances: other machines can use",
                diagnose().toString());
    }

    @Test
    void servicesWithoutEndpoints() {
        services.add(new JsonObject().put("name", "web").put("endpoints", 2).put("instances", 2));
        assertEquals(List.of(), problems());
        services.add(new JsonObject().put("name", "orders").put("endpoints", 0).put("instances", 2));
        assertContains(
                "orders has no endpoint: none of its 2 instances is healthy -> see the failed checks with 'rollcall"
                        + " instances orders', and their output with 'rollcall checks orders ID'",
                onlyProblem("services"));
        services.get(1).put("endpoints", 2).put("suspects", 2);
        assertContains("orders lost most of its instances at once: 2 stay", onlyProblem("services"));
    }

    @Test
    void adviceDependsOnCauseOfFailure() {
        assertContains("give the certificates", whyNoAgent(new IOException("refused", new SSLException("refused"))));
        assertContains("not its peer port", whyNoAgent(new IOException("Connection reset")));
        assertContains("start the agent there", whyNoAgent(new IOException("TLS is only a word here")));
    }

    private static String whyNoAgent(IOException failure) {
        AgentApi failing = (endpoint, path) -> {
            throw failure;
        };
        return String.valueOf(Diagnosis.whyNoAgent(failing, NOWHERE, false));
    }

    @Test
    void saysNothingOfServicesOfAnotherProgram() {
        AgentApi other = (endpoint, path) -> new HttpResult(200, "[{\"id\":7}]");
        List<CheckOutcome> checks = Diagnosis.of(other, List.of(NOWHERE), false).checks();
        assertEquals(1, checks.size());
        assertEquals(
                NOWHERE + " is not an agent of Rollcall",
                checks.get(0).findings().get(0).problem());
    }

    @ParameterizedTest
    @CsvSource({"1, '1 service; 1 instance fails: '", "0, 'none of its 2 instances is healthy; '"})
    void namesCheckThatNeverPassed(int endpoints, String beginning) {
        Map<String, String> responses = Map.of(
                "/version",
                "{\"rollcall\":\"0.2.0\"}",
                "/v1/services",
                """
                {"services":[{"name":"orders","endpoints":%d,"instances":2,"statuses":{"critical":1}}]}
                """.formatted(endpoints),
                "/v1/services/orders?all=true",
                """
                {"instances":[{"id":"o-0","status":"draining"},{"id":"o-1","status":"critical","reason":"http://h/?k=1: refused",
                "checks":[{"name":"http://h/?k=1","status":"critical"},{"name":"b","status":"passing"}]}]}
                """);
        AgentApi agent = (endpoint, path) -> new HttpResult(200, responses.getOrDefault(path, ""));
        assertContains(
                beginning + "o-1 of orders, check http://h/?(hidden) is critical: refused",
                Diagnosis.of(agent, List.of(NOWHERE), false).checks().toString());
    }

    @Test
    void vanishedAgentsAreOneFinding() {
        list("idle", "client", "0.1.0", "vanished");
        listed.get(3).put("services", new JsonArray());
        assertEquals(List.of(), problems());
        assertContains(
                "3 agents, 0 of them client agents; 1 more vanished", diagnose().toString());
        for (int i = 0; i < 5_000; i++) {
            list("c" + i, "client", "0.0.9", "vanished");
        }
        assertContains(
                "c0, c1, c2, c3, c4 and 4995 more vanished in the last hour with instances of orders -> ",
                onlyProblem("fleet"));
    }

    @Test
    void containersBehindNatNeedTheAddressOfTheirHost() {
        list("c1", "client", "0.1.0", "alive");
        list("c2", "client", "0.1.0", "alive");
        listed.get(3).put("address", "172.17.0.2");
        listed.get(4).put("address", "172.17.0.2").put("conflicts", JsonArray.of("web/web-172-17-0-2-8080"));
        assertContains("set --service-address to the address of each host", onlyProblem("fleet"));
        listed.get(4).put("seenAs", "10.0.0.7");
        assertContains("behind NAT, as in Docker's default bridge -> ", onlyProblem("fleet"));
        assertContains("--service-address 10.0.0.7", onlyProblem("fleet"));
    }

    @Test
    void agentsOfAnotherDatacenter() {
        list("c1", "client", "0.1.0", "alive");
        listed.forEach(agent -> agent.put("datacenter", ""));
        listed.get(3).put("datacenter", "dc1");
        assertEquals(List.of(), problems());
        listed.get(0).put("datacenter", "prod");
        assertContains("voters is dc1, and its traffic also reaches n1 (--datacenter prod) ->", onlyProblem("fleet"));
        listed.get(1).put("datacenter", "prod");
        assertContains("voters is prod, and its traffic also reaches c1 (--datacenter dc1) ->", onlyProblem("fleet"));
        listed.forEach(agent -> agent.put("role", "client"));
        assertContains("of n1 and n2 is prod, and its traffic also reaches c1 (", onlyProblem("fleet"));
        listed.forEach(agent -> agent.put("site", "dc1"));
        assertContains("shuts out n1 (--datacenter prod) and n2 (--datacenter prod) ->", onlyProblem("fleet"));
    }

    @Test
    void clientAgentsWithDifferentVersions() {
        list("c1", "client", "0.1.0", "alive");
        list("without-record", "voter", "", "alive");
        assertEquals(List.of(), problems());
        list("c2", "client", "0.0.9", "alive");
        assertContains("c2 runs 0.0.9; n1, n2, n3 and c1 run 0.1.0 -> finish the upgrade", onlyProblem("fleet"));
    }

    @Test
    void membersThatTimeOutAfterListingEachOtherAreProblem() {
        for (int i = 1; i <= 3; i++) {
            failures.put(i, "timed out");
        }
        assertContains("10.0.0.1:2379 does not respond: timed out", onlyProblem("agents"));
    }

    @Test
    void failedReload() {
        metricsOf(2).put("rollcall_reload_failed", "1");
        assertContains("n2 could not reload its services files", onlyProblem("services"));
    }

    @Test
    void backups() {
        metricsOf(1).remove("rollcall_backup_age_seconds");
        assertContains("no member that responds has --backup-dir -> start", onlyProblem("backups"));
        assertFalse(fails(), "it is a warning");
        metricsOf(2).put("rollcall_backup_interval_seconds", "3600");
        metricsOf(2).put("rollcall_backup_age_seconds", "Infinity");
        metricsOf(2).put("process_start_time_seconds", Long.toString(NOW.getEpochSecond() - 5));
        assertEquals(List.of(), problems(), "the first backup is running");
        metricsOf(2).put("process_start_time_seconds", Long.toString(NOW.getEpochSecond() - 2_000));
        assertContains("n2 has no backup yet, and the next one is overdue", onlyProblem("backups"));
        metricsOf(2).put("rollcall_backup_age_seconds", "3700");
        assertEquals(List.of(), problems(), "the next backup is running");
        metricsOf(2).put("rollcall_backup_outdated", "1");
        assertContains("users, roles or tokens have changed since", onlyProblem("backups"));
        metricsOf(2).put("rollcall_backup_outdated", "0");
        metricsOf(2).put("rollcall_backup_failures", "1");
        assertContains("backup of n2 is 61 min old, and its last attempt has failed -> see", onlyProblem("backups"));
        metricsOf(2).put("rollcall_backup_failures", "0");
        metricsOf(2).put("rollcall_backup_age_seconds", "90000");
        assertContains("backup of n2 is 25 h old, and the next one is overdue", onlyProblem("backups"));
    }

    @Test
    void recordsThatAgentLeavesOut() {
        metricsOf(2).put("rollcall_table_omitted_instances", "7");
        assertContains("n2 leaves 7 instances out of its lists -> give it more memory", onlyProblem("services"));
    }

    @Test
    void agentsThatAreNotReady() {
        unready.put(3, AgentReport.Unready.parse("[-]recovery failed: reading the state file"));
        assertContains("n3 is not ready: it is starting: reading the state file -> wait", onlyProblem("agents"));
        unready.put(3, AgentReport.Unready.parse("[-]linearizable_read failed: etcdserver: user name is empty"));
        assertContains("start it with --agent-user and --agent-password-file", onlyProblem("agents"));
    }

    @Test
    void readsMetricsWithEscapedLabels() {
        MetricSamples samples = MetricSamples.parse("# TYPE a gauge\na{b=\"x\\\"} 1\",c=\"d\"} 2.5\na_total 7\n");
        assertEquals(Map.of("d", 2.5), samples.byLabel("a", "c"));
        assertEquals(7, samples.value("a_total"));
        assertTrue(Double.isNaN(samples.value("a")));
    }

    private static List<JsonReader> readers(List<JsonObject> objects) {
        return objects.stream().map(JsonReader::new).toList();
    }
}
