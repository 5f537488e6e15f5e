package dev.rollcall.registry.core.register;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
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
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What the agent keeps across restarts: the services that were registered at runtime, maintenance modes, drains and the statuses of TTL
 * checks. A file is a series of these, one a line. The first is the whole state, and each further one a {@linkplain #change change}.
 * Stored form: a file may lack every field but its version and its services.
 *
 * @param removed the services whose definition a change deletes, by {@link OwnedInstance#stableName}
 * @param maintenance reason by service and id, for example {@code web/web-1}
 * @param agentMaintenance reason of the maintenance mode of the whole agent; null if it is off
 * @param instances by {@link OwnedInstance#stableName}
 * @param handover empty unless the agent has stopped with a handover
 */
record SavedServices(
        List<ServiceDefinition> services,
        List<String> removed,
        Map<String, String> maintenance,
        @Nullable String agentMaintenance,
        Map<String, SavedInstance> instances,
        SavedNode node,
        Optional<Handover.Lease> handover) {
    static final SavedServices NONE =
            new SavedServices(List.of(), Map.of(), null, Map.of(), SavedNode.NONE, Optional.empty());

    private static final Logger LOG = LoggerFactory.getLogger(SavedServices.class);
    private static final int VERSION = 1;

    SavedServices {
        services = List.copyOf(services);
        maintenance = Map.copyOf(maintenance);
        instances = Map.copyOf(instances);
    }

    SavedServices(
            List<ServiceDefinition> services,
            Map<String, String> maintenance,
            @Nullable String agentMaintenance,
            Map<String, SavedInstance> instances,
            SavedNode node,
            Optional<Handover.Lease> handover) {
        this(services, List.of(), maintenance, agentMaintenance, instances, node, handover);
    }

    /**
     * Returns the new state of one instance.
     *
     * @param key see {@link OwnedInstance#stableName}
     * @param redefined whether {@code service} replaces the saved definition
     * @param service null if the instance is deregistered or configured, or is not redefined
     * @param maintenance reason of its maintenance mode; null if it is off
     */
    static SavedServices change(
            String key,
            boolean redefined,
            @Nullable ServiceDefinition service,
            @Nullable String maintenance,
            @Nullable SavedInstance instance) {
        return new SavedServices(
                service == null ? List.of() : List.of(service),
                redefined && service == null ? List.of(key) : List.of(),
                instance == null || maintenance == null ? Map.of() : Map.of(instance.name(), maintenance),
                null,
                Map.of(key, instance == null ? new SavedInstance(key, false, Map.of()) : instance),
                SavedNode.NONE,
                Optional.empty());
    }

    private SavedServices with(List<SavedServices> changes) {
        Map<String, ServiceDefinition> defined = new LinkedHashMap<>();
        services.forEach(service -> defined.put(keyOf(service), service));
        Map<String, String> modes = new HashMap<>(maintenance);
        Map<String, SavedInstance> states = new HashMap<>(instances);
        for (SavedServices change : changes) {
            change.removed.forEach(defined::remove);
            change.services.forEach(service -> defined.put(keyOf(service), service));
            change.instances.forEach((key, state) -> {
                SavedInstance earlier = state.isEmpty() ? states.remove(key) : states.put(key, state);
                modes.remove(earlier == null ? key : earlier.name());
                modes.compute(state.name(), (name, before) -> change.maintenance.get(name));
            });
        }
        return new SavedServices(List.copyOf(defined.values()), modes, agentMaintenance, states, node, handover);
    }

    private static String keyOf(ServiceDefinition service) {
        return service.name() + "/" + service.id();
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

    /** Writes one line of JSON, in parts, because it can have many megabytes. */
    void encode(Writer out) throws IOException {
        out.write("{\"version\":" + VERSION + ",\"services\":[");
        String separator = "";
        for (ServiceDefinition service : services) {
            out.write(separator + DefinitionJson.encode(service).encode());
            separator = ",";
        }
        out.write("],\"maintenance\":" + Json.encode(maintenance));
        out.write(",\"agentMaintenance\":" + Json.encode(agentMaintenance));
        if (!removed.isEmpty()) {
            out.write(",\"removed\":" + Json.encode(removed));
        }
        if (handover.isPresent()) {
            out.write(",\"handover\":" + handover.get().encode());
        }
        if (!node.equals(SavedNode.NONE)) {
            out.write(",\"node\":" + node.encode());
        }
        out.write(",\"instances\":{");
        separator = "";
        for (Map.Entry<String, SavedInstance> entry : new TreeMap<>(instances).entrySet()) {
            out.write(separator + Json.encode(entry.getKey()) + ":"
                    + entry.getValue().encode());
            separator = ",";
        }
        out.write("}}\n");
    }

    /**
     * Returns the state in a file, after its changes.
     *
     * @throws InvalidServiceException if the first object is damaged or has another version
     */
    static SavedServices read(Path file) throws IOException {
        String text = textOf(file);
        int end = endOfFirstObject(text);
        try {
            JsonReader first = new JsonReader(new JsonObject(text.substring(0, end)));
            SavedServices saved = decode(first).with(changes(file, text.substring(end), SavedServices::decode));
            Path journal = journalOf(file);
            return first.has("id") && Files.exists(journal)
                    ? saved.with(changes(journal, textOf(journal), line -> ofJournal(line, first.longNumber("id"))))
                    : saved;
        } catch (DecodeException | IllegalArgumentException malformed) {
            throw new InvalidServiceException("it is not valid: " + malformed.getMessage());
        }
    }

    /** A line that was not synced can end within a character. */
    private static String textOf(Path file) throws IOException {
        return new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
    }

    /** Stored form: up to 0.5.0, it has many lines. */
    private static int endOfFirstObject(String text) throws IOException {
        try (JsonParser parser = new JsonFactory().createParser(text)) {
            parser.nextToken();
            return Math.toIntExact(parser.skipChildren().currentLocation().getCharOffset());
        }
    }

    /** Lines that were not synced may be damaged after a power loss, and are left out. */
    private static List<SavedServices> changes(Path file, String lines, Function<JsonReader, SavedServices> decoder) {
        List<SavedServices> changes = new ArrayList<>();
        lines.lines().filter(line -> !line.isBlank()).forEach(line -> {
            try {
                changes.add(decoder.apply(new JsonReader(new JsonObject(line))));
            } catch (DecodeException | InvalidServiceException | IllegalArgumentException damaged) {
                LOG.warn("a line of {} is incomplete or damaged: the change in it is lost", file);
            }
        });
        return changes;
    }

    private static SavedServices decode(JsonReader json) {
        int version = json.require("version").number("version");
        if (version != VERSION) {
            throw new InvalidServiceException("its version is " + version + ", this agent reads " + VERSION);
        }
        Map<String, SavedInstance> instances = new HashMap<>();
        for (String key : json.object("instances").fieldNames()) {
            instances.put(key, SavedInstance.decode(json.child("instances").child(key)));
        }
        return new SavedServices(
                json.require("services").objects("services", SavedDefinitions::service),
                json.texts("removed"),
                json.textMap("maintenance"),
                json.textOrNull("agentMaintenance"),
                instances,
                json.has("node") ? SavedNode.decode(json.child("node")) : SavedNode.NONE,
                json.has("handover") ? Optional.of(Handover.Lease.decode(json.child("handover"))) : Optional.empty());
    }

    /** Stored form: up to 0.5.0, the changes are in this file. */
    static Path journalOf(Path file) {
        return file.resolveSibling(file.getFileName() + ".journal");
    }

    /** Stored form: a line of the journal counts only for the file whose id it names. */
    private static SavedServices ofJournal(JsonReader line, long id) {
        if (line.require("follows", "key").longNumber("follows") != id) {
            return NONE;
        }
        ServiceDefinition service = line.has("service") ? SavedDefinitions.service(line.object("service")) : null;
        return change(
                line.text("key"),
                service != null || line.isNull("service"),
                service,
                line.textOrNull("maintenance"),
                line.has("instance") ? SavedInstance.decode(line.child("instance")) : null);
    }
}
