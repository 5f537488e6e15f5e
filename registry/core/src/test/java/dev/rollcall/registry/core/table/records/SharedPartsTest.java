package dev.rollcall.registry.core.table.records;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;

import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.ServiceInstance;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class SharedPartsTest {
    private final SharedTexts table = new SharedTexts();

    @Test
    void aLargeTableSharesEqualPartsWhileItHoldsThem() {
        for (int i = 0; i <= SharedParts.MIN_INSTANCES; i++) {
            table.add(table.share(instance("filler-" + i)));
        }
        ServiceInstance held = table.share(instance("held", "a", "b"));
        table.add(held);

        ServiceInstance same = table.share(instance("same", "a", "b"));
        assertEquals(instance("same", "a", "b"), same);
        assertSame(held.agent(), same.agent());
        assertSame(held.tags(), same.tags());
        assertSame(held.meta(), same.meta());
        assertEquals(
                List.of("b", "a"),
                List.copyOf(table.share(instance("reordered", "b", "a")).meta().keySet()));

        table.remove(held);
        assertNotSame(held.meta(), table.share(instance("later", "a", "b")).meta());
    }

    private static ServiceInstance instance(String id, String... keys) {
        Map<String, String> meta = new LinkedHashMap<>();
        List.of(keys).forEach(key -> meta.put(key, "value"));
        return ServiceInstance.builder("web", id, new AgentIdentity("host", 1))
                .address("10.0.0.1", 80)
                .tags(List.of(keys))
                .meta(meta)
                .build();
    }
}
