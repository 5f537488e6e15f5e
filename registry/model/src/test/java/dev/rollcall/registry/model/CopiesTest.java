package dev.rollcall.registry.model;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.vertx.core.json.JsonObject;
import java.lang.reflect.RecordComponent;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Sets every field, also one that is added later, and checks that no copy or encoding loses it. */
class CopiesTest {
    /** The site of a copy comes from its key, so no encoding has it. */
    private static final ServiceAttributes ATTRIBUTES = filledAttributes().withSite("");

    private static final InstanceOverride DRAIN =
            InstanceOverride.drain(new InstanceOverride.Origin("disk", "ops", "n2", Instant.EPOCH, null));
    private static final ServiceDefinition DEFINITION = new ServiceDefinition(
            "name",
            "i1",
            "10.0.0.1",
            80,
            "a",
            700,
            List.of("blue"),
            Map.of("k", "v"),
            30,
            List.of(
                    CheckDefinition.of(new CheckAction.Ttl(Duration.ofSeconds(5), true))
                            .id("c")
                            .build(),
                    CheckDefinition.tcp("h:1").id("t").tag("primary").fall(2).build()),
            false,
            ATTRIBUTES);
    private static final ServiceInstance INSTANCE = new ServiceInstance(
            "name",
            "i1",
            "10.0.0.1",
            80,
            Status.WARNING,
            "a",
            List.of("blue"),
            Map.of("k", "v"),
            700,
            30,
            new AgentIdentity("n1", 1),
            new InstanceDetails(
                    "slow",
                    List.of(new CheckSummary("c", "n", "ttl", Status.WARNING, "out")),
                    ATTRIBUTES,
                    "10.0.0.2",
                    new InstanceUsers("team", "ops"),
                    DRAIN,
                    InstanceOrigin.EXTERNAL,
                    new NodeState("", Map.of("rack", "1"), Map.of(), List.of()).encode(),
                    new Liveness(PortProtocol.TLS, false, true)),
            Evidence.LEASE_EXPIRED);

    private static ServiceAttributes filledAttributes() {
        RecordComponent[] fields = ServiceAttributes.class.getRecordComponents();
        try {
            return ServiceAttributes.class
                    .getConstructor(
                            Arrays.stream(fields).map(RecordComponent::getType).toArray(Class<?>[]::new))
                    .newInstance(Arrays.stream(fields).map(CopiesTest::sample).toArray());
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("no canonical constructor", e);
        }
    }

    private static Object sample(RecordComponent field) {
        if (field.getType() == String.class) {
            return field.getName().endsWith("Extension")
                    ? "{\"region\":\"west\"}"
                    : field.getName().toUpperCase(Locale.ROOT);
        }
        return Objects.requireNonNull(
                Map.of(
                                boolean.class,
                                true,
                                StatusWeights.class,
                                new StatusWeights(7, 3),
                                WarmUp.class,
                                WarmUp.of(Duration.ofSeconds(60)),
                                Map.class,
                                Map.of("grpc", 9090),
                                List.class,
                                List.of("primary"))
                        .get(field.getType()),
                "add a value for " + field);
    }

    @Test
    void copiesOfAttributes() {
        assertEquals(
                ATTRIBUTES,
                ATTRIBUTES
                        .withNames(ATTRIBUTES.name(), ATTRIBUTES.id())
                        .withWeights(ATTRIBUTES.weights())
                        .withAddressInherited(true)
                        .withPorts(ATTRIBUTES.ports())
                        .withConsulExtension(ATTRIBUTES.consulExtension())
                        .mapTexts(text -> text));
    }

    @Test
    void everyTextIsCountedSharedAndShown() throws ReflectiveOperationException {
        for (RecordComponent field : ServiceAttributes.class.getRecordComponents()) {
            // The table has one text for each site, and instances share no addresses.
            if (sample(field) instanceof String text
                    && !List.of("site", "wanAddress", "seenAs").contains(field.getName())) {
                assertTrue(ATTRIBUTES.texts().contains(text), field + " is not counted");
                assertEquals("", field.getAccessor().invoke(ATTRIBUTES.mapTexts(any -> "")), field + " is not shared");
                assertEquals(
                        !field.getName().endsWith("Extension"),
                        InstanceRecord.publicView(INSTANCE).getMap().containsValue(text),
                        field + " in lookups");
            }
        }
    }

    @Test
    void theWanAddressIsCountedAndShown() {
        assertTrue(DEFINITION.heapBytes()
                > DEFINITION.toBuilder().wanAddress("").build().heapBytes());
        assertEquals("WANADDRESS", InstanceRecord.publicView(INSTANCE).getString("wanAddress"));
    }

    @Test
    void copiesOfADefinition() {
        assertEquals(ATTRIBUTES, DEFINITION.attributes());
        assertEquals(DEFINITION, DEFINITION.at("other").withAddress("10.0.0.1").withCheckIds());
        assertEquals(
                DEFINITION,
                DefinitionJson.decode(
                        new JsonObject(DefinitionJson.encode(DEFINITION).encode())));
        assertEquals(
                INSTANCE.withDetails(InstanceDetails.NONE.withAttributes(ATTRIBUTES))
                        .withEvidence(Evidence.NONE),
                ServiceInstance.of(DEFINITION, INSTANCE.status(), INSTANCE.agent()));
    }

    @Test
    void copiesOfAnInstance() {
        InstanceDetails details = INSTANCE.details();
        assertEquals(
                details,
                details.withReason(details.reason())
                        .withChecks(details.checks())
                        .withUsers(details.users()));
        assertEquals(INSTANCE, DRAIN.applyTo(INSTANCE.withStatus(INSTANCE.status())));
        assertEquals(
                INSTANCE.withEvidence(Evidence.NONE),
                InstanceRecord.decode(
                        InstanceRecord.instanceKey("name", "i1"),
                        InstanceRecord.encode(INSTANCE).encode()));
    }

    @Test
    void recordHasTheOpenPortOfACriticalInstanceButNotThatItIsKept() {
        ServiceInstance kept = INSTANCE.withStatus(Status.CRITICAL)
                .withLiveness(Liveness.NONE.withPortOpen(true))
                .withEvidence(Evidence.NONE.withKept(true));
        String key = InstanceRecord.instanceKey("name", "i1");
        assertEquals(
                kept.withEvidence(Evidence.NONE),
                InstanceRecord.decode(key, InstanceRecord.encode(kept).encode()));
        String draining =
                InstanceRecord.encode(kept.withStatus(Status.DRAINING)).encode();
        assertEquals(Liveness.NONE, InstanceRecord.decode(key, draining).liveness());
    }

    @Test
    void recordAsksForNoOtherProbeThanTheTwoFixedOnes() {
        for (Object speaks : List.of("tcp", "GET /admin", 1, List.of("http"))) {
            String record =
                    InstanceRecord.encode(INSTANCE).put("speaks", speaks).encode();
            assertEquals(
                    PortProtocol.NONE,
                    InstanceRecord.decode(InstanceRecord.instanceKey("name", "i1"), record)
                            .liveness()
                            .speaks());
        }
    }

    @Test
    void releasedAgentsFindNamesAndWeights() {
        assertEquals(
                JsonObject.of(
                        "id",
                        "ID",
                        "name",
                        "NAME",
                        "weights",
                        JsonObject.of("Passing", 7, "Warning", 3),
                        "region",
                        "west",
                        "wanAddress",
                        "WANADDRESS",
                        "namedPorts",
                        JsonObject.of("grpc", 9090)),
                InstanceRecord.encode(INSTANCE).getJsonObject("consul"));
    }
}
