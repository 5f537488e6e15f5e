package dev.rollcall.agent.cli;

import dev.rollcall.client.syntax.PlainText;
import dev.rollcall.registry.model.JsonReader;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "handover",
        description = {
            "Prepares a restart of an agent that costs its services no request.",
            "The next orderly stop within the time drains nothing. The instances stay listed until the next start takes them"
                    + " over; without one, they expire at the end of the time."
        },
        footer = {"", "Example: rollcall handover --for 10m && systemctl restart rollcall"})
final class HandoverCommand extends RemoteCommand implements Runnable {
    private static final Duration TIMEOUT = Duration.ofSeconds(15);

    @Option(
            names = "--for",
            paramLabel = "DURATION",
            description = "the time for both the stop and the start, from 1s to 1h (default: 60s)")
    private @Nullable String duration;

    @Option(names = "--undo", description = "lets the next stop drain again")
    private boolean undo;

    @Override
    public void run() {
        requireOneAgent();
        refuseIf(undo && duration != null, "--undo takes no --for");
        JsonObject request = duration != null ? JsonObject.of("for", duration) : JsonObject.of("undo", undo);
        JsonReader result;
        try {
            result = agentHttp().send("POST", "/v1/agent/handover", request.encode(), "agent", TIMEOUT);
        } catch (CommandException e) {
            throw e.httpStatus() == 400 ? usage(e.line()) : e;
        }
        String agent = result.text("agent");
        String text = undo
                ? "the next stop of " + agent + " drains its instances"
                : "stop and start " + agent + " before " + Times.local(result.text("until"))
                        + ": its instances stay listed until then";
        printResult(result.source(), PlainText.escape(text));
        out().flush();
        result.texts("warnings").forEach(this::report);
    }

    @Override
    SavedIdentity.Scope scope() {
        return SavedIdentity.Scope.THIS_HOST;
    }
}
