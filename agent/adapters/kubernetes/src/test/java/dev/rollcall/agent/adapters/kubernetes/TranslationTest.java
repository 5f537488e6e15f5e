package dev.rollcall.agent.adapters.kubernetes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.transport.net.ResolvedHosts;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.InstanceDetails;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceAttributes;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.WarmUp;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.discovery.v1.EndpointSlice;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** From Services and slices to instances, and back. */
class TranslationTest {
    private static final KubernetesSerialization YAML = new KubernetesSerialization();
    private static final String PORTS =
            "ports: [{name: dns, port: 53, protocol: UDP}, {name: http, port: 80, protocol: TCP}]";

    private final ClusterContent content = new ClusterContent(
            new SyncOptions("k8s", List.of(), SyncOptions.Direction.both, Duration.ofHours(1), 50, false));
    private final Map<String, Watched> all = new TreeMap<>();

    private Watched service(String namespace, String annotations) {
        String text =
                "metadata: {name: web, namespace: %s, uid: u, creationTimestamp: t, annotations: {%s}}\nspec: {ipFamilies: [IPv4, IPv6], clusterIPs: [10.96.0.5], %s}";
        content.apply(
                YAML.unmarshal(
                        text.formatted(namespace, annotations.replace("@", Annotations.PREFIX), PORTS), Service.class),
                false,
                content);
        all.putAll(content.takeChanges());
        return Objects.requireNonNull(all.get(namespace + "/web"));
    }

    private void slice(String namespace, String name, String labels, String endpoints) {
        String text =
                "metadata: {name: %s, namespace: %s, labels: {kubernetes.io/service-name: %s}}\naddressType: %s\n%s\nendpoints: [%s]";
        content.apply(
                YAML.unmarshal(
                        text.formatted(
                                name, namespace, labels, endpoints.contains("::") ? "IPv6" : "IPv4", PORTS, endpoints),
                        EndpointSlice.class),
                false);
        all.putAll(content.takeChanges());
    }

    private List<String> instances(String namespace) {
        Claims claims = new Claims();
        claims.put(Objects.requireNonNull(all.get(namespace + "/web")));
        assertNull(claims.decide(null, Stream.empty()));
        for (ServiceInstance one : claims.instances()) {
            // The importer would otherwise write it for ever.
            assertEquals(
                    one,
                    InstanceRecord.decode(
                            InstanceRecord.instanceKey(one.service(), one.id()),
                            InstanceRecord.encode(one).encode()));
        }
        return claims.instances().stream()
                .map(one -> one.hostPort() + " " + one.status())
                .sorted()
                .toList();
    }

    @Test
    void podsGetTheWarmUpOfTheirService() {
        service("a", "@register: web, @warm-up: 1m");
        slice("a", "s1", "web", "{addresses: [10.0.0.1]}");
        Claims claims = new Claims();
        claims.put(Objects.requireNonNull(all.get("a/web")));
        claims.decide(null, Stream.empty());
        ServiceInstance stored = WarmUp.atStep(claims.instances().iterator().next(), WarmUp.FIRST);
        assertEquals(10, stored.weight());
        assertEquals(100, Annotations.of(stored, List.of()).weight());
        assertEquals(
                WarmUp.of(Duration.ofMinutes(1)),
                Annotations.of(stored, List.of()).warmUp());
    }

    @Test
    void podIsOneInstanceAndTerminatingWins() {
        service("a", "@register: ' Order_Service ', @tags: 'x, ü,', @weight: '7'");
        slice("a", "s1", "web", "{addresses: [10.0.0.1], targetRef: {name: p}}");
        slice("a", "s2", "web", "{addresses: ['fd00::1'], targetRef: {name: p}}");
        slice(
                "a",
                "s3",
                "web",
                "{addresses: [10.0.0.1], targetRef: {name: p}, conditions: {ready: true, terminating: true}}");
        assertEquals(List.of("10.0.0.1:80 DRAINING"), instances("a"));
        slice("a", "s3", "another", "{addresses: [10.0.0.1], targetRef: {name: p}}");
        assertEquals(List.of("10.0.0.1:80 PASSING"), instances("a"));
    }

    @Test
    void slicesOfAnySyncNeverComeBack() {
        service("a", "@register: web");
        slice("a", "s1", "web, endpointslice.kubernetes.io/managed-by: other.rollcall.dev", "{addresses: [10.0.0.1]}");
        assertEquals(List.of(), instances("a"));
    }

