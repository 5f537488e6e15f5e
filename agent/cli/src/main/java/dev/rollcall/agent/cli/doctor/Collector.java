package dev.rollcall.agent.cli.doctor;

import dev.rollcall.agent.cli.doctor.AgentReport.Cause;
import dev.rollcall.agent.cli.doctor.AgentReport.ClockOffset;
import dev.rollcall.agent.cli.http.HttpResult;
import dev.rollcall.agent.cli.http.RegisteredNames;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.client.wire.Daemons;
import dev.rollcall.registry.model.AgentTrust;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.JsonReader;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** Requests from agents what the checks need. The requests run in parallel, because some may time out. */
final class Collector {
    /** Field of a service with its critical instances, and then those that are starting. */
    static final String UNHEALTHY = "unhealthy";

    private static final int EXPLAINED_SERVICES = 20;

    private static final Comparator<List<ListedMember>> MOST_INFORMATIVE = Comparator.comparing(
                    (List<ListedMember> list) -> list.stream().anyMatch(ListedMember::leader))
            .thenComparing(list -> list.stream().filter(ListedMember::responds).count())
            .thenComparing(List::size);

    /** Messages of the JDK for a connection that the server has closed. It has no exception class for that. */
    private static final Set<String> CLOSED =
            Set.of("Error writing to server", "Unexpected end of file from server", "Connection reset", "Broken pipe");

    /** Limit of the history that is read: 10,000 events, newest first. */
    private static final int HISTORY_PAGES = 10;

    private final AgentApi api;
    /** Agents that did not respond to the first request. They get no others, since each may take until its timeout. */
    private final Map<StoreEndpoint, IOException> failures = new ConcurrentHashMap<>();

    private final Executor threads = Daemons.workers("doctor");

    Collector(AgentApi api) {
        this.api = api;
    }

    /**
     * Returns the state of the cluster to which these agents belong.
     *
     * @param anonymous whether members that need certificates may stay unexamined
     */
    ClusterReport collect(List<StoreEndpoint> endpoints, boolean anonymous) {
        Map<StoreEndpoint, List<ListedMember>> lists = forEach(endpoints, this::members);
        List<ListedMember> members = mostInformative(lists);
        boolean leader = members.stream().anyMatch(ListedMember::leader);

        Map<String, StoreEndpoint> urls = new LinkedHashMap<>();
        Set<StoreEndpoint> agents = new LinkedHashSet<>(endpoints);
        endpoints.forEach(endpoint -> urls.put(AgentReport.url(endpoint), endpoint));
        for (ListedMember member : members) {
            member.urls().forEach(url -> urls.put(url, StoreEndpoint.parse(url)));
            member.clientUrls().forEach(url -> agents.add(StoreEndpoint.parse(url)));
        }
        CompletableFuture<Map<StoreEndpoint, AgentReport>> reports = run(() ->
                forEach(agents, agent -> excused(report(agent, leader), anonymous && !endpoints.contains(agent))));
        CompletableFuture<List<JsonReader>> services = run(() -> services(endpoints));
        CompletableFuture<List<JsonReader>> events = run(() -> history(endpoints));
        CompletableFuture<List<JsonReader>> listed = run(() -> listed(endpoints, members));
        CompletableFuture<JsonReader> sites = run(() -> get(endpoints, "/v1/sites", "links"));
        Map<StoreEndpoint, PortState> states = forEach(new LinkedHashSet<>(urls.values()), PortState::of);
        Map<String, PortState> ports = new LinkedHashMap<>();
        urls.forEach((url, endpoint) -> ports.put(url, states.get(endpoint)));
        return new ClusterReport(
                Instant.now(),
                endpoints,
                reports.join(),
                lists,
                members,
                ports,
                services.join(),
                events.join(),
                listed.join(),
                RuleChecks.collect(
                        sites.join(),
                        services.join(),
                        path -> get(
                                endpoints,
                                path,
                                path.endsWith("/split")
                                        ? "parts"
                                        : path.contains("all=true") ? "instances" : "services")));
    }

    private static AgentReport excused(AgentReport report, boolean anonymous) {
        AgentReport.Failure failure = report.failure();
        return anonymous && failure != null && failure.cause() == Cause.TLS
                ? AgentReport.unreachable(Cause.NO_CERTIFICATES, failure.reason())
                : report;
    }

    private List<ListedMember> mostInformative(Map<StoreEndpoint, List<ListedMember>> lists) {
        return lists.values().stream().max(MOST_INFORMATIVE).orElse(List.of()).stream()
                .sorted(Comparator.comparing(ListedMember::label))
                .toList();
    }

    /** Returns the known zones of members, by name. Voters write no record before the first instance, but list themselves. */
    Map<String, String> zones(List<StoreEndpoint> endpoints, List<ListedMember> members) {
        List<JsonReader> recorded = list(endpoints, "/v1/agents", "agents");
        Map<String, String> zones = new HashMap<>();
        for (ListedMember member : members) {
            zoneOf(member, recorded)
                    .or(() -> zoneOf(member, list(responding(Stream.of(member)), "/v1/agents", "agents")))
                    .ifPresent(zone -> zones.put(member.label(), zone));
        }
        return zones;
    }

