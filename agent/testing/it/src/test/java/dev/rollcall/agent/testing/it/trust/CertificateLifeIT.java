package dev.rollcall.agent.testing.it.trust;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.storeclient.Program;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.security.cert.CertificateExpiredException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Renewal, revocation and rotation in a cluster that {@code --init} has founded. Seconds stand for months. */
class CertificateLifeIT extends OnLan {
    @Test
    void renewsAndRotatesWithoutAFailedRequest() throws Exception {
        List<LanHost> voters = lan.threeVoters("--certificate-ttl", "20s");
        LanHost n1 = voters.get(0);
        LanHost app = lan.sidecar("app", n1, "web");
        LanHost away = lan.sidecar("away", n1, "web");
        away.stop();
        LanHost pc = lan.operator("alice", n1);
        Files.writeString(pc.home().resolve("ca.crt"), pc.rollcall("certs", "ca"));
        String token = pc.rollcall("token", "create", "gateway", "--lookups")
                .lines()
                .findFirst()
                .orElseThrow();
        Callable<String> elsewhere = () -> pc.run(
                "curl",
                "-fsS",
                "--cacert",
                "ca.crt",
                "-H",
                "Authorization: Bearer " + token,
                "https://" + voters.get(1).address() + ":2379/v1/services");

        SteadyCalls local = new SteadyCalls(app::readStore);
        SteadyCalls remote = new SteadyCalls(elsewhere);
        try (local;
                remote) {
            Instant end = app.certificate().getNotAfter().toInstant();
            app.await("outlives its certificate", () -> Instant.now().isAfter(end.plusSeconds(1)));
            app.certificate().checkValidity();
            assertHas("missing, and renewed when they return: away\n", pc.rollcall("certs", "rotate", "--wait", "8s"));
            pc.rollcall("certs", "rotate", "--wait", "8s");
        }
        assertThrows(CertificateExpiredException.class, away.certificate()::checkValidity);

        // New connections need the new certificates.
        voters.forEach(voter -> voter.restart().awaitReady());
        away.restart().await("returns", () -> n1.addresses("web").equals(Set.of(app.address(), away.address())));
        n1.await(
                "has one authority for all",
                () -> pc.identities().values().stream().allMatch(identity -> identity.getInteger("authority") == 3));
    }

    @Test
    void rotatesAnyNumberOfTimes() throws Exception {
        LanHost n1 = lan.host("n1").start("--init").awaitReady();
        for (int rotation = 0; rotation < 8; rotation++) {
            n1.rollcall("certs", "rotate");
        }

        LanHost app = lan.sidecar("app", n1, "web");

        n1.await("lists the new host", () -> n1.addresses("web").equals(Set.of(app.address())));
    }

    @Test
    void startsAfterAYear() throws Exception {
        List<LanHost> all = new ArrayList<>(lan.threeVoters());
        LanHost n1 = all.get(0);
        LanHost app = lan.sidecar("app", n1, "web");
        LanHost pc = lan.operator("alice", n1);
        all.add(app);
        all.forEach(host -> host.agent().kill());
        Instant later = Instant.now().plus(Duration.ofDays(400));
        pc.setClock("+400d");
        for (LanHost host : all) {
            host.setClock("+400d");
            host.restart();
        }
        for (LanHost host : all) {
            host.await(
                    "has renewed",
                    () -> host.certificate().getNotAfter().toInstant().isAfter(later));
        }
        app.awaitReady().readStore();
        assertEquals(Set.of("n1", "n2", "n3", "app"), pc.identities().keySet());
    }

