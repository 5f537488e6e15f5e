package dev.rollcall.agent.adapters.xds;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.adapters.xds.Assignments.Audience;
import dev.rollcall.agent.adapters.xds.Assignments.Standby;
import dev.rollcall.agent.adapters.xds.XdsProto.ClusterLoadAssignment;
import dev.rollcall.agent.adapters.xds.XdsProto.LbEndpoint;
import dev.rollcall.agent.adapters.xds.XdsProto.LocalityEndpoints;
import dev.rollcall.registry.core.fixture.Records;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.model.SiteCopy;
import dev.rollcall.registry.model.Split;
import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class AssignmentsTest {
    private static ServiceInstance instance(String address, int port, String zone, int weight) {
        return ServiceInstance.builder("web", "w", new AgentIdentity("a", 1))
                .address(address, port)
                .zone(zone)
                .weight(weight)
                .build();
    }

    private static ClusterLoadAssignment assignment(String zone, List<ServiceInstance> instances) throws IOException {
        return assignment(new Audience(zone, Standby.WHOLE), instances, List.of());
    }

    private static ClusterLoadAssignment assignment(
            Audience audience, List<ServiceInstance> instances, List<ServiceInstance> standby) throws IOException {
        return ClusterLoadAssignment.parseFrom(Assignments.encode(endpoints(instances), endpoints(standby), audience));
    }

    private static List<Assignments.Endpoint> endpoints(List<ServiceInstance> instances) {
        return Assignments.endpoints(
                ServiceView.of("web", 1, instances),
                name -> name.equals("known") ? InetAddress.getLoopbackAddress() : null);
    }

    private static ServiceInstance atWest(String address, String zone) {
        return SiteCopy.decode("west", "{}", instance(address, 80, zone, 100));
    }

    private static List<String> localities(String zone, ServiceInstance... instances) throws IOException {
        return localities(assignment(zone, List.of(instances)));
    }

    /** Returns each locality as its priority, zone, weight and endpoints. */
    private static List<String> localities(ClusterLoadAssignment assignment) {
        return assignment.getEndpointsList().stream()
                .map(group -> group.getPriority() + " " + group.getLocality().getZone() + " "
                        + group.getLoadBalancingWeight().getValue() + " "
                        + group.getLbEndpointsList().stream()
                                .map(one -> socket(one) + "="
                                        + one.getLoadBalancingWeight().getValue())
                                .toList())
                .toList();
    }

    static String socket(LbEndpoint endpoint) {
        LbEndpoint.SocketAddress socket = endpoint.getEndpoint().getAddress().getSocketAddress();
        return socket.getAddress() + ":" + socket.getPortValue();
    }

    @Test
    void eachWeightIsALocality() throws IOException {
        assertEquals(
                List.of("0  200 [10.0.0.1:80=100, 10.0.0.3:80=100]", "0  300 [10.0.0.2:80=300]"),
                localities(
                        "",
                        instance("10.0.0.1", 80, "", 100),
                        instance("10.0.0.2", 80, "", 300),
                        instance("10.0.0.3", 80, "", 100)));
    }

    @Test
    void stepsOfAWarmUpChangeTheWeightAndKeepTheLocality() throws IOException {
        ServiceInstance cold = instance("10.0.0.1", 80, "", 100);
        ClusterLoadAssignment first = assignment("", List.of(Records.warmingUp(cold, 1)));
        ClusterLoadAssignment second = assignment("", List.of(Records.warmingUp(cold, 2)));
        assertEquals(List.of("0  30 [10.0.0.1:80=30]"), localities(second));
        assertEquals(first.getEndpoints(0).getLocality(), second.getEndpoints(0).getLocality());
    }

    @Test
    void equalAddressesAreMergedAndUnusableOnesLeftOut() throws IOException {
        assertEquals(
                List.of("0 a 7 [127.0.0.1:80=7]", "0 a 3 [::1:80=3]"),
                localities(
                        "",
                        instance("127.0.0.1", 80, "a", 1),
                        instance("::ffff:127.0.0.1", 80, "b", 2),
                        instance("known", 80, "c", 4),
                        instance("0:0:0:0:0:0:0:1", 80, "a", 1),
                        instance("::1", 80, "a", 2),
                        instance("unknown", 80, "a", 1),
                        instance("10.0.0.1", 0, "a", 1)));
    }

    @Test
    void zoneKeepsItsRequestsUntilItIsTooSmall() throws IOException {
        ServiceInstance near = instance("10.0.0.1", 80, "a", 100);
        assertEquals(
                List.of("0 a 10000 [10.0.0.1:80=10000]", "1 b 200 [10.0.0.2:80=200]"),
                localities("a", near, instance("10.0.0.2", 80, "b", 200)));
        assertEquals(
                List.of("0 a 40000 [10.0.0.1:80=40000]", "0 b 40000 [10.0.0.2:80=40000]"),
                localities("a", near, instance("10.0.0.2", 80, "b", 400)));
    }

    @Test
    void siteComesBeforeZone() throws IOException {
        assertEquals(
                List.of(
                        "0 a 20000 [10.0.0.1:80=20000]",
                        "0 a 10000 [10.2.0.1:80=10000]",
                        "0 b 10000 [10.2.0.2:80=10000]",
                        "1 b 100 [10.0.0.2:80=100]"),
                localities(
                        "a",
                        instance("10.0.0.1", 80, "a", 100),
                        instance("10.0.0.2", 80, "b", 100),
                        atWest("10.2.0.1", "a"),
                        atWest("10.2.0.2", "b")));
    }

    @Test
    void standbyHasTheNextFreePriorityAndNoAddressOfAnEndpoint() throws IOException {
        List<ServiceInstance> local = List.of(instance("10.0.0.1", 80, "a", 1), instance("10.0.0.2", 80, "b", 1));
        List<ServiceInstance> standby = List.of(atWest("10.2.0.1", "a"), atWest("10.0.0.2", "a"));
        assertEquals(
                List.of("0 a 1 [10.0.0.1:80=1]", "0 b 1 [10.0.0.2:80=1]", "1 a 100 [10.2.0.1:80=100]"),
                localities(assignment(new Audience("", Standby.WHOLE), local, standby)));
        assertEquals(
                List.of("0 a 100 [10.0.0.1:80=100]", "1 b 1 [10.0.0.2:80=1]", "2 a 100 [10.2.0.1:80=100]"),
                localities(assignment(new Audience("a", Standby.WHOLE), local, standby)));
        assertEquals(assignment("a", local), assignment(new Audience("a", Standby.NONE), local, standby));
        assertEquals(assignment("a", List.of()), assignment(new Audience("a", Standby.WHOLE), List.of(), standby));
    }

    @Test
    void aStaticClusterGetsTheHeaviestOfALargerStandby() throws IOException {
        List<ServiceInstance> local = List.of(instance("10.0.0.1", 80, "a", 1));
        ServiceInstance canary = SiteCopy.decode("west", "{}", instance("10.2.0.1", 80, "a", 1));
        List<ServiceInstance> standby = List.of(canary, atWest("10.2.0.2", "a"), atWest("10.2.0.3", "a"));
        assertEquals(
                List.of("0 a 1 [10.0.0.1:80=1]", "1 a 200 [10.2.0.2:80=100, 10.2.0.3:80=100]"),
                localities(assignment(new Audience("", Standby.FOR_STATIC_CLUSTER), local, standby)));
    }

    @Test
    void randomInstancesMeetTheRulesOfAllClients() throws IOException {
        Random random = new Random(Long.getLong("test.seed", 1));
        List<String> zones = List.of("", "a", "b", "\ud800", "\ud801", "?");
        List<String> addresses =
                List.of("127.0.0.1", "::ffff:127.0.0.1", "known", "unknown", "::1", "0::1", "10.0.0.1");
        int[] weights = {0, 1, 100, 65_535};
        for (int round = 0; round < 500; round++) {
            int ports = round == 0 ? 30_000 : 1 + random.nextInt(4);
            List<ServiceInstance> instances = Stream.generate(() -> instance(
                            addresses.get(random.nextInt(addresses.size())),
                            random.nextInt(ports),
                            zones.get(random.nextInt(zones.size())),
                            weights[random.nextInt(weights.length)]))
                    .limit(round == 0 ? 5 * ports : random.nextInt(5 * ports))
                    .toList();
            Set<Object> distinct = new HashSet<>();
            long[] totals = new long[2];
            for (LocalityEndpoints group : assignment(zones.get(random.nextInt(zones.size())), instances)
                    .getEndpointsList()) {
                assertTrue(group.hasLocality() && distinct.add(group.getLocality()));
                long sum = 0;
                for (LbEndpoint endpoint : group.getLbEndpointsList()) {
                    assertTrue(
                            distinct.add(socket(endpoint)) && socket(endpoint).matches("[0-9.:]+:[1-9]\\d*"));
                    assertTrue(endpoint.getLoadBalancingWeight().getValue() > 0);
                    sum += endpoint.getLoadBalancingWeight().getValue();
                }
                assertEquals(sum, group.getLoadBalancingWeight().getValue());
                totals[group.getPriority()] += sum;
            }
            assertTrue(Math.max(totals[0], totals[1]) <= Integer.MAX_VALUE && (totals[0] > 0 || totals[1] == 0));
        }
    }

    @Test
    void localitiesKeepTheirNamesWhileASplitServiceGrows() throws IOException {
        ServiceRules rules = ServiceRules.NONE.withSplit(new Split(Map.of("canary", 10)), "");
        List<ServiceInstance> instances = new ArrayList<>();
        instances.add(instance("10.0.0.1", 80, "", 100).toBuilder()
                .tags(List.of("canary"))
                .build());
        for (int port = 1; port <= 10; port++) {
            instances.add(ServiceInstance.builder("web", "w" + port, new AgentIdentity("a", 1))
                    .address("10.0.0.2", port)
                    .weight(100)
                    .build());
            List<LocalityEndpoints> groups = ClusterLoadAssignment.parseFrom(Assignments.encode(
                            Assignments.endpoints(ServiceView.of("web", 1, instances, rules), name -> null),
                            List.of(),
                            new Audience("", Standby.WHOLE)))
                    .getEndpointsList();
            assertEquals(
                    List.of("w100-part0", "w100"),
                    groups.stream()
                            .map(group -> group.getLocality().getSubZone())
                            .toList());
            assertEquals(
                    9,
                    (double) groups.get(1).getLoadBalancingWeight().getValue()
                            / groups.get(0).getLoadBalancingWeight().getValue(),
                    0.01);
        }
    }
}
