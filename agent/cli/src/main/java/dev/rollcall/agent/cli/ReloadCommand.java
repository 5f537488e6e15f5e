package dev.rollcall.agent.cli;

import dev.rollcall.client.syntax.PlainText;
import dev.rollcall.registry.model.JsonReader;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine.Command;

@Command(
        name = "reload",
        description = {
            "Makes an agent read its services files again.",
            "Only services that have changed are touched. If a file is invalid, nothing changes and the exit code is 1."
        },
        footer = {"", "Example: rollcall reload"})
final class ReloadCommand extends RemoteCommand implements Runnable {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @Override
    public void run() {
        requireOneAgent();
        JsonReader result = agentHttp().send("POST", "/v1/agent/reload", "", "added", TIMEOUT);
        if (!json()) {
            result.texts("warnings").forEach(this::report);
        }
        List<String> lines = Stream.of("added", "changed", "removed")
                .flatMap(change -> result.texts(change).stream().map(instance -> change + " " + instance))
                .map(PlainText::escape)
                .toList();
        printResult(result.source(), lines.isEmpty() ? "no service has changed" : String.join("\n", lines));
    }

    @Override
    SavedIdentity.Scope scope() {
        return SavedIdentity.Scope.THIS_HOST;
    }
}
