package dev.rollcall.agent.adapters.dns.resolve;

import static io.netty.handler.codec.dns.DnsRecordType.A;
import static io.netty.handler.codec.dns.DnsRecordType.AAAA;
import static io.netty.handler.codec.dns.DnsRecordType.SRV;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.agent.discovery.catalog.names.NameCatalog;
import dev.rollcall.agent.discovery.catalog.names.TableNames;
import dev.rollcall.registry.core.table.Lookup;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.Evidence;
import dev.rollcall.registry.model.InstanceDetails;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.SiteCopy;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.model.Status;
import io.netty.handler.codec.dns.DnsRecordType;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class DnsBalanceTest {
    private static final DnsBalance BY_WEIGHT = new DnsBalance(true, "");
    private static final DnsBalance IN_A = new DnsBalance(true, "a");

    private final List<ServiceInstance> instances = new ArrayList<>();

    @Test
    void firstRecordHasTheShareOfItsWeight() {
        add("10.0.0.1", "a", 100);
        add("10.0.0.2", "b", 300);
        add("10.0.0.3", "b", 100);
        assertEquals(Map.of("10.0.0.1", 100, "10.0.0.2", 300, "10.0.0.3", 100), firsts(BY_WEIGHT, "web", A, 500));
        assertEquals(3, records(BY_WEIGHT, "web", A).size());
        assertEquals(Map.of("10.0.0.1", 2, "10.0.0.2", 2, "10.0.0.3", 2), firsts(DnsBalance.ROUND_ROBIN, "web", A, 6));
    }

    @Test
    void sharedAddressHasTheSharesOfAllItsInstances() {
        add("fd00::1", "", 100);
        add("fd00::2", "", 100);
        add("fd00:0::1", "", 200);
        assertEquals(Map.of("fd00::1", 3, "fd00::2", 1), firsts(BY_WEIGHT, "web", AAAA, 4));
        assertEquals(List.of("fd00::1", "fd00::2"), records(BY_WEIGHT, "web", AAAA));
        assertEquals(List.of(), records(BY_WEIGHT, "web", A));
    }

    @Test
    void aliasFollowsTheRules() {
        add("one.example.com", "a", 100);
        add("two.example.com", "a", 300);
        add("far.example.com", "b", 100);
        assertEquals(Map.of("one.example.com.", 1, "two.example.com.", 3), firsts(IN_A, "web", A, 4));
    }

    @Test
    void zoneWithEnoughCapacityKeepsItsClients() {
        add("10.0.0.1", "a", 100);
        add("10.0.0.2", "b", 200);
        add("fd00::3", "c", 200);
        assertEquals(List.of("10.0.0.1"), records(IN_A, "web", A));
        assertEquals(List.of("10.0.0.1"), records(IN_A, "blue.web", A));
        assertEquals(List.of("0 100 80 i0.web.0a000001.addr.rollcall."), records(IN_A, "web", SRV));
        assertEquals(List.of("fd00::3"), records(IN_A, "web", AAAA));
        assertEquals(List.of("10.0.0.2"), records(IN_A, "b.zone.web", A));
        assertEquals(List.of("10.0.0.2"), records(IN_A, "i1.web", A));

        instances.set(0, instances.get(0).withStatus(Status.DRAINING));
        assertEquals(List.of("10.0.0.2"), records(IN_A, "web", A));
    }

    @Test
    void siteComesBeforeZone() {
        add("10.0.0.1", "a", 100);
        add("10.2.0.1", "a", 100);
        add("10.2.0.2", "b", 100);
        instances.subList(1, 3).replaceAll(one -> SiteCopy.decode("west", "", one));

        assertEquals(Map.of("10.0.0.1", 1, "10.2.0.1", 1, "10.2.0.2", 1), firsts(IN_A, "web", A, 3));
    }

    @Test
    void smallZoneSpillsOverAsInTheGateways() {
        add("10.0.0.1", "a", 100);
        add("10.0.0.2", "b", 100);
        add("10.0.0.3", "b", 300);
        assertEquals(Map.of("10.0.0.1", 400, "10.0.0.2", 100, "10.0.0.3", 300), firsts(IN_A, "web", A, 800));
        assertEquals(List.of(400, 100, 300), srvWeights());
    }

    @Test
    void srvWeightsKeepTheirRatioWithinSixteenBits() {
        add("10.0.0.1", "a", 30_000);
        add("10.0.0.2", "b", 60_000);
        add("10.0.0.3", "b", 60_000);
        assertEquals(List.of(65_535, 32_768, 32_768), srvWeights());
    }

    private List<Integer> srvWeights() {
        return records(IN_A, "web", SRV).stream()
                .map(data -> Integer.valueOf(data.split(" ", -1)[1]))
                .toList();
    }

    private void add(String address, String zone, int weight) {
        instances.add(new ServiceInstance(
                "web",
                "i" + instances.size(),
                address,
                80,
                Status.PASSING,
                zone,
                List.of("blue"),
                Map.of(),
                weight,
                10,
                new AgentIdentity("n1", 1),
                InstanceDetails.NONE,
                Evidence.NONE));
    }

    private List<String> records(DnsBalance balance, String name, DnsRecordType type) {
        return answer(new DnsZone("rollcall", balance), name, type, 0).answers().stream()
                .map(DnsRecord::data)
                .toList();
    }

    /** Counts how often each record is the first one of a response. */
    private Map<String, Integer> firsts(DnsBalance balance, String name, DnsRecordType type, int queries) {
        DnsZone zone = new DnsZone("rollcall", balance);
        Map<String, Integer> counts = new TreeMap<>();
        for (int rotation = 0; rotation < queries; rotation++) {
            counts.merge(answer(zone, name, type, rotation).answer(0).data(), 1, Integer::sum);
        }
        return counts;
    }

    private DnsAnswer answer(DnsZone zone, String name, DnsRecordType type, int rotation) {
        Lookup.Found web = new Lookup.Found(ServiceView.of("web", 1, instances), new Lookup.Version(0, 0, 0), false);
        NameCatalog unused = new TableNames(() -> {
            throw new AssertionError("names of a service need no catalog");
        });
        QueryData data =
                new QueryData((site, service) -> Future.succeededFuture(web), SiteDirectory.of("dc1"), unused, 1);
        return Objects.requireNonNull(
                zone.answer(new DnsZone.Question(data, name + ".service.rollcall.", type, 0, rotation)));
    }
}
