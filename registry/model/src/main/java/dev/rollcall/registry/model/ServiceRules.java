package dev.rollcall.registry.model;

import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * What operators have decided about the traffic of one service. Its key lies among those of the instances, so it has their
 * permission and arrives through their watch.
 *
 * @param failover null if the default rule of the site applies
 * @param user the user of the last change; empty without authentication
 * @param problem why the stored rules are ignored; empty if they apply
 * @param protectBelow while a smaller percentage of the instances pass their checks, those with {@link Liveness#portOpen} keep
 *     their traffic; 0 for never
 */
public record ServiceRules(Split split, @Nullable Failover failover, String user, String problem, int protectBelow) {
    public static final ServiceRules NONE = new ServiceRules(Split.NONE, null, "", "", 0);

    /** Takes the place of the id in the key. No instance has this id, and it sorts before all of them. */
    public static final String ID = ".rules";

    private static final int MAX_CHARACTERS = 32 << 10;
    private static final int OBJECT_BYTES = 300;
    private static final int PART_BYTES = 100;

    public ServiceRules {
        Validation.check(protectBelow >= 0 && protectBelow <= 100, "the share is %s %: use 1 to 100", protectBelow);
    }

    public static String key(String service) {
        return InstanceRecord.instanceKey(service, ID);
    }

    /** Returns the service whose rules a key holds; null for any other key. */
    public static @Nullable String serviceOf(String key) {
        int start = InstanceRecord.INSTANCES.length();
        int end = key.length() - ID.length() - 1;
        boolean matches = end > start && key.endsWith("/" + ID) && key.startsWith(InstanceRecord.INSTANCES);
        return matches && DnsLabel.isLegal(key.substring(start, end)) ? key.substring(start, end) : null;
    }

    /** Reads a stored value. Any client can write it, so an invalid one gives rules without effect, and with a {@link #problem}. */
    public static ServiceRules decode(String value) {
        try {
            Validation.check(
                    value.length() <= MAX_CHARACTERS, "the record has more than %s characters", MAX_CHARACTERS);
            JsonReader json = new JsonReader(JsonInput.object("the record", value)).require("split");
            Failover failover = json.has("failover") ? Failover.decode(json.child("failover")) : null;
            return new ServiceRules(
                    Split.decode(json.object("split")),
                    failover,
                    json.text("user"),
                    "",
                    json.number("protectBelow", 0));
        } catch (InvalidServiceException invalid) {
            return new ServiceRules(Split.NONE, null, "", String.valueOf(invalid.getMessage()), 0);
        }
    }

    public JsonObject encode() {
        JsonObject json = JsonObject.of("split", split.encode());
        if (failover != null) {
            json.put("failover", failover.encode());
        }
        if (protectBelow > 0) {
            json.put("protectBelow", protectBelow);
        }
        return user.isEmpty() ? json : json.put("user", user);
    }

    public ServiceRules withSplit(Split newSplit, String byUser) {
        return new ServiceRules(newSplit, failover, byUser, "", protectBelow);
    }

    public ServiceRules withFailover(@Nullable Failover rule, String byUser) {
        return new ServiceRules(split, rule, byUser, "", protectBelow);
    }

    public ServiceRules withProtectBelow(int percent, String byUser) {
        return new ServiceRules(split, failover, byUser, "", percent);
    }

    /** Whether there is neither a rule nor a problem to keep. */
    public boolean isEmpty() {
        return split.isEmpty() && failover == null && protectBelow == 0 && problem.isEmpty();
    }

    /** Returns the instances that get traffic, in their order. {@link ServiceInstance#effectiveWeight} of each includes the split. */
    public List<ServiceInstance> endpointsOf(List<ServiceInstance> instances) {
        return Traffic.endpoints(instances, split);
    }

    /** Returns an estimate of the memory in a table. */
    public long heapBytes() {
        long parts = split.percents().size();
        if (failover != null) {
            parts += 1L + failover.to().size() + failover.tags().size();
        }
        long texts = Footprint.of(split.toString(), Objects.toString(failover, ""), user, problem);
        return OBJECT_BYTES + PART_BYTES * parts + texts;
    }
}
