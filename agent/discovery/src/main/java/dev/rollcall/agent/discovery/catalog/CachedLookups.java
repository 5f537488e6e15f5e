package dev.rollcall.agent.discovery.catalog;

import dev.rollcall.agent.discovery.access.ReadScope;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import dev.rollcall.registry.core.table.Lookup;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.model.SiteDirectory;
import io.vertx.core.Future;
import java.lang.ref.WeakReference;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;

/** Decides for all APIs for how long the client port may repeat the response to a lookup of one service. */
public final class CachedLookups {
    private CachedLookups() {}

    /**
     * Allows caching a response while its list and the sites are unchanged. Call it before the body is encoded. It does nothing if
     * the caller may read only some services. Nor does it for unknown names, which would evict the others.
     *
     * <p>Each request that the cache serves still looks its service up, so the service stays in use. The functions outlive this request
     * and must not refer to it.
     *
     * @param find looks the service up by its name
     * @param sameHeaders whether a response with this list would have the same status and headers again
     */
    @SuppressWarnings("ReferenceEquality") // unchanged sites are an identical object
    public static void allow(
            ApiRequest request,
            Lookup lookup,
            Lookup.Found sent,
            Function<String, Future<Lookup.Found>> find,
            Predicate<ServiceView> sameHeaders) {
        ReadScope scope = ReadScope.of(request);
        if (!scope.isOpen() || !sent.view().exists() || sent.incomplete()) {
            return;
        }
        SiteDirectory sites = lookup.directory();
        String service = sent.view().name();
        long generation = sent.version().generation();
        WeakReference<ServiceView> view = new WeakReference<>(sent.view());
        BooleanSupplier admitted = scope.staysOpen();
        request.cacheResponse(() -> {
            if (!admitted.getAsBoolean()) {
                return false;
            }
            Lookup.Found found = find.apply(service).result();
            return found != null
                    && view.refersTo(found.view())
                    && !found.incomplete()
                    && found.version().generation() == generation
                    && lookup.directory() == sites
                    && sameHeaders.test(found.view());
        });
    }
}
