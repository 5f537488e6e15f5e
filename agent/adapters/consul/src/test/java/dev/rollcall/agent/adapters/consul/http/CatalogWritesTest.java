package dev.rollcall.agent.adapters.consul.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.core.store.KeyValue.Put;
import dev.rollcall.registry.model.DefinitionJson;
import dev.rollcall.registry.model.NodeState;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.Status;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Registrations that {@link RealConsulTest} cannot compare, because they involve probes, stored data or Consul's periodic sync. */
class CatalogWritesTest {
    private final ConsulFixture fixture = new ConsulFixture();
    private final CatalogClient client = new CatalogClient(fixture, fixture.server.actualPort());

    @AfterEach
    void close() {
        fixture.close();
    }

    private void put(String path, String body) {
        ConsulFixture.Response response = client.put(path, body);
        assertEquals(200, response.status(), () -> response.body().toString());
    }

    private JsonObject db() {
        return client.list("health/service/db").get(0);
    }

    private void awaitService(String field, Object value) {
        Await.until(
                field + " is " + value,
                () -> client.list("health/service/db").stream()
                        .map(entry -> entry.getJsonObject("Service").getValue(field))
                        .toList()
                        .equals(List.of(value)));
    }

    @Test
    void catalogSetsTheTagsOfAnAgentUntilItRegistersAgain() {
        put("agent/service/register", "{`Name`:`db`,`Tags`:[`a`],`EnableTagOverride`:true,`Check`:{`TTL`:`1h`}}");
        awaitService("Tags", JsonArray.of("a"));
        assertEquals("true", client.writeBack(db(), "primary").body().toString());
        awaitService("Tags", JsonArray.of("a", "primary"));

        put("agent/service/register", "{`Name`:`db`,`Tags`:[`b`]}");
        awaitService("Tags", JsonArray.of("b"));
        assertEquals(409, client.writeBack(db(), "primary").status());
    }

    @Test
    void targetsAreReadAsGoReadsThemAndOutlastAWriteBackWithoutThem() {
        put(
                "catalog/register",
                "{`Node`:`ext`,`Address`:`[::1]`,`Service`:{`Service`:`db`,`Checks`:["
                        + "{`TCP`:`localhost:ssh`,`Interval`:`1s`},{`HTTP`:`http://:1/a b`,`Interval`:`1s`}]}}");
        awaitService("Address", "::1");
        JsonObject concealed = db();
        CatalogClient.objects(concealed.getJsonArray("Checks"))
                .forEach(check -> check.put("Definition", new JsonObject()));
        assertEquals(200, client.writeBack(concealed, "new").status());
        for (String path : List.of("health/checks/db", "health/node/ext", "health/state/critical")) {
            List<JsonObject> checks = client.list(path);
            assertEquals(
                    "localhost:22", checks.get(0).getJsonObject("Definition").getString("TCP"));
            assertEquals(
                    "http://[::1]:1/a%20b",
                    checks.get(1).getJsonObject("Definition").getString("HTTP"));
        }
    }

    @Test
    void definitionOfAnEarlierReleaseMovesWithItsNodeAndKeepsIdAndWeight() {
        JsonObject stored = DefinitionJson.encode(ServiceDefinition.named("db")
                .id("d1")
                .address("127.0.0.2")
                .weight(30)
                .withoutPortCheck()
                .build());
        fixture.write(new Put(
                "rollcall/external/db/d1",
                stored.put("node", "ext").put("nodeAddress", "127.0.0.2").encode(),
                0));
        put("catalog/register", "{`Node`:`ext`,`Address`:`127.0.0.3`}");
        awaitService("Address", "127.0.0.3");

        assertEquals(200, client.writeBack(db(), "new").status());
        awaitService("Tags", JsonArray.of("new"));
        assertEquals(
                30,
                fixture.registry
                        .table()
                        .all()
                        .snapshot()
                        .service("db")
                        .instances()
                        .get(0)
                        .weight());
    }

    @Test
    void serfHealthIsReadFromBothOfItsStoredIds() {
        NodeState state =
                NodeState.NONE.withChecks(List.of(new NodeState.Check("serfHealth", "", "", Status.PASSING, "", "")));
        assertTrue(state.encode().contains("\"serfHealth"));
        assertEquals(state, NodeState.decode(state.encode().replace("serfHealth", "_serfHealth")));
        assertEquals(state, NodeState.decode(state.encode()));
    }

    @Test
    void registeredSerfHealthTakesThePlaceOfThatOfTheAgent() {
        put("agent/service/register", "{`Name`:`db`}");
        put("agent/check/register", "{`Name`:`serfHealth`,`TTL`:`1h`}");
        assertEquals(List.of("critical"), serfHealth());
        assertEquals(
                1,
                client.list("health/service/db?filter=Checks.Status+==+critical")
                        .size());
        put("agent/check/warn/serfHealth", "");
        assertEquals(List.of("warning"), serfHealth());
        put("agent/check/deregister/serfHealth", "");
        assertEquals(List.of("passing"), serfHealth());
    }

    private List<String> serfHealth() {
        return CatalogClient.objects(db().getJsonArray("Checks")).stream()
                .filter(check -> check.getString("CheckID").equals("serfHealth"))
                .map(check -> check.getString("Status"))
                .toList();
    }

    @Test
    void probeOutlastsAWriteBackOfItsConcealedCheckAlone() {
        put(
                "catalog/register",
                "{`Node`:`ext`,`Address`:`127.0.0.1`,`Service`:{`Service`:`db`,`Check`:{`TCP`:`:1`,`Interval`:`1s`}}}");
        awaitService("Address", "127.0.0.1");
        for (String path : List.of("health/node/ext", "health/state/critical")) {
            JsonObject check = client.list(path).get(0).put("Definition", new JsonObject());
            put(
                    "catalog/register",
                    JsonObject.of("Node", "ext", "SkipNodeUpdate", true, "Check", check)
                            .encode());
            JsonObject stored = client.list("health/checks/db").get(0).getJsonObject("Definition");
            assertEquals("127.0.0.1:1", stored.getString("TCP"));
        }
    }
}
