package dev.rollcall.agent.adapters.http.discovery;

import dev.rollcall.agent.adapters.http.discovery.EventEncoder.Quality;
import dev.rollcall.agent.discovery.access.Gate;
import dev.rollcall.agent.discovery.access.ReadScope;
import dev.rollcall.agent.discovery.catalog.Catalog;
import dev.rollcall.agent.discovery.catalog.DiscoveryErrors;
import dev.rollcall.agent.discovery.catalog.InstanceSearch;
import dev.rollcall.agent.discovery.catalog.PagedList;
import dev.rollcall.agent.discovery.catalog.Selection;
import dev.rollcall.agent.discovery.catalog.TextSearch;
import dev.rollcall.agent.discovery.registration.Registrar;
import dev.rollcall.agent.transport.http.Bodies;
import dev.rollcall.agent.transport.http.ListResponses;
import dev.rollcall.agent.transport.http.Parameters;
import dev.rollcall.agent.transport.http.Problem;
import dev.rollcall.agent.transport.http.RequestFailures;
import dev.rollcall.agent.transport.http.StoreErrors;
import dev.rollcall.agent.transport.http.body.BodyMemory;
import dev.rollcall.agent.transport.http.body.BodyReader;
import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.agent.transport.http.message.DirectRoute;
import dev.rollcall.agent.transport.http.message.Reply;
import dev.rollcall.agent.transport.http.message.RequestHead;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import dev.rollcall.agent.transport.http.request.VoterClient;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.core.checks.ProbeProblems;
import dev.rollcall.registry.core.register.Handover;
import dev.rollcall.registry.core.register.LocalInstances;
import dev.rollcall.registry.core.register.SiteGuard;
import dev.rollcall.registry.core.table.Lookup;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.core.table.Suspects;
import dev.rollcall.registry.core.table.TableStatus;
import dev.rollcall.registry.core.table.Targets;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Target;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Routes of the discovery API: {@code /v1/services} and {@code /v1/services/{name}} (JSON or event stream), {@code
 * /v1/services/{name}/confirm}, {@code /v1/instances}, {@code /v1/instances/search}, {@code /v1/prometheus/targets}, {@code /v1/agent}, {@code
 * /v1/agent/drain} and {@code /resolve}. Errors are returned as {@link Problem}. One object can serve the routers of several event loops; its limits apply to all of them together.
 */
public final class DiscoveryRoutes {
    /** Maximum number of open event streams; further requests get 503. */
    public static final int MAX_STREAMS = 10_000;

    /**
     * Maximum number of instance lists being sent; further requests get 503. Each list holds references to all of its
     * instances.
     */
    public static final int MAX_LISTS = 100;

    private static final long HEARTBEAT_MS = 15_000;

    private static final String SERVICE = "/v1/services/";
    private static final String RESOLVE = "/resolve";

    // Encoded once, because each lookup sends them.
    private static final CharSequence AGE = HttpHeaders.createOptimized("Age");
    private static final CharSequence JSON = HttpHeaders.createOptimized("application/json");
    private static final CharSequence NO_STORE = HttpHeaders.createOptimized("no-store");

    private static final Parameters TARGET = Parameters.of("filter").andRepeatable(Target.PARAMETERS);
    private static final Parameters LOOKUP = TARGET.and("all", "standby");
    private static final Parameters NAME = Parameters.of("name", "type");
    private static final Parameters DIRECT_LOOKUP = ApiRoutes.ofRead(LOOKUP);
    private static final Parameters DIRECT_NAME = ApiRoutes.ofRead(NAME);
    private static final Parameters LIST = TARGET.andRepeatable(List.of(TextSearch.PARAMETER));
    private static final Parameters SEARCH = Parameters.of(Arrays.stream(InstanceSearch.By.values())
            .map(InstanceSearch.By::parameter)
            .toArray(String[]::new));

    /** The keys of a request's {@link Catalog}, and of the {@link Lookup} whose age its response has. */
    private static final String CATALOG = "catalog";

