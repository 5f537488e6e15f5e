package dev.rollcall.agent.cli;

import dev.rollcall.net.text.PlainText;
import io.vertx.core.json.JsonObject;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

@Command(
        name = "services",
        description = "Lists the services with their number of endpoints and instances.",
        subcommands = ServicesCommand.Confirm.class,
        footer = {"", "Example: rollcall services -w json"})
final class ServicesCommand extends RemoteCommand {
    @Mixin
    private FilterOption filter = new FilterOption();

    @Override
    public Integer call() {
        AgentHttp.Lookup lookup = agentHttp().lookup(filter.addTo("/v1/services"), "services");
        String body = lookup.body();
        JsonObject list = new JsonObject(body);
        lookup.warnIfUnreliable(list, err());
        if (json()) {
            out().println(body);
            return 0;
        }
        List<JsonObject> services = JsonResponse.list(list, "services");
        Table table = new Table("SERVICE", "ENDPOINTS", "INSTANCES", "SUSPECTS");
        for (JsonObject service : services) {
            table.row(
                    service.getString("name"),
                    service.getValue("endpoints"),
                    service.getValue("instances"),
                    service.getValue("suspects"));
        }
        table.print(out());
        services.stream()
                .filter(service -> service.getValue("suspects") != null)
                .forEach(this::explain);
        out().flush();
        services.forEach(this::warnIfCritical);
        return 0;
    }

    private void warnIfCritical(JsonObject service) {
        if (service.getValue("statuses") instanceof JsonObject statuses
                && statuses.getValue("critical") instanceof Integer critical
                && critical > 0) {
            String name = service.getString("name");
            err().println("rollcall: " + name + " has " + critical + " critical "
                    + (critical == 1 ? "instance" : "instances") + ": see rollcall instances " + name);
        }
    }

    private void explain(JsonObject service) {
        String name = service.getString("name");
        out().println(PlainText.escape(name + " is PROTECTED: " + service.getValue("suspects")
                + " endpoints lost their registration together and are kept for up to 10 minutes;"
                + " if they are gone: rollcall services confirm " + name));
    }

    @Command(
            name = "confirm",
            description = {
                "Confirms that the suspect instances of a service are gone. All agents remove them.",
                "An instance that still runs is listed again as soon as its agent renews the registration."
            },
            footer = {"", "Example: rollcall services confirm orders"})
    static final class Confirm extends RemoteCommand {
        private static final Duration TIMEOUT = Duration.ofSeconds(20);

        @Parameters(index = "0", paramLabel = "SERVICE", description = "name of the service")
        private String service = "";

        @ParentCommand
        private @Nullable ServicesCommand parent;

        @Override
        public Integer call() {
            if (parent != null && parent.filter.isGiven()) {
                throw usage("confirm takes no --filter: it removes all suspects of the service");
            }
            String path = "/v1/services/" + URLEncoder.encode(service, StandardCharsets.UTF_8) + "/confirm";
            String body = agentHttp().post(path, "", "removed", TIMEOUT);
            out().println(
                            json()
                                    ? body
                                    : PlainText.escape(service + ": " + new JsonObject(body).getValue("removed")
                                            + " suspect instances removed"));
            return 0;
        }
    }
}