    /** A client agent with the name of a member may run anywhere, and records that disagree prove nothing. */
    private static Optional<String> zoneOf(ListedMember member, List<JsonReader> agents) {
        List<String> zones = agents.stream()
                .filter(agent -> agent.text("id").equals(member.name()))
                .filter(agent -> !agent.text("role").equals("client"))
                .map(agent -> agent.text("zone"))
                .distinct()
                .toList();
        return zones.size() == 1 && !zones.contains("") ? Optional.of(zones.get(0)) : Optional.empty();
    }

    /** Returns all agents. Members without a record are asked for their datacenter and their trust. */
    List<JsonReader> listed(List<StoreEndpoint> endpoints, List<ListedMember> members) {
        List<JsonReader> agents = list(endpoints, "/v1/agents", "agents");
        Map<String, JsonReader> unknown = agents.stream()
                .filter(agent -> !agent.has("datacenter") && !agent.text("role").equals("client"))
                .collect(Collectors.toMap(agent -> agent.text("id"), agent -> agent, (first, namesake) -> first));
        List<StoreEndpoint> urls = responding(members.stream().filter(member -> unknown.containsKey(member.label())));
        for (JsonReader self : forEach(urls, this::self).values()) {
            JsonReader agent = unknown.get(self.text("id"));
            if (agent != null && self.has("datacenter")) {
                agent.source().put("datacenter", self.text("datacenter"));
                AgentTrust.of(self).addTo(agent.source());
            }
        }
        return agents;
    }

    /** Returns what an agent says about itself; an empty object if it does not respond. */
    private JsonReader self(StoreEndpoint endpoint) {
        try {
            return api.get(endpoint, "/v1/agent").json();
        } catch (IOException | InvalidServiceException e) {
            return new JsonReader(new JsonObject());
        }
    }

    static List<StoreEndpoint> responding(Stream<ListedMember> members) {
        return members.filter(ListedMember::responds)
                .flatMap(member -> member.clientUrls().stream().map(StoreEndpoint::parse))
                .toList();
    }

    private <R> CompletableFuture<R> run(Supplier<R> task) {
        return CompletableFuture.supplyAsync(task, threads);
    }

    private <R> Map<StoreEndpoint, R> forEach(Collection<StoreEndpoint> endpoints, Function<StoreEndpoint, R> task) {
        Map<StoreEndpoint, CompletableFuture<R>> started = new LinkedHashMap<>();
        endpoints.forEach(endpoint -> started.put(endpoint, run(() -> task.apply(endpoint))));
        Map<StoreEndpoint, R> results = new LinkedHashMap<>();
        started.forEach((endpoint, result) -> results.put(endpoint, result.join()));
        return results;
    }

    /** Returns the best list of members that these agents have. */
    List<ListedMember> members(List<StoreEndpoint> endpoints) {
        return mostInformative(forEach(endpoints, this::members));
    }

    /** Returns the members that an agent lists; empty if it does not respond or is not connected to a member. */
    List<ListedMember> members(StoreEndpoint endpoint) {
        try {
            HttpResult response = api.get(endpoint, "/v1/members");
            return response.ok() ? ListedMember.parse(response) : List.of();
        } catch (IOException e) {
            failures.put(endpoint, e);
            return List.of();
        } catch (InvalidServiceException otherProgram) {
            return List.of();
        }
    }

    /** The services. The first ones with instances that get no traffic also have those, as {@link #UNHEALTHY}. */
    private List<JsonReader> services(List<StoreEndpoint> endpoints) {
        List<JsonReader> services = list(endpoints, "/v1/services", "services");
        services.stream()
                .filter(service -> ServiceChecks.lacksEndpoints(service) || ServiceChecks.failing(service) > 0)
                .limit(EXPLAINED_SERVICES)
                .forEach(service -> service.source().put(UNHEALTHY, unhealthy(endpoints, service)));
        return services;
    }

    private JsonArray unhealthy(List<StoreEndpoint> endpoints, JsonReader service) {
        return new JsonArray(list(endpoints, "/v1/services/" + service.text("name") + "?all=true", "instances").stream()
                .filter(instance -> List.of("critical", "starting").contains(instance.text("status")))
                .sorted(Comparator.comparing(instance -> instance.text("status")))
                .map(JsonReader::source)
                .toList());
    }

    /** Events of the last hour, newest first. */
    private List<JsonReader> history(List<StoreEndpoint> endpoints) {
        List<JsonReader> events = new ArrayList<>();
        String before = "";
        for (int page = 0; page < HISTORY_PAGES; page++) {
            JsonReader response = get(endpoints, "/v1/history?since=1h&limit=1000" + before, "events");
            events.addAll(response.children("events"));
            if (!response.has("next")) {
                break;
            }
            before = "&before=" + response.source().getValue("next");
        }
        return events;
    }

    /** Returns the elements of a list from the first agent that has it; empty if there is none. */
    private List<JsonReader> list(List<StoreEndpoint> endpoints, String path, String key) {
        return get(endpoints, path, key).children(key);
    }