    private static final String SOURCE = "source";

    private final Lookup lookup;
    private final ServiceLookup service;
    private final Suspects suspects;
    private final Catalog catalog;
    private final Names names;
    private final AgentHandlers agent;
    private final Limits limits;
    private final Gate gate;
    private final AtomicInteger streams = new AtomicInteger();
    private final ListResponses lists;
    /** Responses about one service, this agent or the names of all services, which only the client port limits. */
    private final ListResponses lookups = new ListResponses(Long.MAX_VALUE);
    /** Bodies are short enough to count as part of their connection. */
    private final BodyReader bodies = new BodyReader(new BodyMemory(Long.MAX_VALUE), AgentHandlers.MAX_BODY_BYTES);

    private final EventEncoder<Selection> listEvents = new EventEncoder<>("services", ResponseBodies::changes);
    private final Map<EventForm, EventEncoder<ServiceView>> serviceEvents = new ConcurrentHashMap<>();

    /** Answers {@code /resolve}. */
    public interface Names {
        /** @param direct whether a {@link DirectRoute} asks, so that the result never completes unless its lists are in memory */
        Future<JsonObject> resolve(String name, String type, ReadScope scope, boolean direct);
    }

    /** @param heartbeatMs interval between heartbeats on an event stream */
    public record Limits(int streams, int lists, long heartbeatMs) {
        /** @param maxStreams limit of event streams that the client connections allow */
        public static Limits of(long maxStreams) {
            return new Limits((int) Math.min(maxStreams, MAX_STREAMS), MAX_LISTS, HEARTBEAT_MS);
        }
    }

    /** The parts of the registry that these routes use. */
    public record Views(
            Lookup lookup,
            TableStatus table,
            Suspects suspects,
            LocalInstances instances,
            ProbeProblems checkProblems,
            SiteGuard site,
            Handover handover) {}

    public DiscoveryRoutes(
            Views views, Registrar registrar, Catalog catalog, Names names, AgentView agent, Limits limits, Gate gate) {
        this.gate = gate;
        this.lookup = views.lookup();
        this.service = new ServiceLookup(lookup, catalog, gate);
        this.suspects = views.suspects();
        this.catalog = catalog;
        this.names = names;
        this.agent = new AgentHandlers(views, registrar, agent, catalog, lookups, gate);
        this.limits = limits;
        this.lists = new ListResponses(limits.lists());
    }

    /**
     * @param all whether events contain all instances, or the endpoints only
     * @param standby whether they also contain the standby
     * @param namesSite whether the target names a site, so that instances of other sites are no failover
     */
    private record EventForm(boolean all, boolean standby, boolean namesSite) {}

    private EventEncoder<ServiceView> newEncoder(EventForm form) {
        return new EventEncoder<>("endpoints", (sent, view, reset) -> {
            ServiceView standby = form.standby() ? view.standby() : view.with(List.of());
            boolean sameStandby = sent == null
                    || !form.standby()
                    || ResponseBodies.lookAlike(sent.standby().endpoints(), standby.endpoints());
            ListBody<?> body = ResponseBodies.update(sameStandby ? sent : null, view, reset, form.all(), shownSite());
            if (body != null && !form.namesSite()) {
                ResponseBodies.addFailover(view, body);
                ResponseBodies.addStandby(standby, body);
            }
            return body;
        });
    }

    private String shownSite() {
        return lookup.directory().shown();
    }

    /** Returns the number of open event streams. */
    public int openStreams() {
        return streams.get();
    }

    /** Returns the number of instance lists being sent. */
    public long openLists() {
        return lists.open();
    }

    /** The {@link DirectRoute} of {@code /v1/services/{name}} and {@code /resolve}. */
    public @Nullable Reply direct(RequestHead head) {
        String name = head.segmentAfter(SERVICE);
        ReadScope scope = name != null || head.path().equals(RESOLVE) ? gate.directScope(head) : null;
        if (scope == null) {
            return null;
        }
        if (name == null) {
            DIRECT_NAME.checkRead(head.params());
            return resolve(head, scope, true).result();
        }
        DIRECT_LOOKUP.checkRead(head.params());
        ServiceLookup.Request request = ServiceLookup.Request.of(head, checked(name));
        return acceptsStream(head) || !service.isInMemory(request)
                ? null
                : service.targets(request, scope)
                        .compose(targets -> service.reply(request, targets, scope, true))
                        .result();
    }

