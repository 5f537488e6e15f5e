package dev.rollcall.registry.core.liveness;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.registry.core.fixture.Records;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import java.util.List;
import org.junit.jupiter.api.Test;

class StoredAddressesTest {
    private final StoredAddresses stored = new StoredAddresses();

    @Test
    void onlyTheNearestInstancesAtAnAddressAreReturned() {
        List.of("a", "b", "c", "e", "f", "g").forEach(id -> stored.add(instance(id, "10.0.0.2")));
        stored.add(instance("before", "10.0.0.1"));
        stored.add(instance("after", "10.0.0.3"));

        assertEquals(List.of("b", "c", "e", "f"), idsAround("d", 2));
        assertEquals(List.of("a", "b", "c", "e", "f", "g"), idsAround("d", 4));
    }

    private List<String> idsAround(String id, int limit) {
        return stored.at(instance(id, "10.0.0.2"), limit).stream()
                .map(ServiceInstance::id)
                .sorted()
                .toList();
    }

    private static ServiceInstance instance(String id, String address) {
        return Records.instance("orders", id, address, Status.PASSING);
    }
}
