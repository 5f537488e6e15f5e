package dev.rollcall.agent.adapters.http.discovery;

import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.model.Failover;
import dev.rollcall.registry.model.Rank;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.model.Split;
import dev.rollcall.registry.model.Status;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Shows how the traffic of a service is divided, as its endpoints and their weights decide it for a client without a zone. */
public final class TrafficReport {
    private final ServiceView view;
    private final Split split;
    private final Map<String, Integer> weightsById = new HashMap<>();
    private final long total;

    public TrafficReport(ServiceView view) {
        this.view = view;
        this.split = view.rules().split();
        this.total = weightOf(view.endpoints());
        view.endpoints().forEach(endpoint -> weightsById.put(endpoint.id(), endpoint.effectiveWeight()));
    }

    private static long weightOf(List<ServiceInstance> endpoints) {
        return endpoints.stream().mapToLong(ServiceInstance::effectiveWeight).sum();
    }

    /** Adds the rules of a service, or why they are ignored. */
    static JsonObject addRules(ServiceRules rules, JsonObject json) {
        if (!rules.split().isEmpty()) {
            json.put("split", rules.split().encode());
        }
        Failover failover = rules.failover();
        if (failover != null) {
            json.put("failover", failover.encode());
        }
        if (rules.protectBelow() > 0) {
            json.put("protectBelow", rules.protectBelow());
        }
        return rules.problem().isEmpty() ? json : json.put("rulesProblem", rules.problem());
    }

    /** Returns the rule of failover that applies to a service, and the sites that it uses now. */
    public static JsonObject ofFailover(ServiceView view, SiteDirectory sites) {
        return JsonObject.of("service", view.name())
                .put("failover", sites.failoverOf(view.rules()).encode())
                .put("default", view.rules().failover() == null)
                .put("localEndpoints", view.endpoints().size())
                .put("failedOverTo", view.failsOverTo());
    }

    /** Returns the rule that keeps failing instances, and the numbers that show whether it applies. */
    public static JsonObject ofProtect(ServiceView view) {
        JsonObject json = JsonObject.of(
                        "service", view.name(), "below", view.rules().protectBelow())
                .put("healthy", count(view.instances(), one -> one.status().getsTraffic()))
                .put("critical", count(view.instances(), one -> one.status() == Status.CRITICAL))
                .put("portOpen", withOpenPort(view))
                .put("kept", kept(view));
        return view.rules().problem().isEmpty()
                ? json
                : json.put("rulesProblem", view.rules().problem());
    }

    /** Counts the critical instances that the rule could keep. */
    static int withOpenPort(ServiceView view) {
        return count(view.instances(), one -> one.liveness().portOpen());
    }

    /** Counts the critical instances that get traffic. */
    static int kept(ServiceView view) {
        return count(view.routed().endpoints(), one -> one.evidence().kept());
    }

    private static int count(List<ServiceInstance> instances, Predicate<ServiceInstance> which) {
        return (int) instances.stream().filter(which).count();
    }

    /** Adds the share of an instance, and why it has none, or has one although it is critical. */
    JsonObject addShare(ServiceInstance instance, JsonObject json) {
        int weight = weightsById.getOrDefault(instance.id(), 0);
        json.put("share", percent(weight));
        if (weight > 0 && instance.status() == Status.CRITICAL) {
            json.put(
                    "kept",
                    "fewer than " + view.rules().protectBelow()
                            + " % of the instances pass their checks, and its port accepts connections");
        }
        return weight > 0 ? json : json.put("noTraffic", Rank.explain(instance, split));
    }

    /** Has two decimals, and is 0 only without any traffic. */
    private double percent(long weight) {
        return weight == 0 ? 0 : (double) Math.max(1, Math.round(10_000.0 * (double) weight / (double) total)) / 100;
    }

    /** Returns the split with the actual share of each part, and with what an operator may not expect of it. */
    public JsonObject ofSplit() {
        JsonArray parts = new JsonArray();
        JsonArray warnings = new JsonArray();
        Set<String> tags = split.percents().keySet();
        for (String part : Stream.concat(tags.stream(), Stream.of(Split.REST)).toList()) {
            Predicate<ServiceInstance> inPart =
                    instance -> instance.isEndpoint() && split.partOf(instance).equals(part);
            long healthy = view.instances().stream().filter(inPart).count();
            double share =
                    percent(weightOf(view.endpoints().stream().filter(inPart).toList()));
            parts.add(
                    JsonObject.of("tag", part, "percent", split.percentOf(part), "endpoints", healthy, "share", share));
            if (healthy == 0 && split.percentOf(part) > 0 && !split.isEmpty()) {
                warnings.add("the split finds no endpoints for " + Split.describe(part)
                        + ", so their share goes to the others");
            }
        }
        view.instances().stream()
                .filter(instance -> tags.stream().filter(instance::hasTag).count() > 1)
                .findFirst()
                .ifPresent(one -> warnings.add("an instance with several of the tags counts for the smallest share: "
                        + one.registeredId() + " counts for " + split.partOf(one)));
        JsonObject json =
                addRules(view.rules(), JsonObject.of("service", view.name(), "split", split.encode(), "parts", parts));
        return warnings.isEmpty() ? json : json.put("warnings", warnings);
    }
}
