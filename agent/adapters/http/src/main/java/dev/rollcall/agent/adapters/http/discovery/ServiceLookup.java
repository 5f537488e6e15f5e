package dev.rollcall.agent.adapters.http.discovery;

import dev.rollcall.agent.discovery.access.Gate;
import dev.rollcall.agent.discovery.access.ReadScope;
import dev.rollcall.agent.discovery.catalog.Catalog;
import dev.rollcall.agent.discovery.catalog.DiscoveryErrors;
import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.agent.transport.http.body.SharedLists;
import dev.rollcall.agent.transport.http.message.Reply;
import dev.rollcall.registry.core.table.Lookup;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.core.table.Targets;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.model.Target;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import java.util.Iterator;
import java.util.List;
import java.util.function.Supplier;

/** The lookup of one service in {@code /v1}, for the router and for the direct route. Thread-safe. */
record ServiceLookup(Lookup lookup, Catalog catalog, Gate gate) {
    /** All that a body depends on, beside the state of its service. */
    private record BodyKey(Target target, boolean all, boolean standby, String shownSite) {}

    /** Whether a request needs neither the store nor a worker. */
    boolean isInMemory(LookupRequest request) {
        for (Target target : request.candidates()) {
            if (!lookup.site(target.site()).holds(target.service())) {
                return false;
            }
        }
        return request.filter().isBlank();
    }

    /** Returns the candidates that the caller may read, in the order in which they apply. */
    Future<List<Target>> targets(LookupRequest request, ReadScope scope) {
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

    /** @param targets the result of {@link #targets} */
    Future<Reply> reply(LookupRequest request, List<Target> targets) {
        return Targets.find(targets, request.all() ? lookup::inspect : lookup::find)
                .compose(resolved -> {
                    DiscoveryErrors.requireListed(
                            resolved.whole(), resolved.target().site());
                    if (request.filter().isBlank()) {
                        return Future.succeededFuture(described(shared(resolved, request), resolved));
                    }
                    if (request.standby()) {
                        throw new RejectedException(
                                400, "a filter cannot select a standby: use the parameters tag and port");
                    }
                    return catalog.query(resolved.view(), request.filter())
                            .map(view -> described(Reply.inParts(encode(resolved, view, request)), resolved));
                });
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

    /** Each state of a target is selected and encoded once. Unknown names would only displace the others. */
    private Reply shared(Targets.Resolved resolved, LookupRequest request) {
        Supplier<Iterator<Buffer>> parts = () -> encode(resolved, resolved.view(), request);
        ServiceView whole = resolved.whole().view();
        if (resolved.whole().incomplete()) {
            return Reply.inParts(parts.get());
        }
        BodyKey key = new BodyKey(resolved.target(), request.all(), request.standby(), shownSite());
        return whole.exists()
                ? SharedLists.OF_PROCESS.get(key, whole, parts)
                : Reply.of(parts.get().next());
    }

    private Iterator<Buffer> encode(Targets.Resolved resolved, ServiceView view, LookupRequest request) {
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
