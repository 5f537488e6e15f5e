package dev.rollcall.agent.cli.settings;

import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.Failover;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.model.Setting;
import dev.rollcall.registry.model.SettingChange;
import dev.rollcall.registry.model.Split;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.platform.settings.Spelling;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Shows what a {@link Plan} does to the traffic, and finds the rules that match nothing. */
public final class Preview {
    /** The search for a similar name reads all names. */
    private static final int MAX_WARNINGS = 100;

    private final Set<String> services;
    private final Function<String, List<ServiceInstance>> instances;
    private final Map<Setting, Setting> before = new HashMap<>();
    private final Map<Setting, Setting> after = new HashMap<>();
    private final Map<String, List<SettingChange>> externals = new HashMap<>();
    private final Plan plan;

    /**
     * The share of one part of a service, in percent.
     *
     * @param tag empty for the instances without a tag of the split
     */
    public record Share(String service, String tag, double before, double after, long endpoints) {}

    /**
     * @param services the labels of all that have instances
     * @param instances returns those of a service that the files or the plan name
     */
    public Preview(
            Plan plan,
            Collection<Setting> current,
            Set<String> services,
            Function<String, List<ServiceInstance>> instances) {
        this.plan = plan;
        this.services = services;
        this.instances = instances;
        current.forEach(one -> before.put(one.absent(), one));
        after.putAll(before);
        for (SettingChange change : plan.drift()) {
            after.put(change.to().absent(), change.to());
            if (change.to().kind() == Setting.Kind.EXTERNAL) {
                externals
                        .computeIfAbsent(serviceOf(change.to()), first -> new ArrayList<>())
                        .add(change);
            }
        }
    }

    private static String serviceOf(Setting setting) {
        return setting.name().split("/", 2)[0];
    }

    /** Returns the shares in each service whose split changes, or which has one and whose external instances change. */
    public List<Share> shares() {
        List<Share> shares = new ArrayList<>();
        plan.drift().stream()
                .map(SettingChange::to)
                .filter(one -> one.kind() == Setting.Kind.SPLIT || one.kind() == Setting.Kind.EXTERNAL)
                .map(Preview::serviceOf)
                .distinct()
                .forEach(service -> addShares(service, shares));
        return shares;
    }

    private void addShares(String service, List<Share> shares) {
        Split old = splitOf(service, before);
        Split next = splitOf(service, after);
        Split parts = next.isEmpty() ? old : next;
        if (parts.isEmpty()) {
            return;
        }
        List<ServiceInstance> earlier = ServiceRules.NONE.withSplit(old, "").endpointsOf(instances.apply(service));
        List<ServiceInstance> later = ServiceRules.NONE.withSplit(next, "").endpointsOf(instancesAfter(service));
        if (earlier.isEmpty() && later.isEmpty()) {
            return;
        }
        for (String part : Stream.concat(parts.percents().keySet().stream(), Stream.of(Split.REST))
                .toList()) {
            Predicate<ServiceInstance> inPart = one -> parts.partOf(one).equals(part);
            shares.add(new Share(
                    service,
                    part,
                    percent(earlier, inPart),
                    percent(later, inPart),
                    later.stream().filter(inPart).count()));
        }
    }

    private static double percent(List<ServiceInstance> endpoints, Predicate<ServiceInstance> inPart) {
        double own = endpoints.stream()
                .filter(inPart)
                .mapToDouble(ServiceInstance::effectiveWeight)
                .sum();
        double all =
                endpoints.stream().mapToDouble(ServiceInstance::effectiveWeight).sum();
        return own == 0 ? 0 : Math.rint(10_000 * own / all) / 100;
    }

    private static Split splitOf(String service, Map<Setting, Setting> settings) {
        Setting split = settings.get(new Setting(Setting.Kind.SPLIT, service, null, ""));
        JsonObject value = split == null ? null : split.value();
        return value == null ? Split.NONE : Split.decode(value);
    }

    /** A new external instance is taken to pass its checks. */
    private List<ServiceInstance> instancesAfter(String service) {
        Map<String, ServiceInstance> byName = new LinkedHashMap<>();
        instances.apply(service).forEach(one -> byName.put(service + "/" + one.id(), one));
        for (SettingChange change : externals.getOrDefault(service, List.of())) {
            ServiceInstance earlier = byName.remove(change.to().name());
            JsonObject value = change.to().value();
            if (value != null) {
                JsonReader given = new JsonReader(value);
                byName.put(
                        change.to().name(),
                        ServiceInstance.builder(service, given.text("id"), new AgentIdentity("external", 0))
                                .address(given.text("address"), given.number("port"))
                                .tags(given.texts("tags"))
                                .weight(given.number("weight"))
                                .status(earlier == null ? Status.PASSING : earlier.status())
                                .build());
            }
        }
        return List.copyOf(byName.values());
    }

    /** Returns a line for each declared rule whose service, tag or site does not exist. */
    public List<String> warnings(List<Declared> declared) {
        List<String> links = after.values().stream()
                .filter(one -> one.kind() == Setting.Kind.LINK && one.value() != null)
                .map(Setting::name)
                .sorted()
                .toList();
        List<String> warnings = new ArrayList<>();
        Set<String> unknown = new HashSet<>();
        for (Declared one : declared) {
            Setting rule = one.setting();
            JsonObject value = rule.value();
            if (!rule.kind().isRule() || value == null) {
                continue;
            }
            if (warnings.size() >= MAX_WARNINGS) {
                warnings.add("further rules are not checked after " + warnings.size() + " warnings");
                break;
            }
            Consumer<String> warn = problem -> warnings.add(one.place() + ": " + rule.title() + " " + problem);
            List<ServiceInstance> own = rule.name().isEmpty() ? List.of() : instancesAfter(rule.name());
            if (own.isEmpty() && !rule.name().isEmpty() && unknown.add(rule.name())) {
                warn.accept("matches no instance: the service is not registered" + advice(rule.name(), services));
            }
            Failover failover =
                    rule.kind() == Setting.Kind.FAILOVER ? Failover.decode(new JsonReader(value)) : Failover.OFF;
            failover.to().stream()
                    .filter(site -> !links.contains(site))
                    .forEach(site ->
                            warn.accept("names the site '" + site + "', which has no link" + advice(site, links)));
            for (String tag : rule.kind() == Setting.Kind.SPLIT ? value.fieldNames() : failover.tags()) {
                if (!own.isEmpty() && own.stream().noneMatch(instance -> instance.hasTag(tag))) {
                    List<String> tags = own.stream()
                            .flatMap(instance -> instance.tags().stream())
                            .distinct()
                            .toList();
                    warn.accept("matches no instance with the tag '" + tag + "'" + advice(tag, tags));
                }
            }
        }
        return warnings;
    }

    private static String advice(String given, Collection<String> known) {
        String meant = Spelling.nearest(given, known);
        return meant == null || meant.equals(given) ? "" : "; did you mean '" + meant + "'?";
    }
}
