package dev.rollcall.agent.http.consul;

import dev.rollcall.agent.catalog.Catalog;
import dev.rollcall.agent.catalog.CatalogException;
import dev.rollcall.agent.catalog.filter.Filter;
import dev.rollcall.agent.catalog.filter.FilterException;
import dev.rollcall.agent.http.ListResponses;
import dev.rollcall.agent.http.consul.common.BlockingParameters;
import dev.rollcall.agent.http.consul.common.CommonParameters;
import dev.rollcall.agent.http.consul.common.ConsulResponse;
import dev.rollcall.agent.http.consul.common.WaitingRequests;
import dev.rollcall.agent.http.discovery.IncompleteLists;
import dev.rollcall.registry.table.EndpointTable;
import dev.rollcall.registry.table.TableSnapshot;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Responds to queries on the endpoint table: waits for a change if the request asks for it, applies the filter, and sends
 * the result with its index. Thread-safe.
 */
final class TableQueries {
    /**
     * How long a query waits whose index this agent does not know yet. The client got it from another agent, or before
     * the store was restored from a backup.
     */
    private static final long UNKNOWN_INDEX_WAIT_MS = 1_000;

    /** Parameters that change the content of an unfiltered response. */
    private static final List<String> CONTENT_PARAMETERS = List.of("passing", "tag", "node-meta", "near", "pretty");

    private final EndpointTable table;
    private final Catalog catalog;
    private final String datacenter;
    private final ListResponses lists;
    private final WaitingRequests waiting;
    private final SharedLists shared = new SharedLists();
    private final TableIndexes indexes = new TableIndexes();

    /**
     * Elements of a response.
     *
     * @param schema fields for filters
     * @param json encodes one element
     */
    record Elements<T>(Schema schema, Function<T, JsonObject> json) {}

    TableQueries(
            EndpointTable table, Catalog catalog, String datacenter, ListResponses lists, WaitingRequests waiting) {
        this.table = table;
        this.catalog = catalog;
        this.datacenter = datacenter;
        this.lists = lists;
        this.waiting = waiting;
    }

    /** Responds with a JSON array. */
    <T> void list(
            RoutingContext context, Topic topic, Elements<T> elements, Function<TableSnapshot, Stream<T>> content) {
        ListResponses.Format<T> format = new ListResponses.Format<>(
                "[",
                "]",
                element -> ConsulResponse.pieces(context, "", elements.json().apply(element)));
        if (hasFilter(context)) {
            query(context, topic, elements, content, found -> send(context, format.parts(found.iterator())));
        } else {
            await(
                    context,
                    topic,
                    snapshot -> sendShared(
                            context,
                            topic.state().apply(snapshot),
                            () -> format.parts(content.apply(snapshot).iterator())));
        }
    }

    /**
     * Sends a JSON response that is the same for all requests with this path and parameters.
     *
     * @param state see {@link SharedLists#get}
     */
    void sendShared(RoutingContext context, Object state, Supplier<Iterator<Buffer>> encode) {
        StringBuilder query = new StringBuilder(context.request().path());
        for (String name : CONTENT_PARAMETERS) {
            if (context.request().params().contains(name)) {
                query.append('\n')
                        .append(name)
                        .append(context.request().params().getAll(name));
            }
        }
        send(context, shared.get(query.toString(), state, encode));
    }

    static boolean hasFilter(RoutingContext context) {
        return !context.request().getParam("filter", "").isBlank();
    }

    /**
     * Selects elements of the table and passes them on.
     *
     * @param respond sends the response, whose headers are set
     */
    <T> void query(
            RoutingContext context,
            Topic topic,
            Elements<T> elements,
            Function<TableSnapshot, Stream<T>> content,
            Consumer<Stream<T>> respond) {
        Filtered<T> filtered = filter(context, elements);
        if (filtered != null) {
            await(context, topic, snapshot -> filtered.select(() -> content.apply(snapshot), respond));
        }
    }

    /** Selects elements that are not in the table and passes them on. */
    <T> void select(
            RoutingContext context, Elements<T> elements, Supplier<Stream<T>> content, Consumer<Stream<T>> respond) {
        Filtered<T> filtered = filter(context, elements);
        if (filtered != null) {
            filtered.select(content, respond);
        }
    }

    /** Passes on the elements that match the filter of a request. */
    private interface Filtered<T> {
        void select(Supplier<Stream<T>> content, Consumer<Stream<T>> respond);
    }

