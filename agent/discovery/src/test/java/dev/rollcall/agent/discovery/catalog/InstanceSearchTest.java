package dev.rollcall.agent.discovery.catalog;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.registry.core.fixture.Records;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class InstanceSearchTest {
    @Test
    void recordsThatClaimAnAgentDoNotHideItsOtherServices() {
        List<ServiceInstance> claims = IntStream.range(0, 2_000)
                .mapToObj(i -> Records.instance("shop", "i" + i, Status.PASSING))
                .toList();
        ServiceInstance web = Records.instance("web", "w", Status.PASSING);
        InstanceSearch search =
                new InstanceSearch(InstanceSearch.By.AGENT, web.agent().id());
        List<ServiceInstance> found = search.new Matches()
                .add(List.of(ServiceView.of("shop", 1, claims), ServiceView.of("web", 1, List.of(web))))
                .found;
        assertTrue(found.contains(web));
        assertEquals(InstanceSearch.MAX_INSTANCES, found.size());
    }
}