    public void mountOn(Router router) {
        ApiRoutes api = new ApiRoutes(router, gate);
        api.readOnly(SERVICE + ":name", LOOKUP, this::service);
        api.readOnly("/v1/services", LIST.and("rules"), ofAll(this::services));
        api.readOnly("/v1/instances", LIST, ofAll(this::instances));
        api.readOnly(VoterClient.SEARCH_PATH, SEARCH, this::search);
        api.readOnly("/v1/prometheus/targets", LIST, ofAll(this::prometheusTargets));
        api.readOnly("/v1/agent", Parameters.NONE, agent::show);
        api.readOnly(RESOLVE, NAME, this::resolve);
        new ConnectionRoute(agent.registrar(), gate, streams, limits).mountOn(router);
        api.changeWithBody(HttpMethod.POST, "/v1/agent/drain", Parameters.of("wait"), withBody(agent::drain));
        ApiRoutes.ofInstances(router, gate)
                .changeWithBody(HttpMethod.POST, "/v1/agent/handover", Parameters.NONE, withBody(agent::handover));
        String confirm = "/v1/services/:name/confirm";
        api.change(HttpMethod.POST, confirm, Parameters.NONE, new LossConfirmationHandler(suspects)::confirm);
        List.of("/v1/agent/drain", "/v1/agent/handover", confirm).forEach(path -> api.refuseOthers(path, "POST"));
    }

    private Handler<RoutingContext> withBody(BiConsumer<RoutingContext, Buffer> handler) {
        return context -> bodies.read(context, body -> {
                    handler.accept(context, Buffer.buffer(body));
                    return Future.succeededFuture();
                })
                .onFailure(context::fail);
    }

    private Handler<RoutingContext> ofAll(Handler<RoutingContext> handler) {
        return context -> {
            filter(context);
            Target conditions = conditionsOf(context);
            String site = conditions.site();
            service.requireSite(site);
            if (isStream(context)
                    && (!conditions.isWhole() || lookup.directory().links().containsKey(site))) {
                throw new RejectedException(
                        400, "the stream of all services has all instances of this site: follow single services");
            }
            catalog.site(site)
                    .map(ofSite -> {
                        context.put(CATALOG, ofSite).put(SOURCE, lookup.site(site));
                        ofSite.orVoter(ApiRequest.of(context), () -> handler.handle(context));
                        return ofSite;
                    })
                    .onFailure(context::fail);
        };
    }

    private void services(RoutingContext context) {
        if (Parameters.flag(context, "rules")) {
            rules(context);
        } else if (!isStream(context)) {
            selectAll(
                    context,
                    Catalog::allOrSaved,
                    (some, all) -> send(context, lookups, ResponseBodies.services(some), some.incomplete()),
                    all -> ResponseBodies.pagedServices(all, "", "]}", page -> filtered(context, page)));
        } else if (catalog.hasOnlySaved()) {
            // The stream ends with the saved lists, so that none of its events can pass for complete.
            streamServices(context, catalog::hasOnlySaved, catalog::allOrSaved, () -> true);
        } else if (catalog.isLocal()) {
            streamServices(context, catalog::isLocal, catalog::all, this::isIncomplete);
        } else {
            admitStream(context);
            PagedEventStream.open(context, catalog, limits.heartbeatMs()).onComplete(end -> streams.decrementAndGet());
        }
    }

    private void rules(RoutingContext context) {
        if (isStream(context) || LIST.names().stream().anyMatch(context.queryParams()::contains)) {
            throw new RejectedException(400, "the list of rules takes no other parameter, and is no event stream");
        }
        new RuledServices(catalog, ApiRequest.of(context))
                .read()
                .onSuccess(all -> send(context, lookups, all.body(), all.incomplete()))
                .onFailure(context::fail);
    }