    /** The first response with an array of this name, or an empty object. */
    private JsonReader get(List<StoreEndpoint> endpoints, String path, String key) {
        for (StoreEndpoint endpoint : endpoints) {
            try {
                if (!failures.containsKey(endpoint)) {
                    return api.getList(endpoint, path, key);
                }
            } catch (IOException e) {
                // Try the next agent.
            }
        }
        return new JsonReader(new JsonObject());
    }

    private AgentReport report(StoreEndpoint endpoint, boolean leader) {
        IOException failure = failures.get(endpoint);
        if (failure != null) {
            return unreachable(endpoint, failure);
        }
        try {
            long requestedMs = System.currentTimeMillis();
            HttpResult metrics = api.get(endpoint, "/metrics");
            long dateMs = metrics.dateMs();
            ClockOffset clock = dateMs == 0 ? null : ClockOffset.of(dateMs, requestedMs, System.currentTimeMillis());
            MetricSamples samples = metrics.ok() ? MetricSamples.parse(metrics.body()) : MetricSamples.NONE;
            AgentReport.Unready unready = unready(endpoint, leader);
            HttpResult self = api.get(endpoint, "/v1/agent");
            JsonReader agent = self.json();
            AgentReport.Unready why = unready == null && leader ? withoutServices(endpoint, samples) : unready;
            String version = Builds.name(api.get(endpoint, "/version"), samples);
            return new AgentReport(null, why, version, samples, clock, refusals(self), self.ok() ? agent : null);
        } catch (InvalidServiceException otherProgram) {
            return identify(api, endpoint);
        } catch (IOException e) {
            return unreachable(endpoint, e);
        }
    }

    /** Returns a report with only the version of the program at an endpoint, or the failure. */
    static AgentReport identify(AgentApi api, StoreEndpoint endpoint) {
        try {
            String version = Builds.name(api.get(endpoint, "/version"), MetricSamples.NONE);
            return new AgentReport(null, null, version, MetricSamples.NONE, null, List.of(), null);
        } catch (IOException e) {
            return unreachable(endpoint, e);
        }
    }

    /** The store can be ready while lookups are not. A full table refuses some too, and has its own finding. */
    private AgentReport.@Nullable Unready withoutServices(StoreEndpoint endpoint, MetricSamples samples)
            throws IOException {
        boolean full = samples.value("rollcall_table_omitted_instances") > 0;
        boolean loaded = full || api.get(endpoint, "/v1/services/rollcall").status() != 503;
        String action = "its log says why; with authentication, its --agent-user must be able to read rollcall/";
        return loaded ? null : new AgentReport.Unready("it has not loaded the services", false, action);
    }

    /** Returns the services that an agent could not register. Each problem lacks its subject. */
    private static List<CheckOutcome.Finding> refusals(HttpResult response) {
        if (response.status() == 401) {
            return List.of(AgentReport.NEEDS_USER);
        }
        JsonReader agent = response.json();
        return Stream.concat(agent.children("services").stream(), agent.children("refusals").stream())
                .filter(service -> service.has("refusal"))
                .map(service -> new CheckOutcome.Finding(
                        "could not register " + RegisteredNames.service(service)
                                + (service.has("time") ? " at " + service.text("time") : ""),
                        service.text("refusal")))
                .distinct()
                .limit(EXPLAINED_SERVICES)
                .toList();
    }

    private static AgentReport unreachable(StoreEndpoint endpoint, IOException failure) {
        StoreEndpoint secure = new StoreEndpoint(endpoint.host(), endpoint.port(), true);
        if (!endpoint.tls() && PortState.of(secure).certificate() != null) {
            return AgentReport.unreachable(Cause.NEEDS_HTTPS, "it uses TLS: write https://" + endpoint.authority());
        }
        String reason = String.valueOf(failure.getMessage());
        if (!CLOSED.contains(reason)) {
            return AgentReport.unreachable(
                    failure.getCause() instanceof SSLException ? Cause.TLS : Cause.OTHER, reason);
        }
        // With TLS 1.3 a server refuses a missing client certificate after the handshake.
        return endpoint.tls()
                ? AgentReport.unreachable(Cause.TLS, "TLS: the agent closed the connection")
                : AgentReport.unreachable(Cause.NOT_HTTP, "it closes the connection");
    }

    /**
     * Returns why an agent is not ready; null if it is, or if it is a learner, which never is. Without a leader no agent is
     * ready, and each takes seconds to notice, so only those that are starting are found.
     */
    private AgentReport.@Nullable Unready unready(StoreEndpoint endpoint, boolean leader) throws IOException {
        HttpResult response = api.get(endpoint, leader ? "/readyz?verbose" : "/livez?verbose");
        return response.body()
                .lines()
                .filter(line -> line.startsWith("[-]") || line.contains("recovery in progress"))
                .filter(line -> !line.contains("learner") && !line.contains("CORRUPT"))
                .findFirst()
                .map(AgentReport.Unready::parse)
                .orElse(null);
    }
}
