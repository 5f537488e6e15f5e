package dev.rollcall.agent.adapters.eureka;

import dev.rollcall.agent.discovery.access.Gate;
import dev.rollcall.agent.discovery.access.ReadScope;
import dev.rollcall.agent.discovery.catalog.Catalog;
import dev.rollcall.agent.discovery.catalog.DiscoveryErrors;
import dev.rollcall.agent.discovery.catalog.Selection;
import dev.rollcall.agent.transport.call.BasicCredentials;
import dev.rollcall.agent.transport.http.ListResponses;
import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.agent.transport.http.body.SharedLists;
import dev.rollcall.agent.transport.http.message.Reply;
import dev.rollcall.agent.transport.http.message.RequestHead;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.core.table.Lookup;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.model.Footprint;
import dev.rollcall.registry.platform.heap.HeapShares;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import io.netty.handler.codec.compression.StandardCompressionOptions;
import io.netty.handler.codec.http.HttpContentCompressor;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.net.SocketAddress;
import io.vertx.ext.web.RoutingContext;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Handles the requests that read applications and instances. Thread-safe. */
final class Reads {

    private static final int MAX_LISTS = 1_000;

    /** An address with its entry takes about 150 bytes. */
    private static final int HEAP_BYTES_PER_READER = 8_192;

    private final Lookup table;
    private final Catalog catalog;
    private final Gate gate;
    private final Applications applications;
    private final Counts counts;
    private final ListResponses responses = new ListResponses(MAX_LISTS);
    private final Readers readers = new Readers(
            new Random(), (int) Math.min(100_000, HeapShares.ofThisProcess().heapBytes() / HEAP_BYTES_PER_READER));

    /** The polls by their result. */
    record Counts(LongAdder full, LongAdder deltas) {}

    Reads(Vertx vertx, Lookup table, Catalog catalog, Gate gate, Counts counts) {
        this.table = table;
        this.catalog = catalog;
        this.gate = gate;
        this.counts = counts;
        this.applications = new Applications(vertx, catalog, gate::isAuthenticationEnabled);
    }

    /**
     * The applications that a request may read.
     *
     * @param current null if this agent does not hold all services
     * @param shared whether the request may read all of them
     */
    private record Permitted(ApplicationListing listing, Applications.@Nullable Current current, boolean shared) {}

    void all(RoutingContext context) {
        withAll(context, found -> {
            counts.full().increment();
            readers.readAll(addressOf(context), Applications.nowMs());
            Applications.Current current = found.current();
            return current != null && found.shared() ? send(context, current.all()) : send(context, found.listing());
        });
    }

    void delta(RoutingContext context) {
        counts.deltas().increment();
        withSelection(
                context,
                all -> all.paged()
                        ? send(context, ApplicationListing.reread(System.currentTimeMillis(), List.of()))
                        : applications.of(all).compose(current -> delta(context, current)));
    }

    private Future<Void> delta(RoutingContext context, Applications.Current current) {
        boolean suffices = readers.takesDelta(addressOf(context), current.completeFromMs(), Applications.nowMs());
        ApplicationListing delta = current.delta().listing;
        return readable(context, current)
                .compose(all -> suffices && all.shared()
                        ? send(context, current.delta())
                        : scopeOf(context)
                                .filter(delta.applications(), Application::service)
                                .map(some -> suffices
                                        ? new ApplicationListing(
                                                delta.version(), all.listing().hash(), some)
                                        : ApplicationListing.reread(System.currentTimeMillis(), some))
                                .compose(own -> send(context, own)));
    }

    void vip(RoutingContext context, String vip, boolean secure) {
        boolean ownNamesOnly = encodingOf(context).ownNamesOnly();
        Predicate<Listed> wanted = one -> one.info(ownNamesOnly).vips(secure).contains(vip);
        withMatches(context, application -> application.mayHaveVip(vip), wanted, found -> send(context, found));
    }

