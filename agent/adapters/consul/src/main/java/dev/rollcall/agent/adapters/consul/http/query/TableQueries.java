package dev.rollcall.agent.adapters.consul.http.query;

import dev.rollcall.agent.adapters.consul.http.request.BlockingParameters;
import dev.rollcall.agent.adapters.consul.http.request.BlockingQueries;
import dev.rollcall.agent.adapters.consul.http.request.CommonParameters;
import dev.rollcall.agent.adapters.consul.http.request.ConsulResponse;
import dev.rollcall.agent.discovery.access.ReadScope;
import dev.rollcall.agent.discovery.catalog.Catalog;
import dev.rollcall.agent.discovery.catalog.DiscoveryErrors;
import dev.rollcall.agent.discovery.catalog.PagedList;
import dev.rollcall.agent.discovery.catalog.filter.Expression;
import dev.rollcall.agent.discovery.catalog.filter.Filter;
import dev.rollcall.agent.transport.http.ListResponses;
import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.agent.transport.http.body.SharedLists;
import dev.rollcall.agent.transport.http.message.DirectRoute;
import dev.rollcall.agent.transport.http.message.Reply;
import dev.rollcall.agent.transport.http.message.RequestHead;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import dev.rollcall.registry.core.table.Lookup;
import dev.rollcall.registry.core.table.records.Freshness;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.util.Iterator;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Responds to queries on the endpoint table: waits for a change if the request asks for it, applies the filter, and sends
 * the result with its index. Thread-safe.
 */
