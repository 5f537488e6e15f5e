package dev.rollcall.agent.adapters.consul.http.kv;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.adapters.consul.http.kv.KvFixture.Response;
import dev.rollcall.agent.transport.http.Http2RequestCount;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class KvRoutesTest {
    private final KvFixture agent = new KvFixture();

    @AfterEach
    void close() {
        agent.close();
    }

    @Test
    void returnsEntriesInConsulsFormat() {
        assertEquals(
                "true",
                agent.put("/v1/kv/app/mode?flags=18446744073709551615", "f%ast").text());
        Response response = agent.get("/v1/kv/app/mode");
        JsonObject entry = response.entry();
        long index = entry.getLong("ModifyIndex");
        assertEquals(
                "[{\"LockIndex\":0,\"Key\":\"app/mode\",\"Flags\":18446744073709551615,\"Value\":\"ZiVhc3Q=\","
                        + "\"CreateIndex\":" + index + ",\"ModifyIndex\":" + index + "}]",
                response.text());
        assertEquals("application/json", response.headers().get("Content-Type"));
        assertTrue(response.index() >= index);
        assertEquals(
                "f%ast",
                Await.value(agent.store.get("consul/kv/app/mode"))
                        .orElseThrow()
                        .getValue()
                        .toStringUtf8());

        agent.put("/v1/kv/app/mode", "");
        JsonObject emptied = agent.get("/v1/kv/app/mode").entry();
        assertTrue(emptied.containsKey("Value"));
        assertNull(emptied.getValue("Value"));
        assertEquals(0, emptied.getInteger("Flags"));
        assertEquals(index, emptied.getLong("CreateIndex"));
        assertTrue(emptied.getLong("ModifyIndex") > index);
    }

    @Test
    void returnsRawValuesThatBrowsersDoNotExecute() {
        agent.put("/v1/kv/page", "<script>");
        Response raw = agent.get("/v1/kv/page?raw");
        assertEquals("<script>", raw.text());
        assertEquals("text/plain", raw.headers().get("Content-Type"));
        assertEquals("nosniff", raw.headers().get("X-Content-Type-Options"));
        assertEquals("sandbox", raw.headers().get("Content-Security-Policy"));
    }

    @Test
    void answersMissingKeysWithoutABody() {
        for (String path :
                List.of("/v1/kv/a", "/v1/kv/a?raw", "/v1/kv/a?recurse", "/v1/kv/a?keys", "/v1/kv/?recurse")) {
            Response response = agent.get(path);
            assertEquals(404, response.status(), path);
            assertEquals("", response.text(), path);
            assertTrue(response.index() > 0, path);
        }
        assertEquals("[]", agent.get("/v1/kv/?keys").text());
        assertEquals(400, agent.get("/v1/kv/").status());
        assertEquals(400, agent.put("/v1/kv/", "x").status());
        assertEquals(400, agent.delete("/v1/kv/").status());
    }

    @ParameterizedTest
    @CsvSource({
        "a//b, a//b",
        "a/, a/",
        "/a, /a",
        "a%2Fb, a/b",
        "a%252Fb, a%2Fb",
        "a+b%20c, a+b c",
        "%C3%A9%E2%82%AC, é€",
        "a/%2E%2E/b, a/../b",
    })
    void decodesKeysOnce(String path, String key) {
        agent.put("/v1/kv/" + path, key);
        assertEquals(key, agent.get("/v1/kv/" + path).entry().getString("Key"));
        assertEquals(JsonArray.of(key), agent.get("/v1/kv/?keys").list());
        assertEquals(key, agent.get("/v1/kv/" + path + "?raw").text());
        assertEquals("true", agent.delete("/v1/kv/" + path).text());
        assertEquals(404, agent.get("/v1/kv/" + path).status());
    }

    @Test
    void storesKeysThatAreNotUtf8() {
        agent.put("/v1/kv/%FF", "1");
        agent.put("/v1/kv/%FE", "2");
        assertEquals("1", agent.get("/v1/kv/%FF?raw").text());
        assertEquals(2, agent.get("/v1/kv/?recurse").list().size());
    }

    @Test
    void listsLongPrefixesCompletelyAndInOrder() {
        String large = "x".repeat(200_000);
        List<String> expected = new ArrayList<>();
        for (int i = 0; i < 60; i++) {
            String key = String.format("list/%03d", i);
            expected.add(key);
            agent.put("/v1/kv/" + key + "?flags=" + i, i % 10 == 9 ? large : "v" + i);
        }
        agent.put("/v1/kv/lisu", "other");
        String session = agent.session("");
        agent.put("/v1/kv/list/050?flags=50&acquire=" + session, "v50");
        JsonArray entries = agent.get("/v1/kv/list/?recurse").list();
        List<String> keys = new ArrayList<>();
        for (int i = 0; i < entries.size(); i++) {
            JsonObject entry = entries.getJsonObject(i);
            keys.add(entry.getString("Key"));
            assertEquals(i, entry.getInteger("Flags"));
            assertEquals(i == 50 ? session : null, entry.getString("Session"));
        }
        assertEquals(expected, keys);
        assertEquals(0, agent.routes.valueBytes());
    }

    @Test
    void combinesKeysWithASeparatorToFolders() {
        List<String> names = List.of("web/a", "web/b/1", "web/b/2", "web/c/", "web/d", "webs");
        names.forEach(name -> agent.put("/v1/kv/" + name, "x"));
        // More keys than one page.
        for (int i = 0; i < 1_200; i++) {
            agent.put("/v1/kv/web/b/many" + i, "x");
        }
        assertEquals(
                JsonArray.of("web/a", "web/b/", "web/c/", "web/d"),
                agent.get("/v1/kv/web/?keys&separator=/").list());
        assertEquals(
                JsonArray.of("web/", "webs"),
                agent.get("/v1/kv/?keys&separator=/").list());
        assertEquals(1_206, agent.get("/v1/kv/?keys").list().size());
    }

    @Test
    void comparesTheIndexOfConditionalWrites() {
        assertEquals("false", agent.put("/v1/kv/a?cas=7", "1").text());
        assertEquals("true", agent.put("/v1/kv/a?cas=0", "1").text());
        assertEquals("false", agent.put("/v1/kv/a?cas=0", "2").text());
        long index = agent.get("/v1/kv/a").entry().getLong("ModifyIndex");
        assertEquals("true", agent.put("/v1/kv/a?cas=" + index, "2").text());
        assertEquals("false", agent.put("/v1/kv/a?cas=" + index, "3").text());
        assertEquals("false", agent.delete("/v1/kv/a?cas=" + index).text());
        assertEquals("false", agent.delete("/v1/kv/a?cas=0").text());
        assertEquals("2", agent.get("/v1/kv/a?raw").text());
        long last = agent.get("/v1/kv/a").entry().getLong("ModifyIndex");
        assertEquals("true", agent.delete("/v1/kv/a?cas=" + last).text());
        assertEquals("true", agent.delete("/v1/kv/a?cas=" + last).text());
    }

    @Test
    void losesNoConcurrentUpdate() {
        agent.put("/v1/kv/counter", "0");
        int clients = 8;
        int increments = 10;
        List<Future<Void>> running = new ArrayList<>();
        for (int client = 0; client < clients; client++) {
            running.add(increment(increments));
        }
        running.forEach(Await::value);
        assertEquals(
                String.valueOf(clients * increments),
                agent.get("/v1/kv/counter?raw").text());
    }

    private Future<Void> increment(int times) {
        return times == 0
                ? Future.succeededFuture()
                : agent.getLater("/v1/kv/counter").compose(read -> {
                    JsonObject entry = read.entry();
                    int value = Integer.parseInt(
                            new String(entry.getBinary("Value"), java.nio.charset.StandardCharsets.UTF_8));
                    return agent.putLater(
                                    "/v1/kv/counter?cas=" + entry.getLong("ModifyIndex"), String.valueOf(value + 1))
                            .compose(written -> increment(written.text().equals("true") ? times - 1 : times));
                });
    }

    @Test
    void writesWithoutAChangeKeepTheIndex() {
        agent.put("/v1/kv/a?flags=1", "x");
        Response before = agent.get("/v1/kv/a");
        assertEquals("true", agent.put("/v1/kv/a?flags=1", "x").text());
        assertEquals(before.text(), agent.get("/v1/kv/a").text());
        agent.put("/v1/kv/a?flags=2", "x");
        assertEquals(2, agent.get("/v1/kv/a").entry().getInteger("Flags"));
    }

    @Test
    void deletesPrefixes() {
        for (String key : List.of("a/1", "a/2", "b")) {
            agent.put("/v1/kv/" + key + "?flags=1", "x");
        }
        assertEquals("true", agent.delete("/v1/kv/a/?recurse").text());
        assertEquals(JsonArray.of("b"), agent.get("/v1/kv/?keys").list());
        assertEquals("true", agent.delete("/v1/kv/?recurse").text());
        assertTrue(Await.value(agent.store.list("consul/kv")).pairs().isEmpty());
    }

    @Test
    void refusesInvalidRequests() {
        assertEquals(400, agent.put("/v1/kv/a?cas=1&acquire=x", "").status());
        assertEquals(400, agent.delete("/v1/kv/a?recurse&cas=1").status());
        assertEquals(400, agent.put("/v1/kv/a?flags=-1", "").status());
        assertEquals(400, agent.put("/v1/kv/a?cas=x", "").status());
        assertEquals(500, agent.put("/v1/kv/a?acquire=none", "").status());
        assertEquals(500, agent.put("/v1/kv/a?release=", "").status());
        assertEquals(500, agent.get("/v1/kv/a?dc=other").status());
        assertEquals(404, agent.get("/v1/kv/a?dc=dc1&ns=default&partition=").status());
        assertEquals(400, agent.put("/v1/kv/a?peer=other", "").status());
        Response method = Await.value(agent.send(HttpMethod.POST, "/v1/kv/a", Map.of(), Buffer.buffer()));
        assertEquals(405, method.status());
        assertEquals("OPTIONS,GET,PUT,DELETE", method.headers().get("Allow"));
    }

    @Test
    void aRequestForOtherKeysChangesNone() {
        agent.put("/v1/kv/app/db", "production");

        for (String query : List.of("ns=staging", "partition=staging", "sameness-group=staging", "recursee")) {
            assertEquals(400, agent.put("/v1/kv/app/db?" + query, "staging").status(), query);
            assertEquals(400, agent.delete("/v1/kv/app?recurse&" + query).status(), query);
            assertEquals(400, agent.get("/v1/kv/app/db?" + query).status(), query);
            assertEquals(400, agent.put("/v1/txn?" + query, "[]").status(), query);
            assertEquals(400, agent.put("/v1/session/create?" + query, "").status(), query);
        }
        for (String header : List.of("X-Consul-Namespace", "X-Consul-Partition")) {
            for (HttpMethod method : List.of(HttpMethod.GET, HttpMethod.PUT, HttpMethod.DELETE)) {
                var response = agent.send(method, "/v1/kv/app/db", Map.of(header, "staging"), Buffer.buffer());
                assertEquals(400, Await.value(response).status(), header);
            }
        }
        assertEquals(400, agent.delete("/v1/kv/app/db?acquire=a").status());
        assertEquals(200, agent.delete("/v1/kv/app?recurse=false").status());

        assertEquals("production", agent.get("/v1/kv/app/db?raw").text());
    }

    @ParameterizedTest
    @ValueSource(strings = {"/v1/kv/a", "/v1/txn", "/v1/session/create"})
    void refusesWritesOfOtherOrigins(String path) {
        Response response = Await.value(
                agent.send(HttpMethod.PUT, path, Map.of("Origin", "http://evil.example"), Buffer.buffer("x")));
        assertEquals(403, response.status());
        assertEquals(404, agent.get("/v1/kv/a").status());
    }

    @Test
    void limitsTheSizeOfValues() {
        String largest = "x".repeat(KvRoutes.MAX_VALUE_BYTES);
        assertEquals("true", agent.put("/v1/kv/a", largest).text());
        assertEquals(largest, agent.get("/v1/kv/a?raw").text());
        assertEquals(413, agent.put("/v1/kv/a", largest + "x").status());
        assertEquals(0, agent.routes.valueBytes());
    }

    @Test
    void waitsForChangesOfAKey() {
        agent.put("/v1/kv/a", "1");
        agent.put("/v1/kv/ab", "1");
        long index = agent.get("/v1/kv/a").index();
        Future<Response> waiting = agent.getLater("/v1/kv/a?wait=60s&index=" + index);
        Await.until("a waiting query", () -> agent.blockingQueries.waiting() == 1);
        agent.put("/v1/kv/ab", "2");
        assertFalse(waiting.isComplete());
        agent.put("/v1/kv/a", "2");
        Response changed = Await.value(waiting);
        assertEquals("Mg==", changed.entry().getString("Value"));
        assertTrue(changed.index() > index);
        // A change between two queries is not missed.
        agent.put("/v1/kv/a", "3");
        Response next = agent.get("/v1/kv/a?wait=60s&index=" + changed.index());
        assertEquals("Mw==", next.entry().getString("Value"));
        assertEquals(0, agent.blockingQueries.waiting());
    }

    @Test
    void waitsForChangesOfPrefixesAndForDeletions() {
        agent.put("/v1/kv/dir/a", "1");
        long index = agent.get("/v1/kv/dir/?recurse").index();
        Future<Response> entries = agent.getLater("/v1/kv/dir/?recurse&index=" + index);
        Future<Response> names = agent.getLater("/v1/kv/dir/?keys&index=" + index);
        Await.until("waiting queries", () -> agent.blockingQueries.waiting() == 2);
        agent.delete("/v1/kv/dir/a");
        assertEquals(404, Await.value(entries).status());
        assertEquals(404, Await.value(names).status());
        Future<Response> created = agent.getLater(
                "/v1/kv/dir/?recurse&index=" + Await.value(entries).index());
        Await.until("a waiting query", () -> agent.blockingQueries.waiting() == 1);
        agent.put("/v1/kv/dir/b", "2");
        assertEquals("dir/b", Await.value(created).entry().getString("Key"));
    }

    @Test
    void keepsTheIndexIfNothingChanged() {
        agent.put("/v1/kv/a", "1");
        long index = agent.get("/v1/kv/a").index();
        agent.put("/v1/kv/other", "1");
        Response unchanged = agent.get("/v1/kv/a?wait=10ms&index=" + index);
        assertEquals(index, unchanged.index());
        assertEquals("MQ==", unchanged.entry().getString("Value"));
    }

    @Test
    void answersAnIndexOfAnotherStoreAtOnce() {
        agent.put("/v1/kv/a", "1");
        long index = agent.get("/v1/kv/a").index();
        assertEquals(index, agent.get("/v1/kv/a?wait=60s&index=1000000").index());
        assertEquals(
                index, agent.get("/v1/kv/a?wait=60s&index=18446744073709551615").index());
    }

    @Test
    void limitsBlockingQueries() {
        agent.put("/v1/kv/a", "1");
        long index = agent.get("/v1/kv/a").index();
        List<Future<Response>> waiting = new ArrayList<>();
        for (int i = 0; i < KvFixture.MAX_BLOCKING_QUERIES; i++) {
            waiting.add(agent.getLater("/v1/kv/a?wait=60s&index=" + index));
        }
        Await.until("waiting queries", () -> agent.blockingQueries.waiting() == KvFixture.MAX_BLOCKING_QUERIES);
        assertEquals(429, agent.get("/v1/kv/a?wait=60s&index=" + index).status());
        agent.put("/v1/kv/a", "2");
        waiting.forEach(query -> assertEquals(200, Await.value(query).status()));
        assertEquals(200, agent.get("/v1/kv/a?wait=10ms&index=" + index).status());
    }

    @Test
    void endsBlockingQueriesWithTheirHttp2Request() {
        agent.put("/v1/kv/a", "1");
        long index = agent.get("/v1/kv/a").index();
        Http2RequestCount.check(
                agent.vertx,
                agent.routes::mountOn,
                "/v1/kv/a?index=" + index + "&wait=1m",
                () -> agent.blockingQueries.waiting() > 0);
    }
}
