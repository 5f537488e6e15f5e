package dev.rollcall.agent.adapters.http.discovery;

import dev.rollcall.agent.discovery.catalog.PagedList;
import dev.rollcall.agent.discovery.catalog.Selection;
import dev.rollcall.agent.transport.http.ListResponses;
import dev.rollcall.registry.core.register.LocalService;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.model.Evidence;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Split;
import dev.rollcall.registry.model.Status;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** JSON bodies of the discovery responses. */
final class ResponseBodies {
    private static final int MAX_LISTED_TAGS = 32;

    /** Enough for about 100 ordinary endpoints. */
    private static final long MAX_STANDBY_BYTES = 128 << 10;

    private ResponseBodies() {}

    static ListBody<ServiceView> services(Selection selection) {
        return new ListBody<>(
                JsonObject.of("index", selection.index()), "services", selection.services(), ResponseBodies::summary);
    }

    /**
     * Returns the list of {@link #services} for an agent that reads them from the store.
     *
     * @param end text after the last service
     * @param select returns the instances of a page that count
     */
    static PagedList<JsonObject> pagedServices(
            Selection all, String prefix, String end, Function<List<ServiceView>, Future<List<ServiceView>>> select) {
        return new PagedList<>(
                new ListResponses.Format<>(services(all).format(prefix, "").begin(), JsonObject::encode, end),
                page -> select.apply(page)
                        .map(some -> some.stream().map(ResponseBodies::summary).toList()),
                (last, next) -> last.getString("name").equals(next.getString("name")) ? sum(last, next) : null);
    }

    /** Adds the counts of the second summary to those of the first. The index is the same on all pages. */
    private static JsonObject sum(JsonObject first, JsonObject second) {
        second.forEach(field -> {
            if (field.getValue() instanceof Integer count && !field.getKey().equals("protectBelow")) {
                first.put(field.getKey(), first.getInteger(field.getKey(), 0) + count);
            } else if (field.getKey().equals("tags") && field.getValue() instanceof JsonArray tags) {
                JsonArray known = first.getJsonArray("tags", new JsonArray());
                putTags(first, Stream.concat(known.stream(), tags.stream()).map(String::valueOf));
            } else if (field.getKey().equals("statuses") && field.getValue() instanceof JsonObject counts) {
                sum(first.getJsonObject(field.getKey()), counts);
            } else {
                first.getMap().putIfAbsent(field.getKey(), field.getValue());
            }
        });
        return first;
    }

    /** Returns the complete records of the result of a search. */
    static ListBody<ServiceInstance> found(List<ServiceInstance> instances) {
        return new ListBody<>(JsonObject.of("count", instances.size()), "instances", instances, ResponseBodies::record);
    }

    private static JsonObject record(ServiceInstance instance) {
        JsonObject record = InstanceRecord.encode(instance);
        Evidence evidence = instance.evidence();
        if (!evidence.isConfirmed()) {
            record.put("unconfirmed", evidence.reason().text());
        }
        if (evidence.finding() != Evidence.Finding.UNKNOWN && evidence.finding() != Evidence.Finding.INTERCEPTED) {
            record.put("reachable", !isUnreachable(instance));
        }
        int weight = instance.effectiveWeight();
        return weight == instance.weight() ? record : record.put("effectiveWeight", weight);
    }

    /** Starts an object with the label of a service, and with its registered name if that differs. */
    private static JsonObject named(ServiceView view, String labelField, String nameField) {
        JsonObject json = JsonObject.of(labelField, view.name());
        String name = view.registeredName();
        return name.equals(view.name()) ? json : json.put(nameField, name);
    }