    @Test
    void revokesHostsVotersAndOperators() throws Exception {
        List<LanHost> voters = lan.threeVoters();
        LanHost n1 = voters.get(0);
        LanHost stolen = lan.sidecar("stolen", n1, "web");
        LanHost other = lan.sidecar("other", n1, "web");
        LanHost pc = lan.operator("alice", n1);
        X509Certificate unchanged = other.certificate();

        SteadyCalls calls = new SteadyCalls(other::readStore);
        try (calls;
                Program stream = Program.start(stolen.line(
                        "sh",
                        "-c",
                        "curl -skN -H 'Accept: text/event-stream' --cert \"$0\" --key \"$1\" \"$2\"; echo closed",
                        "" + stolen.identity("own.crt"),
                        "" + stolen.identity("own.key"),
                        "https://" + voters.get(1).address() + ":2379/v1/services/web"))) {
            stream.await(stolen.address());
            assertHas("its instance has ended", pc.rollcall("revoke", "stolen"));
            stream.await("closed");
            other.await("lists only itself", () -> other.addresses("web").equals(Set.of(other.address())));
        }
        stolen.awaitLog("this key is revoked");
        assertThrows(IOException.class, stolen::readStore);
        assertEquals(unchanged, other.certificate());

        assertEquals(
                "voter n3 is revoked\nits disk has the key of the authority: run 'rollcall certs rotate'\n",
                pc.rollcall("revoke", "n3"));
        voters.get(2)
                .await(
                        "is no longer taken for a voter",
                        () -> pc.status(
                                        "https://" + voters.get(2).address() + ":2379/version",
                                        "--cacert",
                                        "" + n1.identity("ca.crt"))
                                == 0);
        assertFalse(n1.post("/v3/cluster/member/list", "{}").contains("n3"));
        voters.get(2).awaitRefusalAsPeer(n1, "voter:n3", voters.get(2).keyOptions());
        assertEquals(Set.of(other.address()), other.addresses("web"));

        pc.rollcall("drain", "web/web-" + other.address().replace('.', '-') + "-8080", "--reason", "upgrade");
        n1.await("names the operator", () -> pc.rollcall("history", "web").contains("alice"));
        pc.rollcall("auth", "grant-service", "db", "--for", "host:other");
        other.await("has the grant", () -> other.register("db") == 200);
        pc.rollcall("auth", "revoke-service", "db", "--for", "host:other");
        other.await("has lost it", () -> other.register("db") == 403);
        n1.rollcall("revoke", "alice");
        assertHas("revoked", pc.failure("audit"));

        List<String> audit = voters.get(1).list("audit", "records").stream()
                .map(each -> Stream.of("user", "address", "action", "subject")
                        .map(each::getString)
                        .collect(Collectors.joining(" "))
                        .replaceFirst(":\\d+ ", " "))
                .toList();
        for (String change : List.of(
                "key.revoke host:stolen", "key.revoke voter:n3", "user.grant host:other", "user.revoke host:other")) {
            assertTrue(audit.contains("alice " + pc.address() + " " + change), audit::toString);
        }
    }

    @Test
    void keepsIdentityAndListsWithoutAQuorum() throws Exception {
        List<LanHost> voters = lan.threeVoters("--certificate-ttl", "10s");
        LanHost n1 = voters.get(0);
        LanHost app = lan.sidecar("app", n1, "web");
        app.await("has the list", () -> app.addresses("web").size() == 1);
        voters.subList(1, 3).forEach(voter -> voter.agent().kill());
        Instant end = app.certificate().getNotAfter().toInstant().plusSeconds(10);
        app.await("renews", () -> app.certificate().getNotAfter().toInstant().isAfter(end));
        n1.agent().kill();
        app.agent().kill();
        app.restart().await("has its list", () -> app.addresses("web").size() == 1);
        voters.forEach(LanHost::restart);
        app.await("reads again", () -> !app.readStore().isEmpty());
    }

