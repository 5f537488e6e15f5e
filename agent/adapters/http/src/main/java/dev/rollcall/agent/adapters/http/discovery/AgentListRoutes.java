package dev.rollcall.agent.adapters.http.discovery;

import dev.rollcall.agent.discovery.access.Gate;
import dev.rollcall.agent.discovery.access.ReadScope;
import dev.rollcall.agent.transport.http.ListResponses;
import dev.rollcall.agent.transport.http.Parameters;
import dev.rollcall.agent.transport.http.Problem;
import dev.rollcall.agent.transport.http.StoreErrors;
import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import dev.rollcall.registry.core.agents.AgentList;
import dev.rollcall.registry.core.agents.AgentList.Entry;
import dev.rollcall.registry.core.agents.AgentList.Listing;
import dev.rollcall.registry.core.agents.AgentRecord;
import dev.rollcall.registry.core.register.Presence;
import dev.rollcall.registry.core.table.Lookup;
import dev.rollcall.registry.core.table.TableStatus;
import dev.rollcall.registry.model.AgentTrust;
import dev.rollcall.registry.model.NodeState;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Routes that list agents: {@code /v1/agents} and {@code /v1/services/{name}/consumers}. */
public final class AgentListRoutes {
    /** Maximum number of lists in memory. Further requests wait for their turn. */
    public static final int MAX_LISTS = 2;

    private static final int MAX_WAITING = 64;
    private static final long TIMEOUT_MS = 10_000;

    private static final String DEFAULT_MEMBER = "default";

    private final AgentList agents;
    private final Presence self;
    private final Supplier<Future<JsonArray>> members;
    private final Lookup table;
    private final TableStatus status;
    private final Gate gate;
    private final ListResponses responses = new ListResponses(4 * MAX_LISTS);
    private final Deque<Promise<Void>> waiting = new ArrayDeque<>();
    private int reading;

    /**
     * @param members returns the members as {@code /v1/members} does; none if they are those of etcd
     * @param table has the registered names of services, which the records of agents lack
     */
    public AgentListRoutes(
            AgentList agents,
            Presence self,
            Supplier<Future<JsonArray>> members,
            Lookup table,
            TableStatus status,
            Gate gate) {
        this.agents = agents;
        this.self = self;
        this.members = members;
        this.table = table;
        this.status = status;
        this.gate = gate;
    }

    public void mountOn(Router router) {
        ApiRoutes api = new ApiRoutes(router, gate);
        api.readOnly("/v1/agents", Parameters.NONE, context -> list(context, null));
        api.readOnly("/v1/services/:name/consumers", Parameters.NONE, context -> {
            String name = DiscoveryRoutes.serviceOf(context);
            ReadScope.of(ApiRequest.of(context))
                    .require(name)
                    .compose(permitted -> list(context, name))
                    .onFailure(context::fail);
        });
    }

    private Future<Void> list(RoutingContext context, @Nullable String service) {
        Context loop = context.vertx().getOrCreateContext();
        return turn().onSuccess(admitted -> loop.runOnContext(task -> read(service)
                .compose(all -> readable(context, all.entries()).map(shown -> new Listing(shown, all.incomplete())))
                .onComplete(ended -> endTurn())
                .onComplete(
                        all -> send(context, all),
                        cause -> StoreErrors.problem("the list of agents is not available", cause)
                                .send(context))));
    }

    /** Runs a task with the recorded agents, within the limit of lists. A list that cannot be read is empty and incomplete. */
    <T> Future<T> withAll(RoutingContext context, Function<Listing, Future<T>> task) {
        return VertxEventLoop.completeOn(context.vertx().getOrCreateContext(), turn())
                .compose(admitted -> agents.read(null, status.isOutdated()).timeout(TIMEOUT_MS, TimeUnit.MILLISECONDS))
                .otherwise(new Listing(List.of(), true))
                .compose(task)
                .andThen(ended -> endTurn());
    }

    private synchronized Future<Void> turn() {
        if (reading < MAX_LISTS) {
            reading++;
            return Future.succeededFuture();
        }
        if (waiting.size() >= MAX_WAITING) {
            throw new RejectedException(503, "too many requests for the list of agents: try again");
        }
        waiting.add(Promise.promise());
        return waiting.getLast().future();
    }

    private synchronized void endTurn() {
        if (waiting.isEmpty()) {
            reading--;
        } else {
            waiting.remove().complete();
        }
    }

    private Future<Listing> read(@Nullable String service) {
        Future<JsonArray> known = members.get().otherwise(new JsonArray());
        return agents.read(service, status.isOutdated())
                .timeout(TIMEOUT_MS, TimeUnit.MILLISECONDS)
                .compose(stored -> self.current()
                        .compose(own -> known.map(rows -> new Listing(
                                withMembers(stored.entries(), own, rows, service == null), stored.incomplete()))));
    }

