package dev.rollcall.agent.cli;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;

/** Reads JSON responses leniently, since agent and command may have different versions. */
final class JsonResponse {
    private JsonResponse() {}

    /** The objects of a list; empty if there is no such list. */
    static List<JsonObject> list(JsonObject response, String key) {
        return response.getValue(key) instanceof JsonArray array ? list(array) : List.of();
    }

    static List<JsonObject> list(JsonArray array) {
        List<JsonObject> objects = new ArrayList<>();
        for (int i = 0; i < array.size(); i++) {
            if (array.getValue(i) instanceof JsonObject object) {
                objects.add(object);
            }
        }
        return objects;
    }

    /** A text field; empty if there is none. */
    static String text(JsonObject response, String key) {
        return response.getValue(key) instanceof String text ? text : "";
    }

    /** Joins a list of strings with commas. */
    static String words(JsonObject response, String key) {
        List<String> words = new ArrayList<>();
        if (response.getValue(key) instanceof JsonArray array) {
            array.forEach(word -> words.add(String.valueOf(word)));
        }
        return String.join(",", words);
    }
}
