package dev.rollcall.agent.adapters.consul.http.kv;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.adapters.consul.http.kv.KvFixture.Response;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Transactions of keys. A subclass runs the same tests on a real etcd. */
class TxnTest {
    private static final int MAX = TxnBody.MAX_OPERATIONS;

    private KvFixture agent;

    KvFixture open() {
        return new KvFixture();
    }

    @BeforeEach
    void start() {
        agent = open();
    }

    @AfterEach
    void close() {
        if (agent != null) {
            agent.close();
        }
    }

    static JsonObject op(String verb, String key) {
        return JsonObject.of("Verb", verb, "Key", key);
    }

    static JsonObject op(String verb, String key, String value) {
        return op(verb, key).put("Value", Base64.getEncoder().encodeToString(value.getBytes(UTF_8)));
    }

    static String body(List<JsonObject> ops) {
        return new JsonArray(ops.stream().map(op -> JsonObject.of("KV", op)).toList()).encode();
    }

    private Response txn(List<JsonObject> ops) {
        return agent.put("/v1/txn", body(ops));
    }

    private List<JsonObject> ok(JsonObject... ops) {
        return results(txn(List.of(ops)));
    }

    private List<JsonObject> largest(IntFunction<JsonObject> op) {
        return results(txn(IntStream.range(0, MAX).mapToObj(op).toList()));
    }

    private static List<JsonObject> results(Response response) {
        assertEquals(200, response.status(), response::text);
        return new JsonObject(response.body())
                .getJsonArray("Results").stream()
                        .map(result -> ((JsonObject) result).getJsonObject("KV"))
                        .toList();
    }

    private List<String> errors(JsonObject... ops) {
        Response response = txn(List.of(ops));
        assertEquals(409, response.status(), response::text);
        assertNull(new JsonObject(response.body()).getValue("Results"));
        return new JsonObject(response.body())
                .getJsonArray("Errors").stream()
                        .map(JsonObject.class::cast)
                        .map(error -> error.getInteger("OpIndex") + " " + error.getString("What"))
                        .toList();
    }

    private static String value(JsonObject entry) {
        String base64 = entry.getString("Value");
        return base64 == null ? "" : new String(Base64.getDecoder().decode(base64), UTF_8);
    }

    private static List<String> pairs(List<JsonObject> entries) {
        return entries.stream()
                .map(entry -> entry.getString("Key") + "=" + value(entry))
                .toList();
    }

    @Test
    void respondsAsConsulDoes() {
        Response written = agent.put("/v1/txn", """
                [{"KV":{"Verb":"set","Key":"v/a","Value":"YQ==","Flags":18446744073709551615,"Index":0,"Session":""},
                  "Node":null,"Service":null,"Check":null}]""");
        long index = agent.get("/v1/kv/v/a").entry().getLong("ModifyIndex");
        String entry =
                "{\"Results\":[{\"KV\":{\"LockIndex\":0,\"Key\":\"v/a\",\"Flags\":18446744073709551615,\"Value\":%s,"
                        + "\"CreateIndex\":" + index + ",\"ModifyIndex\":" + index + "}}],\"Errors\":null";
        assertEquals(entry.formatted("null") + "}", written.text());
        assertNull(written.headers().get("X-Consul-KnownLeader"));

        Response read = agent.put("/v1/txn?stale", body(List.of(op("get", "v/a"))));
        assertEquals(
                entry.formatted("\"YQ==\"")
                        + ",\"Index\":0,\"LastContact\":0,\"KnownLeader\":true,\"ConsistencyLevel\":\"\"}",
                read.text());
        assertEquals("true", read.headers().get("X-Consul-KnownLeader"));
        assertEquals("0", read.headers().get("X-Consul-LastContact"));
        assertEquals(List.of(), ok());
        assertEquals(List.of("b="), pairs(ok(op("get-or-empty", "b"), op("get-tree", "b"), op("delete-cas", "b"))));
        assertEquals(
                index,
                ok(op("set", "v/a", "a").put("Flags", new BigInteger("18446744073709551615")))
                        .get(0)
                        .getLong("ModifyIndex"));
    }

