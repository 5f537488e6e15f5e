package dev.rollcall.registry.check;

import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.Status;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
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
@SuppressWarnings("InlineMeSuggester")
public record CheckView(
        String id,
        Description description,
        CheckAction.Type type,
        String target,
        Timing timing,
        Status status,
        Instant since,
        String output,
        @Nullable String problem) {

    /**
     * Creates the view of a check without id and description, with default timing.
     *
     * @deprecated use the canonical constructor
     */
    @Deprecated(since = "0.2.0")
    public CheckView(CheckDefinition.Type type, String target, Status status, Instant since, String output) {
        this(
                "",
                new Description("", ""),
                CheckAction.Type.valueOf(type.name()),
                target,
                new Timing(CheckDefinition.DEFAULT_INTERVAL, CheckDefinition.DEFAULT_TIMEOUT),
                status,
                since,
                output,
                null);
    }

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
    public record Description(String name, String notes, String tag) {
        public Description(String name, String notes) {
            this(name, notes, "");
        }
    }

    /** Time between two probes, and the timeout of a probe. */
    public record Timing(Duration interval, Duration timeout) {}
}