    @Test
    void restoresWithWhatIsNewer() throws Exception {
        List<LanHost> voters = lan.threeVoters("--backup-dir", "backups", "--certificate-ttl", "60s");
        LanHost n1 = voters.get(0);
        LanHost kept = lan.sidecar("kept", n1, "web");
        LanHost stolen = lan.sidecar("stolen", n1, "web");
        String unused = n1.invite();
        n1.rollcall("auth", "grant-service", "db", "--for", "host:kept");
        Map<String, JsonObject> tokens = new TreeMap<>();
        for (String user : List.of("ended", "removed", "staying")) {
            tokens.put(user, new JsonObject(n1.rollcall("token", "create", user, "--lookups", "--json")));
        }
        n1.rollcall("snapshot", "save", "saved.db");
        LanHost late = lan.sidecar("late", n1, "web");
        n1.rollcall("certs", "rotate");
        n1.rollcall("token", "revoke", tokens.get("ended").getString("id"));
        n1.rollcall("auth", "remove-user", "removed");
        n1.rollcall("auth", "revoke-service", "db", "--for", "host:kept");
        n1.await("has a current backup", () -> n1.get("/metrics").contains("rollcall_backup_outdated 0"));
        int logged = n1.agent().log().length();
        n1.rollcall("revoke", "stolen");
        n1.await("saves a backup", () -> n1.agent().log().indexOf("backup: saved", logged) > 0);
        voters.forEach(voter -> voter.agent().kill());

        assertHas("of the replaced store are kept", n1.rollcall("snapshot", "restore", "saved.db", "--replace"));
        n1.restart().awaitReady();
        String invitation = n1.invite("--voter", "--uses", "2");
        n1.stop();
        voters.get(2).start("--join", invitation).awaitLog("joining: will retry");
        n1.restart().awaitReady();
        // n2 also knows the address of n3, which has no vote for now.
        voters.get(2).await("serves", () -> !voters.get(2).readStore().isEmpty());
        voters.get(1).start("--join", invitation);
        for (LanHost voter : voters) {
            voter.await("votes again", () -> n1.voters().contains(voter.name()));
        }
        kept.await("reads again", () -> !kept.readStore().isEmpty());
        assertEquals(new JsonArray().add("web"), n1.identities().get("kept").getJsonArray("rights"));
        for (String user : tokens.keySet()) {
            String header = "Authorization: Bearer " + tokens.get(user).getString("token");
            assertEquals(
                    user.equals("staying") ? 200 : 401,
                    late.status("https://" + n1.address() + ":2379/v1/services", "-k", "-H", header),
                    user);
        }
        assertThrows(IOException.class, stolen::readStore);
        late.awaitLog("as after a restore from an older snapshot: join with a new invitation");
        late.start(Lan.serving("web", n1.invite("--services", "web")));
        n1.await("lists both", () -> n1.addresses("web").equals(Set.of(kept.address(), late.address())));
        assertEquals(2, n1.identities().get("late").getInteger("authority"));

        LanHost empty = lan.host("empty");
        assertHas("a restore has voided it", empty.refusal("--join", unused));
        LanHost spare = lan.host("spare");
        assertHas(
                "since the snapshot are lost",
                spare.rollcall("snapshot", "restore", "" + n1.home().resolve("saved.db")));
        spare.start("--init").awaitReady();
        assertEquals(Set.of("spare", "kept", "stolen"), spare.identities().keySet());
    }

    @Test
    void voterLearnsOfNewLeaderFromVoterThatItKnows() throws Exception {
        Program.assume("etcdctl");
        List<LanHost> voters = lan.threeVoters("--voters", "5");
        LanHost n1 = voters.get(0);
        LanHost absent = voters.get(2);
        absent.stop();
        String invitation = n1.invite("--voter", "--uses", "2");
        lan.host("n4").start("--join", invitation);
        lan.host("n5").start("--join", invitation);
        n1.await("has five voters", () -> n1.voters().size() == 5);
        String member = n1.run("sh", "-c", "etcdctl member list | grep n4").split(",", -1)[0];
        n1.run(
                "etcdctl",
                "--endpoints=https://" + n1.address() + ":2379,https://"
                        + voters.get(1).address() + ":2379",
                "--cacert=" + n1.identity("ca.crt"),
                "--cert=" + n1.identity("own.crt"),
                "--key=" + n1.identity("own.key"),
                "move-leader",
                member);

        absent.restart().awaitReady();

        assertEquals(5, absent.voters().size());
    }
}
