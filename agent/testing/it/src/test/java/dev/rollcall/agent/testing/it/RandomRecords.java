package dev.rollcall.agent.testing.it;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Random;

/** Draws instance records and Consul registrations: ordinary ones, and ones at and beyond each limit. */
public final class RandomRecords {
    private static final List<String> CHARACTERS = List.of("x", "x", "x", "%", "\"", "\u0001", "\u4e16");
    private static final List<String> INVALID_FIELDS = List.of(
            "{\"zone\":null}",
            "{\"checks\":[{\"name\":null,\"status\":\"passing\"}]}",
            "{\"weight\":-5}",
            "{\"meta\":{\"a\":null}}",
            "{\"consul\":{\"weights\":7}}",
            "{\"agent\":null}");

    private final Random random;

    public RandomRecords(Random random) {
        this.random = random;
    }

    public static JsonObject smallRecord(String service, String id, int port) {
        return JsonObject.of("service", service, "id", id, "address", "127.0.0.1", "port", port)
                .put("status", "passing")
                .put("agent", JsonObject.of("id", "other", "epoch", 1));
    }

    public static JsonObject service(String name, int port) {
        return JsonObject.of("Name", name, "Address", "127.0.0.1", "Port", port);
    }

    /** Returns the value of an instance's key. */
    public String record(String service, String id, int port) {
        JsonObject record = smallRecord(service, id, port);
        switch (random.nextInt(10)) {
            case 0 -> record.mergeIn(new JsonObject(INVALID_FIELDS.get(random.nextInt(INVALID_FIELDS.size()))));
            case 1 -> {
                return withBulk(record, "tags");
            }
            case 2 -> record.put("reason", text(near(16_384))).put("zone", text(near(512)));
            case 3 -> {
                JsonArray checks = new JsonArray();
                for (int i = near(128), name = random.nextInt(2_500); i > 0; i--) {
                    checks.add(JsonObject.of("id", "c" + i, "name", "n".repeat(name), "status", "passing"));
                }
                record.put("checks", checks);
            }
            case 4 -> {
                for (int i = 0; i < 10; i++) {
                    record.put(random.nextLong() + "f".repeat(40_000), 1);
                }
            }
            default -> record.put("tags", tags()).put("meta", meta());
        }
        return record.encode();
    }

    /** Returns the body of a registration, whose first check is {@code service:<id>:1}. */
    public String registration(String service, String id, int port) {
        JsonObject body = service(service, port).put("ID", id);
        JsonArray checks = new JsonArray();
        for (int i = random.nextInt(8) == 0 ? near(128) : 2; i > 0; i--) {
            checks.add(JsonObject.of("TTL", "10m", "Status", "passing"));
        }
        body.put("Checks", checks);
        return random.nextInt(10) == 0
                ? withBulk(body, "Tags")
                : body.put("Tags", tags()).put("Meta", meta()).encode();
    }

    /** Adds a list that is short as text and large as objects. */
    private String withBulk(JsonObject json, String field) {
        String element = List.of("\"a\",", "{},", "[[[]]],", "[").get(random.nextInt(4));
        int bytes = List.of(50_000, 500_000, 1_040_000, 1_400_000).get(random.nextInt(4));
        return "{\"" + field + "\":[" + element.repeat(bytes / element.length()) + "\"a\"],"
                + json.encode().substring(1);
    }

    private JsonArray tags() {
        int count = List.of(0, 2, 2, 65, near(1_024)).get(random.nextInt(5));
        int length = random.nextInt(4) == 0 ? near(98_304) / Math.max(1, count) : 10;
        String unique = Integer.toString(random.nextInt(1 << 20), 36);
        String filler = text(Math.max(0, length - 9));
        JsonArray tags = new JsonArray();
        for (int i = 0; i < count; i++) {
            tags.add(unique + "-" + i + filler);
        }
        return tags;
    }

    private JsonObject meta() {
        JsonObject meta = new JsonObject();
        String value = text(random.nextBoolean() ? near(509) : 5);
        String key = random.nextInt(1 << 20) + "k".repeat(random.nextInt(4) == 0 ? 500 : 1);
        for (int i = List.of(0, 3, 30, near(64)).get(random.nextInt(4)); i > 0; i--) {
            meta.put(key + i, random.nextInt(1_000) + value);
        }
        return meta;
    }

    /** Returns a number below, at or just above a limit. */
    private int near(int limit) {
        return List.of(1 + random.nextInt(limit), limit, limit, limit + 1).get(random.nextInt(4));
    }

    public String text(int length) {
        return CHARACTERS.get(random.nextInt(CHARACTERS.size())).repeat(length);
    }
}
