package dev.rollcall.registry.core.table.records;

import dev.rollcall.registry.model.CheckSummary;
import dev.rollcall.registry.model.Footprint;
import dev.rollcall.registry.model.InstanceDetails;
import dev.rollcall.registry.model.ServiceInstance;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;

/**
 * Holds once the texts that instances have in common: service, zone, tags, metadata, the node, and the texts of checks. That more
 * than doubles the instances of a table. Confined to one thread.
 */
final class SharedTexts {
    /** The entry in the map, and its counter. */
    private static final int USE_BYTES = 64;

    /** The view of a service, with its place in the table and in a list that is being loaded. */
    private static final int SERVICE_BYTES = 360;

    private final Map<String, Use> uses = new HashMap<>();
    private final SharedParts parts = new SharedParts();
    private long bytes;

    private static final class Use {
        final String text;
        int count;
        /** Instances of the service with this name. */
        int instances;

        Use(String text) {
            this.text = text;
        }
    }

    long bytes() {
        return bytes;
    }

    /** Returns an equal instance that refers to the texts that are held. */
    ServiceInstance share(ServiceInstance instance) {
        Map<String, String> added = new HashMap<>();
        UnaryOperator<String> held = text -> {
            Use use = uses.get(text);
            return use != null ? use.text : added.computeIfAbsent(text, UnaryOperator.identity());
        };
        Map<String, String> meta = new LinkedHashMap<>();
        instance.meta().forEach((key, value) -> meta.put(held.apply(key), held.apply(value)));
        InstanceDetails details = instance.details();
        List<CheckSummary> checks = details.checks().stream()
                .map(check -> new CheckSummary(
                        check.id(),
                        held.apply(check.name()),
                        held.apply(check.type()),
                        check.status(),
                        held.apply(check.output())))
                .toList();
        String address = parts.share(instance.address());
        String agentAddress = details.agentAddress().equals(address) ? address : details.agentAddress();
        return ServiceInstance.builder(held.apply(instance.service()), instance.id(), parts.share(instance.agent()))
                .address(address, instance.port())
                .status(instance.status())
                .zone(held.apply(instance.zone()))
                .tags(parts.share(instance.tags().stream().map(held).toList()))
                .meta(parts.share(meta))
                .weight(instance.weight())
                .ttlSeconds(instance.ttlSeconds())
                .details(parts.share(new InstanceDetails(
                        details.reason(),
                        parts.share(checks),
                        parts.share(details.attributes().mapTexts(held)),
                        agentAddress,
                        details.users(),
                        details.override(),
                        details.origin(),
                        held.apply(details.node()),
                        parts.share(details.liveness()))))
                .build();
    }

    /** Returns by how much {@link #add} would increase {@link #bytes}. */
    long missingBytes(ServiceInstance instance) {
        Use service = uses.get(instance.service());
        long missing = service == null || service.instances == 0 ? SERVICE_BYTES : 0;
        for (String text : new HashSet<>(texts(instance))) {
            missing += uses.containsKey(text) ? 0 : bytesOf(text);
        }
        return missing;
    }

    /** Holds the texts of a result of {@link #share}. */
    void add(ServiceInstance instance) {
        parts.add(instance);
        for (String text : texts(instance)) {
            bytes += uses.computeIfAbsent(text, Use::new).count++ == 0 ? bytesOf(text) : 0;
        }
        bytes += serviceOf(instance).instances++ == 0 ? SERVICE_BYTES : 0;
    }

    void remove(ServiceInstance instance) {
        parts.remove(instance);
        bytes -= --serviceOf(instance).instances == 0 ? SERVICE_BYTES : 0;
        for (String text : texts(instance)) {
            if (uses.computeIfPresent(text, (same, use) -> --use.count == 0 ? null : use) == null) {
                bytes -= bytesOf(text);
            }
        }
    }

    private Use serviceOf(ServiceInstance instance) {
        return Objects.requireNonNull(uses.get(instance.service()));
    }

    private static long bytesOf(String text) {
        return USE_BYTES + Footprint.of(text);
    }

    private static List<String> texts(ServiceInstance instance) {
        List<String> texts = new ArrayList<>(instance.tags());
        InstanceDetails details = instance.details();
        Collections.addAll(texts, instance.service(), instance.zone(), details.node());
        texts.addAll(details.attributes().texts());
        instance.meta().forEach((key, value) -> Collections.addAll(texts, key, value));
        details.checks().forEach(check -> Collections.addAll(texts, check.name(), check.type(), check.output()));
        return texts;
    }
}
