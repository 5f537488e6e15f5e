package dev.rollcall.registry.model;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TrafficTest {
    /** The first row is an instance of {@code rollcall run} of 0.2.0 with {@code --service-weight 30}. */
    @ParameterizedTest
    @CsvSource({
        "30, 1, 1, 0, 30",
        "100, 1, 1, 1, 1",
        "100, 1, 1, 550, 550",
        "1000, 10, 0, 0, 1",
        "1000, 10, 2, 0, 200",
        "1000, 10, 2, 500, 200",
        "1000, 10, 2, 7, 7",
        "100, 1, 3, 0, 300",
        "100, 1, 3, 50, 50"
    })
    void weightWhileACheckWarns(int weight, int passing, int warning, int override, int expected) {
        ServiceInstance instance = ServiceInstance.builder("web", "w1", new AgentIdentity("n1", 1))
                .address("10.0.0.1", 80)
                .status(Status.WARNING)
                .weight(weight)
                .details(InstanceDetails.NONE.withAttributes(
                        ServiceAttributes.NONE.withWeights(new StatusWeights(passing, warning))))
                .build();
        if (override != 0) {
            InstanceOverride.Origin origin = new InstanceOverride.Origin("", "", "n1", Instant.EPOCH, null);
            instance = new InstanceOverride(Map.of(InstanceOverride.Part.WEIGHT, origin), override, List.of())
                    .applyTo(instance);
        }
        ServiceInstance read = InstanceRecord.decode(
                InstanceRecord.instanceKey("web", "w1"),
                InstanceRecord.encode(instance).encode());

        assertEquals(expected, InstanceRecord.publicView(read).getInteger("weight"));
        assertEquals(
                expected,
                InstanceRecord.encodeEndpoint(instance)
                        .getJsonObject("Metadata")
                        .getInteger("weight"));
    }
}
