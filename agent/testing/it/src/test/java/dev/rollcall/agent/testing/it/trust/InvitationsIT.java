package dev.rollcall.agent.testing.it.trust;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.storeclient.identity.InvitationLine;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.storage.api.EnrollRequest;
import io.vertx.core.json.JsonArray;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PublicKey;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Test;

/** Hosts join a cluster that {@code --init} has founded. */
class InvitationsIT extends OnLan {
    @Test
    void givesHostOnlyTheRightsOfItsInvitation() throws Exception {
        Program.assume("etcdctl");
        LanHost n1 = lan.founder("n1", "--service", "api", "--service-port", "8080", "--check", Lan.CHECK);
        LanHost root = lan.sidecar("root", n1, "web");

        root.await("looks up", () -> root.addresses("api").equals(Set.of(n1.address())));
        assertEquals(List.of(200, 403), List.of(root.register("web"), root.register("api")));
        assertEquals(List.of(403, 200), List.of(n1.register("web"), n1.register("api")));
        assertHas("rollcall/instances/web/", root.run("etcdctl", "get", "--prefix", "rollcall/instances/web/"));
        assertHas(
                "permission denied",
                root.attempt("etcdctl", "put", "key", "value").output());
        assertHas(
                "permission denied",
                n1.attempt("etcdctl", "put", "key", "value").output());
        assertHas(
                "permission denied",
                n1.attempt("etcdctl", "snapshot", "save", "copy").output());
        root.failure("invite");
        root.failure("audit");
        assertEquals(401, root.status("https://" + n1.address() + ":2379/v1/services", "-k"));
        assertEquals(new JsonArray().add("web"), n1.identities().get("root").getJsonArray("rights"));
        assertHas("the client and peer ports of all members are open", root.doctor());
    }

    @Test
    void admitsNoOneByTheKeyOfTheAuthority() throws Exception {
        List.of("etcdctl", "openssl").forEach(Program::assume);
        LanHost n1 = lan.founder("n1");
        LanHost app = lan.sidecar("app", n1, "web");

        n1.rollcall("snapshot", "save", "saved.db");
        n1.rollcall("support-bundle", "bundle.zip");
        String snapshot = Files.readString(n1.home().resolve("saved.db"), StandardCharsets.ISO_8859_1);
        Matcher key = Pattern.compile("-----BEGIN PRIVATE KEY-----\\s+(\\S+)[^-]+-----END PRIVATE KEY-----")
                .matcher(snapshot);
        assertTrue(key.find());
        String everyKey = n1.run(
                "etcdctl",
                "--endpoints=https://127.0.0.1:2379",
                "--cacert=" + n1.identity("ca.crt"),
                "--cert=" + n1.identity("own.crt"),
                "--key=" + n1.identity("own.key"),
                "get",
                "--prefix",
                "");
        assertHas("rollcall/instances/web/", everyKey);
        for (String shown : List.of(
                everyKey, unzipped(n1.home().resolve("bundle.zip")), n1.agent().log())) {
            assertFalse(shown.contains("PRIVATE KEY") || shown.contains(key.group(1)));
        }
        assertFalse(
                snapshot.contains(Files.readAllLines(app.identity("own.key")).get(1)));

        Files.writeString(app.home().resolve("ca.key"), key.group() + "\n");
        String voter = "https://" + n1.address();
        for (String name : List.of("root", "voter:n1")) {
            app.run(
                    "openssl",
                    "req",
                    "-x509",
                    "-newkey",
                    "ec",
                    "-pkeyopt",
                    "ec_paramgen_curve:P-256",
                    "-nodes",
                    "-keyout",
                    "forged.key",
                    "-out",
                    "forged.crt",
                    "-subj",
                    "/CN=" + name,
                    "-addext",
                    "subjectAltName=DNS:voter.rollcall.invalid",
                    "-addext",
                    "basicConstraints=CA:FALSE",
                    "-CA",
                    app.identity("ca.crt").toString(),
                    "-CAkey",
                    "ca.key");
            String[] forged = {"-k", "--cert", "forged.crt", "--key", "forged.key"};
            assertEquals(401, app.status(voter + ":2379/v1/services", forged), name);
            app.awaitRefusalAsPeer(n1, name, forged);
        }
        assertEquals(200, app.status(voter + ":2379/v1/services", app.keyOptions()));
        app.awaitRefusalAsPeer(n1, "host:app", app.keyOptions());
    }

