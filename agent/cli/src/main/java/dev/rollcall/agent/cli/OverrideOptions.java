package dev.rollcall.agent.cli;

import io.vertx.core.json.JsonObject;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The reason and the end of an override. */
final class OverrideOptions {
    @Option(names = "--reason", paramLabel = "TEXT", description = "why; shown with the instance and in its history")
    private @Nullable String reason;

    @Option(names = "--for", paramLabel = "DURATION", description = "ends the change after a time like 30m or 2h")
    private @Nullable String duration;

    @Option(
            names = "--until",
            paramLabel = "TIME",
            description = "ends the change at a local time like 18:00 or 2026-01-31T18:00, or one in RFC 3339")
    private @Nullable String until;

    boolean isGiven() {
        return reason != null || duration != null || until != null;
    }

    boolean hasEnd() {
        return duration != null || until != null;
    }

    /** Returns the fields of the request. An invalid option is a usage error of the command. */
    JsonObject request(RemoteCommand command) {
        command.refuseIf(duration != null && until != null, "--for and --until contradict each other");
        Instant end = until == null ? null : Times.future(until);
        boolean invalid = until != null && end == null;
        command.refuseIf(invalid, "--until: '" + until + "' is not a time like 18:00 or 2026-01-31T18:00");
        return AgentHttp.withoutNulls(
                JsonObject.of("reason", reason, "for", duration, "until", end == null ? null : end.toString()));
    }
}