    @ParameterizedTest
    @CsvSource({
        "weight, 0",
        "weight, 1.5",
        "warm-up, soon",
        "warm-up, 2h",
        "port, grpc",
        "tag, x",
        "target, db",
        "shared-with, a b"
    })
    void wrongAnnotationIsNamedAndCostsNoTraffic(String name, String value) {
        service("a", "@register: web, @port: dns");
        slice("a", "s1", "web", "{addresses: [10.0.0.1]}");
        assertEquals(List.of("10.0.0.1:53 PASSING"), instances("a"));
        String problem =
                service("a", "@register: web, @" + name + ": '" + value + "'").problem();
        assertTrue(problem.startsWith(Annotations.PREFIX + name), problem);
        assertEquals(1, instances("a").size());
    }

    @Test
    void largestNamespaceGivesWay() {
        service("large", "@register: large");
        service("small", "@register: small");
        IntStream.range(0, 40).forEach(i -> slice("large", "s" + i, "web", "{addresses: [10.0.0." + i + "]}"));
        slice("small", "s", "web", "{addresses: [10.0.1.1]}");
        assertEquals(1, instances("small").size());
        assertEquals(24, instances("large").size());
        assertTrue(service("large", "@register: large").problem().contains("no room"));
    }

    @Test
    void manyServicesLeaveRoomForOtherNamespaces() {
        String text =
                "{metadata: {name: s%d, namespace: large, uid: u, annotations: {rollcall.dev/target: db}}, spec: {}}";
        IntStream.range(0, 40)
                .forEach(
                        i -> content.apply(YAML.unmarshal("---\n" + text.formatted(i), Service.class), false, content));
        assertEquals(12, content.takeChanges().size());
        assertTrue(service("small", "@register: small").service().registers());
    }

    @Test
    void namePassesOnlyToANamespaceThatSharesIt() {
        Claims claims = new Claims();
        claims.put(service("prod", "@register: web, @shared-with: next"));
        assertNull(claims.decide(null, Stream.empty()));
        Watched dev = service("dev", "@register: web, @shared-with: prod");
        claims.put(dev);
        String note = claims.decide(null, Stream.empty());
        claims.remove("prod/web");
        assertEquals("prod,next", claims.decide(note, Stream.empty()));
        claims.put(service("next", "@register: web"));
        assertEquals("next", claims.decide(note, Stream.empty()));
        assertTrue(claims.refusal(dev.service()).contains("belongs to the namespace next"));
    }

    private SlicePlan plan(Stream<String> addresses) {
        List<ServiceInstance> instances = addresses
                .map(address -> ServiceInstance.builder("db", Labels.of(address), new AgentIdentity("n", 0))
                        .address(address, 5432)
                        .details(InstanceDetails.NONE.withAttributes(
                                ServiceAttributes.NONE.withPorts(Map.of("dns", 5353))))
                        .build())
                .toList();
        return new SlicePlan(
                service("a", "@target: db").service(),
                ServiceView.of("db", 1, instances),
                false,
                name -> name.equals("known") ? ResolvedHosts.literal("10.0.0.7") : null);
    }

    @Test
    void slicesHaveOnlyAddressesThatKubernetesAccepts() {
        SlicePlan plan =
                plan(Stream.of("known", "unknown", "127.0.0.2", "fe80::1", "0.0.0.0", "10.96.0.5", "FD00:0::01"));
        assertEquals(
                Set.of("IPv4 [10.0.0.7] [5353, 5432]", "IPv6 [fd00::1] [5353, 5432]"),
                plan.slices("m").stream()
                        .map(slice -> slice.family() + " "
                                + slice.members().stream()
                                        .map(Slice.Member::address)
                                        .toList() + " "
                                + slice.ports().stream().map(Slice.Port::number).toList())
                        .collect(Collectors.toSet()));
        assertTrue(plan.problem().contains("is left out"));
    }

    @Test
    void oneChangeRewritesOneSlice() {
        List<String> addresses = IntStream.range(0, 5_000)
                .mapToObj(i -> "10.0." + i / 250 + "." + i % 250)
                .toList();
        List<Slice> before = plan(addresses.stream()).slices("m");
        assertTrue(before.stream().allMatch(slice -> slice.members().size() < 300));
        assertEquals(
                1,
                plan(addresses.stream().skip(1)).slices("m").stream()
                        .filter(slice -> !before.contains(slice))
                        .count());
    }

    @Test
    void servingDecidesIfAllAddressesArePublished() {
        service("a", "@register: web");
        slice("a", "s1", "web", "{addresses: [10.0.0.1], conditions: {ready: true, serving: false}}");
        assertEquals(List.of("10.0.0.1:80 CRITICAL"), instances("a"));
    }

    @Test
    void misspeltKeyCostsNoTraffic() {
        service("a", "@register: web");
        slice("a", "s1", "web", "{addresses: [10.0.0.1]}");
        assertTrue(service("a", "@regsiter: web").problem().contains("is unknown"));
        assertEquals(List.of("10.0.0.1:80 PASSING"), instances("a"));
    }
}