    private static String unzipped(Path file) throws IOException {
        StringBuilder text = new StringBuilder();
        try (ZipInputStream zip = new ZipInputStream(Files.newInputStream(file))) {
            while (zip.getNextEntry() != null) {
                text.append(new String(zip.readAllBytes(), StandardCharsets.UTF_8));
            }
        }
        return text.toString();
    }

    @Test
    void admitsHostsWhoseClocksAreADayOff() throws Exception {
        LanHost n1 = lan.founder("n1", "--certificate-ttl", "1h");
        for (String offset : List.of("-1d", "+1d")) {
            LanHost app = lan.host("app" + offset.replace("+", ""));
            app.setClock(offset);
            app.start(Lan.serving("web", n1.invite("--services", "web")));
            app.await("is listed", () -> n1.addresses("web").contains(app.address()));
        }
    }

    @Test
    void keepsNamesApart() throws Exception {
        LanHost n1 = lan.founder("n1", "--certificate-ttl", "30s");
        LanHost app = lan.sidecar("app", n1, "web");

        LanHost copy = lan.host("copy");
        copy.run("cp", "-a", app.home().resolve("state").toString(), ".");
        copy.start("--data-dir", copy.data().toString());
        n1.await("reports the copy", () -> n1.doctor().contains("two processes have the key of app"));
        app.awaitLog("another process, at " + copy.address());
        copy.stop();

        LanHost reinstalled = lan.host("app");
        String advice = reinstalled.refusal("--join", n1.invite("--services", "web"));
        assertHas("'rollcall invite --name app --services web'", advice);
        reinstalled.start(Lan.serving("web", n1.invite("--name", "app", "--services", "web")));
        reinstalled.await("is listed alone", () -> n1.addresses("web").equals(Set.of(reinstalled.address())));
        app.awaitLog("this key is revoked");
    }

    @Test
    void followsNewAddresses() throws Exception {
        LanHost n1 = lan.founder("n1", "--certificate-ttl", "30s");
        LanHost app = lan.sidecar("app", n1, "web");
        PublicKey key = app.certificate().getPublicKey();
        String invitation = n1.invite("--voter", "--uses", "2");
        LanHost n2 = lan.host("n2").start("--join", invitation);
        LanHost n3 = lan.host("n3").start("--join", invitation);
        n1.await("has three voters", () -> n1.voters().size() == 3);

        n3.stop();
        n3.setAddress("10.9.3.103");
        n3.restart().awaitReady();
        n3.await(
                "votes at its new address",
                () -> n1.voters().size() == 3
                        && n1.post("/v3/cluster/member/list", "{}").contains("https://10.9.3.103:2380"));
        app.await(
                "knows the new voters",
                () -> Files.readString(app.identity("enrollment"), StandardCharsets.ISO_8859_1)
                        .contains("10.9.3.103:2379"));

        n1.agent().kill();
        app.stop();
        app.setAddress("10.9.3.102");
        app.restart()
                .await("is listed at its new address", () -> n2.addresses("web").equals(Set.of("10.9.3.102")));
        assertEquals(key, app.certificate().getPublicKey());
    }