    void instance(RoutingContext context, String id) {
        withMatches(
                context,
                application -> true,
                one -> one.id().equals(id),
                found -> sendInstance(context, found.applications()));
    }

    /** All that the body of an application depends on, beside the state of its service. */
    private record BodyKey(String service, Encoding encoding) {}

    void application(RoutingContext context, String name) {
        application(RequestHead.of(context), scopeOf(context), Labels.of(name))
                .compose(reply -> send(context, reply))
                .onFailure(ApiRequest.of(context)::fail);
    }

    /** Like {@link #application}, for a direct route. A password needs a login. */
    @Nullable
    Reply directApplication(RequestHead request, String name) {
        String service = Labels.of(name);
        ReadScope scope =
                table.holds(service) && BasicCredentials.of(request) == null ? gate.directScope(request) : null;
        return scope == null ? null : application(request, scope, service).result();
    }

    private Future<Reply> application(RequestHead request, ReadScope scope, String service) {
        return find(scope, service).compose(found -> {
            ServiceView view = found.view();
            BodyKey key = new BodyKey(view.name(), encodingOf(request));
            Reply reply = SharedLists.OF_PROCESS.find(key, view);
            if (reply == null) {
                Application listed = Application.of(view, key.encoding().ownNamesOnly());
                if (listed.instances().isEmpty()) {
                    return notFound();
                }
                reply = SharedLists.OF_PROCESS.get(
                        key, view, () -> key.encoding().of(listed));
            }
            ListResponses.markIncomplete(reply::with, found.incomplete());
            return Future.succeededFuture(described(reply, key.encoding()));
        });
    }

    void instance(RoutingContext context, String name, String id) {
        find(scopeOf(context), Labels.of(name))
                .compose(found -> {
                    ListResponses.markIncomplete(context, found.incomplete());
                    return sendInstance(
                            context,
                            List.of(Application.of(found.view(), gate.isAuthenticationEnabled())
                                    .only(one -> one.id().equalsIgnoreCase(id))));
                })
                .onFailure(ApiRequest.of(context)::fail);
    }

    private Future<Void> sendInstance(RoutingContext context, List<Application> found) {
        return found.isEmpty() || found.get(0).instances().isEmpty()
                ? notFound()
                : send(
                        context,
                        encodingOf(context)
                                .of(found.get(0), found.get(0).instances().get(0)));
    }

    private static <T> Future<T> notFound() {
        return Future.failedFuture(new RejectedException(404, "there is no such application or instance"));
    }

    private Future<Lookup.Found> find(ReadScope scope, String service) {
        return scope.read(service, () -> table.find(service)).map(found -> {
            DiscoveryErrors.requireListed(found, "");
            return found;
        });
    }

    private void withMatches(
            RoutingContext context,
            Predicate<Application> candidates,
            Predicate<Listed> wanted,
            Function<ApplicationListing, Future<Void>> respond) {
        withAll(
                context,
                all -> catalog.run(deadline -> ApplicationListing.of(
                                all.listing().version(),
                                all.listing().applications().stream()
                                        .filter(candidates)
                                        .map(one -> one.only(wanted))
                                        .toList()))
                        .compose(respond));
    }

    private void withAll(RoutingContext context, Function<Permitted, Future<Void>> respond) {
        withSelection(
                context,
                all -> (all.paged()
                                ? scan(context)
                                : applications.of(all).compose(current -> readable(context, current)))
                        .compose(respond));
    }

    private void withSelection(RoutingContext context, Function<Selection, Future<Void>> respond) {
        ApiRequest request = ApiRequest.of(context);
        catalog.orVoter(
                request,
                () -> catalog.all()
                        .onSuccess(all -> ListResponses.markIncomplete(context, all.incomplete()))
                        .compose(respond)
                        .onFailure(request::fail));
    }

