package dev.rollcall.registry.core.register;

import dev.rollcall.registry.core.checks.ReportedStatus;
import dev.rollcall.registry.model.DefinitionJson;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.registry.model.ServiceDefinition;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.Writer;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What the agent keeps across restarts: the services that were registered at runtime, maintenance modes, drains and
 * the statuses of TTL checks. Stored form: a file may lack every field but its version and its services.
 *
 * @param maintenance reason by service and id, for example {@code web/web-1}
 * @param agentMaintenance reason of the maintenance mode of the whole agent; null if it is off
 * @param instances by {@link OwnedInstance#stableName}
 * @param handover empty unless the agent has stopped with a handover
 */
record SavedServices(
        List<ServiceDefinition> services,
        Map<String, String> maintenance,
        @Nullable String agentMaintenance,
        Map<String, SavedInstance> instances,
        SavedNode node,
        Optional<Handover.Lease> handover) {
    static final SavedServices NONE =
            new SavedServices(List.of(), Map.of(), null, Map.of(), SavedNode.NONE, Optional.empty());

    private static final int VERSION = 1;

    SavedServices {
        services = List.copyOf(services);
        maintenance = Map.copyOf(maintenance);
        instances = Map.copyOf(instances);
    }

    /**
     * The new state of one instance.
     *
     * @param key see {@link OwnedInstance#stableName}
     * @param redefined whether {@code service} replaces the saved definition
     * @param service null if the instance is deregistered or configured, or is not redefined
     * @param maintenance reason of its maintenance mode; null if it is off
     */
    record Change(
            String key,
            boolean redefined,
            @Nullable ServiceDefinition service,
            @Nullable String maintenance,
            @Nullable SavedInstance instance) {
        JsonObject encode() {
            JsonObject json = new JsonObject().put("key", key);
            if (redefined) {
                json.put("service", service == null ? null : DefinitionJson.encode(service));
            }
            return json.put("maintenance", maintenance).put("instance", instance == null ? null : instance.encode());
        }

        static Change decode(JsonReader json) {
            String key = json.require("key").text("key");
            ServiceDefinition service = json.has("service") ? SavedDefinitions.service(json.object("service")) : null;
            String maintenance = json.textOrNull("maintenance");
            SavedInstance instance = json.has("instance") ? SavedInstance.decode(json.child("instance")) : null;
            return new Change(key, service != null || json.isNull("service"), service, maintenance, instance);
        }
    }

    /** Returns the state after changes. */
    SavedServices with(List<Change> changes) {
        Map<String, ServiceDefinition> defined = new LinkedHashMap<>();
        services.forEach(service -> defined.put(service.name() + "/" + service.id(), service));
        Map<String, String> modes = new HashMap<>(maintenance);
        Map<String, SavedInstance> states = new HashMap<>(instances);
        for (Change change : changes) {
            if (change.redefined()) {
                defined.compute(change.key(), (key, earlier) -> change.service());
            }
            SavedInstance earlier = states.remove(change.key());
            modes.remove(earlier == null ? change.key() : earlier.name());
            SavedInstance instance = change.instance();
            if (instance != null) {
                states.put(change.key(), instance);
                modes.compute(instance.name(), (name, none) -> change.maintenance());
            }
        }
        return new SavedServices(List.copyOf(defined.values()), modes, agentMaintenance, states, node, handover);
    }

    /** Returns the state for a start. Within the time of a handover each TTL begins again, because no service could report. */
    SavedServices startingAt(long nowMs) {
        if (handover.isEmpty() || handover.get().untilMs() < nowMs) {
            return this;
        }
        Map<String, SavedInstance> states = new HashMap<>(instances);
        states.replaceAll((key, state) -> state.withChecks(renewed(state.checks(), nowMs)));
        SavedNode host = new SavedNode(node.checks(), renewed(node.reported(), nowMs));
        return new SavedServices(services, maintenance, agentMaintenance, states, host, handover);
    }

    static Map<String, ReportedStatus> renewed(Map<String, ReportedStatus> reports, long nowMs) {
        Map<String, ReportedStatus> renewed = new HashMap<>(reports);
        renewed.replaceAll((id, report) -> new ReportedStatus(report.status(), report.output(), nowMs));
        return renewed;
    }

    /**
     * Writes the JSON text in parts, because it can have many megabytes.
     *
     * @param id names this content in the {@link Journal}
     */
    void encode(Writer out, long id) throws IOException {
        out.write("{\n\"version\" : " + VERSION + ",\n\"id\" : " + id + ",\n\"services\" : [");
        String separator = " ";
        for (ServiceDefinition service : services) {
            out.write(separator + DefinitionJson.encode(service).encodePrettily());
            separator = ", ";
        }
        out.write(" ],\n\"maintenance\" : " + Json.encodePrettily(maintenance));
        out.write(",\n\"agentMaintenance\" : " + Json.encode(agentMaintenance));
        if (handover.isPresent()) {
            out.write(",\n\"handover\" : " + handover.get().encode());
        }
        if (!node.equals(SavedNode.NONE)) {
            out.write(",\n\"node\" : " + node.encode());
        }
        out.write(",\n\"instances\" : {");
        separator = "\n  ";
        for (Map.Entry<String, SavedInstance> entry : new TreeMap<>(instances).entrySet()) {
            out.write(separator + Json.encode(entry.getKey()) + " : "
                    + entry.getValue().encode());
            separator = ",\n  ";
        }
        out.write("\n}\n}\n");
    }

    /** @throws InvalidServiceException if the text is damaged or has another version */
    static SavedServices decode(String text, Journal journal) throws IOException {
        try {
            JsonReader json = new JsonReader(new JsonObject(text));
            int version = json.require("version").number("version");
            if (version != VERSION) {
                throw new InvalidServiceException("its version is " + version + ", this agent reads " + VERSION);
            }
            Map<String, SavedInstance> instances = new HashMap<>();
            for (String key : json.object("instances").fieldNames()) {
                instances.put(key, SavedInstance.decode(json.child("instances").child(key)));
            }
            Optional<Handover.Lease> handover = json.has("handover")
                    ? Optional.of(Handover.Lease.decode(json.child("handover")))
                    : Optional.empty();
            List<ServiceDefinition> services = json.require("services").objects("services", SavedDefinitions::service);
            Map<String, String> maintenance = json.textMap("maintenance");
            String agentMaintenance = json.textOrNull("agentMaintenance");
            SavedNode node = json.has("node") ? SavedNode.decode(json.child("node")) : SavedNode.NONE;
            return new SavedServices(services, maintenance, agentMaintenance, instances, node, handover)
                    .with(journal.read(json.longNumber("id")));
        } catch (DecodeException | IllegalArgumentException malformed) {
            throw new InvalidServiceException("it is not valid: " + malformed.getMessage());
        }
    }
}
