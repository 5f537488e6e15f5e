package dev.rollcall.registry.model;

import io.vertx.core.json.JsonObject;
import java.util.Comparator;
import java.util.Map;
import java.util.TreeMap;

/**
 * How many agents use each service of a large cluster, so that they can pace their probes of it during an outage. All numbers are rounded
 * up to a power of two, because each change of the key reaches every agent.
 *
 * @param agents how many were counted; 0 if the store has no count
 * @param popular the users of the services that have the most
 * @param others the most users that any other service has
 */
public record ServiceUsers(long agents, Map<String, Long> popular, long others) {
    public static final ServiceUsers UNKNOWN = new ServiceUsers(0, Map.of(), 0);

    /** Lies among the keys of the {@link SiteDirectory}. */
    public static final String KEY = InstanceRecord.INSTANCES + ".users";

    /** So many agents can probe one endpoint at the shortest interval; see {@code Crowd.endpointProbeMs}. */
    public static final int FEW = 128;

    private static final int MAX_POPULAR = 200;
    private static final int MAX_CHARACTERS = 32 << 10;

    /**
     * Summarizes a count.
     *
     * @param usingAny the agents that do not name all services that they use
     */
    public static ServiceUsers of(long agents, Map<String, Long> usersByService, long usingAny) {
        Map<String, Long> popular = new TreeMap<>();
        long others = Math.max(FEW, usingAny);
        Comparator<Map.Entry<String, Long>> mostFirst =
                Map.Entry.<String, Long>comparingByValue().reversed().thenComparing(Map.Entry::getKey);
        for (Map.Entry<String, Long> service :
                usersByService.entrySet().stream().sorted(mostFirst).toList()) {
            long users = service.getValue() + usingAny;
            if (users > FEW && popular.size() < MAX_POPULAR) {
                popular.put(service.getKey(), roundedUp(users));
            } else {
                others = Math.max(others, users);
            }
        }
        return new ServiceUsers(roundedUp(agents), popular, roundedUp(others));
    }

    private static long roundedUp(long number) {
        return number <= 1 ? number : Long.highestOneBit(number - 1) << 1;
    }

    /** Returns at most how many agents of a cluster use a service. A count that lacks most of them says nothing. */
    public long of(String service, long clusterAgents) {
        return 2 * agents <= clusterAgents
                ? clusterAgents
                : Math.min(clusterAgents, popular.getOrDefault(service, others));
    }

    public String encode() {
        return JsonObject.of("agents", agents, "others", others, "popular", InstanceRecord.json(popular))
                .encode();
    }

    /** Returns {@link #UNKNOWN} for an invalid value. */
    public static ServiceUsers decode(String value) {
        try {
            Validation.check(
                    value.length() <= MAX_CHARACTERS, "the record has more than %s characters", MAX_CHARACTERS);
            JsonReader json = new JsonReader(JsonInput.object("the record", value)).require("agents", "others");
            Map<String, Long> popular = new TreeMap<>();
            JsonReader counts = json.child("popular");
            counts.source().fieldNames().forEach(service -> popular.put(service, counts.longNumber(service)));
            return new ServiceUsers(json.longNumber("agents"), popular, json.longNumber("others"));
        } catch (InvalidServiceException invalid) {
            return UNKNOWN;
        }
    }
}