    @Test
    void reportsEveryFailureAndWritesNothing() {
        long index = ok(op("set", "a", "1")).get(0).getLong("ModifyIndex");
        assertEquals(
                List.of(
                        "1 failed to set key \"a\", index is stale",
                        "2 failed to delete key \"a\", index is stale",
                        "3 key \"x\" doesn't exist",
                        "4 failed index check for key \"a\", current modify index " + index + " != 999",
                        "5 failed session check for key \"a\", current session \"\" != \"s\"",
                        "6 key \"new\" exists",
                        "7 missing session",
                        "8 invalid session \"s\"",
                        "9 failed to unlock key \"a\", lock isn't held, or is held by another session"),
                errors(
                        op("set", "new", "1"),
                        op("cas", "a", "2"),
                        op("delete-cas", "a").put("Index", 999),
                        op("get", "x"),
                        op("check-index", "a").put("Index", 999),
                        op("check-session", "a").put("Session", "s"),
                        op("check-not-exists", "new"),
                        op("lock", "a"),
                        op("lock", "a").put("Session", "s"),
                        op("unlock", "a").put("Session", "s")));
        assertEquals(
                List.of("1 Must provide key", "2 unknown KV operation: put"),
                errors(op("delete-tree", ""), op("get-tree", ""), op("put", "a")));
        assertEquals("[\"a\"]", agent.get("/v1/kv/?keys").text());
    }

    @Test
    void locksAreThoseOfTheKeyValueApi() {
        String first = agent.session("{\"TTL\":\"60s\",\"Behavior\":\"delete\"}");
        String second = agent.session("{\"TTL\":\"60s\"}");
        List<JsonObject> locked = ok(
                op("lock", "l", "1").put("Session", first),
                op("check-session", "l").put("Session", first),
                op("set", "l", "2"),
                op("get", "l"));
        assertEquals(agent.get("/v1/kv/l").entry(), locked.get(3));
        assertEquals(first, locked.get(3).getString("Session"));
        assertEquals(
                List.of("0 failed to lock key \"l\", lock is already held"),
                errors(op("lock", "l").put("Session", second)));

        ok(op("lock", "m").put("Session", first));
        assertEquals(
                2,
                ok(op("unlock", "m").put("Session", first), op("lock", "m").put("Session", second))
                        .get(1)
                        .getInteger("LockIndex"));
        ok(op("lock", "t/1").put("Session", first));
        ok(op("lock", "t/2").put("Session", first), op("delete-tree", "t/"));
        agent.put("/v1/session/destroy/" + first, "");
        assertEquals("[\"m\"]", agent.get("/v1/kv/?keys").text());
        assertEquals(
                List.of("2 failed to lock key \"l\" due to lock delay"),
                errors(op("get", "x"), op("delete", "l"), op("lock", "l").put("Session", second)));
        ok(op("lock", "t/1").put("Session", second), op("lock", "t/2").put("Session", second));
    }

    @Test
    void takesTheLargestTransactions() {
        List<JsonObject> created = largest(n -> op("cas", "k/" + n, "1").put("Flags", 7));
        assertEquals(
                1,
                created.stream()
                        .map(entry -> entry.getLong("ModifyIndex"))
                        .distinct()
                        .count());
        long index = created.get(0).getLong("ModifyIndex");
        largest(n -> op("cas", "k/" + n, "2").put("Flags", 7).put("Index", index));
        largest(n -> op("set", "k/" + n, "3").put("Flags", 7));
        List<JsonObject> set = largest(n -> op("set", "k/" + n, "4").put("Flags", 8));
        assertEquals(index, set.get(MAX - 1).getLong("CreateIndex"));
        assertEquals(
                MAX,
                largest(n -> op("get", "k/" + n)).stream()
                        .filter(entry -> value(entry).equals("4"))
                        .count());
        largest(n -> n == 0 ? op("delete-tree", "k/") : op("set", "k/" + n, "5").put("Flags", 8));
        assertEquals(MAX - 1, agent.get("/v1/kv/k/?recurse").list().size());
        largest(n -> op("delete", "k/" + n));
        String session = agent.session("{\"TTL\":\"60s\"}");
        largest(n -> op("lock", "k/" + n).put("Session", session));
        results(txn(IntStream.range(0, 120)
                .mapToObj(n -> op("unlock", "k/" + n).put("Session", session))
                .toList()));
        largest(n -> op("delete-tree", "k/" + n));
        assertEquals(List.of(), Await.value(agent.store.list("consul/kv")).pairs());
    }

