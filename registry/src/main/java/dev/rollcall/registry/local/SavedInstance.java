package dev.rollcall.registry.local;

import static java.util.Objects.requireNonNull;

import dev.rollcall.registry.check.ReportedStatus;
import dev.rollcall.registry.model.InstanceOverride;
import dev.rollcall.registry.model.InstanceUsers;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.Status;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.Writer;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The state of one instance that outlasts a restart of the agent. It is saved under {@link Registration#stableName}.
 *
 * @param name service and id at the time of the save, under which its maintenance mode is saved
 * @param drained whether a drain was requested and not undone
 * @param checks state of the TTL checks, by check id
 * @param override an earlier release saves only its maintenance mode, see {@link SavedServices#maintenance}
 * @param teamMaintenance reason of the mode of {@link LocalServices#setTeamMaintenance}; null if it is off
 */
record SavedInstance(
        String name,
        boolean drained,
        Map<String, ReportedStatus> checks,
        InstanceUsers users,
        InstanceOverride override,
        @Nullable String teamMaintenance) {
    SavedInstance(String name, boolean drained, Map<String, ReportedStatus> checks) {
        this(name, drained, checks, InstanceUsers.NONE, InstanceOverride.NONE, null);
    }

    SavedInstance {
        checks = Map.copyOf(checks);
    }

    SavedInstance withChecks(Map<String, ReportedStatus> other) {
        return new SavedInstance(name, drained, other, users, override, teamMaintenance);
    }

    static void encode(Map<String, SavedInstance> instances, Writer out) throws IOException {
        out.write('{');
        String separator = "\n  ";
        for (Map.Entry<String, SavedInstance> entry : new TreeMap<>(instances).entrySet()) {
            out.write(separator + Json.encode(entry.getKey()) + " : "
                    + entry.getValue().encode());
            separator = ",\n  ";
        }
        out.write("\n}");
    }

    JsonObject encode() {
        JsonObject reports = new JsonObject();
        new TreeMap<>(checks)
                .forEach((id, report) -> reports.put(
                        id,
                        new JsonObject()
                                .put("status", report.status().text())
                                .put("output", report.output())
                                .put("atMs", report.atMs())));
        JsonObject json =
                new JsonObject().put("name", name).put("drained", drained).put("checks", reports);
        if (teamMaintenance != null) {
            json.put("teamMaintenance", teamMaintenance);
        }
        if (!override.isEmpty()) {
            json.put("override", override.encode());
        }
        return users.equals(InstanceUsers.NONE)
                ? json
                : json.put("registrationUser", users.registration()).put("drainUser", users.drain());
    }

    /** @throws RuntimeException if a field is missing or invalid */
    static Map<String, SavedInstance> decodeAll(JsonObject json) {
        Map<String, SavedInstance> instances = new HashMap<>();
        json.fieldNames().forEach(key -> instances.put(key, decode(json.getJsonObject(key))));
        return instances;
    }

    static SavedInstance decode(JsonObject json) {
        Map<String, ReportedStatus> checks = new HashMap<>();
        JsonObject reports = json.getJsonObject("checks");
        for (String id : reports.fieldNames()) {
            JsonObject report = reports.getJsonObject(id);
            Status status = Status.parse(report.getString("status"));
            if (!status.getsTraffic() && status != Status.CRITICAL) {
                throw new InvalidServiceException("check " + id + " cannot be " + status.text());
            }
            checks.put(
                    id, new ReportedStatus(status, requireNonNull(report.getString("output")), report.getLong("atMs")));
        }
        return new SavedInstance(
                requireNonNull(json.getString("name")),
                json.getBoolean("drained"),
                checks,
                InstanceUsers.of(json.getString("registrationUser", ""), json.getString("drainUser", "")),
                InstanceOverride.decode(json.getJsonObject("override", new JsonObject())),
                json.getString("teamMaintenance"));
    }
}
