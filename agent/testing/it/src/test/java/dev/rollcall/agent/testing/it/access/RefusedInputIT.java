package dev.rollcall.agent.testing.it.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.Callers.Who;
import dev.rollcall.agent.testing.it.TestCluster;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Input from the agent's own host that would open a hole or give a wrong result if the agent accepted it. */
@SuppressWarnings("NullAway.Init")
class RefusedInputIT {
    private static final Callers CALLERS = new Callers(null);

    private static AgentProcess agent;

    @BeforeAll
    static void startAgent(@TempDir Path directory) throws Exception {
        Path password = Files.writeString(directory.resolve("password"), "root");
        agent = AgentProcess.singleVoter("n1", directory)
                .withArguments("--bcrypt-cost=4", "--agent-user=root", "--agent-password-file=" + password);
        agent.start();
        new AgentMonitor(agent.clientPort()).awaitReady();
        CALLERS.addUser(Who.LOCAL, agent.clientPort(), "root", "READWRITE");
        CALLERS.etcd(Who.LOCAL, agent.clientPort(), "auth/enable", "{}");
        CALLERS.awaitStatus(200, Who.LOCAL, agent.clientPort(), Callers.register("web", "w1"));
    }

    @AfterAll
    static void stopAgent() {
        agent.close();
    }

    private static void expect(int status, String request, String... headers) {
        HttpResponse<String> response = CALLERS.send(Who.LOCAL, agent.clientPort(), Callers.encoded(request), headers);
        assertEquals(status, response.statusCode(), response::body);
    }

    /** Otherwise the clients of a gateway on this host, or callers with a revoked token, would act as the agent's user. */
    @ParameterizedTest
    @CsvSource(textBlock = """
            X-Forwarded-For,   127.0.0.2
            X-Forwarded-Proto, http
            X-Forwarded-Host,  shop
            Via,               proxy
            X-Consul-Token,    leftover
            """)
    void requestWithThisHeaderDoesNotActAsTheAgent(String header, String value) {
        expect(401, Callers.register("web", "w2"), header, value);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "/v1/services/web?port=a&port=b",
                "/v1/services/web?site=a&site=b",
                "/v1/catalog/node/n1?filter=nonsense",
                "/v1/catalog/node-services/n1?filter=nonsense",
                "/v1/agent/members?filter=nonsense"
            })
    void partOfAQueryIsNotLeftOut(String path) {
        expect(400, "GET " + path);
    }

    /** It would keep its locks, whatever became of that check. The status is that of Consul. */
    @Test
    void sessionWithAMissingCheckIsRefused() {
        expect(500, "PUT /v1/session/create {'TTL':'60s','Checks':['missing']}");
    }

    /** It would probe a port of the voter that runs it. */
    @Test
    void externalCheckWithoutAnyAddressIsRefused() {
        expect(
                200,
                "PUT /v1/catalog/register {'Node':'bare','Address':'127.0.0.2','Service':{'Service':'bare','Port':1}}");
        expect(400, """
                PUT /v1/catalog/register {'Node':'bare','SkipNodeUpdate':true,
                 'Check':{'Name':'up','ServiceID':'bare','Definition':{'TCP':':1','Interval':'10s'}}}""");
    }

    /** A member that has not started has no name, and an unset variable of a script must not select it. */
    @Test
    void emptyNameRemovesNoMember() {
        String[] atAgent = {"--endpoints=127.0.0.1:" + agent.clientPort(), "--user=root:root"};
        String peer = "--peer-urls=http://127.0.0.1:" + TestCluster.ports(1).get(0);
        CALLERS.ok(agent.clientPort(), "member", "add", "n2", "--learner", peer, atAgent[0], atAgent[1]);
        AgentProcess.Result removal = CALLERS.run(agent.clientPort(), "member", "remove", "", atAgent[0], atAgent[1]);
        assertNotEquals(0, removal.exitCode(), removal::output);
        String members = CALLERS.ok(agent.clientPort(), "member", "list", atAgent[0], atAgent[1]);
        assertEquals(3, members.lines().count(), members);
    }
}
