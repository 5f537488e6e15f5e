package dev.rollcall.agent.testing.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.cli.Commands;
import dev.rollcall.agent.store.etcd.grpc.ApiFixture;
import dev.rollcall.agent.storeclient.fixture.MemoryBackend;
import dev.rollcall.agent.storeclient.fixture.ServerFixture;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.storage.api.EtcdError;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BenchCommandsTest {
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();
    private final MemoryBackend backend = new MemoryBackend();
    private final ApiFixture fixture = new ApiFixture();
    private String at = "";

    @BeforeEach
    void serve() {
        at = ServerFixture.endpoint(fixture.serve(backend)).toString();
    }

    @AfterEach
    void close() {
        fixture.close();
    }

    @ParameterizedTest
    @CsvSource({
        "put, 300",
        "range, 300",
        "range --consistency s, 300",
        "txn --ops 3, 300",
        "lease-keepalive, 300",
        "mixed --reads 50, 300",
        "put --rate 2000, 300",
        "put --threads 2, 300",
        "put --val-size 100000, 300"
    })
    void runsAllOperations(String load, long operations) {
        JsonObject result = bench(load + " --clients 8 --conns 3 --total 300 --key-space 50");
        assertEquals(operations, result.getLong("operations"));
        assertEquals(0, result.getLong("failed"));
        assertEquals(new JsonObject(), result.getJsonObject("errors"));
        assertTrue(result.getDouble("perSecond") > 0);
        double p50 = result.getDouble("p50Ms");
        double p99 = result.getDouble("p99Ms");
        double p999 = result.getDouble("p999Ms");
        double max = result.getDouble("maxMs");
        assertTrue(0 < p50 && p50 <= p99 && p99 <= p999 && p999 <= max, result.encode());
    }

    @ParameterizedTest
    @CsvSource({"watch", "watch-latency --rate 500"})
    void everyWatcherReceivesEveryEvent(String load) {
        JsonObject result = bench(load + " --clients 20 --conns 4 --total 30");
        assertEquals(600, result.getLong("events"));
        assertEquals(0, result.getLong("failed"));
        assertEquals(30, backend.executions(EtcdMethod.PUT));
    }

    @Test
    void printsText() {
        assertEquals(0, run("bench", "put", "--clients", "4", "--total", "1000", "--endpoints", at));
        List<String> lines = output().lines().toList();
        assertEquals("put: 4 clients on 4 connections, keys of 8 bytes, values of 256 bytes", lines.get(0));
        assertTrue(lines.get(1).matches("operations  1,000 in \\d+\\.\\d\\d s"), lines.get(1));
        assertTrue(lines.get(2).matches("throughput  [0-9,]+/s"), lines.get(2));
        assertTrue(
                lines.get(3)
                        .matches("latency ms  mean [0-9.,]+, p50 [0-9.,]+, p99 [0-9.,]+, p99\\.9 [0-9.,]+, max"
                                + " [0-9.,]+"),
                lines.get(3));
        assertEquals("errors      0", lines.get(5));
        assertEquals("", err.toString(StandardCharsets.UTF_8));
    }

    @Test
    void reportsErrorsAndFails() {
        backend.fail(EtcdMethod.PUT, EtcdError.NO_SPACE.exception());
        assertEquals(1, run("bench", "put", "--clients", "2", "--total", "10", "--endpoints", at));
        assertTrue(output().contains("errors      10: 10 x etcdserver: mvcc: database space exceeded"), output());
    }

    @Test
    void reportsWrongEndpoints() {
        assertEquals(1, run("bench", "put", "--endpoints", "127.0.0.1:1"));
        assertEquals(
                "rollcall: no etcd v3 server responds at 127.0.0.1:1: is it running?\n",
                err.toString(StandardCharsets.UTF_8));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "put --clients 0|--clients: 1 to 100000 expected, not 0, see rollcall bench put --help",
                "put --conns 5 --clients 4|--conns: 1 to 4 expected, not 5, see rollcall bench put --help",
                "put --total x|Invalid value for option '--total': 'x' is not a long, see rollcall bench put --help",
                "put --key-size 2|--key-space: 1 to 10 expected, not 10000, see rollcall bench put --help",
                "mixed --reads 101|--reads: 0 to 100 expected, not 101, see rollcall bench mixed --help",
                "txn --ops 0|--ops: 1 to 128 expected, not 0, see rollcall bench txn --help",
                "lease-expiry --total 0|--total: 1 to 1000000 leases expected, not 0, see rollcall bench lease-expiry"
                        + " --help",
                "lease-expiry --rate 0|--rate: more than 0 expected, see rollcall bench lease-expiry --help",
                "compare|Missing required option: '--etcd=PATH', see rollcall bench compare --help",
                "compare --etcd x --nodes 0|--nodes: 1 to 7 expected, not 0, see rollcall bench compare --help",
                "compare --etcd x --nodes 1 --only leader-killed|--only: leader-killed is not measured with these"
                        + " --nodes, see rollcall bench compare --help",
                "compare --etcd x --rounds 0|--rounds: 1 or more expected, not 0, see rollcall bench compare --help",
                "etcd --etcd x --store-keys 1|--store-keys needs --large-store, see rollcall bench etcd --help",
                "real-agents --agents 25|--agents: a multiple of 10 expected, not 25, see rollcall bench real-agents --help",
                "spring --server eureka|--server eureka needs --client eureka, see rollcall bench spring --help",
            })
    void rejectsInvalidOptions(String line, String message) {
        assertEquals(2, run(("bench " + line).split(" ", -1)));
        assertEquals("rollcall: " + message + "\n", err.toString(StandardCharsets.UTF_8));
    }

    @Test
    void listsTheRowsIfOneIsUnknown() {
        assertEquals(2, run("bench", "compare", "--etcd", "x", "--only", "pot"));
        String message = err.toString(StandardCharsets.UTF_8);
        assertTrue(message.startsWith("rollcall: --only: there is no row 'pot', only put-1, "), message);
    }

    @Test
    void rejectsAnEtcdThatIsNotExecutable() {
        assertEquals(1, run("bench", "compare", "--etcd", "/no/etcd", "--rollcall", "/bin/true"));
        String message = err.toString(StandardCharsets.UTF_8);
        assertEquals("rollcall: --etcd: /no/etcd is not an executable file\n", message);
    }

    @ParameterizedTest
    @CsvSource({
        "bench",
        "bench put",
        "bench range",
        "bench txn",
        "bench watch",
        "bench watch-latency",
        "bench lease-keepalive",
        "bench lease-expiry",
        "bench mixed"
    })
    void helpHasAnExample(String command) {
        List<String> words = new ArrayList<>(Arrays.asList(command.split(" ", -1)));
        words.add("--help");
        assertEquals(0, run(words.toArray(String[]::new)));
        assertTrue(output().contains("Example: rollcall " + command));
    }

    @Test
    void helpOfCompareListsTheRows() {
        assertEquals(0, run("bench", "compare", "--help"));
        assertTrue(output().contains("rollcall bench compare --etcd /usr/bin/etcd -w markdown"));
        assertTrue(output().contains("lease-keepalive"));
    }

    @Test
    void commandsWithoutTheJarExplainHowToInstallIt() {
        Thread thread = Thread.currentThread();
        ClassLoader loader = thread.getContextClassLoader();
        thread.setContextClassLoader(ClassLoader.getPlatformClassLoader());
        try {
            assertEquals(1, run("bench", "put"));
        } finally {
            thread.setContextClassLoader(loader);
        }
        String message = err.toString(StandardCharsets.UTF_8);
        assertTrue(message.startsWith("rollcall: bench is not installed: copy rollcall-bench.jar "), message);
    }

    private JsonObject bench(String line) {
        List<String> words = new ArrayList<>(List.of("bench"));
        words.addAll(Arrays.asList(line.split(" ", -1)));
        words.addAll(List.of("-w", "json", "--endpoints", at));
        int exit = run(words.toArray(String[]::new));
        assertEquals(0, exit, () -> output() + err.toString(StandardCharsets.UTF_8));
        return new JsonObject(output());
    }

    private int run(String... args) {
        out.reset();
        err.reset();
        return Commands.run(List.of(args), Map.of(), stream(out), stream(err));
    }

    private String output() {
        return out.toString(StandardCharsets.UTF_8);
    }

    private static PrintStream stream(ByteArrayOutputStream bytes) {
        return new PrintStream(bytes, true, StandardCharsets.UTF_8);
    }
}
