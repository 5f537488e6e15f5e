package dev.rollcall.agent.testing.it.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.Callers.Who;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a sidecar whose user may write the services of two teams. */
class SharedAgentIT {
    private final Callers callers = new Callers(null);
    private final int port = TestCluster.ports(1).get(0);
    private final int voterPort = TestCluster.ports(1).get(0);
    private final Path passwords;
    private final AgentProcess voter;
    private final AgentProcess sidecar;

    SharedAgentIT(@TempDir Path directory) {
        passwords = directory.resolve("passwords");
        voter = new AgentProcess(
                "n1",
                directory,
                List.of(
                        "--name=n1",
                        "--data-dir=" + directory.resolve("n1"),
                        callers.listenUrls(voterPort),
                        "--bcrypt-cost=4",
                        "--initial-cluster=n1=http://127.0.0.1:"
                                + TestCluster.ports(1).get(0)));
        sidecar = new AgentProcess(
                "sidecar",
                directory,
                List.of(
                        "--name=sidecar",
                        "--data-dir=" + directory.resolve("sidecar"),
                        callers.listenUrls(port),
                        "--join=127.0.0.1:" + voterPort,
                        "--require-read-permission",
                        "--agent-user=host",
                        "--agent-password-file=" + passwords.resolve("host.password")));
    }

    @BeforeEach
    void start() {
        voter.start();
        callers.awaitStatus(200, Who.LOCAL, voterPort, "GET /readyz");
        asRoot("auth init");
        asRoot("auth grant-service payments --for=host");
        asRoot("auth grant-service orders --for=host");
        asRoot("auth grant-service payments");
        sidecar.start();
        callers.awaitStatus(200, Who.LOCAL, port, "GET /v1/services");
        expect(200, Who.LOCAL, Callers.register("payments", "p1"));
    }

    @AfterEach
    void stop() {
        sidecar.close();
        voter.close();
    }

    private String asRoot(String line) {
        return callers.ok(voterPort, (line + " --directory=" + passwords).split(" "));
    }

    private Who token(String user) {
        return Who.withToken(asRoot("token create " + user));
    }

    private String expect(int status, Who who, String request) {
        HttpResponse<String> response = callers.send(who, port, request);
        assertEquals(status, response.statusCode(), () -> request + ": " + response.body());
        return response.body();
    }

    private String status() {
        return first("status");
    }

    /** Returns a field of the first instance of the sidecar. */
    private String first(String field) {
        return new JsonObject(expect(200, Who.LOCAL, "GET /v1/agent"))
                .getJsonArray("services")
                .getJsonObject(0)
                .getString(field);
    }

    @Test
    void revokedServiceExpiresAlone() {
        expect(200, Who.LOCAL, Callers.register("orders", "o1"));
        callers.etcd(token("root"), voterPort, "auth/user/revoke", "{'name':'host','role':'service-orders'}");
        Await.until(
                "orders has expired",
                () -> expect(200, Who.LOCAL, "GET /v1/services/orders/history").contains("expired"));
        assertFalse(expect(200, Who.LOCAL, "GET /v1/services/payments/history").contains("expired"), sidecar::log);
        Await.until("the move is logged", () -> sidecar.log().contains("the others move to a new lease"));
    }

    @Test
    void othersLeaveTheLeaseWhenAChangeOfARevokedServiceIsDenied(@TempDir Path files) throws IOException {
        Path services = Files.writeString(files.resolve("services.yaml"), """
                services:
                  - { name: payments, port: 1, ttl: 1h, checks: [] }
                  - { name: orders, port: 2, ttl: 1h, checks: [] }
                """);
        sidecar.kill();
        sidecar.withArguments("--services-file=" + services).start();
        callers.awaitStatus(200, Who.LOCAL, port, "GET /v1/services");
        Await.until(
                "all are registered",
                () -> !expect(200, Who.LOCAL, "GET /v1/agent").contains("waiting"));
        String shared = first("leaseId");
        callers.etcd(token("root"), voterPort, "auth/user/revoke", "{'name':'host','role':'service-orders'}");
        Files.writeString(services, Files.readString(services).replace("port: 2", "port: 2, weight: 5"));
        expect(200, Who.LOCAL, "POST /v1/agent/reload");
        Await.until(
                "payments has another lease",
                () -> !shared.equals(first("leaseId")) && first("state").equals("registered"));
    }

    @Test
    void maintenanceOfTheAgentByATeamIsIndependentOfDrains() {
        Who team = token("payments");
        String override = "POST /v1/services/payments/instances/" + first("id") + "/override ";
        expect(200, Who.LOCAL, override + "{\"drain\":true}");
        expect(200, team, "PUT /v1/agent/maintenance?enable=true");
        expect(200, team, "PUT /v1/agent/maintenance?enable=false");
        assertEquals("draining", status());

        expect(200, team, "PUT /v1/agent/maintenance?enable=true");
        expect(200, Who.LOCAL, override + "{\"drain\":false}");
        sidecar.kill();
        sidecar.start();
        callers.awaitStatus(200, Who.LOCAL, port, "GET /v1/services");
        assertEquals("draining", status());
        expect(200, team, "PUT /v1/agent/maintenance?enable=false");
        assertEquals("passing", status());
    }

    @Test
    void refusalsNameNoServiceThatTheCallerMayNotRead() {
        callers.etcd(token("root"), voterPort, "auth/user/add", "{'name':'stranger','password':'secret'}");
        Who stranger = token("stranger");
        for (String request : List.of(
                "POST /v1/agent/drain",
                "PUT /v1/agent/maintenance?enable=true",
                "PUT /v1/agent/service/deregister/p1",
                "PUT /v1/agent/check/fail/p1-ttl")) {
            assertFalse(expect(403, stranger, request).contains("payments"), request);
        }
    }
}
