package dev.rollcall.registry.model;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class InstanceRecordTest {
    private static final Instance ORDERS_1 = Instance.builder(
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
        Instance critical = ORDERS_1.withStatus(Status.CRITICAL)
                .withDetails(new InstanceDetails(
                        "http://10.0.0.7:8080/health: HTTP 503",
                        List.of(new CheckSummary("1", "health", "http", Status.CRITICAL)),
                        "{\"id\":\"Orders_1\"}"));
        String record = InstanceRecord.encode(critical).encode();

        assertEquals(
                ",\"reason\":\"http://10.0.0.7:8080/health: HTTP 503\",\"checks\":[{\"id\":\"1\",\"name\":\"health\","
                        + "\"type\":\"http\",\"status\":\"critical\"}],\"consul\":{\"id\":\"Orders_1\"}}",
                record.substring(record.indexOf(",\"reason\"")));
        assertEquals(critical, InstanceRecord.decode(KEY, record));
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

    @Test
    void agentOwnsRecordsOfItselfAndEarlierRuns() {
        AgentIdentity agent = new AgentIdentity("n1", 5);
        assertEquals(true, agent.owns(new AgentIdentity("n1", 5)));
        assertEquals(true, agent.owns(new AgentIdentity("n1", 4)));
        assertEquals(false, agent.owns(new AgentIdentity("n1", 6)));
        assertEquals(false, agent.owns(new AgentIdentity("n2", 4)));
    }
}
