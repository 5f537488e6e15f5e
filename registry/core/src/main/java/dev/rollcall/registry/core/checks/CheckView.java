package dev.rollcall.registry.core.checks;

import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.Status;
import io.vertx.core.json.JsonObject;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * State of a check for status displays. Contains no secrets of its definition.
 *
 * @param id unique among the checks of the instance
 * @param target see {@link CheckAction#target}
 * @param since time of the last status change
 * @param output output of the last conclusive probe or report
 * @param problem one line that says why the agent cannot run the check; null if it can
 */
public record CheckView(
        String id,
        Description description,
        CheckAction.Type type,
        String target,

        Status status,
        Instant since,
        String output,
        @Nullable String problem) {

    /** Returns the check as responses contain it. */
    public JsonObject toJson() {
        return (description.tag().isEmpty() ? new JsonObject() : JsonObject.of("tag", description.tag()))
                .put("type", type.text())
                .put("target", target)
                .put("status", status.text())
                .put("since", since.toString())
                .put("output", output)
                .put("problem", problem);
    }

    /** Display name, free text and {@link CheckDefinition#tag} of a check. All may be empty. */
    public record Description(String name, String notes, String tag) {}
}