    @Test
    void usesInvitationOnce() throws Exception {
        LanHost n1 = lan.founder("n1");
        String expired = n1.invite("--ttl", "1s");
        String once = n1.invite("--services", "web");
        List<LanHost> rivals = List.of(lan.host("a"), lan.host("b"));
        n1.agent().signal("STOP");
        rivals.forEach(host -> host.start(Lan.serving("web", once)));
        rivals.forEach(host -> host.await("has its key", () -> Files.exists(host.identity("own.key"))));
        rivals.get(0).agent().kill();
        rivals.get(0).restart();
        n1.agent().signal("CONT");
        n1.await("lists one", () -> n1.addresses("web").size() == 1);
        boolean first = n1.addresses("web").contains(rivals.get(0).address());
        LanHost winner = rivals.get(first ? 0 : 1);
        LanHost loser = rivals.get(first ? 1 : 0);
        assertNotEquals(0, loser.agent().awaitExit());
        assertHas("is used", loser.agent().log());

        // It is killed before it has saved the response.
        winner.agent().kill();
        for (String file : List.of("enrollment", "own.crt", "ca.crt")) {
            Files.delete(winner.identity(file));
        }
        winner.restart().awaitReady().readStore();

        assertHas("has expired", loser.refusal("--join", expired));
        assertHas("cut off", loser.refusal("--join", once.substring(0, once.length() - 9)));
        String revoked = n1.invite();
        n1.rollcall("revoke", revoked);
        assertHas("was revoked", loser.refusal("--join", revoked));
        String ofOldCluster = n1.invite();
        n1.start("--init", "--data-dir", "another").awaitReady();
        assertHas("of another cluster", loser.refusal("--join", ofOldCluster));
        assertFalse(loser.agent().log().contains(once.substring(4, 60)));
    }

    @Test
    void forgetsOnlyEphemeralHosts() throws Exception {
        LanHost n1 = lan.founder("n1", "--certificate-ttl", "10s");
        lan.sidecar("lasting", n1, "web").agent().kill();
        String reusable = n1.invite("--services", "web", "--ephemeral", "--uses", "100");
        LanHost running = lan.host("running");
        Files.writeString(running.home().resolve("invitation"), reusable + "\r\n");
        running.start("--join-file", "invitation").awaitReady();
        LanHost gone = lan.host("gone").start(Lan.serving("web", reusable));
        gone.await("is listed", () -> n1.addresses("web").contains(gone.address()));
        n1.await("has its record", () -> n1.get("/v1/agents").contains("gone"));
        gone.agent().kill();

        n1.await("forgets it", () -> n1.identities().keySet().equals(Set.of("n1", "lasting", "running")));
        n1.await("lists it no more", () -> !n1.rollcall("agents").contains("gone"));
        assertFalse(n1.rollcall("auth", "list").contains("gone"));
        gone.restart().await("returns by its invitation", () -> n1.identities().containsKey("gone"));
    }

    @Test
    void throttlesGuesses() throws Exception {
        LanHost n1 = lan.founder("n1");
        LanHost guesser = lan.sidecar("guesser", n1, "web");
        String right = n1.invite("--operator", "alice");
        EnrollRequest request = EnrollRequest.newBuilder()
                .setInvitation(InvitationLine.parse(right).toBuilder().setSecret(ByteString.copyFrom(new byte[16])))
                .setPublicKey(
                        ByteString.copyFrom(guesser.certificate().getPublicKey().getEncoded()))
                .build();
        Callable<String> guess = () -> guesser.grpc(n1, EtcdMethod.ENROLL, request, guesser.keyOptions());
        assertHas("is unknown", guess.call());
        n1.await("throttles", () -> guess.call().contains("too many wrong invitations"));
        assertHas("logged in as alice", lan.host("pc").rollcall("login", right));
    }

    @Test
    void linksSites() throws Exception {
        LanHost east = lan.founder("east", "--datacenter", "east");
        LanHost west = lan.founder(
                "west", "--datacenter", "west", "--service", "web", "--service-port", "8080", "--check", Lan.CHECK);
        assertHas("is up", east.rollcall("site", "add", "west", "--join", west.invite("--site", "east")));
        east.await("has the copy", () -> east.get("/v1/services/web?site=west").contains(west.address()));

        west.rollcall("certs", "rotate");
        west.restart().awaitReady();
        assertEquals(200, west.register("web"));
        east.await(
                "still follows",
                () -> east.get("/v1/services/web?site=west&all=true").contains("8081"));
        west.rollcall("revoke", "east");
        east.await("reports the end", () -> east.doctor().contains("revoked"));
    }
}
