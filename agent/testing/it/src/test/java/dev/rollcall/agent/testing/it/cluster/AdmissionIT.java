package dev.rollcall.agent.testing.it.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.storeclient.Clients;
import dev.rollcall.agent.storeclient.EtcdClient;
import dev.rollcall.agent.storeclient.Upstream;
import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.agent.testing.it.TestCommands;
import dev.rollcall.agent.transport.agents.AdmitResponse;
import dev.rollcall.agent.transport.call.Requests;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.platform.pacing.AdmissionQueue;
import dev.rollcall.storage.api.EtcdException;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A real agent in the queue of a real voter, whose slots other connections have taken. */
@LongTest
@SuppressWarnings("NullAway.Init")
class AdmissionIT {
    private static final String INSTANCE = "rollcall/instances/web/web-1";
    private static final int TTL_S = 10;

    private final Vertx vertx = Vertx.vertx();
    private final List<EtcdClient> others = new ArrayList<>();
    private final List<Upstream> connections = new ArrayList<>();
    private final int port = TestCluster.ports(1).get(0);
    private final AgentMonitor atAgent = new AgentMonitor(port);

    @TempDir
    private Path directory;

    private AgentProcess voter;
    private AgentProcess agent;
    private AgentMonitor atVoter;

    @BeforeEach
    void startVoter() {
        voter = AgentProcess.singleVoter("voter", directory);
        atVoter = new AgentMonitor(voter.clientPort());
        agent = new AgentProcess(
                "agent",
                directory,
                List.of(
                        "--join=127.0.0.1:" + voter.clientPort(),
                        "--listen-client-urls=http://127.0.0.1:" + port,
                        "--service=web",
                        "--service-id=web-1",
                        "--service-port=" + port,
                        "--ttl=" + TTL_S + "s"));
        voter.start();
        atVoter.awaitReady();
    }

    @AfterEach
    void stop() {
        agent.close();
        voter.close();
        Await.value(vertx.close());
    }

    @Test
    void waitingAgentKeepsItsLeaseAndSaysWhyItWaits() throws Exception {
        agent.start();
        Await.until("the instance is registered", () -> createRevision() != 0);
        long registered = createRevision();
        agent.signal("STOP");
        voter.kill();
        voter.start();
        atVoter.awaitReady();
        takeAllSlots();
        long calls = vertx.setPeriodic(100, id -> others.forEach(other -> other.get("k")));
        agent.signal("CONT");

        Await.until("it waits beyond its TTL", () -> atAgent.metric("rollcall_admission_wait_seconds") > TTL_S + 2);
        assertEquals(registered, createRevision());
        assertEquals(1, atVoter.metric("rollcall_admission_queue_agents"));
        assertTrue(agent.log().contains("store: waiting for admission"), agent::log);
        String diagnosis = doctor();
        assertTrue(diagnosis.contains(" s to be admitted by its voter"), diagnosis);
        assertTrue(diagnosis.contains("1 agent(s) are waiting to be admitted by voter"), diagnosis);

        vertx.cancelTimer(calls);
        connections.forEach(Upstream::close);
        Await.until("it has caught up", () -> agent.log().contains("outage ended: store"));
        assertEquals(0, atAgent.metric("rollcall_admission_wait_seconds"));
        assertFalse(doctor().contains("admi"));
    }

    @Test
    void frozenAgentsLoseTheirSlots() {
        takeAllSlots();
        agent.start();
        Await.until("the instance is registered", () -> createRevision() != 0);
    }

    @Test
    void agentWithAUserAsksAgainAfterItsLogin() throws Exception {
        String passwords = "--directory=" + directory.resolve("passwords");
        String endpoints = "--endpoints=127.0.0.1:" + voter.clientPort();
        run("auth", "grant-service", "web", passwords, endpoints);
        run("auth", "init", passwords, endpoints);
        agent = new AgentProcess(
                "agent",
                directory,
                List.of(
                        "--join=127.0.0.1:" + voter.clientPort(),
                        "--listen-client-urls=http://127.0.0.1:" + port,
                        "--agent-user=web",
                        "--agent-password-file=" + directory.resolve("passwords/web.password")));
        agent.start();
        atAgent.awaitReady();
        assertTrue(atVoter.metric("rollcall_admissions_total") > 0);

        voter.kill();
        voter.start();
        atVoter.awaitReady();
        Await.until("it is admitted with a new token", () -> atVoter.metric("rollcall_admissions_total") > 0);
    }

    private void takeAllSlots() {
        IntStream.range(0, AdmissionQueue.MAX_SLOTS).mapToObj(i -> connect()).forEach(connection -> {
            EtcdClient other = new EtcdClient(vertx, connection);
            connections.add(connection);
            others.add(other);
            Promise<Void> admitted = Promise.promise();
            other.askForAdmission(new StreamSink() {
                @Override
                public void send(byte[] message) {
                    if (Requests.parse(AdmitResponse.parser(), message).getGranted()) {
                        admitted.complete();
                    }
                }

                @Override
                public void end(@Nullable EtcdException error) {
                    admitted.tryFail("ended with " + error);
                }
            });
            Await.value(admitted.future());
        });
    }

    private Upstream connect() {
        return Clients.upstream(vertx, "127.0.0.1:" + voter.clientPort());
    }

    private long createRevision() {
        Upstream connection = connect();
        return Await.value(new EtcdClient(vertx, connection).get(INSTANCE).eventually(connection::close))
                .map(record -> record.getCreateRevision())
                .orElse(0L);
    }

    private String doctor() {
        return run("doctor", "--endpoints", "127.0.0.1:" + port);
    }

    private static String run(String... words) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(output, true, StandardCharsets.UTF_8);
        TestCommands.run(List.of(words), Map.of(), out, out);
        return output.toString(StandardCharsets.UTF_8);
    }
}