    @Test
    void saysWhatToDoIfTheConditionsDoNotFitTheStore() {
        long index = largest(n -> op("set", "k/" + n)).get(0).getLong("ModifyIndex");
        Response refused = txn(IntStream.range(0, MAX)
                .mapToObj(n -> op("cas", "k/" + n).put("Index", index).put("Flags", 1))
                .toList());
        assertEquals(413, refused.status());
        assertTrue(refused.text().contains("--max-txn-ops"), refused.text());
    }

    @Test
    void streamsResultsThatExceedTheMemoryOfValues() {
        String large = "x".repeat(300_000);
        for (int n = 0; n < 20; n++) {
            agent.put("/v1/kv/big/" + n, large);
        }
        List<JsonObject> entries = ok(op("get-tree", "big/"), op("delete-tree", "big/"), op("get-tree", "big/"));
        assertEquals(20, entries.size());
        assertTrue(entries.stream().allMatch(entry -> value(entry).equals(large)));
        Await.until("the memory is free", () -> agent.routes.valueBytes() == 0);
    }

    @Test
    void listsATreeOfSeveralPagesWithEarlierWrites() {
        largest(n -> op("set", "k/" + (1000 + 2 * n)));
        List<JsonObject> entries =
                ok(op("set", "k/1101"), op("delete", "k/1200"), op("set", "k/2"), op("get-tree", "k/"));
        assertEquals(agent.get("/v1/kv/k/?recurse").list(), new JsonArray(entries.subList(2, entries.size())));
    }

    @Test
    void refusesMalformedBodies() {
        for (String body : List.of(
                "",
                "{}",
                "[null]",
                "[{}]",
                "[{\"KV\":{\"Verb\":\"set\",\"Key\":\"a\",\"Value\":\"plain\"}}]",
                "[{\"KV\":{\"Verb\":\"set\",\"Key\":\"a\",\"Flags\":-1}}]",
                "[{\"KV\":{\"Verb\":\"set\",\"Key\":\"\\ud800\"}}]",
                "[{\"KV\":{\"Verb\":\"set\",\"Key\":\"a\",\"Namespace\":\"team\"}}]",
                "[{\"KV\":{\"Verb\":\"cas\",\"Key\":\"a\",\"ModifyIndex\":5}}]")) {
            Response refused = agent.put("/v1/txn", body);
            assertEquals(400, refused.status(), body);
            assertTrue(refused.text().startsWith("Failed to parse body: "), refused.text());
        }
        Response node =
                agent.put("/v1/txn", "[{\"KV\":{\"Verb\":\"set\",\"Key\":\"a\"}},{\"Node\":{\"Verb\":\"get\"}}]");
        assertEquals(400, node.status());
        assertTrue(node.text().contains("only KV operations"), node.text());
        Response many =
                txn(IntStream.rangeClosed(0, MAX).mapToObj(n -> op("set", "a")).toList());
        assertEquals("413 Transaction contains too many operations (129 > 128)", many.status() + " " + many.text());
        assertEquals(413, txn(List.of(op("set", "a", "x".repeat(400_000)))).status());
        assertEquals(405, agent.get("/v1/txn").status());
        assertEquals(404, agent.get("/v1/kv/a").status());
    }

