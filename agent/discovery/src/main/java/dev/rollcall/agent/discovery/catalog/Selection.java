package dev.rollcall.agent.discovery.catalog;

import dev.rollcall.agent.discovery.access.ReadScope;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import dev.rollcall.registry.core.table.Lookup;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.core.table.TableSnapshot;
import io.vertx.core.Future;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The instances of all services, or those that match a filter.
 *
 * @param services services with such instances, sorted by name
 * @param paged whether this agent does not hold them, so that {@code services} is empty and they have to be read with {@link
 *     Catalog#scans}
 */
public record Selection(List<ServiceView> services, Lookup.Version version, boolean incomplete, boolean paged)
        implements Lookup.Result {
    static Selection of(TableSnapshot snapshot) {
        return new Selection(snapshot.services(), snapshot.version(), snapshot.isIncomplete(), false);
    }

    /** Returns the index of the last change of any service. */
    public long index() {
        return version.index();
    }

    /** Returns the part that a request may read; this object if that is all. */
    @SuppressWarnings("ReferenceEquality") // encoded lists are shared by identity
    public Future<Selection> readable(ApiRequest request) {
        return ReadScope.of(request)
                .filter(services, ServiceView::name)
                .map(some -> some == services ? this : new Selection(some, version, incomplete, paged));
    }

    /** Returns a service by its label; null if it is not selected. */
    public @Nullable ServiceView service(String name) {
        int at = Collections.binarySearch(
                services, ServiceView.of(name, 0, List.of()), Comparator.comparing(ServiceView::name));
        return at < 0 ? null : services.get(at);
    }

    /** Returns some services of the same version. */
    public Selection with(List<ServiceView> some) {
        return new Selection(some, version, incomplete, false);
    }
}