    private static JsonObject summary(ServiceView view) {
        JsonObject service = named(view, "name", "registeredName")
                .put("index", view.index())
                .put("endpoints", view.routed().endpoints().size())
                .put("instances", view.instances().size())
                .put("statuses", statuses(view));
        TrafficReport.addRules(view.rules(), service);
        if (!view.failover().isEmpty()) {
            service.put("failedOverTo", view.failsOverTo());
        }
        Map<String, Integer> doubts = new TreeMap<>();
        view.routed().instances().stream()
                .map(one -> one.evidence())
                .filter(evidence -> !evidence.isConfirmed())
                .forEach(evidence -> doubts.merge(evidence.reason().text(), 1, Integer::sum));
        if (!doubts.isEmpty()) {
            service.put("unconfirmed", doubts);
        }
        putCount(service, "unreachable", (int)
                view.instances().stream().filter(ResponseBodies::isUnreachable).count());
        putCount(service, "portOpen", TrafficReport.withOpenPort(view));
        putCount(service, "kept", TrafficReport.kept(view));
        putTags(service, view.instances().stream().flatMap(instance -> instance.tags().stream()));
        return view.isProtected() ? service.put("protected", true).put("suspects", view.suspects()) : service;
    }

    /** A port that has opened again is reachable, although its instance has a low rank. */
    private static boolean isUnreachable(ServiceInstance instance) {
        Evidence.Finding finding = instance.evidence().finding();
        return finding.hasFailed() && finding != Evidence.Finding.REOPENED;
    }

    private static void putCount(JsonObject summary, String field, int count) {
        if (count > 0) {
            summary.put(field, count);
        }
    }

    private static void putTags(JsonObject summary, Stream<String> tags) {
        List<String> first = tags.distinct().sorted().limit(MAX_LISTED_TAGS).toList();
        if (!first.isEmpty()) {
            summary.put("tags", new JsonArray(first));
        }
    }

    /**
     * Returns the complete records of the instances of all selected services.
     *
     * @param unfiltered has all instances that share the traffic, unless they are not in memory
     */
    static ListBody<ServiceInstance> instances(Selection selection, Selection unfiltered) {
        Map<String, TrafficReport> current = new HashMap<>();
        List<ServiceInstance> all = allOf(selection.services());
        return new ListBody<>(JsonObject.of("index", selection.index()), "instances", all, instance -> {
            ServiceView service = unfiltered.service(instance.service());
            if (service == null) {
                return record(instance);
            }
            current.keySet().retainAll(Set.of(service.name()));
            return current.computeIfAbsent(service.name(), name -> new TrafficReport(service))
                    .addShare(instance, record(instance));
        });
    }

    static List<ServiceInstance> allOf(List<ServiceView> services) {
        return services.stream().flatMap(view -> view.instances().stream()).toList();
    }

    /** Returns the number of instances in each status that occurs. */
    private static JsonObject statuses(ServiceView view) {
        Map<Status, Integer> counts = new EnumMap<>(Status.class);
        view.instances().forEach(instance -> counts.merge(instance.status(), 1, Integer::sum));
        JsonObject json = new JsonObject();
        counts.forEach((status, count) -> json.put(status.text(), count));
        return json;
    }

    /**
     * Returns the services that differ from the list that a client has, and the names of those that no longer have
     * instances; null if there are none. Without such a list, returns all services as a {@code reset}.
     */
    @SuppressWarnings("ReferenceEquality") // unchanged lists are identical objects
    static @Nullable ListBody<?> changes(@Nullable Selection lastSent, Selection snapshot, boolean reset) {
        Map<String, ServiceView> known = new HashMap<>();
        if (lastSent != null) {
            lastSent.services().forEach(view -> known.put(view.name(), view));
        }
        List<ServiceView> changed = new ArrayList<>(snapshot.services());
        changed.removeIf(view -> {
            ServiceView sent = known.remove(view.name());
            return sent != null && sent.index() == view.index() && sent.instances() == view.instances();
        });
        if (lastSent != null && changed.isEmpty() && known.isEmpty()) {
            return null;
        }
        return services(snapshot.with(changed))
                .put("removed", new JsonArray(new ArrayList<>(known.keySet())))
                .put("reset", lastSent == null);
    }

