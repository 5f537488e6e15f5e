package dev.rollcall.registry.core.register;

import dev.rollcall.registry.core.checks.ReportedStatus;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.DefinitionJson;
import dev.rollcall.registry.model.JsonReader;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;

/**
 * The part of {@link LocalNode} that outlasts a restart of the agent.
 *
 * @param checks those that were registered at runtime
 * @param reported state of the TTL checks, by check id
 */
record SavedNode(List<CheckDefinition> checks, Map<String, ReportedStatus> reported) {
    static final SavedNode NONE = new SavedNode(List.of(), Map.of());

    JsonObject encode() {
        List<JsonObject> encoded = checks.stream().map(DefinitionJson::encode).toList();
        return new SavedInstance("", false, reported).encode().put("definitions", new JsonArray(encoded));
    }

    static SavedNode decode(JsonReader json) {
        List<CheckDefinition> checks = json.require("definitions").objects("definitions", SavedDefinitions::check);
        List<CheckDefinition> valid = new NodeSettings("", Map.of(), checks).checks();
        return new SavedNode(valid, SavedInstance.decode(json).checks());
    }
}
