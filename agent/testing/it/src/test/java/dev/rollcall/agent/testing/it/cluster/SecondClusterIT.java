package dev.rollcall.agent.testing.it.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.LiveCluster;
import dev.rollcall.agent.testing.it.LiveCluster.Node;
import dev.rollcall.agent.transport.tls.CertificateAuthority.Use;
import dev.rollcall.agent.transport.tls.CertificateAuthority.Validity;
import dev.rollcall.agent.transport.tls.CertificateDirectory;
import dev.rollcall.agent.transport.tls.TlsSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests voters whose flags describe a new cluster with a peer that has one already. */
class SecondClusterIT {
    @Test
    void voterRefusesOrJoinsButFoundsNoCluster(@TempDir Path directory) {
        try (LiveCluster cluster = new LiveCluster(directory).start("n1")) {
            Node old = cluster.node("n1");
            Node added = cluster.node("n2");
            List<Node> all = List.of(cluster.node("n3"), added, old);
            old.process.signal("STOP");
            added.start("new", all);
            added.awaitLog("for a peer that runs and may belong to another cluster");
            old.process.signal("CONT");
            assertEquals(1, added.process.awaitExit());
            added.awaitLog("rollcall member add n2 --learner --peer-urls " + added.peer);
            assertFalse(Files.exists(added.data.resolve("log.db")));

            old.process.kill();
            added.flags = List.of("--voters=3");
            added.start("new", all);
            added.awaitLog("for n1, which may have a cluster already");
            added.process.signal("STOP"); // so that a slow restart cannot outlast its wait
            old.start("new", all);
            cluster.awaitServing(old);
            added.process.signal("CONT");
            added.awaitLog("ready to serve client requests");
            assertEquals(cluster.list(old, true), cluster.list(added, true));
        }
    }

    @Test
    void votersThatWereRestoredAloneDoNotStartWithTheirList(@TempDir Path directory) throws Exception {
        try (LiveCluster cluster = new LiveCluster(directory).start("n1")) {
            List<Node> all = List.of(cluster.node("n1"), cluster.node("n2"), cluster.node("n3"));
            String saved = directory.resolve("saved.db").toString();
            rollcall("snapshot", "save", saved, "--endpoints=" + all.get(0).client);
            all.get(0).process.kill();
            for (Node node : all.subList(0, 2)) {
                String peer = "--initial-advertise-peer-urls=" + node.peer;
                rollcall(
                        "snapshot",
                        "restore",
                        saved,
                        "--replace",
                        "--name=" + node.name,
                        "--data-dir=" + node.data,
                        peer);
                node.flags = List.of("--voters=3");
                node.start("new", all);
                node.awaitLog("restore again on each voter");
                assertEquals(1, node.process.awaitExit());
            }
        }
    }

    @Test
    void votersThatWereFoundedAloneDoNotRunBesideEachOther(@TempDir Path directory) {
        try (LiveCluster cluster = new LiveCluster(directory).start("n1").start("n2")) {
            List<Node> all = List.of(cluster.node("n1"), cluster.node("n2"), cluster.node("n3"));
            Node second = all.get(1);
            second.process.kill();
            second.start("new", all);
            second.awaitLog("not starting a second cluster");
            assertEquals(1, second.process.awaitExit());
        }
    }

    private static void rollcall(String... words) throws Exception {
        AgentProcess.Result result = AgentProcess.command(AgentProcess.currentJar(), words);
        assertEquals(0, result.exitCode(), result.output());
    }

    @Test
    void wrongCertificateHoldsUpOnlyItsOwnVoter(@TempDir Path directory) throws IOException {
        try (LiveCluster cluster = new LiveCluster(directory)) {
            Node wrong = encrypt(cluster.node("n1"), directory.resolve("other"));
            Node second = encrypt(cluster.node("n2"), directory.resolve("ca"));
            Node third = encrypt(cluster.node("n3"), directory.resolve("ca"));
            List<Node> all = List.of(wrong, second, third);
            wrong.start("new", all);
            wrong.awaitLog("outage started: member");
            second.start("new", all);
            third.start("new", all);
            cluster.awaitServing(second);
            cluster.awaitServing(third);
            second.awaitLog("founding a cluster without a peer that runs");
            assertFalse(second.process.log().contains("has no data and waits"), second.process.log());

            wrong.process.kill();
            wrong.wipe();
            wrong.start("new", all);
            wrong.awaitLog("waits for a peer that has a cluster already");
            assertFalse(Files.exists(wrong.data.resolve("log.db")));
            encrypt(wrong, directory.resolve("ca"));
            cluster.awaitServing(wrong);
        }
    }

    /** Writes or replaces the peer certificates of a node, which then trusts only this authority. */
    private static Node encrypt(Node node, Path authority) throws IOException {
        Validity valid = Validity.of(Duration.ofDays(1));
        CertificateDirectory issuer = CertificateDirectory.open(authority, "ca", valid);
        TlsSettings.KeyFiles own = issuer.issue(node.name, null, Use.PEER, List.of("127.0.0.1"), valid);
        node.peer = node.peer.replace("http:", "https:");
        node.flags = List.of(
                "--peer-client-cert-auth",
                fileFlag(node, "--peer-cert-file", own.certificate()),
                fileFlag(node, "--peer-key-file", own.key()),
                fileFlag(node, "--peer-trusted-ca-file", issuer.caFile()));
        return node;
    }

    private static String fileFlag(Node node, String flag, String source) throws IOException {
        Path copy = node.data.resolveSibling(node.name + flag);
        return flag + "=" + Files.copy(Path.of(source), copy, StandardCopyOption.REPLACE_EXISTING);
    }
}