    private void streamServices(
            RoutingContext context,
            BooleanSupplier lasts,
            Supplier<Future<Selection>> source,
            BooleanSupplier incomplete) {
        admitStream(context);
        Supplier<Quality> quality = () -> Quality.of(lookup, lookup, incomplete.getAsBoolean());
        EventResponse<Selection> stream = stream(context, listEvents, quality);
        stream.open("services", listener -> {
            LatestSelection readable = new LatestSelection(context, source, all -> listener.accept(all, false));
            ReadScope.of(ApiRequest.of(context)).recheck(readable::update, stream::reset);
            return catalog.subscribe(() -> {
                if (lasts.getAsBoolean()) {
                    var unused = readable.update();
                } else {
                    stream.reset();
                }
            });
        });
    }

    private void instances(RoutingContext context) {
        selectAll(
                context,
                Catalog::allOrSaved,
                (some, all) -> send(context, lists, ResponseBodies.instances(some, all), some.incomplete()),
                all -> new PagedList<>(
                        ResponseBodies.instances(all, all).format("", ""),
                        page -> filtered(context, page).map(ResponseBodies::allOf)));
    }

    private void prometheusTargets(RoutingContext context) {
        ListResponses.Format<ServiceInstance> format = new ListResponses.Format<>("[", PrometheusTargets::encode, "]");
        // Prometheus keeps its targets after an error, and would drop those that saved lists lack.
        selectAll(
                context,
                Catalog::all,
                (some, all) -> send(
                        context, lists, format.parts(targets(some.services()).iterator()), some.incomplete()),
                all -> new PagedList<>(format, page -> filtered(context, page).map(DiscoveryRoutes::targets)));
    }

    private static List<ServiceInstance> targets(List<ServiceView> services) {
        return ResponseBodies.allOf(services).stream()
                .filter(instance -> instance.port() != 0)
                .toList();
    }

    private void search(RoutingContext context) {
        List<InstanceSearch> searches = Arrays.stream(InstanceSearch.By.values())
                .flatMap(by -> context.queryParam(by.parameter()).stream().map(value -> new InstanceSearch(by, value)))
                .toList();
        if (searches.size() != 1) {
            throw new RejectedException(400, "give exactly one parameter: address, agent, tag or near");
        }
        catalog.search(searches.get(0))
                .compose(found -> ReadScope.of(ApiRequest.of(context)).filter(found, ServiceInstance::service))
                .onSuccess(found -> send(context, lists, ResponseBodies.found(found), isIncomplete()))
                .onFailure(context::fail);
    }

    private void send(RoutingContext context, ListResponses responses, ListBody<?> body, boolean incomplete) {
        send(context, responses, body.incomplete(incomplete).parts("", ""), incomplete);
    }

    private void send(RoutingContext context, ListResponses responses, Iterator<Buffer> parts, boolean incomplete) {
        send(context, responses, described(Reply.inParts(parts), context.get(SOURCE, lookup), incomplete));
    }

    private static void send(RoutingContext context, ListResponses responses, Reply reply) {
        if (!responses.send(context, reply)) {
            Problem.send(context, 503, "too many concurrent instance lists (limit " + responses.max() + "): try again");
        }
    }

    /**
     * @param respond gets the selected services, and all of them
     * @param paged returns the list of an agent that does not hold all services
     */
    private void selectAll(
            RoutingContext context,
            Function<Catalog, Future<Selection>> source,
            BiConsumer<Selection, Selection> respond,
            Function<Selection, PagedList<?>> paged) {
        Catalog ofSite = context.get(CATALOG);
        Future<Selection> unfiltered = source.apply(ofSite);
        unfiltered
                .compose(all -> all.paged() ? Future.succeededFuture(all) : filtered(context, all, ofSite::query))
                .compose(all -> all.readable(ApiRequest.of(context)))
                .compose(all -> new TextSearch(context.queryParam(TextSearch.PARAMETER), catalog).in(all))
                .onSuccess(selection -> {
                    if (selection.paged()) {
                        jsonHead(context).putHeader("Age", "0");
                        paged.apply(selection).send(ApiRequest.of(context), ofSite.scans());
                    } else {
                        respond.accept(selection.with(subsets(context, selection.services())), unfiltered.result());
                    }
                })
                .onFailure(context::fail);
    }

