package dev.rollcall.agent.testing.it.commands;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.DnsAgent;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.RealEtcd;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.agent.testing.it.TestCommands;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.client.fixture.FreePorts;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.LinkState;
import dev.rollcall.registry.model.SiteCopy;
import dev.rollcall.registry.model.SiteDirectory;
import io.vertx.core.json.JsonArray;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code rollcall doctor --if-lost}, and the commands that show the lists after such a loss. */
@LongTest
class ZoneLossIT {
    private final Callers callers = new Callers(null);
    private final ByteArrayOutputStream output = new ByteArrayOutputStream();
    private int port;

    @Test
    void predictsTheLossOfTheQuorumAndThenShowsIt(@TempDir Path directory) throws Exception {
        try (TestCluster cluster = new TestCluster(directory);
                AgentProcess first = cluster.agent(0).withArguments("--zone=a");
                AgentProcess second = cluster.agent(1).withArguments("--zone=b");
                ServerSocket alive = new ServerSocket(0, 1_000, InetAddress.getLoopbackAddress())) {
            List.of(first, second, cluster.agent(2)).forEach(AgentProcess::start);
            List.of(0, 1, 2).forEach(cluster::awaitReady);
            port = URI.create(cluster.url(1)).getPort();
            // No voter has a record yet.
            expect(1, "doctor --if-lost a", "may be lost", "lost: n0; zone unknown: n2");
            expect(0, "doctor --if-lost A --voter-zone n2=c", "survives: 2 of 3");
            expect(1, "doctor --if-lost a,b", "would be lost");
            expect(1, "doctor --if-lost a --if-lost bb --voter-zone n2=c", "in the zone 'bb'", "known: a, b and c");
            expect(1, "doctor --if-lost a --voter-zone n9=c", "'n9', which is no member");

            put(InstanceRecord.INSTANCES, "web", "a", FreePorts.next());
            put(InstanceRecord.INSTANCES, "web", "b", alive.getLocalPort());
            expect(0, "doctor --if-lost a --voter-zone n2=c", "web 2 1 stays at this site");
            cluster.agent(2).kill();
            expect(1, "doctor --if-lost a --voter-zone n2=c", "would be lost", "down already: n2");

            first.kill();
            Await.until("a lookup lacks the lost instance", () -> {
                String list = cluster.get(1, "/v1/services/web").body();
                return list.contains("web-b") && !list.contains("web-a");
            });
            String why = "unconfirmed (no-store): this agent reaches no quorum";
            expect(0, "instances web", "passing no-store no a", "passing no-store yes b", "web-a: no traffic", why);
            expect(0, "instances", "passing no-store no a", why);
            expect(0, "services", "web 1 2 - no-store=2 1", why);
            expect(1, "doctor --if-lost b", "incomplete: the agent reaches no quorum");
        }
    }

    @Test
    void readsServicesAndCopiesFromEtcd(@TempDir Path directory) throws Exception {
        port = FreePorts.next();
        try (RealEtcd etcd = RealEtcd.assume(directory);
                AgentProcess agent = new AgentProcess(
                        "c1",
                        directory,
                        List.of(
                                "--name=c1",
                                "--join=127.0.0.1:" + etcd.port(),
                                "--listen-client-urls=http://127.0.0.1:" + port,
                                "--hold-used-only"))) {
            agent.start();
            new AgentMonitor(port).awaitReady();
            put(InstanceRecord.INSTANCES, "web", "a", FreePorts.next());
            put(SiteCopy.prefix("west"), "web", "a", FreePorts.next());
            put(SiteDirectory.IMPORTERS + "west", "other");
            link(LinkState.Phase.UP);
            expect(1, "doctor --if-lost a", "quorum: may be lost", "web would have nothing left");

            expect(0, "failover web --to west");
            String members =
                    callers.send(Callers.Who.LOCAL, port, "GET /v1/members").body();
            String doctor = "doctor --if-lost a --voter-zone "
                    + new JsonArray(members).getJsonObject(0).getString("name") + "=b";
            expect(0, doctor, "web 1 1 fails over to west");
            expect(0, doctor + " --json", "\"outcome\":\"survives\"", "\"failedOverTo\":[\"west\"]");
            link(LinkState.Phase.LOST);
            expect(1, doctor, "fails over to west; at worst nothing left, because a link is not up");
        }
    }

    private void link(LinkState.Phase phase) {
        put(
                SiteDirectory.LINKS + "west",
                new LinkState(phase, 0, "", List.of()).encode().encode());
    }

    private void put(String prefix, String service, String zone, int servicePort) {
        String id = service + "-" + zone;
        put(
                prefix + service + "/" + id,
                DnsAgent.instance(service, id, "127.0.0.1", servicePort)
                        .put("zone", zone)
                        .encode());
    }

    private void put(String key, String value) {
        expect(0, "kv put " + key + " " + value);
    }

    /** Repeats a command until it has this result. Runs of spaces count as one. */
    private void expect(int exitCode, String line, String... texts) {
        List<String> words = List.of((line + " --endpoints 127.0.0.1:" + port).split(" ", -1));
        PrintStream out = new PrintStream(output, true, StandardCharsets.UTF_8);
        try {
            Await.until(line + " prints " + List.of(texts), () -> {
                output.reset();
                return TestCommands.run(words, Map.of(), out, out) == exitCode
                        && Stream.of(texts)
                                .allMatch(
                                        output.toString(StandardCharsets.UTF_8).replaceAll(" +", " ")::contains);
            });
        } finally {
            System.out.println("$ rollcall " + line + "\n" + output.toString(StandardCharsets.UTF_8));
        }
    }
}