    /**
     * Takes the roles from the member list.
     *
     * @param complete whether to add members without a record: voters write none before the first instance
     */
    private static List<Entry> withMembers(List<Entry> stored, AgentRecord own, JsonArray rows, boolean complete) {
        Map<String, JsonObject> byName = new TreeMap<>();
        rows.forEach(row -> byName.put(((JsonObject) row).getString("name"), (JsonObject) row));
        nameDefaultMember(byName, stored, own);
        List<Entry> all = new ArrayList<>(stored);
        if (complete) {
            Predicate<Entry> isOwn = entry ->
                    entry.agent().id().equals(own.id()) && (own.role().equals("client") || mayBeMember(entry, stored));
            if (all.stream().noneMatch(isOwn.and(Entry::alive))) {
                all.removeIf(isOwn);
                all.add(new Entry(own, true, "", false));
            }
            byName.forEach((name, row) -> {
                Stream<Entry> named =
                        all.stream().filter(entry -> entry.agent().id().equals(name));
                if (!name.isEmpty() && named.noneMatch(entry -> mayBeMember(entry, stored))) {
                    all.add(ofMember(name, row));
                }
            });
            all.sort(Comparator.comparing(entry -> entry.agent().id()));
        }
        all.replaceAll(entry -> {
            AgentRecord agent = entry.agent();
            JsonObject member = byName.get(agent.id());
            String role = member != null && mayBeMember(entry, stored)
                    ? member.getString("role")
                    : rows.isEmpty() ? agent.role() : "client";
            return entry.shown(role, agent.services());
        });
        return all;
    }

    /** A voter without {@code --name} is the member "default", but as an agent it has the name of its host. */
    private static void nameDefaultMember(Map<String, JsonObject> byName, List<Entry> stored, AgentRecord own) {
        Stream<AgentRecord> trusted = stored.stream()
                .filter(entry -> entry.alive() && entry.claimant().isEmpty())
                .map(Entry::agent);
        List<String> voters = Stream.concat(Stream.of(own), trusted)
                .filter(agent -> agent.role().equals("voter"))
                .map(AgentRecord::id)
                .toList();
        if (byName.containsKey(DEFAULT_MEMBER) && !voters.contains(DEFAULT_MEMBER)) {
            voters.stream()
                    .filter(id -> !byName.containsKey(id))
                    .findFirst()
                    .ifPresent(id -> byName.put(id, byName.remove(DEFAULT_MEMBER)));
        }
    }

    /** A voter may have any user. Such a record counts as that of the member with its name only if there is no trusted one. */
    private static boolean mayBeMember(Entry entry, List<Entry> stored) {
        AgentRecord agent = entry.agent();
        Predicate<Entry> trusted =
                other -> other.claimant().isEmpty() && other.agent().id().equals(agent.id());
        return trusted.test(entry)
                || (!agent.role().equals("client") && stored.stream().noneMatch(trusted));
    }

    private static Entry ofMember(String name, JsonObject row) {
        JsonArray urls = row.getJsonArray("peerUrls");
        String address = urls.isEmpty() ? "" : urls.getString(0).replaceAll("^.*://\\[?|\\]?:\\d+/?$", "");
        AgentRecord agent = new AgentRecord(
                name,
                address,
                "",
                "",
                "",
                null,
                List.of(),
                0,
                List.of(),
                false,
                null,
                NodeState.NONE,
                List.of(),
                null,
                "",
                AgentTrust.NONE);
        return new Entry(agent, row.getValue("term") != null, "", false);
    }

    private static Future<List<Entry>> readable(RoutingContext context, List<Entry> all) {
        ReadScope scope = ReadScope.of(ApiRequest.of(context));
        if (scope.isOpen()) {
            return Future.succeededFuture(all);
        }
        List<String> names = all.stream()
                .flatMap(entry -> entry.agent().services().stream())
                .distinct()
                .toList();
        return scope.filter(names, Function.identity())
                .map(Set::copyOf)
                .map(allowed -> all.stream()
                        .map(entry -> {
                            Stream<String> shown =
                                    entry.agent().services().stream().filter(allowed::contains);
                            return entry.shown(entry.agent().role(), shown.toList());
                        })
                        .toList());
    }

    private void send(RoutingContext context, Listing all) {
        JsonObject head = JsonObject.of("count", all.entries().size());
        if (all.incomplete()) {
            head.put("incomplete", true);
        }
        String site = table.directory().name();
        Map<String, String> names = new HashMap<>();
        Function<Entry, JsonObject> json = entry -> {
            List<String> labels = entry.agent().services();
            List<String> registered = labels.stream()
                    .map(label -> names.computeIfAbsent(label, this::registeredName))
                    .toList();
            JsonObject shown = site.isEmpty() ? entry.toJson() : entry.toJson().put("site", site);
            return registered.equals(labels) ? shown : shown.put("registeredNames", registered);
        };
        DiscoveryRoutes.jsonHead(context);
        if (!responses.send(context, new ListBody<>(head, "agents", all.entries(), json).parts("", ""))) {
            Problem.send(context, 503, "too many lists of agents are being sent: try again");
        }
    }

    /** An agent that holds single services would have to load each one. */
    private String registeredName(String label) {
        Lookup.Found found = status.holdsAll() ? table.inspect(label).result() : null;
        return found == null ? label : found.view().registeredName();
    }
}