    private Future<List<ServiceView>> filtered(RoutingContext context, List<ServiceView> page) {
        return filtered(context, page, filter -> catalog.query(page, filter))
                .compose(some -> new TextSearch(context.queryParam(TextSearch.PARAMETER), catalog).in(some))
                .map(some -> subsets(context, some));
    }

    /** Applies the parameters of a target to each service, and leaves out those without a matching instance. */
    private static List<ServiceView> subsets(RoutingContext context, List<ServiceView> services) {
        Target target = conditionsOf(context);
        return target.isWhole()
                ? services
                : services.stream()
                        .map(view -> view.with(target.select(view.instances())))
                        .filter(view -> !view.instances().isEmpty())
                        .toList();
    }

    private static Target conditionsOf(RoutingContext context) {
        return Target.of("any").with(context::queryParam);
    }

    /** Returns the data that matches the filter of the request, or all data if there is no filter. */
    private <T> Future<T> filtered(RoutingContext context, T all, Function<String, Future<T>> query) {
        String filter = filter(context);
        return filter.isBlank() ? Future.succeededFuture(all) : query.apply(filter);
    }

    private String filter(RoutingContext context) {
        String filter = context.request().getParam("filter", "");
        requireCatalog(context, filter);
        return filter;
    }

    private void requireCatalog(RoutingContext context, String filter) {
        if (!filter.isBlank() && !catalog.isEnabled() && !isStream(context)) {
            throw new RejectedException(501, "filtered queries are disabled on this agent (--catalog=off)");
        }
    }

    private boolean isIncomplete() {
        Selection all = catalog.isLocal() ? catalog.all().result() : null;
        return all != null && all.incomplete();
    }

    /** Returns the label of the service in the path, which lookups and permissions use. Consul's clients can register any text. */
    public static String serviceOf(RoutingContext context) {
        return Labels.of(nameOf(context));
    }

    static String nameOf(RoutingContext context) {
        return checked(context.pathParam("name"));
    }

    private static String checked(String name) {
        if (name.length() > Labels.MAX_NAME_LENGTH) {
            throw new RejectedException(400, "a service name has at most " + Labels.MAX_NAME_LENGTH + " characters");
        }
        return name;
    }

    private void service(RoutingContext context) {
        ServiceLookup.Request request = ServiceLookup.Request.of(RequestHead.of(context), nameOf(context));
        requireCatalog(context, request.filter());
        ReadScope scope = ReadScope.of(ApiRequest.of(context));
        service.targets(request, scope)
                .compose(targets -> isStream(context)
                        ? follow(context, targets, request)
                        : service.reply(request, targets, scope, false).map(reply -> {
                            send(context, lookups, reply);
                            return null;
                        }))
                .onFailure(context::fail);
    }

    private Future<Void> follow(RoutingContext context, List<Target> candidates, ServiceLookup.Request request) {
        boolean all = request.all();
        ReadScope scope = ReadScope.of(ApiRequest.of(context));
        admitStream(context);
        Supplier<Quality> quality = () -> {
            Targets.Resolved found = Targets.find(candidates, lookup::inspect).result();
            boolean incomplete = found != null && found.whole().incomplete();
            return Quality.of(lookup, found == null ? lookup : service.sourceOf(found), incomplete);
        };
        boolean namesSite = candidates.stream().anyMatch(one -> !one.site().isEmpty());
        var encoder = serviceEvents.computeIfAbsent(new EventForm(all, request.standby(), namesSite), this::newEncoder);
        EventResponse<ServiceView> stream = stream(context, encoder, quality);
        try {
            stream.open(
                    candidates.get(0).service(),
                    listener -> Targets.OF_PROCESS.subscribe(
                            candidates,
                            all ? lookup::observe : lookup::subscribe,
                            new ServiceLookup.ExplainedStart(
                                    view -> service.explained(view, request, scope),
                                    (view, reset) -> listener.accept(service.counted(view, request), reset))));
        } catch (Targets.LimitException full) {
            streams.decrementAndGet();
            return Future.failedFuture(full);
        }
        List<String> services = candidates.stream().map(Target::service).toList();
        scope.recheck(() -> Future.all(services.stream().map(scope::require).toList()), stream::reset);
        return Future.succeededFuture();
    }