    @SuppressWarnings("ReferenceEquality") // the filter returns the same list if it removes nothing
    private static Future<Permitted> readable(RoutingContext context, Applications.Current current) {
        ApplicationListing all = current.all().listing;
        return scopeOf(context)
                .filter(all.applications(), Application::service)
                .map(some -> some == all.applications()
                        ? new Permitted(all, current, true)
                        : new Permitted(ApplicationListing.of(all.version(), some), current, false));
    }

    /** The hash precedes the list, and a service can continue on the next page, so the pages are collected. */
    private Future<Permitted> scan(RoutingContext context) {
        Map<String, ServiceView> services = new TreeMap<>();
        AtomicLong bytes = new AtomicLong();
        Consumer<ServiceView> add = view -> {
            catalog.scans()
                    .requireRoom(bytes.addAndGet(view.instances().stream()
                            .mapToLong(Footprint::ofSharing)
                            .sum()));
            services.merge(
                    view.name(),
                    view,
                    (first, rest) -> first.with(Stream.concat(first.instances().stream(), rest.instances().stream())
                            .toList()));
        };
        return catalog.scans()
                .forEach(ApiRequest.of(context), page -> page.forEach(add))
                .map(read -> ApplicationListing.of(
                        System.currentTimeMillis(),
                        services.values().stream()
                                .map(view -> Application.of(view, gate.isAuthenticationEnabled()))
                                .toList()))
                .map(listing -> new Permitted(listing, null, false));
    }

    /** Only reads {@code Accept-Encoding}. The compression of the server would pack a shared list again for each client. */
    private static final class Gzip extends HttpContentCompressor {
        Gzip() {
            super(StandardCompressionOptions.gzip());
        }

        boolean isAccepted(String header) {
            return determineEncoding(header) != null;
        }
    }

    private Future<Void> send(RoutingContext context, SharedListing shared) {
        String accepted = Objects.toString(context.request().getHeader(HttpHeaders.ACCEPT_ENCODING), "");
        boolean gzip = new Gzip().isAccepted(accepted);
        return VertxEventLoop.completeOn(context.vertx().getOrCreateContext(), shared.body(encodingOf(context), gzip))
                .compose(parts -> {
                    if (parts.isEmpty()) {
                        return send(context, shared.listing);
                    }
                    if (gzip) {
                        context.response().putHeader(HttpHeaders.CONTENT_ENCODING, "gzip");
                    }
                    return send(context, parts.iterator());
                });
    }

    private Future<Void> send(RoutingContext context, ApplicationListing listing) {
        return send(context, encodingOf(context).of(listing));
    }

    private Future<Void> send(RoutingContext context, Iterator<Buffer> parts) {
        return send(context, described(Reply.inParts(parts), encodingOf(context)));
    }

    private Reply described(Reply reply, Encoding encoding) {
        return reply.with(HttpHeaders.CONTENT_TYPE, encoding.contentType())
                .with(HttpHeaders.AGE, Long.toString(table.ageMs() / 1_000))
                .with(HttpHeaders.VARY, "Accept, Accept-Encoding")
                .with("X-Content-Type-Options", "nosniff");
    }

    private Future<Void> send(RoutingContext context, Reply reply) {
        return responses.send(context, reply)
                ? Future.succeededFuture()
                : Future.failedFuture(new RejectedException(
                        503, "too many lists are being sent (limit " + MAX_LISTS + "): try again"));
    }

    private Encoding encodingOf(RoutingContext context) {
        return encodingOf(RequestHead.of(context));
    }

    private Encoding encodingOf(RequestHead request) {
        boolean json = String.join(",", request.headers(HttpHeaders.ACCEPT)).contains("json");
        return new Encoding(!json, gate.isAuthenticationEnabled());
    }

    private static ReadScope scopeOf(RoutingContext context) {
        return ReadScope.of(ApiRequest.of(context));
    }

    private static String addressOf(RoutingContext context) {
        SocketAddress remote = context.request().connection().remoteAddress();
        return remote == null ? "" : Objects.toString(remote.hostAddress(), "");
    }
}
