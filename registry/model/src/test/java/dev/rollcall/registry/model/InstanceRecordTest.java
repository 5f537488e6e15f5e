package dev.rollcall.registry.model;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class InstanceRecordTest {
    private static final ServiceInstance ORDERS_1 = ServiceInstance.builder(
                    "orders", "orders-1", new AgentIdentity("n1", 1700000000000L))
            .address("10.0.0.7", 8080)
            .zone("a")
            .tags(List.of("v1"))
            .meta(Map.of("team", "shop"))
            .weight(100)
            .ttlSeconds(10)
            .build();
    private static final String KEY = "rollcall/instances/orders/orders-1";

    /** External clients read this format, so it is spelled out. */
    @Test
    void gatewaysGetTheWeightOfTheCurrentStatus() {
        ServiceInstance warning = ServiceInstance.builder("web", "a", new AgentIdentity("n1", 1))
                .address("10.0.0.7", 80)
                .status(Status.WARNING)
                .weight(1_000)
                .details(InstanceDetails.NONE.withAttributes(
                        ServiceAttributes.NONE.withWeights(new StatusWeights(10, 2))))
                .build();
        assertEquals(200, InstanceRecord.publicView(warning).getInteger("weight"));
        assertEquals(
                200,
                InstanceRecord.encodeEndpoint(warning).getJsonObject("Metadata").getInteger("weight"));
        assertEquals(1_000, InstanceRecord.encode(warning).getInteger("weight"));
    }

    @Test
    void encodesDocumentedFormat() {
        assertEquals(
                "{\"service\":\"orders\",\"id\":\"orders-1\",\"address\":\"10.0.0.7\",\"port\":8080,"
                        + "\"status\":\"passing\",\"zone\":\"a\",\"tags\":[\"v1\"],\"meta\":{\"team\":\"shop\"},"
                        + "\"weight\":100,\"ttl\":10,\"agent\":{\"id\":\"n1\",\"epoch\":1700000000000}}",
                InstanceRecord.encode(ORDERS_1).encode());
        assertEquals(
                "{\"Op\":0,\"Addr\":\"10.0.0.7:8080\",\"Metadata\":{\"id\":\"orders-1\",\"zone\":\"a\",\"weight\":100,"
                        + "\"tags\":[\"v1\"],\"meta\":{\"team\":\"shop\"}}}",
                InstanceRecord.encodeEndpoint(ORDERS_1).encode());
        assertEquals(KEY, InstanceRecord.instanceKey("orders", "orders-1"));
        assertEquals("rollcall/endpoints/orders/orders-1", InstanceRecord.endpointKey("orders", "orders-1"));
    }

    @Test
    void decodesEncodedRecord() {
        assertEquals(
                ORDERS_1,
                InstanceRecord.decode(KEY, InstanceRecord.encode(ORDERS_1).encode()));
    }

    @Test
    void detailsAreOptionalFields() {
        ServiceInstance critical = ORDERS_1.withStatus(Status.CRITICAL)
                .withDetails(InstanceDetails.NONE
                        .withAttributes(ServiceAttributes.NONE.withNames("", "Orders_1"))
                        .withReason("http://10.0.0.7:8080/health: HTTP 503")
                        .withChecks(List.of(new CheckSummary("1", "health", "http", Status.CRITICAL))));
        String record = InstanceRecord.encode(critical).encode();

        assertEquals(
                ",\"reason\":\"http://10.0.0.7:8080/health: HTTP 503\",\"checks\":[{\"id\":\"1\",\"name\":\"health\","
                        + "\"type\":\"http\",\"status\":\"critical\"}],\"consul\":{\"id\":\"Orders_1\"}}",
                record.substring(record.indexOf(",\"reason\"")));
        assertEquals(critical, InstanceRecord.decode(KEY, record));
    }

    @Test
    void addressOfAgentIsOptional() {
        ServiceInstance located = ORDERS_1.withDetails(new InstanceDetails(
                "",
                List.of(),
                ServiceAttributes.NONE,
                "10.0.0.9",
                InstanceUsers.NONE,
                InstanceOverride.NONE,
                InstanceOrigin.AGENT,
                ""));
        JsonObject record = InstanceRecord.encode(located);

        assertEquals("10.0.0.9", record.getJsonObject("agent").getString("address"));
        assertEquals(located, InstanceRecord.decode(KEY, record.encode()));
    }

    @Test
    void warningWeightOfConsulAppliesInStatusWarning() {
        ServiceInstance weighted = ORDERS_1.withDetails(
                InstanceDetails.NONE.withAttributes(ServiceAttributes.NONE.withWeights(new StatusWeights(1, 3))));

        assertEquals(100, weighted.effectiveWeight());
        assertEquals(300, weighted.withStatus(Status.WARNING).effectiveWeight());
        assertEquals(100, ORDERS_1.withStatus(Status.WARNING).effectiveWeight());
    }

    @Test
    void ignoresUnknownFields() {
        String later = InstanceRecord.encode(ORDERS_1).put("colour", "blue").encode();
        assertEquals(ORDERS_1, InstanceRecord.decode(KEY, later));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "{",
                "[]",
                "null",
                "{}",
                "{\"service\":\"orders\"}",
                "{\"service\":\"orders\",\"id\":\"orders-1\",\"address\":\"h\",\"port\":null,\"status\":\"passing\","
                        + "\"agent\":{\"id\":\"x\"}}",
                "{\"service\":\"orders\",\"id\":\"orders-1\",\"address\":\"h\",\"port\":\"80\",\"status\":\"passing\","
                        + "\"agent\":{\"id\":\"x\"}}",
                "{\"service\":\"orders\",\"id\":\"orders-1\",\"address\":\"h\",\"port\":80,\"status\":\"fine\","
                        + "\"agent\":{\"id\":\"x\"}}",
                "{\"service\":\"orders\",\"id\":\"orders-2\",\"address\":\"h\",\"port\":80,\"status\":\"passing\","
                        + "\"agent\":{\"id\":\"x\"}}",
                "{\"service\":\"orders\",\"id\":\"orders-1\",\"address\":\"h\",\"port\":80,\"status\":\"passing\"}",
                "{\"service\":\"orders\",\"id\":\"orders-1\",\"address\":\"h\",\"port\":80,\"status\":\"passing\","
                        + "\"agent\":{\"id\":\"x\"},\"tags\":[null]}"
            })
    void rejectsInvalidRecords(String value) {
        assertThrows(InvalidServiceException.class, () -> InstanceRecord.decode(KEY, value));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{'zone':{}}",
                "{'meta':{'a':[]}}",
                "{'tags':[{}]}",
                "{'weight':-5}",
                "{'weight':0}",
                "{'port':80.5}",
                "{'port':4294967376}",
                "{'agent':{'id':'n1','address':'http://x'}}",
                "{'consul':{'weights':{'Passing':'x'}}}",
                "{'consul':{'weights':{'Warning':-1}}}",
                "{'consul':{'taggedAddresses':{'lan':7}}}"
            })
    void validatesEveryField(String fields) {
        assertRejected(new JsonObject(fields.replace('\'', '"')));
    }

    @Test
    void readsUntidyRecordsOfOtherPrograms() {
        JsonObject fields =
                new JsonObject("{'zone':null,'meta':{'a':null},'weight':4294967297,'users':[]}".replace('\'', '"'));
        ServiceInstance read = InstanceRecord.decode(
                KEY, InstanceRecord.encode(ORDERS_1).mergeIn(fields).encode());
        assertEquals("", read.zone());
        assertEquals("", read.meta().get("a"));
        assertEquals(65_535, read.weight());
    }

    @Test
    void rejectsRecordsAboveTheLimitsOfRegistrations() {
        JsonObject meta = new JsonObject();
        IntStream.range(0, 65).forEach(i -> meta.put("k" + i, "v"));
        assertRejected(JsonObject.of("meta", meta));
        assertRejected(JsonObject.of("tags", new JsonArray(Collections.nCopies(1_025, "a"))));
        assertRejected(JsonObject.of("tags", JsonArray.of("a".repeat(100_000))));
        assertRejected(JsonObject.of("zone", "a".repeat(513)));
        assertRejected(JsonObject.of("reason", "a".repeat(20_000)));
        assertRejected(JsonObject.of("consul", JsonObject.of("id", "a".repeat(20_000))));
        assertRejected(
                JsonObject.of("checks", new JsonArray(Collections.nCopies(129, JsonObject.of("status", "passing")))));
    }

    /** The texts end early, which a parser would report. */
    @Test
    void rejectsLargeValuesBeforeTheyAreParsed() {
        Map.of(
                        "{\"tags\":[" + "\"a\",".repeat(350_000), "larger than 1048576",
                        "{\"other\":[" + "{},".repeat(30_000), "more than 40000 names and values",
                        "{\"consul\":" + "[".repeat(65), "more than 64 levels")
                .forEach((value, expected) -> {
                    String message = assertThrows(
                                    InvalidServiceException.class, () -> InstanceRecord.decode(KEY, value))
                            .toString();
                    assertTrue(message.contains(KEY) && message.contains(expected), message);
                });
    }

    /** Each text has the greatest length that a release allows, and only characters that JSON escapes. */
    @Test
    void acceptsTheLargestRecordOfAnyRelease() {
        String text = "\u0001".repeat(510);
        ServiceDefinition.Builder service = ServiceDefinition.named("orders")
                .id("orders-1")
                .address("h")
                .port(1)
                .zone(text + "zz")
                .attributes(none -> none.withNames("", "x".repeat(8_180)));
        IntStream.range(10, 74).forEach(i -> service.tag(text + i).meta(text + i, text + i));
        List<CheckSummary> checks = IntStream.range(10, 26)
                .mapToObj(i -> new CheckSummary(text + i, "x".repeat(8_256), "command", Status.CRITICAL))
                .toList();
        checks.forEach(check -> service.check(
                CheckDefinition.tcp("h:1").id(check.id()).name(text + "nn").build()));
        ServiceDefinition definition = service.build();
        ServiceInstance largest = ServiceInstance.of(definition, Status.CRITICAL, new AgentIdentity("n1", 1))
                .withDetails(InstanceDetails.NONE
                        .withReason("x".repeat(8_600))
                        .withChecks(checks)
                        .withAttributes(definition.attributes()));

        assertEquals(
                largest,
                InstanceRecord.decode(KEY, InstanceRecord.encode(largest).encode()));
    }

    private static void assertRejected(JsonObject fields) {
        String value = InstanceRecord.encode(ORDERS_1).mergeIn(fields).encode();
        assertThrows(InvalidServiceException.class, () -> InstanceRecord.decode(KEY, value));
    }

    @Test
    void agentOwnsRecordsOfItselfAndEarlierRuns() {
        AgentIdentity agent = new AgentIdentity("n1", 5);
        assertEquals(true, agent.owns(new AgentIdentity("n1", 5)));
        assertEquals(true, agent.owns(new AgentIdentity("n1", 4)));
        assertEquals(false, agent.owns(new AgentIdentity("n1", 6)));
        assertEquals(false, agent.owns(new AgentIdentity("n2", 4)));
    }
}