    private static boolean isStream(RoutingContext context) {
        return acceptsStream(RequestHead.of(context))
                && context.request().method().equals(HttpMethod.GET);
    }

    private static boolean acceptsStream(RequestHead request) {
        String accept = request.header(HttpHeaders.ACCEPT);
        return accept != null && accept.contains("text/event-stream");
    }

    private void admitStream(RoutingContext context) {
        if (context.request().getParam("filter") != null || context.request().getParam(TextSearch.PARAMETER) != null) {
            throw new RejectedException(400, "event streams do not support filters or searches");
        }
        if (streams.incrementAndGet() > limits.streams()) {
            streams.decrementAndGet();
            throw new RejectedException(
                    503, "too many event streams (limit " + limits.streams() + "): use another agent");
        }
    }

    private <T> EventResponse<T> stream(RoutingContext context, EventEncoder<T> encoder, Supplier<Quality> quality) {
        return new EventResponse<>(context, quality, encoder, limits.heartbeatMs(), streams::decrementAndGet);
    }

    private void resolve(RoutingContext context) {
        resolve(RequestHead.of(context), ReadScope.of(ApiRequest.of(context)), false)
                .onSuccess(reply -> reply.putHeaders(context.response())
                        .end(Bodies.of(context, reply.parts().next())))
                .onFailure(context::fail);
    }

    private Future<Reply> resolve(RequestHead request, ReadScope scope, boolean direct) {
        String name = request.param("name", "");
        if (name.isEmpty() || name.length() > 255) {
            throw new RejectedException(
                    400, "the parameter name is required, with at most 255 characters: /resolve?name=orders&type=SRV");
        }
        return names.resolve(name, request.param("type", "A"), scope, direct)
                .map(answer -> described(Reply.of(Buffer.buffer(answer.encode())), lookup, false));
    }

    /** Adds the headers of a list. Lookups work without a quorum, even after a restart, so {@code Age} shows how old the data is. */
    static Reply described(Reply list, Lookup source, boolean incomplete) {
        list.with(HttpHeaders.CONTENT_TYPE, JSON)
                .with(HttpHeaders.CACHE_CONTROL, NO_STORE)
                .with(AGE, Long.toString(source.ageMs() / 1_000));
        ListResponses.markIncomplete(list::with, incomplete);
        return list;
    }

    public static void json(RoutingContext context, JsonObject body) {
        jsonHead(context).end(Bodies.of(context, body.encode()));
    }

    public static HttpServerResponse jsonHead(RoutingContext context) {
        return uncached(context, JSON);
    }

    static HttpServerResponse uncached(RoutingContext context, CharSequence type) {
        return context.response()
                .putHeader(HttpHeaders.CONTENT_TYPE, type)
                .putHeader(HttpHeaders.CACHE_CONTROL, NO_STORE);
    }

    /** @param what what has not happened, if the failure is one of the store */
    public static void failInStore(RoutingContext context, String what, Throwable cause) {
        if (cause instanceof RejectedException) {
            context.fail(cause);
        } else {
            StoreErrors.problem(what, cause).send(context);
        }
    }

    static void fail(RoutingContext context) {
        RequestFailures.respond(
                context, DiscoveryErrors.ofQuery(context.failure()), AgentHandlers.MAX_BODY_BYTES, Problem::send);
    }
}
