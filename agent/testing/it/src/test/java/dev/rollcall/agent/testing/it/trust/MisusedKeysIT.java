package dev.rollcall.agent.testing.it.trust;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.storeclient.identity.OwnIdentity;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.storage.api.DescribeRequest;
import dev.rollcall.storage.api.Holding;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.RenewRequest;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The holder of a key does what no agent and no command would. */
class MisusedKeysIT extends OnLan {
    private static final String FORWARDED = CallContext.FORWARDED_KEY + ": */*";

    @Test
    void sidecarPassesOnNoNameThatItsCallerClaims() throws Exception {
        Program.assume("openssl");
        LanHost n1 = lan.founder("n1");
        LanHost app = lan.host("app")
                .start("--join", n1.invite("--services", "web"), "--listen-client-urls", "https://0.0.0.0:2379")
                .awaitReady();
        LanHost stranger = lan.host("stranger");
        stranger.run(
                "sh",
                "-c",
                "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key -out crt -subj /CN=root");
        PutRequest put = PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("rollcall/instances/web/x"))
                .build();

        for (LanHost server : List.of(n1, app)) {
            for (String name : List.of("root", "host:app")) {
                String[] claim = {
                    "-k", "--cert", "crt", "--key", "key", "-H", FORWARDED, "-H", CallContext.USER_KEY + ": " + name
                };
                String response = stranger.grpc(server, EtcdMethod.PUT, put, claim);
                assertFalse(response.contains("grpc-status: 0"), response);
            }
        }
        assertFalse(app.readStore().contains("kvs"));
        assertHas("grpc-status: 0", app.grpc(app, EtcdMethod.PUT, put, app.keyOptions()));
    }

    @Test
    void renewalStoresNoUnknownField() throws Exception {
        LanHost n1 = lan.founder("n1");
        LanHost app = lan.sidecar("app", n1, "web");
        app.stop();
        var padding = UnknownFieldSet.Field.newBuilder().addLengthDelimited(ByteString.copyFromUtf8("padding"));
        Holding holding = OwnIdentity.open(app.identity("")).enrollment().getHolding().toBuilder()
                .setUnknownFields(UnknownFieldSet.newBuilder()
                        .addField(99, padding.build())
                        .build())
                .build();

        RenewRequest renewal = RenewRequest.newBuilder().setHolding(holding).build();
        assertHas("grpc-status: 0", app.grpc(n1, EtcdMethod.RENEW, renewal, app.keyOptions()));

        String stored = n1.grpc(n1, EtcdMethod.DESCRIBE, DescribeRequest.getDefaultInstance(), n1.keyOptions());
        assertHas("host:app", stored);
        assertFalse(stored.contains("padding"));
    }

    @Test
    void revocationEndsRecordsThatNoAgentHasWritten() throws Exception {
        Program.assume("etcdctl");
        LanHost n1 = lan.founder("n1");
        LanHost stolen = lan.sidecar("stolen", n1, "web");
        LanHost other = lan.sidecar("other", n1, "web");
        String record =
                stolen.run("etcdctl", "get", "--prefix", "--print-value-only", "--limit=1", "rollcall/instances/web/");
        String lease =
                "--lease=" + stolen.run("etcdctl", "lease", "grant", "99999").split(" ", -1)[1];
        write(stolen, new JsonObject(record).put("id", "lasting").put("address", "10.9.3.50"), "stolen", "--lease=0");
        write(stolen, new JsonObject(record).put("id", "renamed"), "unknown", lease);
        write(
                stolen,
                new JsonObject(record).put("id", "elsewhere").put("address", "10.9.3.51"),
                "unknown",
                "--lease=0");
        stolen.run(
                "curl",
                "-sSf",
                "-H",
                "Content-Type: application/json",
                "http://127.0.0.1:2379/eureka/apps/WEB",
                "-d",
                """
                {"instance": {"instanceId": "spring", "app": "WEB", "hostName": "10.9.3.52", "ipAddr": "10.9.3.52", "status": "UP",
                 "port": {"$": 80, "@enabled": "true"}, "dataCenterInfo": {"name": "MyOwn"}}}""");
        stolen.rollcall("register", "web", "--address=10.9.3.53", "--port=80", "--check", "none");
        n1.await(
                "lists them",
                () -> n1.addresses("web").size() == 6 && n1.get("/v1/agents").contains("stolen"));

        String output = n1.rollcall("revoke", "stolen");

        assertHas("its 4 instances have ended", output);
        assertHas("it has registered the external web/", output);
        assertHas("no enrolled host has registered web/elsewhere:", output);
        n1.await(
                "lists the others",
                () -> n1.addresses("web").equals(Set.of(other.address(), "10.9.3.51", "10.9.3.53")));
        n1.await("lists its agent no more", () -> !n1.rollcall("agents").contains("stolen"));
    }

    private static void write(LanHost host, JsonObject record, String agent, String lease) throws Exception {
        record.remove("users");
        record.getJsonObject("agent").put("id", agent);
        host.run("etcdctl", "put", lease, "rollcall/instances/web/" + record.getString("id"), record.encode());
    }

    @Test
    void revokedOperatorDoesNotReturnByOwnInvitation() throws Exception {
        LanHost n1 = lan.founder("n1");
        LanHost pc = lan.operator("alice", n1);
        String asOperator = pc.invite("--operator", "alias");
        String asVoter = pc.invite("--voter");
        String forHosts = pc.invite("--services", "web");
        String ofVoter = n1.invite("--operator", "bob");

        assertHas("'rollcall audit'", n1.rollcall("revoke", "alice"));

        assertHas("was revoked", lan.host("laptop").failure("login", asOperator));
        assertHas("was revoked", lan.host("n2").refusal("--join", asVoter));
        lan.host("app").start("--join", forHosts).awaitReady();
        assertHas("logged in as bob", lan.host("desk").rollcall("login", ofVoter));
        assertEquals(
                2,
                n1.list("audit", "records").stream()
                        .filter(each -> each.getString("action").equals("invitation.revoke"))
                        .count());
    }
}
