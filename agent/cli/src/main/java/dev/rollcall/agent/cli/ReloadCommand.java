package dev.rollcall.agent.cli;

import dev.rollcall.net.text.PlainText;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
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
final class ReloadCommand extends RemoteCommand {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @Override
    public Integer call() {
        if (endpoints().size() != 1) {
            throw usage("reload needs exactly one agent: set --endpoints");
        }
        String body = agentHttp().post("/v1/agent/reload", "", "added", TIMEOUT);
        if (json()) {
            out().println(body);
            return 0;
        }
        JsonObject result = new JsonObject(body);
        for (Object warning : result.getJsonArray("warnings", new JsonArray())) {
            err().println("rollcall: " + PlainText.escape(String.valueOf(warning)));
        }
        List<String> lines = Stream.of("added", "changed", "removed")
                .flatMap(change ->
                        result.getJsonArray(change, new JsonArray()).stream().map(instance -> change + " " + instance))
                .map(PlainText::escape)
                .toList();
        out().println(lines.isEmpty() ? "no service has changed" : String.join("\n", lines));
        return 0;
    }
}
