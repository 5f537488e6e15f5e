package dev.rollcall.registry.core.imports;

import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Compare;
import dev.rollcall.registry.core.store.KeyValue.Put;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.JsonInput;
import dev.rollcall.registry.model.JsonReader;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * What the store knows of a source while no importer runs.
 *
 * @param identity tells two sources with the same name apart; empty if it is unknown
 * @param expireAfterMs how long its instances stay without an importer
 * @param goneSinceMs when the last importer ended, in milliseconds since 1970; 0 until it counts as gone
 * @param notes see {@link Importer#notes}
 */
record ImportState(String identity, long expireAfterMs, long goneSinceMs, Map<String, String> notes) {
    static final String PREFIX = "rollcall/imports/";
    static final ImportState NONE = new ImportState("", Duration.ofHours(1).toMillis(), 0, Map.of());

    private static final int MAX_CHARACTERS = 1 << 20;
    private static final long MAX_MS = 1L << 45;

    static String key(String source) {
        return PREFIX + source + "/state";
    }

    /** The key that the elected importer holds under its lease. */
    static String ownerKey(String source) {
        return PREFIX + source + "/owner";
    }

    /** Returns {@link #NONE} for an invalid value, so that the importer replaces it. */
    static ImportState decode(String value) {
        try {
            JsonReader json = new JsonReader(JsonInput.object("it", value.length() > MAX_CHARACTERS ? "{}" : value));
            long expireAfterMs = json.number("expireAfterMs", NONE.expireAfterMs, 1, MAX_MS);
            long goneSinceMs = json.number("goneSinceMs", 0, 0, MAX_MS);
            return new ImportState(json.text("identity"), expireAfterMs, goneSinceMs, json.textMap("notes"));
        } catch (InvalidServiceException invalid) {
            return NONE;
        }
    }

    /** Writes the state if the conditions hold, and returns the revision. */
    Future<Long> write(KeyValue store, String source, Compare... conditions) {
        JsonObject json = JsonObject.of(
                        "identity", identity, "expireAfterMs", expireAfterMs, "goneSinceMs", goneSinceMs)
                .put("notes", new JsonObject(new TreeMap<>(notes)));
        return store.txn(List.of(conditions), List.of(new Put(key(source), json.encode(), 0)), List.of())
                .compose(result -> result.succeeded()
                        ? Future.succeededFuture(result.revision())
                        : Future.failedFuture(new ReconcileQueue.Outdated()));
    }
}
