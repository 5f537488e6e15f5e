package dev.rollcall.registry.model;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class SplitTest {
    private final List<Instance> instances = new ArrayList<>();

    private void add(Status status, int weight, String... tags) {
        instances.add(Instance.builder("web", "i" + instances.size(), new AgentIdentity("n1", 1))
                .address("10.0.0.1", 80)
                .status(status)
                .weight(weight)
                .tags(List.of(tags))
                .build());
    }

    private Map<String, Integer> weights(Map<String, Integer> split) {
        return Traffic.endpoints(instances, new Split(split)).stream()
                .collect(Collectors.toMap(Instance::id, Instance::effectiveWeight));
    }

    @Test
    void shareDoesNotDependOnTheNumberOfInstances() {
        add(Status.PASSING, 7, "canary");
        for (int others = 1; others <= 2_048; others *= 2) {
            while (instances.size() <= others) {
                add(Status.PASSING, 50 + instances.size() % 200);
            }
            for (int percent : List.of(1, 10, 50, 90)) {
                Map<String, Integer> weights = weights(Map.of("canary", percent));
                double total =
                        weights.values().stream().mapToInt(Integer::intValue).sum();
                assertEquals(percent, 100 * weights.getOrDefault("i0", 0) / total, 0.5);
                assertTrue(weights.values().stream().allMatch(weight -> weight >= 1 && weight <= 65_535));
            }
        }
    }

    @Test
    void partWithoutEndpointsGivesItsShareToTheOthers() {
        add(Status.CRITICAL, 100, "green");
        add(Status.PASSING, 100, "canary");
        add(Status.PASSING, 100);
        add(Status.WARNING, 300);
        assertEquals(Map.of("i1", 2_000, "i2", 2_000, "i3", 6_000), weights(Map.of("green", 50, "canary", 10)));
        assertEquals(Map.of("i1", 100, "i2", 100, "i3", 300), weights(Map.of("green", 100)));
        assertEquals(Map.of("i1", 100), weights(Map.of("canary", 100)));
    }

    @Test
    void instanceWithTwoTagsHasTheSmallerShare() {
        add(Status.PASSING, 100, "blue", "canary");
        add(Status.PASSING, 100, "blue");
        assertEquals(Map.of("i0", 1_000, "i1", 9_000), weights(Map.of("blue", 90, "canary", 10)));
    }

    @Test
    void invalidRulesHaveNoEffectAndSayWhy() {
        for (String split : List.of(
                "{",
                "[]",
                "null",
                "{'a':101}",
                "{'a':-1}",
                "{'a':60,'b':41}",
                "{'a':1,'A':1}",
                "{'':1}",
                "{'a':0.5}",
                "{'a':'1'}")) {
            ServiceRules rules = ServiceRules.decode(("{'split':" + split + "}").replace('\'', '"'));
            assertEquals(Split.NONE, rules.split(), split);
            assertFalse(rules.problem().isEmpty(), split);
        }
    }
}
