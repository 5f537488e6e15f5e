package dev.rollcall.agent.adapters.http.discovery;

import dev.rollcall.agent.discovery.access.Gate;
import dev.rollcall.agent.discovery.access.ReadScope;
import dev.rollcall.agent.discovery.catalog.Catalog;
import dev.rollcall.agent.discovery.catalog.DiscoveryErrors;
import dev.rollcall.agent.transport.http.Parameters;
import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.agent.transport.http.body.SharedLists;
import dev.rollcall.agent.transport.http.message.Reply;
import dev.rollcall.agent.transport.http.message.RequestHead;
import dev.rollcall.registry.core.table.Lookup;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.core.table.Targets;
import dev.rollcall.registry.model.EmptyReason;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.model.Target;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.buffer.Buffer;
import java.util.Iterator;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;

/** The lookup of one service in {@code /v1}, for the router and for the direct route. Thread-safe. */
record ServiceLookup(Lookup lookup, Catalog catalog, Gate gate) {
    /**
     * The parsed URI of a lookup of one service.
     *
     * @param name the text of the target in the path
     * @param all whether it asks for all instances, instead of the endpoints
     * @param standby whether it also asks for the standby
     * @param site the value of that parameter, in the query or in the target; empty for none
     * @param filter empty for none
     */
    record Request(String name, List<Target> candidates, boolean all, boolean standby, String site, String filter) {
        static Request of(RequestHead request, String name) {
            List<Target> candidates = Target.candidates(name);
            // A text such as web@west can also be the name of a service that has yet to register.
            boolean namesSite = name.contains("site=");
            MultiMap given = request.params();
            if (given.isEmpty()) {
                return new Request(name, candidates, false, false, namesSite ? siteOf(candidates) : "", "");
            }
            candidates = candidates.stream()
                    .map(target -> target.with(given::getAll))
                    .toList();
            return new Request(
                    name,
                    candidates,
                    Parameters.exactFlag(request, "all"),
                    Parameters.flag(request, "standby"),
                    namesSite || given.contains("site") ? siteOf(candidates) : "",
                    request.param("filter", ""));
        }

        private static String siteOf(List<Target> candidates) {
            return candidates.get(candidates.size() - 1).site();
        }
    }

    /**
     * Passes the lists of a stream on, and adds the advice of {@link #explained} as long as its service was never there. A later
     * list overtakes one that waits for that. Confined to the event loop of the stream.
     */
    static final class ExplainedStart implements Targets.Listener {
        private final Function<ServiceView, Future<ServiceView>> explain;
        private final BiConsumer<ServiceView, Boolean> stream;
        private long lists;
        private boolean existed;
        private boolean unsentReset;

        ExplainedStart(Function<ServiceView, Future<ServiceView>> explain, BiConsumer<ServiceView, Boolean> stream) {
            this.explain = explain;
            this.stream = stream;
        }

        @Override
        public void changed(Target target, ServiceView view, boolean reset) {
            long number = ++lists;
            unsentReset |= reset;
            existed |= view.exists();
            if (existed) {
                send(view);
                return;
            }
            explain.apply(view).onSuccess(explained -> {
                if (number == lists) {
                    send(explained);
                }
            });
        }

        private void send(ServiceView view) {
            boolean reset = unsentReset;
            unsentReset = false;
            stream.accept(view, reset);
        }
    }

    /** All that a body depends on, beside the state of its service. */
    private record BodyKey(Target target, boolean all, boolean standby, String shownSite) {}

    /** Whether a request needs neither the store nor a worker. */
    boolean isInMemory(Request request) {
        for (Target target : request.candidates()) {
            if (!lookup.site(target.site()).holds(target.service())) {
                return false;
            }
        }
        return request.filter().isBlank();
    }

    /** Returns the candidates that the caller may read, in the order in which they apply. */
    Future<List<Target>> targets(Request request, ReadScope scope) {
        List<Target> candidates = request.candidates();
        requireSite(request.site());
        if (request.site().isEmpty() && Target.selectsSubset(request.filter())) {
            candidates = candidates.stream()
                    .map(one -> one.site().isEmpty() ? one.at(lookup.directory().own()) : one)
                    .toList();
        }
        Future<List<Target>> readable = scope.readable(candidates);
        return candidates.size() == 1
                ? readable
                : readable.map(
                        some -> gate.isAuthenticationEnabled() ? Targets.ownersFirst(some, lookup.directory()) : some);
    }

    /** A cluster without a name has no sites, so the parameter itself is wrong. */
    void requireSite(String site) {
        SiteDirectory sites = lookup.directory();
        if (!site.isEmpty() && !sites.knows(site) && lookup.version() != null) {
            throw new RejectedException(sites.shown().isEmpty() ? 400 : 404, sites.unknown(site));
        }
    }

