package dev.rollcall.agent.testing.it.etcd;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.Callers.Who;
import dev.rollcall.agent.testing.it.RealEtcd;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code export etcd} with the installed etcd, or with {@code -Detcd.binary}. */
class EtcdExportIT {
    private static final String ALL = "{'key':'AA==','range_end':'AA=='}";

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    private final List<AutoCloseable> started = new ArrayList<>();
    private final Callers http = new Callers(null);
    private int source;
    private int target;

    @BeforeEach
    void startAgent() {
        Program.assume(System.getProperty("etcd.binary", "etcd"));
        AgentProcess agent = AgentProcess.singleVoter("n1", directory).withArguments("--bcrypt-cost=4");
        started.add(agent);
        agent.start();
        source = agent.clientPort();
        http.awaitStatus(200, Who.LOCAL, source, "GET /readyz");
    }

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable process : started) {
            process.close();
        }
    }

    private void startEtcd(UnaryOperator<String> change, String... more) {
        List<Integer> ports = RealEtcd.ports();
        List<String> flags = Stream.concat(
                        RealEtcd.flags(directory, ports).stream().map(change), Stream.of(more))
                .toList();
        started.add(new RealEtcd(ports, flags));
        target = ports.get(0);
    }

    private void startEtcd(String... more) {
        startEtcd(flag -> flag, more);
        http.awaitStatus(200, Who.LOCAL, target, "GET /health");
    }

    private JsonObject call(int port, String method, String body) {
        return http.etcd(Who.LOCAL, port, method, body);
    }

    private void put(String key, String value, long lease) {
        call(source, "kv/put", "{'key':<" + key + ">,'value':<" + value + ">,'lease':" + lease + "}");
    }

    private String export(int exitCode, String... more) {
        List<String> words = new ArrayList<>(List.of(
                "export",
                "etcd",
                "--endpoints=127.0.0.1:" + source,
                "--to=127.0.0.1:" + target,
                "--directory=" + directory.resolve("passwords")));
        words.addAll(List.of(more));
        AgentProcess.Result result = http.run(source, words.toArray(String[]::new));
        assertEquals(exitCode, result.exitCode(), result::output);
        return result.output();
    }

    /** Keys with their values and leases, without those of the agent. */
    private List<List<Object>> keys(int port) {
        return call(port, "kv/range", ALL).getJsonArray("kvs").stream()
                .map(JsonObject.class::cast)
                .filter(kv -> !kv.getString("key").startsWith("cm9sbGNh"))
                .map(kv -> List.of(kv.getValue("key"), kv.getValue("value", ""), kv.getValue("lease", "")))
                .toList();
    }

    private static void assertContains(String expected, String text) {
        assertTrue(text.contains(expected), () -> "expected '" + expected + "' in: " + text);
    }

    @Test
    void copiesKeysAndLeasesWithinLimitsOfEtcd() {
        startEtcd("--max-txn-ops=10", "--max-request-bytes=300000");
        call(source, "lease/grant", "{'ID':7,'TTL':600}");
        call(source, "lease/grant", "{'ID':8,'TTL':900}");
        for (int i = 0; i < 300; i++) {
            put("k" + i, "v".repeat(i % 50 == 0 ? 250_000 : i), i % 3 == 0 ? 7 : 0);
        }
        for (int txn = 0; txn < 30; txn++) {
            String prefix = "{'request_put':{'key':<a" + txn + "/";
            call(
                    source,
                    "kv/txn",
                    IntStream.range(0, 100)
                            .mapToObj(i -> prefix + i + ">}}")
                            .collect(Collectors.joining(",", "{'success':[", "]}")));
        }
        call(source, "kv/put", "{'key':'AP8=','value':'/wA='}");
        String output = export(0);
        assertEquals(keys(source), keys(target));
        long ttl = Long.parseLong(call(target, "lease/timetolive", "{'ID':8}").getString("grantedTTL"));
        assertTrue(ttl > 0 && ttl < 900, "the remaining time is " + ttl);
        assertContains("--bump-revision", output);
        assertContains("is not empty", export(1));
    }

    @Test
    void namesKeyThatIsTooLarge() {
        startEtcd("--max-request-bytes=100000");
        put("large", "v".repeat(1_000_000), 0);
        String output = export(1);
        assertContains("refuses the key 'large'", output);
        assertContains("the copy is incomplete", output);
    }

    @Test
    void refusesEtcdWithLeaseOrRoleAndItself() {
        startEtcd();
        call(target, "lease/grant", "{'ID':1,'TTL':600}");
        assertContains("leases 1", export(1));
        call(target, "lease/revoke", "{'ID':1}");
        call(target, "auth/role/add", "{'name':'other'}");
        assertContains("roles 1", export(1));
        put("a", "1", 0);
        target = source;
        assertContains("cluster id of the source", export(1));
    }

    /** The export reads the password of a user from a pipe, so the test acts between its first read and its first write. */
    private String exportAround(int exitCode, Runnable meanwhile, String... more) throws Exception {
        http.addUser(Who.LOCAL, source, "app", "READ", "app/");
        Path pipe = Files.createDirectory(directory.resolve("passwords")).resolve("app.password");
        Program.run(0, List.of("mkfifo", pipe.toString()));
        CompletableFuture<Void> acted = CompletableFuture.runAsync(() -> {
            try (OutputStream password = Files.newOutputStream(pipe)) {
                meanwhile.run();
                password.write("secret\n".getBytes(UTF_8));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
        String output = export(exitCode, more);
        acted.get(1, TimeUnit.MINUTES);
        return output;
    }

    @Test
    void leaseThatEndsDuringCopyIsNoWrite() throws Exception {
        startEtcd();
        call(source, "lease/grant", "{'ID':7,'TTL':600}");
        call(source, "lease/grant", "{'ID':8,'TTL':900}");
        put("ends", "1", 7);
        put("stays", "2", 8);
        String output = exportAround(0, () -> call(source, "lease/revoke", "{'ID':7}"), "--whole-ttl");
        assertContains("their lease has ended: 1", output);
        assertEquals(keys(source), keys(target));
        assertEquals("900", call(target, "lease/timetolive", "{'ID':8}").getString("grantedTTL"));
    }

    @Test
    void failsIfSourceWasWrittenAndHasCopiedOneRevision() throws Exception {
        startEtcd();
        put("changed", "1", 0);
        put("deleted", "1", 0);
        put("rollcall/instances/web/.rules", "1", 0);
        List<List<Object>> before = keys(source);
        String output = exportAround(1, () -> {
            put("changed", "2", 0);
            put("new", "2", 0);
            put("rollcall/instances/.name", "east", 0);
            put("rollcall/sites/west/web/copy", "2", 0);
            put("rollcall/links/west", "2", 0);
            put("rollcall/instances/web/.rules", "2", 0);
            call(source, "kv/deleterange", "{'key':<deleted>}");
        });
        assertContains("was written during the copy, so etcd lacks the changes of 'changed' and 4 more", output);
        assertEquals(before, keys(target));
    }

    @Test
    void copiesUsersAndSaysThatAuthenticationIsOff() throws Exception {
        startEtcd();
        put("app/a", "1", 0);
        http.addUser(Who.LOCAL, source, "team/app", "READ", "app/");
        String own = "--endpoints=127.0.0.1:" + source;
        http.ok(source, "auth", "init", own, "--directory=" + directory.resolve("passwords"));
        http.ok(source, "token", "create", "team/app", own, "--directory=" + directory.resolve("passwords"));
        String output = export(0);
        for (String note : List.of(
                "user team/app has a new password",
                "user root has the password in",
                "no long-lived tokens",
                "auth enable")) {
            assertContains(note, output);
        }
        call(target, "auth/enable", "{}");
        String user = "--user=team/app:"
                + Files.readString(directory.resolve("passwords/team%2Fapp.password"))
                        .strip();
        String etcd = "--endpoints=127.0.0.1:" + target;
        assertEquals("app/a\n1", http.ok(target, "kv", "get", "app/a", etcd, user));
        assertContains(
                "permission denied",
                http.run(target, "kv", "put", "app/a", "2", etcd, user).output());
    }

    /** JSON Web Tokens end with each user that the export adds. */
    @Test
    void logsInToEtcdWithTls() throws Exception {
        Path certs = directory.resolve("certs");
        http.ok(source, "certs", "init", "--hosts=127.0.0.1", "--directory=" + certs);
        Path secret = Files.writeString(directory.resolve("jwt"), "0123456789abcdef0123456789abcdef");
        startEtcd(
                flag -> flag.contains("client-urls") ? flag.replace("http:", "https:") : flag,
                "--cert-file=" + certs + "/server.crt",
                "--key-file=" + certs + "/server.key",
                "--trusted-ca-file=" + certs + "/ca.crt",
                "--client-cert-auth",
                "--auth-token=jwt,sign-method=HS256,priv-key=" + secret);
        Callers secure = new Callers(certs);
        secure.awaitStatus(200, Who.LOCAL, target, "GET /health");
        String etcd = "--endpoints=https://127.0.0.1:" + target;
        Program.assume("etcdctl");
        for (String command : List.of("user add root:top", "auth enable")) {
            Program.run(
                    0,
                    List.of(("etcdctl " + etcd + " --cacert=" + certs + "/ca.crt --cert=" + certs + "/agent.crt --key="
                                    + certs + "/agent.key " + command)
                            .split(" ")));
        }
        put("app/a", "1", 0);
        http.addUser(Who.LOCAL, source, "app", "READ", "app/");
        String ca = "--to-cacert=" + certs + "/ca.crt";
        String certificate = "--to-cert=" + certs + "/agent.crt";
        String key = "--to-key=" + certs + "/agent.key";
        assertContains("client certificate", export(1, ca));
        assertContains("cannot log in to etcd as root", export(1, ca, certificate, key, "--to-user=root:wrong"));
        export(0, ca, certificate, key, "--to-user=root:top");
        assertEquals(
                "app/a\n1",
                secure.ok(
                        target,
                        "kv",
                        "get",
                        "app/a",
                        etcd,
                        "--user=app",
                        "--password-file=" + directory + "/passwords/app.password"));
    }
}
