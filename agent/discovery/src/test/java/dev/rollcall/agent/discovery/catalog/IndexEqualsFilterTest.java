package dev.rollcall.agent.discovery.catalog;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.discovery.catalog.filter.Expression;
import dev.rollcall.agent.discovery.catalog.filter.Filter;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/**
 * Random filters on random records. The results of the index, of the syntax tree, and of an independent evaluation of
 * the records' JSON have to be equal.
 */
class IndexEqualsFilterTest {
    private static final int INSTANCES = 300;
    private static final int ROUNDS = 40;
    private static final int FILTERS = 60;

    private final Random random = new Random(17);

    /** Text of a filter and its meaning. */
    private record Reference(String text, Predicate<JsonObject> passes) {}

    @Test
    void indexFilterAndReferenceAgree() {
        Vertx vertx = Vertx.vertx();
        InstanceStore store = new InstanceStore(vertx, instances(INSTANCES));
        InstanceIndex index = IndexLoader.start();
        int indexed = 0;
        try {
            for (int round = 0; round < ROUNDS; round++) {
                for (int change = 0; change < 10; change++) {
                    ServiceInstance instance = instance();
                    if (random.nextBoolean()) {
                        store.put(instance);
                    } else {
                        store.delete(instance);
                    }
                }
                while (!index.update(store.table().all().snapshot(), 7)) {
                    // In small steps, as with many instances.
                }
                Set<ServiceInstance> all = store.table().all().snapshot().services().stream()
                        .flatMap(view -> view.instances().stream())
                        .collect(Collectors.toSet());
                assertEquals(all.size(), index.size());
                for (int i = 0; i < FILTERS; i++) {
                    indexed += check(reference(3), all, index) ? 1 : 0;
                }
            }
        } finally {
            index.close();
            Await.value(vertx.close());
        }
        assertTrue(indexed > ROUNDS * FILTERS / 10, "queries that used the index: " + indexed);
    }

    /** @return whether the index supports the filter */
    private static boolean check(Reference reference, Set<ServiceInstance> all, InstanceIndex index) {
        Expression<ServiceInstance> filter = Filter.parse(reference.text());
        Set<ServiceInstance> expected = all.stream()
                .filter(instance -> reference.passes().test(InstanceRecord.encode(instance)))
                .collect(Collectors.toSet());
        assertEquals(expected, passing(filter, all), reference.text());
        Expression<ServiceInstance> expression = index.indexed(filter);
        if (expression == null) {
            return false;
        }
        List<ServiceInstance> found = index.find(expression);
        assertEquals(found.size(), new HashSet<>(found).size(), reference.text());
        assertEquals(expected, passing(filter, new HashSet<>(found)), reference.text());
        return true;
    }

    private static Set<ServiceInstance> passing(Expression<ServiceInstance> filter, Set<ServiceInstance> instances) {
        return instances.stream()
                .filter(instance -> filter.test(instance, () -> {}))
                .collect(Collectors.toSet());
    }

    private List<ServiceInstance> instances(int count) {
        List<ServiceInstance> instances = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            instances.add(instance());
        }
        return instances;
    }

    private ServiceInstance instance() {
        Map<String, String> meta = new HashMap<>();
        for (int i = random.nextInt(3); i > 0; i--) {
            meta.put(any("version", "k", "a=b"), any("7", "8", "", "b=7"));
        }
        List<String> tags = new ArrayList<>();
        for (int i = random.nextInt(3); i > 0; i--) {
            tags.add(any("blue", "v1", "BLUE"));
        }
        return ServiceInstance.builder(
                        any("web", "db", "mail"),
                        "i" + random.nextInt(100),
                        new AgentIdentity("a" + random.nextInt(3), 1))
                .address("10.0.0." + random.nextInt(5), 80 + random.nextInt(3))
                .status(Status.parse(any("starting", "passing", "warning", "critical", "draining")))
                .zone(any("", "eu-1", "eu-2", "us"))
                .tags(tags)
                .meta(meta)
                .weight(1 + random.nextInt(2))
                .ttlSeconds(10)
                .build();
    }

    private String any(String... values) {
        return values[random.nextInt(values.length)];
    }

    private Reference reference(int depth) {
        int kind = depth == 0 ? 9 : random.nextInt(10);
        if (kind >= 6) {
            return test();
        }
        Reference left = reference(depth - 1);
        if (kind == 0) {
            return new Reference("not (" + left.text() + ")", left.passes().negate());
        }
        Reference right = reference(depth - 1);
        return kind < 4
                ? new Reference(
                        "(" + left.text() + ") and (" + right.text() + ")",
                        left.passes().and(right.passes()))
                : new Reference(
                        "(" + left.text() + ") or (" + right.text() + ")",
                        left.passes().or(right.passes()));
    }

    private Reference test() {
        boolean negated = random.nextInt(4) == 0;
        String not = negated ? "not " : "";
        Reference plain = switch (random.nextInt(8)) {
            case 0 -> {
                String value = any("web", "db", "none");
                yield equal(negated, "service", value, json -> json.getString("service"));
            }
            case 1 -> {
                String field = any("zone", "status", "address", "id");
                String value = any("eu-1", "us", "", "passing", "critical", "10.0.0.3", "i7");
                yield equal(negated, field, value, json -> json.getString(field));
            }
            case 2 -> {
                String field = any("port", "weight");
                String value = any("80", "81", "1", "2");
                yield equal(negated, field, value, json -> String.valueOf(json.getInteger(field)));
            }
            case 3 -> {
                String key = any("version", "k", "a", "a=b");
                String value = any("7", "", "b=7", "b=b=7");
                yield equal(
                        negated,
                        "meta[\"" + key + "\"]",
                        value,
                        json -> String.valueOf(json.getJsonObject("meta").getString(key)));
            }
            case 4 -> {
                String tag = any("blue", "v1", "none");
                yield new Reference(
                        "tags " + not + "contains " + tag,
                        json -> json.getJsonArray("tags").contains(tag));
            }
            case 5 -> {
                String key = any("version", "k", "none");
                yield new Reference(
                        key + " " + not + "in meta",
                        json -> json.getJsonObject("meta").containsKey(key));
            }
            case 6 ->
                new Reference(
                        "zone " + not + "matches \"^eu\"",
                        json -> json.getString("zone").startsWith("eu"));
            default ->
                new Reference(
                        "tags is " + not + "empty",
                        json -> json.getJsonArray("tags").isEmpty());
        };
        return negated ? new Reference(plain.text(), plain.passes().negate()) : plain;
    }

    private static Reference equal(
            boolean negated, String selector, String value, java.util.function.Function<JsonObject, String> read) {
        return new Reference(
                selector + (negated ? " != \"" : " == \"") + value + "\"", json -> value.equals(read.apply(json)));
    }
}