    /**
     * @param targets the result of {@link #targets}
     * @param direct whether the router takes over unless the result is complete at once
     */
    Future<Reply> reply(Request request, List<Target> targets, ReadScope scope, boolean direct) {
        return Targets.find(targets, request.all() ? lookup::inspect : lookup::find)
                .compose(resolved -> {
                    DiscoveryErrors.requireListed(
                            resolved.whole(), resolved.target().site());
                    if (request.filter().isBlank()) {
                        if (resolved.whole().view().exists()) {
                            countIfEmpty(resolved, request);
                            return Future.succeededFuture(described(shared(resolved, request), resolved));
                        }
                        // Unknown names would only displace the other shared lists.
                        Future<ServiceView> explained = explained(resolved.view(), request, scope);
                        return direct && !explained.isComplete()
                                ? Future.succeededFuture()
                                : explained.map(view -> described(
                                        Reply.of(encode(resolved, counted(view, request), request)
                                                .next()),
                                        resolved));
                    }
                    if (request.standby()) {
                        throw new RejectedException(
                                400, "a filter cannot select a standby: use the parameters tag and port");
                    }
                    return catalog.query(resolved.view(), request.filter())
                            .compose(view -> explained(view, request, scope))
                            .map(view -> counted(view, request))
                            .map(view -> described(Reply.inParts(encode(resolved, view, request)), resolved));
                });
    }

    /** Adds to the list of an unknown name what only its request can tell: an unknown site, or a similar name that the caller may read. */
    Future<ServiceView> explained(ServiceView view, Request request, ReadScope scope) {
        if (!view.instances().isEmpty() || view.absence().kind() != EmptyReason.Kind.NOT_REGISTERED) {
            return Future.succeededFuture(view);
        }
        Target shortest = request.candidates().get(request.candidates().size() - 1);
        if (!shortest.site().isEmpty()) {
            boolean known = lookup.directory().knows(shortest.site());
            return Future.succeededFuture(known ? view : view.absent(new EmptyReason(EmptyReason.Kind.NO_SUCH_SITE)));
        }
        return nearest(request.name(), scope)
                .compose(name -> name.isEmpty() && request.candidates().size() > 1
                        ? nearest(shortest.service(), scope)
                        : Future.succeededFuture(name))
                .map(name ->
                        name.isEmpty() ? view : view.absent(new EmptyReason(EmptyReason.Kind.NOT_REGISTERED, name)));
    }

    /** Selects a subset only if it may be empty. */
    private void countIfEmpty(Targets.Resolved resolved, Request request) {
        Target target = resolved.target();
        if (target.isWhole() || resolved.whole().view().endpoints().stream().noneMatch(target::matches)) {
            counted(resolved.view(), request);
        }
    }

    /** Counts a list without endpoints, unless an operator has asked for all instances. */
    ServiceView counted(ServiceView view, Request request) {
        EmptyReason reason = request.all() ? null : view.whyEmpty();
        if (reason != null) {
            lookup.noteEmpty(view.name(), reason.kind());
        }
        return view;
    }

    private Future<String> nearest(String name, ReadScope scope) {
        return catalog.similarNames()
                .of(name)
                .compose(found ->
                        found.isEmpty() ? Future.succeededFuture(found) : scope.filter(found, ServiceInstance::service))
                // The name itself is among them if its service has just ended.
                .map(found -> found.isEmpty() ? name : found.get(0).registeredName())
                .map(nearest -> nearest.equals(name) ? "" : nearest)
                .otherwise("");
    }

    /** Returns the lookup whose age a list has. */
    Lookup sourceOf(Targets.Resolved found) {
        String site = found.target().site();
        return site.isEmpty() ? lookup.oldestOf(found.whole().view()) : lookup.site(site);
    }

    private Reply described(Reply list, Targets.Resolved resolved) {
        return DiscoveryRoutes.described(
                list, sourceOf(resolved), resolved.whole().incomplete());
    }

    /** Each state of a target is selected and encoded once. */
    private Reply shared(Targets.Resolved resolved, Request request) {
        Supplier<Iterator<Buffer>> parts = () -> encode(resolved, resolved.view(), request);
        ServiceView whole = resolved.whole().view();
        if (resolved.whole().incomplete()) {
            return Reply.inParts(parts.get());
        }
        BodyKey key = new BodyKey(resolved.target(), request.all(), request.standby(), shownSite());
        return SharedLists.OF_PROCESS.get(key, whole, parts);
    }

    private Iterator<Buffer> encode(Targets.Resolved resolved, ServiceView view, Request request) {
        ListBody<ServiceInstance> body = ResponseBodies.service(view, resolved.view(), request.all(), shownSite());
        if (request.standby()) {
            ResponseBodies.addStandby(view.standby(), body);
        }
        Target target = resolved.target();
        if (target.site().isEmpty()) {
            ResponseBodies.addFailover(view, body);
        }
        if (!target.isWhole() || lookup.directory().links().containsKey(target.site())) {
            body.put("target", target.toString());
        }
        return body.incomplete(resolved.whole().incomplete()).parts("", "");
    }

    private String shownSite() {
        return lookup.directory().shown();
    }
}
