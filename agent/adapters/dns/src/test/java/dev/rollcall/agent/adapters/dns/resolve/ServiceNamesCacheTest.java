package dev.rollcall.agent.adapters.dns.resolve;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;

import dev.rollcall.agent.discovery.catalog.names.NameCatalog;
import dev.rollcall.agent.discovery.catalog.names.TableNames;
import dev.rollcall.registry.core.table.Lookup;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.SiteDirectory;
import io.vertx.core.Future;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ServiceNamesCacheTest {
    private final ServiceNamesCache cache = new ServiceNamesCache("service.rollcall.", DnsBalance.ROUND_ROBIN);

    @Test
    void servicesThatComeAndGoDoNotAccumulate() {
        ServiceView first = view(1);
        ServiceNames kept = query(first, 1);
        for (int index = 2; index < 200; index++) {
            query(view(index), index);
        }
        assertNotSame(kept, query(first, 200));
    }

    @Test
    void manyServicesThatDoNotChangeStay() {
        List<ServiceView> views =
                IntStream.range(1, 500).mapToObj(ServiceNamesCacheTest::view).toList();
        views.forEach(view -> query(view, 500));
        List<ServiceNames> kept = views.stream().map(view -> query(view, 500)).toList();
        for (int index = 501; index < 700; index++) {
            query(view(index), index);
        }
        assertEquals(kept, views.stream().map(view -> query(view, 700)).toList());
    }

    private static ServiceView view(int index) {
        ServiceInstance only = ServiceInstance.builder("s" + index, "only", new AgentIdentity("host", 1))
                .address("10.0.0.1", 80)
                .build();
        return ServiceView.of(only.service(), index, List.of(only));
    }

    private ServiceNames query(ServiceView view, long serial) {
        Lookup.Found found = new Lookup.Found(view, new Lookup.Version(0, serial, serial), false);
        NameCatalog catalog = new TableNames(() -> {
            throw new AssertionError("names of a service need no catalog");
        });
        QueryData data = new QueryData(
                (site, service) -> Future.succeededFuture(found), SiteDirectory.of("dc1"), catalog, serial);
        return Objects.requireNonNull(cache.get(data, view.name()));
    }
}
