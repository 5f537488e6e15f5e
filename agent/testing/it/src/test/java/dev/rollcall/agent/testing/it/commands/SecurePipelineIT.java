package dev.rollcall.agent.testing.it.commands;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.trust.LanHost;
import dev.rollcall.agent.testing.it.trust.OnLan;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What pipelines and monitors may do and see in a secure cluster. */
class SecurePipelineIT extends OnLan {
    @Test
    void eachTokenHasOnlyItsPart() throws Exception {
        LanHost n1 = lan.founder("n1", "--listen-metrics-urls", "http://0.0.0.0:2381");
        LanHost app = lan.sidecar("app", n1, "web");
        LanHost ci = lan.host("ci");
        String platform = """
                grants:
                  reviewer: {read: true}
                  release: {rules: [web]}
                  "host:app": {services: [orders]}
                  "host:later": {services: [orders]}
                external: [{service: db, address: 10.9.3.99, port: 5432, checks: []}]
                """;
        Files.writeString(n1.home().resolve("all.yaml"), platform);
        assertHas(
                "no such host has joined yet",
                n1.attempt(n1.command("apply", "-f", "all.yaml", "--owner", "platform"))
                        .output());
        app.await("may register orders", () -> app.register("orders") == 200);
        String dump = n1.rollcall("dump");
        Files.writeString(ci.home().resolve("dump.yaml"), dump);
        Files.writeString(ci.home().resolve("ca.crt"), n1.rollcall("certs", "ca"));
        Files.writeString(ci.home().resolve("web.yaml"), "services: {web: {protect: {below: 50}}}");
        Files.writeString(
                ci.home().resolve("more.yaml"), "services: {web: {protect: {below: 50}}, db: {protect: {below: 50}}}");
        String reviewer = n1.rollcall("token", "create", "reviewer").strip();
        String release = n1.rollcall("token", "create", "release").strip();

        assertEquals(dump.strip(), as(ci, n1, reviewer, 0, "dump").strip());
        as(ci, n1, reviewer, 0, "diff -f dump.yaml");
        as(ci, n1, reviewer, 1, "diff -f web.yaml");
        assertHas("nothing is changed", as(ci, n1, reviewer, 1, "apply -f web.yaml"));
        assertHas("more.yaml: line 1", as(ci, n1, release, 1, "apply -f more.yaml"));
        assertEquals(dump, n1.rollcall("dump"));
        as(ci, n1, release, 0, "apply -f web.yaml --owner team --prune --reason c0ffee");
        as(ci, n1, release, 0, "split web --undo");
        as(ci, n1, release, 1, "register web --address 10.9.3.98 --port 80");
        n1.await(
                "records the user and the reason",
                () -> n1.rollcall("history", "web")
                        .lines()
                        .anyMatch(line -> line.contains("release") && line.contains("c0ffee")));

        n1.get("/v1/services/wbe");
        String metrics = "http://" + n1.address() + ":2381/metrics";
        String shown = ci.run("curl", "-sf", "-H", "Authorization: Bearer " + reviewer, metrics);
        assertHas("rollcall_service_instances{service=\"web\",status=\"passing\"} 1", shown);
        assertHas("rollcall_service_empty_lookups_total{reason=\"not-registered\",service=\"wbe\"} 1", shown);
        for (String header : List.of("Accept: */*", "Authorization: Bearer rct_wrong")) {
            String hidden = ci.run("curl", "-sf", "-H", header, metrics);
            assertHas("rollcall_empty_lookups_total{reason=\"not-registered\"} ", hidden);
            assertFalse(hidden.contains("rollcall_service_"), header);
        }
        assertTrue(n1.run("curl", "-sf", "http://127.0.0.1:2381/metrics").contains("service=\"web\""));
        assertFalse(n1.run("curl", "-sf", "-H", "Host: rebound.example.com", "http://127.0.0.1:2381/metrics")
                .contains("service=\"web\""));
    }

    @Test
    void metricsOfAClosedClusterWithoutUsersNameNothingToOtherHosts() throws Exception {
        LanHost n1 = lan.host("n1")
                .start("--service=web", "--service-port=80", "--listen-metrics-urls=http://0.0.0.0:2381")
                .awaitReady();
        n1.await("reports its service", () -> n1.get("/metrics").contains("service=\"web\""));
        assertFalse(lan.host("other")
                .run("curl", "-sf", "http://" + n1.address() + ":2381/metrics")
                .contains("\"web\""));
    }

    private static String as(LanHost host, LanHost voter, String token, int exitCode, String line) throws Exception {
        String whole = line + " --cacert=ca.crt --token=" + token + " --endpoints=https://" + voter.address() + ":2379";
        AgentProcess.Result result = host.attempt(host.command(whole.split(" ", -1)));
        assertEquals(exitCode, result.exitCode(), result::output);
        return result.output();
    }
}
