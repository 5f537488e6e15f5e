package dev.rollcall.agent.http.consul;

import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;

/**
 * Attributes of an instance that only Consul knows, as stored in {@link
 * dev.rollcall.registry.model.InstanceDetails#consul}. Any client can write to the store, so values of an unexpected type
 * are ignored.
 */
record Attributes(JsonObject json) {
    /** Name as registered, if the registry has a derived label. */
    static final String NAME = "name";
    /** Id as registered; unique on its agent. */
    static final String ID = "id";

    /** Metadata of the node of an external service. */
    static final String NODE_META = "nodeMeta";

    static final String REGION = "region";
    static final String TAGGED_ADDRESSES = "taggedAddresses";
    static final String WEIGHTS = "weights";
    static final String ENABLE_TAG_OVERRIDE = "enableTagOverride";

    private static final Attributes NONE = new Attributes(new JsonObject());

    static Attributes parse(String text) {
        if (text.isEmpty()) {
            return NONE;
        }
        try {
            return new Attributes(new JsonObject(text));
        } catch (DecodeException malformed) {
            return NONE;
        }
    }

    String text(String key, String defaultValue) {
        return json.getValue(key) instanceof String text && !text.isEmpty() ? text : defaultValue;
    }

    JsonObject nodeMeta() {
        JsonObject meta = object(NODE_META, NONE.json);
        return meta.isEmpty() || meta.stream().allMatch(pair -> pair.getValue() instanceof String) ? meta : NONE.json;
    }

    boolean flag(String key) {
        return Boolean.TRUE.equals(json.getValue(key));
    }

    JsonObject object(String key, JsonObject defaultValue) {
        return json.getValue(key) instanceof JsonObject object ? object : defaultValue;
    }
}
