package dev.rollcall.agent.adapters.consul.http.query;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.registry.core.table.ServiceView;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class PerServiceTest {
    private final PerService<Long> indexes = new PerService<>();
    private final List<String> computed = new ArrayList<>();

    private List<Long> of(ServiceView... services) {
        computed.clear();
        return indexes.of(List.of(services), view -> {
            computed.add(view.name());
            return view.index();
        });
    }

    @Test
    void computesOnlyChangedAndReturnedServices() {
        ServiceView carts = ServiceView.of("carts", 1, List.of());
        ServiceView orders = ServiceView.of("orders", 2, List.of());
        assertEquals(List.of(1L, 2L), of(carts, orders));

        assertEquals(List.of(1L, 3L), of(carts, ServiceView.of("orders", 3, List.of())));
        assertEquals(List.of("orders"), computed);

        of(orders);
        assertEquals(List.of(1L, 2L), of(carts, orders));
        assertEquals(List.of("carts"), computed);
    }
}
