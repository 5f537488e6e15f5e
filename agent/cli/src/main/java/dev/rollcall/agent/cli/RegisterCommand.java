package dev.rollcall.agent.cli;

import dev.rollcall.agent.cli.http.RegisteredNames;
import dev.rollcall.registry.model.CheckTags;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.registry.model.NamedPorts;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "register",
        description = {
            "Registers an external instance: one without an agent, such as a database.",
            "It stays until rollcall deregister. Registering its ID again replaces it."
        },
        footer = {"", "Example: rollcall register db --address 10.0.0.9 --port 5432"})
final class RegisterCommand extends RemoteCommand implements Runnable {
    private static final String NONE = "none";

    @Parameters(paramLabel = "SERVICE", description = "name of the service, or SERVICE/ID")
    private String service = "";

    @Option(names = "--address", required = true, paramLabel = "HOST", description = "host name or IP address")
    private String address = "";

    @Option(names = "--wan-address", paramLabel = "HOST[:PORT]", description = "address for other sites")
    private @Nullable String wanAddress;

    @Option(
            names = "--port",
            required = true,
            paramLabel = "[NAME=]PORT",
            description = "port of the service; can be repeated with names")
    private List<String> ports = new ArrayList<>();

    @Option(names = "--id", paramLabel = "ID", description = "ID of the instance (default: SERVICE-ADDRESS-PORT)")
    private @Nullable String id;

    @Option(names = "--tag", paramLabel = "TAG", description = "tag; can be repeated")
    private List<String> tags = new ArrayList<>();

    @Option(names = "--meta", paramLabel = "K=V", description = "metadata entry; can be repeated")
    private List<String> meta = new ArrayList<>();

    @Option(names = "--zone", paramLabel = "ZONE", description = "zone of the instance")
    private @Nullable String zone;

    @Option(names = "--weight", paramLabel = "N", description = "weight relative to the other instances (default: 100)")
    private @Nullable Integer weight;

    @Option(names = "--warm-up", paramLabel = "TIME", description = "time over which it rises to its weight, like 60s")
    private @Nullable String warmUp;

    @Option(
            names = "--check",
            paramLabel = "URL",
            description =
                    "health check: http://.., https://.., tcp://host:port, tls://host:port, grpc://.. or"
                            + " grpcs://..; can be repeated. The default host is --address. With none, the instance is always passing (default: TCP on the port)")
    private List<String> checks = new ArrayList<>();

    @Option(names = "--check-tag", paramLabel = "TAG=URL", description = "check that sets a tag; can be repeated")
    private List<String> tagChecks = new ArrayList<>();

    @Option(names = "--check-interval", paramLabel = "TIME", description = "time between checks, like 10s")
    private @Nullable String interval;

    @Option(names = "--check-timeout", paramLabel = "TIME", description = "time after which a check fails, like 2s")
    private @Nullable String timeout;

    @Override
    public void run() {
        InstanceName name = InstanceName.parse(this, service, id);
        if (checks.contains(NONE)) {
            refuseIf(checks.size() > 1 || !tagChecks.isEmpty(), "--check none excludes other checks: remove it");
            refuseIf(interval != null || timeout != null, "--check-interval and --check-timeout need a check");
        }
        JsonObject request = parse("", () -> request(name));
        JsonReader added = agentHttp().send("POST", "/v1/external", request.encode(), "id", AgentHttp.OWNER_TIMEOUT);
        String instance = RegisteredNames.service(added) + "/" + (name.hasId() ? name.id() : added.text("id"));
        printResult(added.source(), instance + " is registered, status " + added.text("status"));
    }

    private JsonObject request(InstanceName name) {
        Map<String, Integer> named = NamedPorts.ofFlag(ports);
        return AgentHttp.withoutNulls(new JsonObject()
                .put("service", name.service())
                .put("id", name.hasId() ? name.id() : null)
                .put("address", address)
                .put("wanAddress", wanAddress)
                .put("port", NamedPorts.defaultOfFlag(ports))
                .put("ports", named.isEmpty() ? null : named)
                .put("zone", zone)
                .put("tags", tags.isEmpty() ? null : new JsonArray(tags))
                .put("meta", meta.isEmpty() ? null : meta())
                .put("weight", weight)
                .put("warmUp", warmUp)
                .put("checks", checks()));
    }

    private JsonObject meta() {
        JsonObject entries = new JsonObject();
        for (String entry : meta) {
            String[] parts = entry.split("=", 2);
            refuseIf(parts.length < 2, "--meta: '" + entry + "' is not KEY=VALUE");
            refuseIf(entries.containsKey(parts[0]), "--meta: the key '" + parts[0] + "' is given twice");
            entries.put(parts[0], parts[1]);
        }
        return entries;
    }

    private JsonArray checks() {
        JsonArray all = new JsonArray();
        // The default is spelled out, so that the options of checks apply to it.
        List<String> targets = checks.isEmpty() ? List.of("tcp://:" + NamedPorts.defaultOfFlag(ports)) : checks;
        targets.stream().filter(target -> !target.equals(NONE)).forEach(target -> all.add(check(target, null)));
        tagChecks.stream().map(CheckTags::ofFlag).forEach(one -> all.add(check(one.getValue(), one.getKey())));
        return all;
    }

    private JsonObject check(String target, @Nullable String tag) {
        var check = JsonObject.of("target", target, "tag", tag, "interval", interval, "timeout", timeout);
        return AgentHttp.withoutNulls(check);
    }
}
