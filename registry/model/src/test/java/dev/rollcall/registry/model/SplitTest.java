package dev.rollcall.registry.model;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SplitTest {
    private final List<ServiceInstance> instances = new ArrayList<>();

    private void add(Status status, int weight, String... tags) {
        instances.add(ServiceInstance.builder("web", "i" + instances.size(), new AgentIdentity("n1", 1))
                .address("10.0.0.1", 80)
                .status(status)
                .weight(weight)
                .tags(List.of(tags))
                .build());
    }

    private Map<String, Integer> weights(Map<String, Integer> split) {
        return Traffic.endpoints(instances, new Split(split)).stream()
                .collect(Collectors.toMap(ServiceInstance::id, ServiceInstance::effectiveWeight));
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
    void smallWeightsKeepTheSharesWheneverTheirRatioFits() {
        List<Integer> counts = List.of(1, 2, 3, 7, 20, 101);
        for (int canaries : counts) {
            for (int others : counts) {
                for (boolean uneven : List.of(false, true)) {
                    instances.clear();
                    for (int i = 0; i < canaries + others; i++) {
                        add(
                                Status.PASSING,
                                uneven ? 100 + 70 * (i % 3) : 100,
                                i >= canaries ? "old" : uneven && i % 2 == 1 ? "beta" : "canary");
                    }
                    for (int percent = 1; percent < 97; percent++) {
                        assertSmallWeights(new Split(Map.of("canary", percent, "beta", 3)), !uneven);
                    }
                }
            }
        }
    }

    private void assertSmallWeights(Split split, boolean twoEvenParts) {
        List<ServiceInstance> endpoints = Traffic.endpoints(instances, split);
        List<String> parts = endpoints.stream().map(split::partOf).toList();
        int[] large =
                endpoints.stream().mapToInt(ServiceInstance::effectiveWeight).toArray();
        int[] small = SmallWeights.of(large, parts);
        String title = split + " " + Arrays.toString(large) + " " + Arrays.toString(small);
        if (small == null) {
            IntSummaryStatistics range = Arrays.stream(large).summaryStatistics();
            assertTrue(range.getMax() > (twoEvenParts ? 256 : 64) * range.getMin(), title);
            return;
        }
        assertTrue(Arrays.stream(small).allMatch(weight -> weight >= 1 && weight <= 256), title);
        double percents = parts.stream().distinct().mapToInt(split::percentOf).sum();
        for (String part : Set.copyOf(parts)) {
            double given = IntStream.range(0, small.length)
                    .filter(at -> parts.get(at).equals(part))
                    .map(at -> small[at])
                    .sum();
            double wanted = split.percentOf(part) / percents;
            assertEquals(wanted, given / Arrays.stream(small).sum(), wanted * (twoEvenParts ? 0.025 : 0.03), title);
        }
    }

    @Test
    void smallWeightsOfTwoInstancesAreExact() {
        for (int percent = 1; percent < 100; percent++) {
            int[] small = Objects.requireNonNull(
                    SmallWeights.of(new int[] {100 * percent, 10_000 - 100 * percent}, List.of("v2", "")));
            assertEquals(percent * (small[0] + small[1]), 100 * small[0]);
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