    @Test
    void randomTransactionsActLikeTheirOperationsInOrder() {
        Random random = new Random(Long.getLong("test.seed", 1));
        List<String> keys = List.of("a", "a/", "a/1", "a/2", "a0", "b", "b/1", "é");
        TreeMap<String, String> model = new TreeMap<>();
        for (int round = 0; round < 150; round++) {
            TreeMap<String, String> after = new TreeMap<>(model);
            List<JsonObject> ops = new ArrayList<>();
            List<String> expected = new ArrayList<>();
            boolean succeeds = true;
            for (int n = 1 + random.nextInt(8); n > 0; n--) {
                String key = keys.get(random.nextInt(keys.size()));
                String verb = List.of(
                                "set", "set", "set", "cas", "delete", "delete-tree", "get", "get-or-empty", "get-tree")
                        .get(random.nextInt(9));
                int flags = random.nextInt(2);
                String value = "v" + random.nextInt(2);
                switch (verb) {
                    case "set", "cas" -> {
                        succeeds &= after.put(key, value + ":" + flags) == null || verb.equals("set");
                        expected.add(key + "=:" + flags);
                    }
                    case "delete" -> after.remove(key);
                    case "delete-tree" -> after.keySet().removeIf(other -> other.startsWith(key));
                    case "get-tree" ->
                        after.subMap(key, key + '\uffff').forEach((name, found) -> expected.add(name + "=" + found));
                    default -> {
                        succeeds &= after.containsKey(key) || verb.equals("get-or-empty");
                        expected.add(key + "=" + after.getOrDefault(key, ":0"));
                    }
                }
                ops.add(op(verb, key, value).put("Flags", flags));
            }
            Response response = txn(ops);
            if (succeeds) {
                assertEquals(
                        expected,
                        results(response).stream()
                                .map(entry ->
                                        entry.getString("Key") + "=" + value(entry) + ":" + entry.getValue("Flags"))
                                .toList(),
                        ops::toString);
                model = after;
            } else {
                assertEquals(409, response.status(), ops::toString);
            }
        }
    }

    @Test
    void concurrentTransfersKeepTheSum() {
        ok(op("set", "from", "0"), op("set", "to", "0"));
        List<Future<Void>> clients =
                IntStream.range(0, 8).mapToObj(n -> transfer(10)).toList();
        clients.forEach(Await::value);
        assertEquals(List.of("from=-80", "to=80"), pairs(ok(op("get", "from"), op("get", "to"))));
    }

    private Future<Void> transfer(int times) {
        if (times == 0) {
            return Future.succeededFuture();
        }
        return agent.putLater("/v1/txn", body(List.of(op("get", "from"), op("get", "to"))))
                .map(TxnTest::results)
                .compose(read -> {
                    int moved = Integer.parseInt(value(read.get(1)));
                    assertEquals(-moved, Integer.parseInt(value(read.get(0))));
                    return agent.putLater(
                            "/v1/txn",
                            body(List.of(
                                    op("cas", "from", "" + (-moved - 1))
                                            .put("Index", read.get(0).getLong("ModifyIndex")),
                                    op("set", "to", "" + (moved + 1)))));
                })
                .compose(written -> {
                    assertTrue(written.status() == 200 || written.status() == 409, written::text);
                    return transfer(written.status() == 200 ? times - 1 : times);
                });
    }

    @Test
    void concurrentWritesOfTheSameKeysAllSucceed() {
        List<Future<Response>> writes = IntStream.range(0, 80)
                .mapToObj(n -> agent.putLater(
                        "/v1/txn",
                        body(List.of(
                                op("get-tree", "k/"),
                                op("set", "k/1", "v" + n).put("Flags", n + 1),
                                op("set", "k/2", "v" + n).put("Flags", 1)))))
                .toList();
        List<String> seen = new ArrayList<>();
        for (Future<Response> write : writes) {
            List<JsonObject> entries = results(Await.value(write));
            String previous = value(entries.get(0));
            assertEquals(previous, value(entries.get(1)));
            assertFalse(seen.contains(previous), "each transaction sees another predecessor");
            seen.add(previous);
        }
    }
}