public record TableQueries(
        Lookup lookup, Catalog catalog, ListResponses lists, BlockingQueries waiting, TableIndexes indexes) {
    /**
     * How long a query waits whose index this agent does not know yet. The client got it from another agent, or before
     * the store was restored from a backup.
     */
    private static final long UNKNOWN_INDEX_WAIT_MS = 1_000;

    /** Parameters that change the content of a response. */
    private static final List<String> CONTENT_PARAMETERS =
            List.of("passing", "tag", "node-meta", "near", "pretty", "dc", "filter");

    /** With any of them, a query may wait, ask the store or need a worker. */
    private static final List<String> INDIRECT_PARAMETERS = List.of("index", "wait", "consistent", "filter");

    /**
     * Elements of a response.
     *
     * @param schema fields for filters
     * @param json encodes one element
     * @param tested encodes it for a filter
     */
    public record Elements<T>(Schema schema, Function<T, JsonObject> json, Function<T, JsonObject> tested) {
        public Elements(Schema schema, Function<T, JsonObject> json) {
            this(schema, json, json);
        }
    }

    public TableQueries(Lookup lookup, Catalog catalog, ListResponses lists, BlockingQueries waiting) {
        this(lookup, catalog, lists, waiting, new TableIndexes());
    }

    /** Returns the queries of a site, which has indexes of its own. */
    public TableQueries of(String site, Catalog ofSite) {
        return new TableQueries(lookup.site(site), ofSite, lists, waiting);
    }

    /** Sends a JSON array after {@link #await}; see {@link #sendShared} for the state. */
    public <T> void list(RoutingContext context, Object state, Elements<T> elements, Supplier<Stream<T>> content) {
        list(context, state, elements, content, Supplier::get);
    }

    /** @param shown turns the elements that match the filter into those of the response */
    public <T> void list(
            RoutingContext context,
            Object state,
            Elements<T> elements,
            Supplier<Stream<T>> content,
            Function<Supplier<Stream<T>>, Stream<T>> shown) {
        RequestHead request = RequestHead.of(context);
        Consumer<Supplier<Stream<T>>> share =
                selected -> send(context, shared(request, state, elements, () -> shown.apply(selected)));
        if (!hasFilter(context)) {
            share.accept(content);
            return;
        }
        Reply known = SharedLists.OF_PROCESS.find(sharedKey(request), state);
        if (known != null) {
            send(context, known);
        } else {
            read(context, matching(context, elements, content.get()), some -> share.accept(some::stream));
        }
    }

    /** Returns the body of a JSON array; see {@link #sendShared}. */
    public <T> Reply shared(RequestHead request, Object state, Elements<T> elements, Supplier<Stream<T>> content) {
        return SharedLists.OF_PROCESS.get(
                sharedKey(request),
                state,
                () -> format(request, elements).parts(content.get().iterator()));
    }

    /**
     * Like {@link #await} and {@link #list}, for a {@link DirectRoute}.
     *
     * @param body returns null to leave the request to the router
     */
    public @Nullable Reply direct(
            RequestHead request, ReadScope scope, String service, Function<Lookup.Found, @Nullable Reply> body) {
        for (String name : INDIRECT_PARAMETERS) {
            if (request.params().contains(name)) {
                return null;
            }
        }
        Topic<Lookup.Found> topic = Topic.service(scope, lookup, service);
        Lookup.Found found = lookup.holds(service) ? topic.read().get().result() : null;
        Reply reply = found == null ? null : body.apply(found);
        if (found != null && reply != null) {
            describe(request, topic, 0, found, reply::with);
            ConsulResponse.jsonHead(reply::with);
        }
        return reply;
    }

    /** Sends the elements that match the filter of a request. */
    public <T> void sendMatching(
            RoutingContext context, Elements<T> elements, ListResponses.Format<T> format, Stream<T> content) {
        select(context, elements, content, found -> send(context, format, found));
    }

    public static <T> ListResponses.Format<T> format(RequestHead request, Elements<T> elements) {
        return new ListResponses.Format<>(
                "[", "]", one -> ConsulResponse.pieces(request, "", elements.json.apply(one)));
    }

    /** Returns the elements that match the filter of a request. */
    public <T> Future<List<T>> matching(RoutingContext context, Elements<T> elements, Stream<T> content) {
        return withFilter(context, elements, matches -> content.filter(matches).toList());
    }

    /** Runs a task with the test of a request's filter: on a worker if there is one, and otherwise at once. */
    public <T, R> Future<R> withFilter(RoutingContext context, Elements<T> elements, Function<Predicate<T>, R> task) {
        Expression<JsonObject> filter = filter(context, elements);
        return filter == null
                ? Future.succeededFuture(task.apply(one -> true))
                : catalog.run(deadline -> task.apply(one -> filter.test(elements.tested.apply(one), deadline)));
    }

    public void send(RoutingContext context, PagedList<?> list) {
        ConsulResponse.jsonHead(context);
        list.send(ApiRequest.of(context), catalog.scans());
    }

    /**
     * Sends a JSON response that is the same for all requests with this path and parameters.
     *
     * @param state see {@link SharedLists#get}
     */
    public void sendShared(RoutingContext context, Object state, Supplier<Iterator<Buffer>> encode) {
        send(context, SharedLists.OF_PROCESS.get(sharedKey(RequestHead.of(context)), state, encode));
    }

    /** Returns a text that is equal for the requests that get the same content. */
    public String sharedKey(RequestHead request) {
        StringBuilder query = new StringBuilder(lookup.directory().own()).append(request.path());
        MultiMap parameters = request.params();
        for (String name : CONTENT_PARAMETERS) {
            if (parameters.contains(name)) {
                parameters
                        .getAll(name)
                        .forEach(value -> query.append('\n')
                                .append(name)
                                .append(value.length())
                                .append(':')
                                .append(value));
            }
        }
        return query.toString();
    }

    public static boolean hasFilter(RoutingContext context) {
        return !context.request().getParam("filter", "").isBlank();
    }

    /** Passes on the elements that match the filter of a request. */
    public <T> void select(
            RoutingContext context, Elements<T> elements, Stream<T> content, Consumer<Stream<T>> respond) {
        if (hasFilter(context)) {
            read(context, matching(context, elements, content).map(List::stream), respond);
        } else {
            respond.accept(content);
        }
    }

    /** Parses the filter of a request; null if it has none. */
    private static @Nullable Expression<JsonObject> filter(RoutingContext context, Elements<?> elements) {
        return hasFilter(context)
                ? Filter.parse(context.request().getParam("filter"), new JsonFields(elements.schema()))
                : null;
    }

    /** Sends a JSON response in parts. */
    public <T> void send(RoutingContext context, ListResponses.Format<T> format, Stream<T> content) {
        send(context, Reply.inParts(format.parts(content.iterator())));
    }

    private void send(RoutingContext context, Reply list) {
        ConsulResponse.jsonHead(context);
        if (!lists.send(context, list)) {
            ConsulResponse.error(
                    context, 503, "too many responses are being sent (limit " + lists.max() + "): try again");
        }
    }

    /** Refuses an invalid filter, before a query waits. */
    public static void checkFilter(RoutingContext context, Elements<?> elements) {
        filter(context, elements);
    }

    /** Waits for a change if the request has an index, sets the response headers, and passes on the list. */
    public <S extends Lookup.Result> void await(RoutingContext context, Topic<S> topic, Consumer<S> respond) {
        BlockingParameters parameters = BlockingParameters.parse(context);

        long known = parameters.index();
        if (!parameters.isBlocking() && !context.request().params().contains("consistent")) {
            respond(context, topic, known, respond);
            return;
        }
        read(context, topic.read().get(), first -> {
            if (!parameters.isBlocking() || indexes.of(topic, first) > known) {
                respond(context, topic, known, respond);
                return;
            }
            long generation = first.version().generation();
            long timeoutMs = indexes.isUnknown(known, topic, first)
                    ? Math.min(UNKNOWN_INDEX_WAIT_MS, parameters.waitMs())
                    : parameters.timeoutMs();

            UnaryOperator<Runnable> subscribe = wake -> {
                ReadScope.of(ApiRequest.of(context)).recheck(topic.read()::get, wake);
                // The response reads again, and reports a failure.
                Runnable listener = () -> topic.read().get().onComplete((list, failure) -> {
                    if (failure != null
                            || indexes.of(topic, list) > known
                            || list.version().generation() != generation) {
                        wake.run();
                    }
                });
                return topic.subscribe().apply(listener)::close;
            };
            waiting.await(context, timeoutMs, subscribe, changed -> respond(context, topic, known, respond));
        });
    }

    private <S extends Lookup.Result> void respond(
            RoutingContext context, Topic<S> topic, long known, Consumer<S> respond) {
        if (hasFilter(context)) {
            catalog.inTurn(() -> respondNow(context, topic, known, respond)).onFailure(context::fail);
        } else {
            respondNow(context, topic, known, respond);
        }
    }

    private <S extends Lookup.Result> void respondNow(
            RoutingContext context, Topic<S> topic, long known, Consumer<S> respond) {
        boolean confirm = context.request().params().contains("consistent") && lookup.freshness() == Freshness.CURRENT;
        Future<Void> confirmed =
                confirm ? lookup.confirm().recover(cause -> Future.failedFuture(noLeader())) : Future.succeededFuture();
        read(context, confirmed.compose(quorum -> topic.read().get()), list -> {
            describe(RequestHead.of(context), topic, known, list, context.response()::putHeader);
            respond.accept(list);
        });
    }

    private static RejectedException noLeader() {
        return new RejectedException(500, "No cluster leader");
    }

    /** Passes on a result. Its failure, or an exception of the receiver, fails the request. */
    public static <T> void read(RoutingContext context, Future<T> result, Consumer<T> receiver) {
        result.map(value -> {
                    receiver.accept(value);
                    return true;
                })
                .onFailure(context::fail);
    }

    /**
     * Adds the headers of a list, or refuses it.
     *
     * @param known the index that the client has brought
     */
    private <S extends Lookup.Result> void describe(
            RequestHead request, Topic<S> topic, long known, S list, BiConsumer<CharSequence, CharSequence> headers) {
        boolean outdated = lookup.freshness() != Freshness.CURRENT;
        // Clients reject responses beyond a maximum age, so the few seconds between two queries of the store are not
        // reported.
        long ageMs = outdated ? lookup.ageMs() : 0;
        if (!CommonParameters.accepts(request, outdated ? Math.max(1, ageMs) : 0)) {
            throw noLeader();
        }
        if (list instanceof Lookup.Found found) {
            DiscoveryErrors.requireListed(found, CommonParameters.site(request));
        }
        ListResponses.markIncomplete(headers, list.incomplete());
        String consistency = outdated || request.params().contains("stale") ? "stale" : "leader";
        ConsulResponse.setMeta(headers, indexes.after(known, topic, list), ageMs, !outdated, consistency);
        if (request.params().contains("cached")) {
            // The table is the cache that a watch keeps current.
            headers.accept("X-Cache", "HIT");
            headers.accept("Age", Long.toString(ageMs / 1_000));
        }
    }
}