    /**
     * Returns one service as the data of an event, or null if a client that has {@code lastSent} sees no difference. After a
     * reset a changed index is sent as well, because it may have decreased.
     */
    static @Nullable ListBody<?> update(
            @Nullable ServiceView lastSent, ServiceView view, boolean reset, boolean all, String site) {
        boolean same = lastSent != null
                && !(reset && lastSent.index() != view.index())
                && Objects.equals(lastSent.whyEmpty(), view.whyEmpty())
                && (all
                        ? lastSent.instances().equals(view.instances())
                                && lastSent.rules().equals(view.rules())
                        : lookAlike(lastSent.endpoints(), view.endpoints()));
        return same ? null : service(view, view, all, site).put("reset", reset);
    }

    /**
     * Returns one service with the public records of its endpoints, or with the complete records of all instances.
     *
     * @param site of the local instances; empty to show none
     */
    static ListBody<ServiceInstance> service(ServiceView view, ServiceView unfiltered, boolean all, String site) {
        UnaryOperator<JsonObject> located =
                json -> site.isEmpty() || json.containsKey("site") ? json : json.put("site", site);
        JsonObject response = named(view, "service", "name").put("index", view.index());
        if (view.isProtected()) {
            response.put("protected", true);
        }
        if (!all) {
            return new ListBody<>(response, "endpoints", view.endpoints(), one -> located.apply(endpoint(view, one)))
                    .because(view.whyEmpty());
        }
        TrafficReport traffic = new TrafficReport(unfiltered);
        TrafficReport.addRules(view.rules(), response);
        return new ListBody<>(
                        response,
                        "instances",
                        view.instances(),
                        one -> traffic.addShare(one, located.apply(record(one))))
                .because(view.whyEmpty());
    }

    private static JsonObject endpoint(ServiceView view, ServiceInstance endpoint) {
        Split split = view.rules().split();
        JsonObject json = InstanceRecord.publicView(endpoint);
        return split.isEmpty() ? json : json.put("part", split.partOf(endpoint));
    }

    /** Names the other sites in a list whose target names none. */
    static void addFailover(ServiceView view, ListBody<?> body) {
        Stream<String> sites =
                view.endpoints().stream().map(ServiceInstance::site).filter(site -> !site.isEmpty());
        List<String> others = sites.distinct().sorted().toList();
        if (!others.isEmpty()) {
            body.put("failedOverTo", others);
        }
    }

    /** Adds the endpoints that a gateway may try when those of the list fail. */
    static void addStandby(ServiceView standby, ListBody<?> body) {
        // Unlike the list itself, they are encoded at once.
        JsonArray shown = new JsonArray();
        long bytes = 0;
        for (ServiceInstance endpoint : standby.endpoints()) {
            bytes += endpoint.heapBytes();
            if (bytes <= MAX_STANDBY_BYTES) {
                shown.add(endpoint(standby, endpoint));
            }
        }
        if (!shown.isEmpty()) {
            body.put("standby", shown);
        }
    }

    static boolean lookAlike(List<ServiceInstance> first, List<ServiceInstance> second) {
        IntPredicate same = at -> first.get(at).equals(second.get(at))
                || InstanceRecord.publicView(first.get(at)).equals(InstanceRecord.publicView(second.get(at)));
        return first.size() == second.size() && IntStream.range(0, first.size()).allMatch(same);
    }

    static JsonObject drained(List<LocalService> services) {
        JsonArray array = new JsonArray();
        for (LocalService service : services) {
            JsonObject entry = InstanceRecord.publicView(service.instance());
            entry.fieldNames().retainAll(List.of("service", "id", "name", "registeredId", "status"));
            array.add(entry.put("state", service.state().text()));
        }
        return new JsonObject().put("services", array);
    }

    static JsonObject localService(LocalService service) {
        JsonArray checks = new JsonArray();
        service.checks().forEach(check -> checks.add(check.toJson()));
        JsonObject record = record(service.instance());
        if (!service.addressKnown()) {
            record.putNull("address");
        }
        if (service.refusal() != null) {
            record.put("refusal", service.refusal());
        }
        return record.put("state", service.state().text())
                // Hexadecimal, as in etcdctl; JSON numbers lose precision beyond 2^53.
                .put("leaseId", service.leaseId() == 0 ? null : Long.toHexString(service.leaseId()))
                .put("ttlRemaining", service.ttlRemainingSeconds())
                .put("checks", checks);
    }
}