    /** Parses the filter of a request. If it is invalid, sends the error response and returns null. */
    private <T> @Nullable Filtered<T> filter(RoutingContext context, Elements<T> elements) {
        String filter = context.request().getParam("filter", "");
        if (filter.isBlank()) {
            return (content, respond) -> respond.accept(content.get());
        }
        try {
            JsonFields.Condition condition = Filter.parse(filter, new JsonFields(elements.schema()));
            return (content, respond) -> catalog.run(deadline -> content.get()
                            .filter(element -> condition.test(elements.json().apply(element), deadline))
                            .toList())
                    .onSuccess(found -> respond.accept(found.stream()))
                    .onFailure(failure -> fail(context, failure));
        } catch (FilterException malformed) {
            ConsulResponse.error(context, 400, String.valueOf(malformed.getMessage()));
            return null;
        }
    }

    private static void fail(RoutingContext context, Throwable failure) {
        if (failure instanceof CatalogException unavailable) {
            ConsulResponse.error(context, 503, String.valueOf(unavailable.getMessage()));
        } else {
            context.fail(failure);
        }
    }

    /** Sends a JSON response in parts. */
    void send(RoutingContext context, Iterator<Buffer> parts) {
        ConsulResponse.jsonHead(context);
        if (!lists.send(context, parts)) {
            ConsulResponse.error(
                    context, 503, "too many responses are being sent (limit " + lists.max() + "): try again");
        }
    }

    /**
     * Waits for a change if the request has an index, sets the response headers, and passes on the snapshot. Sends an
     * error if a parameter is invalid or if the table is not loaded yet.
     */
    void await(RoutingContext context, Topic topic, Consumer<TableSnapshot> respond) {
        BlockingParameters parameters = BlockingParameters.parse(context);
        if (parameters == null || !isThisDatacenter(context)) {
            return;
        }
        if (!table.ready().succeeded()) {
            ConsulResponse.error(context, 503, "this agent has not loaded the services yet: try again");
            return;
        }
        TableSnapshot first = table.snapshot();
        long known = parameters.index();
        Runnable sendCurrent = () -> {
            TableSnapshot snapshot = table.snapshot();
            if (!CommonParameters.accepts(context, table.isOutdated() ? Math.max(1, table.ageMs()) : 0)) {
                ConsulResponse.error(context, 500, "No cluster leader");
                return;
            }
            String service = topic.service();
            if (service != null && snapshot.isLeftOut(service)) {
                ConsulResponse.error(context, 503, IncompleteLists.leftOut(service));
                return;
            }
            IncompleteLists.mark(context, service == null ? snapshot.isIncomplete() : snapshot.isIncomplete(service));
            setHeaders(context, indexes.after(known, topic, snapshot));
            respond.accept(snapshot);
        };
        Runnable send = !context.request().params().contains("consistent") || table.isOutdated()
                ? sendCurrent
                : () -> table.confirm()
                        .onFailure(cause -> ConsulResponse.error(context, 500, "No cluster leader"))
                        .onSuccess(confirmed -> sendCurrent.run());
        if (!parameters.isBlocking() || indexes.of(topic, first) > known) {
            send.run();
            return;
        }
        waiting.await(
                context,
                indexes.isUnknown(known, topic, first)
                        ? Math.min(UNKNOWN_INDEX_WAIT_MS, parameters.waitMs())
                        : parameters.timeoutMs(),
                listener -> topic.subscribe().apply(listener)::close,
                () -> {
                    TableSnapshot snapshot = table.snapshot();
                    return indexes.of(topic, snapshot) > known || snapshot.generation() != first.generation();
                },
                send);
    }

    /** Checks the parameter {@code dc}. If it names another datacenter, sends the error response and returns false. */
    boolean isThisDatacenter(RoutingContext context) {
        String requested = context.request().getParam("dc", "");
        if (requested.isEmpty() || requested.equalsIgnoreCase(datacenter)) {
            return true;
        }
        ConsulResponse.error(
                context, 500, "No path to datacenter '" + requested + "': this agent serves '" + datacenter + "' only");
        return false;
    }

    private void setHeaders(RoutingContext context, long index) {
        boolean outdated = table.isOutdated();
        // Clients reject responses beyond a maximum age, so the few seconds between two queries of the store are not
        // reported.
        new ConsulResponse.Meta(index, outdated ? table.ageMs() : 0, !outdated).set(context);
        boolean stale = outdated || context.request().params().contains("stale");
        context.response().putHeader("X-Consul-Effective-Consistency", stale ? "stale" : "leader");
    }
}
