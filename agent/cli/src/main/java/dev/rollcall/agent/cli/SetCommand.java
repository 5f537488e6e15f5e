package dev.rollcall.agent.cli;

import dev.rollcall.agent.cli.http.HttpCall;
import dev.rollcall.registry.model.JsonReader;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "set",
        description = {
            "Overrides the weight or the tags of an instance at any agent.",
            "The override lasts until --undo, its given end, or the end of the instance."
        },
        footer = {
            "",
            "Example: rollcall set orders orders-2 --weight 10 --reason canary --for 2h",
            "         rollcall set orders/orders-2 --undo"
        })
final class SetCommand extends RemoteCommand implements Runnable {
    @Parameters(index = "0", paramLabel = "SERVICE", description = "name of the service, or SERVICE/ID")
    private String service = "";

    @Parameters(index = "1", arity = "0..1", paramLabel = "ID", description = "ID of the instance")
    private @Nullable String id;

    @Option(names = "--weight", paramLabel = "N", description = "weight relative to the other instances, 1 to 65535")
    private @Nullable Integer weight;

    @Option(names = "--tag", paramLabel = "TAG", description = "replaces all tags; can be repeated")
    private List<String> tags = new ArrayList<>();

    @Option(names = "--no-tags", description = "hides all tags")
    private boolean noTags;

    @Option(
            names = {"--undo", "--reset"},
            description = "ends the whole override, also a drain")
    private boolean reset;

    @Mixin
    private OverrideOptions override = new OverrideOptions();

    @Override
    public void run() {
        InstanceName instance = InstanceName.parse(this, service, id);
        refuseIf(!instance.hasId(), "name an instance: rollcall instances " + instance + " lists the IDs");
        JsonObject request = request();
        AgentHttp http = agentHttp();
        String path = instance.requireWhole(http).path() + "/override";
        JsonReader changed = reset
                ? http.send("DELETE", path + reasonAsQuery(request), "", "id", AgentHttp.OWNER_TIMEOUT)
                : http.send("POST", path, request.encode(), "id", AgentHttp.OWNER_TIMEOUT);
        printResult(changed.source(), InstanceTable.of(List.of(changed), false));
    }

    private JsonObject request() {
        refuseIf(noTags && !tags.isEmpty(), "--tag and --no-tags contradict each other");
        JsonArray newTags = noTags || !tags.isEmpty() ? new JsonArray(tags) : null;
        JsonObject request = AgentHttp.withoutNulls(
                override.request(this).put("weight", weight).put("tags", newTags));
        refuseIf(reset && !Set.of("reason").containsAll(request.fieldNames()), "--undo takes no other change");
        refuseIf(!reset && request.isEmpty(), "give --weight, --tag or --undo");
        return request;
    }

    private static String reasonAsQuery(JsonObject request) {
        return request.isEmpty() ? "" : "?reason=" + HttpCall.escape(request.getString("reason"));
    }
}
