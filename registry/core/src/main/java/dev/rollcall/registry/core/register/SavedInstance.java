package dev.rollcall.registry.core.register;

import dev.rollcall.registry.core.checks.ReportedStatus;
import dev.rollcall.registry.model.InstanceOverride;
import dev.rollcall.registry.model.InstanceUsers;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.model.WarmUp;
import io.vertx.core.json.JsonObject;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The state of one instance that outlasts a restart of the agent. It is saved under {@link OwnedInstance#stableName}.
 *
 * @param name service and id at the time of the save, under which its maintenance mode is saved
 * @param drained whether a drain was requested and not undone
 * @param checks state of the TTL checks, by check id
 * @param override the changes by operators. Stored form: a file may have only the maintenance mode, see {@link SavedServices#maintenance}
 * @param teamMaintenance reason of the mode of {@link LocalModes#setTeamMaintenance}; null if it is off
 * @param warmUpStep see {@link WarmUp#step}; the first one also for an instance without a warm-up
 */
record SavedInstance(
        String name,
        boolean drained,
        Map<String, ReportedStatus> checks,
        InstanceUsers users,
        InstanceOverride override,
        @Nullable String teamMaintenance,
        int warmUpStep) {
    SavedInstance(String name, boolean drained, Map<String, ReportedStatus> checks) {
        this(name, drained, checks, InstanceUsers.NONE, InstanceOverride.NONE, null, WarmUp.FIRST);
    }

    SavedInstance {
        checks = Map.copyOf(checks);
    }

    SavedInstance withChecks(Map<String, ReportedStatus> other) {
        return new SavedInstance(name, drained, other, users, override, teamMaintenance, warmUpStep);
    }

    SavedInstance withWarmUpStep(int step) {
        return new SavedInstance(name, drained, checks, users, override, teamMaintenance, step);
    }

    /** Whether an instance without saved state would be the same. */
    boolean isEmpty() {
        return equals(new SavedInstance(name, false, Map.of()));
    }

    JsonObject encode() {
        JsonObject reports = new JsonObject();
        new TreeMap<>(checks)
                .forEach((id, last) -> reports.put(
                        id,
                        JsonObject.of("status", last.status().text(), "output", last.output(), "atMs", last.atMs())));
        JsonObject json = JsonObject.of("name", name, "drained", drained, "checks", reports);
        if (teamMaintenance != null) {
            json.put("teamMaintenance", teamMaintenance);
        }
        if (warmUpStep != WarmUp.FIRST) {
            json.put("warmUpStep", warmUpStep);
        }
        if (!override.isEmpty()) {
            json.put("override", override.encode());
        }
        return users.equals(InstanceUsers.NONE)
                ? json
                : json.put("registrationUser", users.registration()).put("drainUser", users.drain());
    }

    static SavedInstance decode(JsonReader json) {
        json.require("name", "drained", "checks");
        Map<String, ReportedStatus> checks = new HashMap<>();
        for (String id : json.object("checks").fieldNames()) {
            JsonReader report = json.child("checks").child(id).require("atMs");
            Status status = Status.parse(report.text("status"));
            if (!status.getsTraffic() && status != Status.CRITICAL) {
                throw new InvalidServiceException("check " + id + " cannot be " + status.text());
            }
            checks.put(id, new ReportedStatus(status, report.text("output"), report.longNumber("atMs")));
        }
        return new SavedInstance(
                json.text("name"),
                json.flag("drained"),
                checks,
                InstanceUsers.of(json.text("registrationUser"), json.text("drainUser")),
                InstanceOverride.decode(json.object("override")),
                json.textOrNull("teamMaintenance"),
                (int) json.number("warmUpStep", WarmUp.FIRST, WarmUp.FIRST, WarmUp.DONE));
    }
}
