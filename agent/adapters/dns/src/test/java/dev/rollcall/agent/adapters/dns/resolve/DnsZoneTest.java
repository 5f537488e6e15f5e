package dev.rollcall.agent.adapters.dns.resolve;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import dev.rollcall.agent.discovery.catalog.names.NameCatalog;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.core.fixture.InMemoryKeyValue;
import dev.rollcall.registry.core.fixture.Records;
import dev.rollcall.registry.core.fixture.Tables;
import dev.rollcall.registry.core.table.EndpointTable;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.InstanceDetails;
import dev.rollcall.registry.model.ServiceAttributes;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.model.SiteCopy;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.model.StatusWeights;
import io.netty.handler.codec.dns.DnsRecordType;
import io.netty.handler.codec.dns.DnsResponseCode;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class DnsZoneTest {
    private final Vertx vertx = Vertx.vertx();
    private final InMemoryKeyValue store = new InMemoryKeyValue(vertx);
    private final EndpointTable table = Tables.unprotected(vertx, store);
    private final DnsZone zone = new DnsZone(DnsZone.DEFAULT_DOMAIN, DnsBalance.ROUND_ROBIN);

    @BeforeEach
    void fill() {
        put("o1", "10.0.0.1", Status.PASSING, "a", "canary", "V1.2", "env:Grün");
        put("o2", "fd00::2", Status.WARNING, "b");
        put("o3", "10.0.0.3", Status.CRITICAL, "b", "sick");
        put(Records.instance("named", "n1", "db.example.com", Status.PASSING));
        put(Records.instance("named", "n2", "not..a-name", Status.PASSING));
        put(Records.instance("inner", "i1", "Orders.Service.Rollcall", Status.PASSING));
        put(Records.instance("loop", "l1", "loop.service.rollcall", Status.PASSING));
        put(Records.instance("here", "h1", "localhost", Status.PASSING));
        put(Records.instance("sick", "s1", "10.0.0.9", Status.CRITICAL));
        put(Records.instance("web", "web-10-9-0-2-80", "10.0.0.1", Status.PASSING));
        table.start();
        Await.value(table.status().ready());
    }

    @AfterEach
    void close() {
        Await.value(vertx.close());
    }

    @Test
    void resolvesServiceToEndpoints() {
        DnsAnswer srv = resolve("orders", DnsRecordType.SRV);
        String second = "o2.orders.fd000000000000000000000000000002.addr.rollcall.";
        assertEquals("orders.service.rollcall.", srv.name());
        assertEquals(List.of("0 100 8080 o1.orders.0a000001.addr.rollcall.", "0 100 8080 " + second), data(srv));
        DnsRecord address = srv.answers().get(1).address();
        assertNotNull(address);
        assertEquals(second, address.name());
        assertEquals("fd00::2", address.data());
        assertEquals(List.of("10.0.0.1"), data(resolve("orders", DnsRecordType.A)));
        assertEquals(List.of("fd00::2"), data(resolve("orders", DnsRecordType.AAAA)));
        assertEquals(List.of("k=v"), data(resolve("orders", DnsRecordType.TXT)));
    }

    @Test
    void resolvesTagsZonesAndInstances() {
        assertEquals(List.of("10.0.0.1"), data(resolve("canary.orders", DnsRecordType.A)));
        assertEquals(List.of("10.0.0.1"), data(resolve("v1.2.orders", DnsRecordType.A)));
        assertEquals(List.of("10.0.0.1"), data(resolve("ENV:Grün.orders", DnsRecordType.A)));
        assertEquals(List.of("10.0.0.1"), data(resolve("env\\058gr\\195\\188n.orders", DnsRecordType.A)));
        assertEquals(List.of("fd00::2"), data(resolve("b.zone.orders", DnsRecordType.AAAA)));
        assertEquals(List.of(), data(resolve("b.zone.orders", DnsRecordType.A)));
        assertEquals(2, data(resolve("_orders._tcp", DnsRecordType.SRV)).size());
        assertEquals(1, data(resolve("_orders._canary", DnsRecordType.SRV)).size());
        assertEquals(List.of(), data(resolve("sick.orders", DnsRecordType.A)));
        assertEquals(List.of("10.0.0.1"), data(resolve("web-10.9.0.2-80.web", DnsRecordType.A)));
    }

    @Test
    void resolvesInstanceOnlyWhileItMayReceiveTraffic() {
        assertEquals(
                List.of(), data(resolve("o3.orders.service.rollcall.", DnsRecordType.A)), "it exists but is critical");
        assertEquals(List.of("10.0.0.1"), data(resolve("O1.orders", DnsRecordType.A)));
        assertEquals(List.of(), data(resolve("o1.orders", DnsRecordType.AAAA)));
    }

    /** Caddy resolves a target for each connection, and reads the SRV records only from time to time. */
    @ParameterizedTest
    @CsvSource({"10.0.0.8,A,", "fd00::8,AAAA,", "::ffff:10.0.0.8,AAAA,", "10.0.0.8,A,west"})
    void srvTargetResolvesForLongerThanItIsListed(String address, String type, @Nullable String site) {
        ServiceInstance local = Records.instance("api", "a1", address, Status.PASSING);
        DnsRecord srv = new EndpointGroup(
                        List.of(site == null ? local : SiteCopy.decode(site, "", local)), "service.rollcall.")
                .records(DnsRecordType.SRV, 0, 0)
                .records()
                .get(0);
        String target = srv.data().split(" ", -1)[3];
        List<String> expected = List.of(Objects.requireNonNull(srv.address()).data());
        DnsRecordType asked = DnsRecordType.valueOf(type);
        for (Status status : List.of(Status.PASSING, Status.DRAINING, Status.CRITICAL)) {
            put(local.withStatus(status));
            awaitTable();
            assertEquals(expected, data(resolve(target, asked)), status.text());
        }
        DnsResolver withoutLists = resolver(zone, Tables.unprotected(vertx, store), 0);
        assertEquals(expected, data(withoutLists.lookUpShort(target, asked).result()));
        EndpointTable empty = Tables.unprotected(vertx, new InMemoryKeyValue(vertx));
        empty.start();
        Await.value(empty.status().ready());
        DnsResolver withoutInstance = resolver(zone, empty, 0);
        assertEquals(expected, data(withoutInstance.lookUpShort(target, asked).result()));
        for (String above = target; !above.isEmpty(); above = above.substring(above.indexOf('.') + 1)) {
            assertEquals(
                    DnsResponseCode.NOERROR,
                    withoutInstance
                            .lookUpShort(above, DnsRecordType.TXT)
                            .result()
                            .code(),
                    above);
        }
    }

    /** HAProxy gives each additional record to one server with that target. */
    @Test
    void instancesOfOneHostHaveTheirOwnTargetsWithTheirMetadata() {
        put("o4", "10.0.0.1", Status.PASSING, "a");
        awaitTable();
        List<String> targets = data(resolve("orders", DnsRecordType.SRV)).stream()
                .map(srv -> srv.split(" ", -1)[3])
                .distinct()
                .toList();
        assertEquals(3, targets.size());
        targets.forEach(target -> assertEquals(List.of("k=v"), data(resolve(target, DnsRecordType.TXT)), target));
    }

    @Test
    void srvTargetThatWouldBeTooLongHasOnlyTheAddress() {
        String domain = "d".repeat(49) + "." + "d".repeat(50) + ".";
        ServiceInstance instance = Records.instance("s".repeat(63), "i".repeat(63), "fd00::2", Status.PASSING);
        RecordSet srv = new EndpointGroup(List.of(instance), "service." + domain).records(DnsRecordType.SRV, 0, 0);
        assertEquals(
                "0 100 8080 fd000000000000000000000000000002.addr." + domain,
                srv.records().get(0).data());
    }

    @Test
    void usesHostNamesAsTargets() {
        DnsAnswer srv = resolve("named", DnsRecordType.SRV);
        assertEquals(List.of("0 100 8080 db.example.com."), data(srv));
        assertNull(srv.answers().get(0).address());
        DnsAnswer alias = resolve("named", DnsRecordType.A);
        assertEquals(List.of("db.example.com."), data(alias));
        assertEquals(DnsRecordType.CNAME, alias.answers().get(0).type());
    }

    @Test
    void followsAliasesWithinDomain() {
        DnsAnswer inner = resolve("inner", DnsRecordType.A);
        assertEquals(List.of("Orders.Service.Rollcall.", "10.0.0.1"), data(inner));
        assertEquals(
                "Orders.Service.Rollcall.",
                inner.toJson().getJsonArray("Answer").getJsonObject(1).getString("name"));
        assertEquals(List.of("loop.service.rollcall."), data(resolve("loop", DnsRecordType.A)));
    }

    @Test
    void refusesNamesOfOtherZones() {
        assertEquals(
                DnsResponseCode.REFUSED,
                resolve("www.example.com.", DnsRecordType.A).code());
    }

    @Test
    void resolvesLocalhost() {
        assertEquals(List.of("127.0.0.1"), data(resolve("here", DnsRecordType.A)));
        assertEquals(List.of("0 100 8080 h1.here.7f000001.addr.rollcall."), data(resolve("here", DnsRecordType.SRV)));
    }

    @Test
    void resolvesReverseNames() {
        assertEquals(
                List.of("o1.orders.service.rollcall.", "web-10-9-0-2-80.web.service.rollcall."),
                data(resolve("1.0.0.10.in-addr.arpa", DnsRecordType.PTR)));
        String ipv6 = "2." + "0.".repeat(27) + "0.0.d.f.ip6.arpa.";
        assertEquals(List.of("o2.orders.service.rollcall."), data(resolve(ipv6, DnsRecordType.PTR)));
        for (String name : List.of("7.0.0.10.in-addr.arpa.", "0.0.10.in-addr.arpa.", "example.com.")) {
            assertNull(zone.answer(new DnsZone.Question(data(), name, DnsRecordType.PTR, 0, 0)), name);
        }
    }

    @Test
    void distinguishesUnknownNamesFromNamesWithoutRecords() {
        for (String name : List.of("unknown", "o9.orders", "a.b.c", "example.com", "", "x.y.rollcall.", "_udp")) {
            DnsAnswer missing = resolve(name, DnsRecordType.A);
            assertEquals(DnsResponseCode.NXDOMAIN, missing.code(), name);
            assertNotNull(missing.authority());
        }
        for (String name : List.of("sick", "service.rollcall.", "_tcp", "zone.orders", "rollcall.", "ns.rollcall")) {
            DnsAnswer empty = resolve(name, DnsRecordType.MX);
            assertEquals(DnsResponseCode.NOERROR, empty.code(), name);
            assertEquals(List.of(), empty.answers());
            assertNotNull(empty.authority());
        }
    }

    @Test
    void returnsNameServerRecords() {
        zone.setServerAddresses(List.of("10.0.0.5"));
        assertEquals(List.of("ns.rollcall."), data(resolve("rollcall.", DnsRecordType.NS)));
        assertEquals(List.of("10.0.0.5"), data(resolve("ns.rollcall.", DnsRecordType.A)));
        assertEquals(
                "ns.rollcall. hostmaster.rollcall. " + table.all().snapshot().index() + " 3600 600 86400 0",
                data(resolve("rollcall.", DnsRecordType.SOA)).get(0));
        assertEquals(List.of("\"RFC8482\" \"\""), data(resolve("orders", DnsRecordType.ANY)));
    }

    @Test
    void supportsOtherDomains() {
        DnsZone consul = new DnsZone("consul", DnsBalance.ROUND_ROBIN);
        for (String name : List.of(
                "orders.service.consul.",
                "orders.service.dc1.consul.",
                "orders.service.dc1.dc.consul.",
                "canary.orders.service.consul.",
                "_orders._tcp.service.consul.")) {
            DnsAnswer answer = consul.answer(new DnsZone.Question(data(), name, DnsRecordType.A, 0, 0));
            assertNotNull(answer, name);
            assertEquals(List.of("10.0.0.1"), data(answer), name);
        }
    }

    @Test
    void rotatesAnswers() {
        put("o4", "10.0.0.4", Status.PASSING, "a");
        awaitTable();
        DnsResolver resolver = resolver(zone, table, 0);
        for (String first : List.of("10.0.0.1", "10.0.0.4", "10.0.0.1")) {
            // Clients alternate A and AAAA queries, and still have to be distributed over all endpoints.
            assertEquals(
                    first,
                    resolver.lookUpShort("orders", DnsRecordType.A)
                            .result()
                            .answer(0)
                            .data());
            resolver.lookUpShort("orders", DnsRecordType.AAAA);
            // A truncated UDP query that is repeated over TCP must not skip an endpoint either.
            resolver.lookUp("orders.service.rollcall.", DnsRecordType.A, false);
        }
    }

    @Test
    void rotatesAmongHostNames() {
        put(Records.instance("named", "n3", "db3.example.com", Status.PASSING));
        put(Records.instance("named", "n4", "DB.example.com.", Status.PASSING));
        put(Records.instance("named", "n5", "db5.example.com", Status.PASSING));
        awaitTable();
        DnsResolver resolver = resolver(zone, table, 0);
        for (String host : List.of("db", "db3", "db5", "db")) {
            for (DnsRecordType type : List.of(DnsRecordType.A, DnsRecordType.AAAA)) {
                assertEquals(
                        List.of(host + ".example.com."),
                        data(resolver.lookUpShort("named", type).result()));
            }
        }
    }

    @Test
    void aliasHasNoOtherRecordsThanSrv() {
        put("o5", "db.example.com", Status.PASSING, "c");
        awaitTable();
        for (DnsRecordType type : List.of(DnsRecordType.TXT, DnsRecordType.MX, DnsRecordType.ANY)) {
            assertEquals(List.of("db.example.com."), data(resolve("o5.orders", type)));
        }
        assertEquals(List.of("0 100 8080 db.example.com."), data(resolve("o5.orders", DnsRecordType.SRV)));
        assertEquals(List.of("k=v"), data(resolve("orders", DnsRecordType.TXT)), "other instances have addresses");
    }

    /** The labels are those that releases have stored for these names. */
    @Test
    void resolvesNamesThatAreNotLabels() {
        put(Records.instance("my-app-3fe582255b", "m1", "10.0.0.7", Status.PASSING));
        put(Records.instance("gr-n-fe263064ba", "g1", "10.0.0.7", Status.PASSING));
        put(Records.instance("hidden-7a1f9c0915", "h1", "10.0.0.7", Status.PASSING));
        awaitTable();
        for (String name : List.of("my_app", "My_App", "my_app", "m1.my_app", "_my_app._tcp", "grün", "_hidden")) {
            assertEquals(List.of("10.0.0.7"), data(resolve(name, DnsRecordType.A)), name);
        }
        for (String name : List.of("my-app", "my\\", "my\\99", "my\\999app")) {
            assertEquals(
                    DnsResponseCode.NXDOMAIN, resolve(name, DnsRecordType.A).code(), name);
        }
    }

    /** RFC 8020: a resolver concludes from NXDOMAIN that no name exists below. */
    @Test
    void everyAncestorOfNameExists() {
        put("o6", "10.0.0.6", Status.PASSING, "eu.west", "in.zone");
        awaitTable();
        for (String name : List.of(
                "v1.2.orders.service.dc1",
                "orders.service.dc1.dc",
                "eu.west.zone.orders.service",
                "in.zone.orders.service",
                "web-10.9.0.2-80.web.service",
                "_orders._canary.service",
                "_orders._tcp",
                "_orders._canary.dc1",
                "_orders._tcp.dc1.dc")) {
            assertNotEquals(List.of(), data(resolve(name + ".rollcall.", DnsRecordType.SRV)), name);
            for (String rest = name + ".rollcall."; !rest.isEmpty(); rest = rest.substring(rest.indexOf('.') + 1)) {
                assertEquals(
                        DnsResponseCode.NOERROR, resolve(rest, DnsRecordType.A).code(), rest);
            }
        }
        for (String name :
                List.of("3.orders", "est.zone.orders", "0.web", "_none._tcp.rollcall", "_none.dc1.rollcall")) {
            assertEquals(
                    DnsResponseCode.NXDOMAIN, resolve(name, DnsRecordType.A).code(), name);
        }
    }

    @Test
    void anUnknownDatacenterGetsNoInstances() {
        for (String name : List.of("orders.service.staging", "orders.service.staging.dc", "_orders._tcp.staging")) {
            assertEquals(
                    DnsResponseCode.NXDOMAIN,
                    resolve(name + ".rollcall.", DnsRecordType.SRV).code(),
                    name);
        }
    }

    @Test
    void srvHasWeightOfWarningStatus() {
        InstanceDetails weights =
                InstanceDetails.NONE.withAttributes(ServiceAttributes.NONE.withWeights(new StatusWeights(1, 3)));
        put(Records.instance("slow", "s1", "10.0.0.1", Status.WARNING).withDetails(weights));
        put(Records.instance("slow", "s2", "10.0.0.2", Status.PASSING).withDetails(weights));
        awaitTable();
        assertEquals(
                List.of("0 300 8080 s1.slow.0a000001.addr.rollcall.", "0 100 8080 s2.slow.0a000002.addr.rollcall."),
                data(resolve("slow", DnsRecordType.SRV)));
    }

    @Test
    void failsForInstancesThatTableLeavesOut() {
        EndpointTable small = Tables.unprotected(vertx, store).withMaxBytes(1);
        small.start();
        Await.value(small.status().ready());
        DnsResolver resolver = resolver(zone, small, 0);
        for (String name : List.of("orders", "canary.orders", "_orders._tcp")) {
            assertEquals(
                    DnsResponseCode.SERVFAIL,
                    resolver.lookUpShort(name, DnsRecordType.A).result().code(),
                    name);
        }
        assertEquals(
                DnsResponseCode.NXDOMAIN,
                resolver.lookUpShort("none", DnsRecordType.A).result().code());
    }

    @Test
    void makesNoMoreTxtRecordsThanResponseCanHold() {
        List<ServiceInstance> instances = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            instances.add(ServiceInstance.builder("big", "b" + i, new AgentIdentity("agent-x", 1))
                    .address("10.0.0.1", 80)
                    .meta(Map.of("k" + i, "v".repeat(4_000)))
                    .build());
        }
        int records = new EndpointGroup(instances, "service.rollcall.")
                .records(DnsRecordType.TXT, 0, 0)
                .records()
                .size();
        assertEquals(DnsResponse.MAX_TCP_BYTES / 4_000 + 1, records, "one more than fits, so that TC is set");
    }

    @Test
    void weightOfSrvDoesNotWrap() {
        for (Map.Entry<Integer, Integer> weight : Map.of(-5, 0, 70_000, 65_535).entrySet()) {
            DnsRecord srv = DnsRecord.service(".", 0, weight.getKey(), 80, "a.");
            assertEquals(weight.getValue(), srv.raw().content().getUnsignedShort(2));
            assertEquals("0 " + weight.getValue() + " 80 a.", srv.data());
        }
    }

    private void awaitTable() {
        Await.value(table.barrier().awaitRevision(store.revision(), 10_000));
    }

    @Test
    void encodesJsonLikePublicResolvers() {
        assertEquals(
                "{\"Status\":0,\"TC\":false,\"RD\":true,\"RA\":false,\"AD\":false,\"CD\":false,"
                        + "\"Question\":[{\"name\":\"orders.service.rollcall.\",\"type\":1}],"
                        + "\"Answer\":[{\"name\":\"orders.service.rollcall.\",\"type\":1,\"TTL\":0,"
                        + "\"data\":\"10.0.0.1\"}]}",
                resolve("orders", DnsRecordType.A).toJson().encode());
    }

    private DnsAnswer resolve(String name, DnsRecordType type) {
        return resolver(zone, table, 0).lookUpShort(name, type).result();
    }

    private void put(String id, String address, Status status, String inZone, String... tags) {
        put(ServiceInstance.builder("orders", id, new AgentIdentity("agent-x", 1))
                .address(address, 8080)
                .status(status)
                .zone(inZone)
                .tags(List.of(tags))
                .meta(Map.of("k", "v"))
                .weight(100)
                .ttlSeconds(10)
                .build());
    }

    private void put(ServiceInstance instance) {
        store.put(Records.key(instance.service(), instance.id()), Records.value(instance));
    }

    private static List<String> data(DnsAnswer answer) {
        return answer.answers().stream().map(DnsRecord::data).toList();
    }

    private QueryData data() {
        return new QueryData(
                (site, service) -> table.site(site).find(service),
                table.directory(),
                NameCatalog.of(table.all()),
                table.all().snapshot().index());
    }

    @Test
    void waitsForAListThatIsNotInMemory() {
        Promise<List<ServiceInstance>> list = Promise.promise();
        AtomicInteger requests = new AtomicInteger();
        NameCatalog remote = new NameCatalog() {
            @Override
            public Future<List<ServiceInstance>> at(String address) {
                requests.incrementAndGet();
                return list.future();
            }

            @Override
            public Future<Boolean> hasTag(String tag) {
                return Future.failedFuture("the store is away");
            }
        };
        DnsResolver resolver = new DnsResolver(zone, table, remote, 0);

        Future<DnsAnswer> answer = resolver.lookUpShort("7.0.0.10.in-addr.arpa.", DnsRecordType.PTR);
        assertFalse(answer.isComplete());
        list.complete(List.of(ServiceInstance.builder("web", "w1", new AgentIdentity("a", 1))
                .address("10.0.0.7", 80)
                .build()));

        assertEquals(
                "w1.web.service.rollcall.", answer.result().answers().get(0).data());
        assertEquals(1, requests.get());
        assertEquals(
                DnsResponseCode.SERVFAIL,
                resolver.lookUpShort("_canary.service.rollcall.", DnsRecordType.A)
                        .result()
                        .code());
    }

    private void putShop(String id, Map<String, Integer> ports, String... tags) {
        put(ServiceInstance.builder("shop", id, new AgentIdentity("agent-x", 1))
                .address("10.0.1.1", 80)
                .zone("a")
                .weight(100)
                .tags(List.of(tags))
                .details(InstanceDetails.NONE.withAttributes(ServiceAttributes.NONE.withPorts(ports)))
                .build());
        Await.until(id + " is listed", () -> !shop(id + ".shop").isEmpty());
    }

    /** Returns weight, port and id of each SRV record. */
    private String shop(String name) {
        return String.join(", ", data(resolve(name, DnsRecordType.SRV)))
                .replaceAll("\\b0 |\\.shop\\.0a000101\\.addr\\.rollcall\\.", "");
    }

    @Test
    void resolvesNamedPortsUnlessATagHasTheName() {
        putShop("s1", Map.of("http", 80, "grpc", 91), "canary", "v2");
        putShop("s2", Map.of("http", 80, "grpc", 92), "v2");
        putShop("s3", Map.of(), "canary");
        for (String name : List.of(
                "_shop._grpc",
                "_shop._grpc.rollcall",
                "_grpc._tcp.shop",
                "grpc.port.shop",
                "grpc.port.a.zone.shop",
                "shop.service.grpc.port.rollcall",
                "shop.service.grpc.port.dc1.dc.rollcall",
                "_shop._tcp.service.grpc.port.rollcall")) {
            assertEquals("100 91 s1, 100 92 s2", shop(name), name);
            assertFalse(zone.isOfOtherCluster(zone.complete(name), table.directory()), name);
            for (String above = zone.complete(name);
                    !above.isEmpty();
                    above = above.substring(above.indexOf('.') + 1)) {
                assertEquals(
                        DnsResponseCode.NOERROR, resolve(above, DnsRecordType.A).code(), above);
            }
        }
        assertEquals("100 91 s1", shop("_grpc._tcp.canary.shop"));
        assertEquals("100 91 s1", shop("canary.shop.service.grpc.port.rollcall"));
        assertEquals("100 80 s1", shop("canary.v2.shop"));
        for (String name : List.of(
                "_shop._ftp", "_ftp._tcp.shop", "shop.service.ftp.port.rollcall", "port.orders", "canary.v3.shop")) {
            assertEquals(
                    DnsResponseCode.NXDOMAIN, resolve(name, DnsRecordType.SRV).code(), name);
        }
        putShop("s4", Map.of(), "grpc", "grpc.port");
        assertEquals("100 80 s4", shop("_shop._grpc"));
        assertEquals("100 80 s4", shop("grpc.port.shop"));
    }

    @Test
    void everyNameFollowsTheSplit() {
        store.put(ServiceRules.key("shop"), "{\"split\":{\"canary\":10,\"old\":0}}");
        putShop("s1", Map.of("http", 80), "canary", "all");
        putShop("s2", Map.of("http", 80), "all", "ALL");
        putShop("s3", Map.of("http", 80), "old", "all");
        for (String name : List.of("shop", "all.shop", "a.zone.shop", "_shop._http")) {
            assertEquals("1000 80 s1, 9000 80 s2", shop(name), name);
        }
        assertEquals("100 80 s3", shop("old.shop"));
    }

    @Test
    void warmUpSurvivesTheRoundingOfHaproxy() {
        put(Records.instance("shop", "s1", "10.0.2.1", Status.PASSING));
        put(Records.warmingUp(Records.instance("shop", "s2", "10.0.2.2", Status.PASSING), 1));
        awaitTable();
        assertEquals(
                List.of(25, 250),
                data(resolve("shop", DnsRecordType.SRV)).stream()
                        .map(srv -> Math.floorDiv(Integer.parseInt(srv.split(" ", -1)[1]) + 255, 256))
                        .sorted()
                        .toList());
    }

    @ParameterizedTest
    @CsvSource({
        "orders, ''",
        "2.orders, ''",
        "rollcall., ''",
        "orders.service.moon.rollcall., no-such-site",
        "ordrs, not-registered",
        "_ordrs._tcp, not-registered",
        "v9.orders, no-such-subset",
        "grpc.port.orders, no-such-port",
        "orders.service.grpc.port.rollcall., no-such-port",
        "sick, all-failing",
        "sick.orders, all-failing",
        "o3.orders, all-failing"
    })
    void saysWhyANameHasNoEndpoints(String name, String reason) {
        assertEquals(reason, resolve(name, DnsRecordType.A).comment().replaceFirst(":.*", ""));
    }

    @Test
    void tagOutranksAnIdAndEachSrvTargetLeadsToItsInstance() {
        InstanceDetails withCheck =
                InstanceDetails.NONE.withAttributes(ServiceAttributes.NONE.withCheckTags(List.of("primary")));
        put(Records.instance("db", "primary", "10.0.2.1", Status.PASSING).withDetails(withCheck));
        awaitTable();
        assertEquals(List.of(), data(resolve("primary.db", DnsRecordType.A)));

        put(Records.instance("db", "standby", "10.0.2.2", Status.PASSING).toBuilder()
                .tags(List.of("primary"))
                .build());
        awaitTable();
        assertEquals(List.of("10.0.2.2"), data(resolve("primary.db", DnsRecordType.A)));
        assertEquals(List.of("0a000201.addr.rollcall."), data(resolve("1.2.0.10.in-addr.arpa.", DnsRecordType.PTR)));
        assertEquals(
                List.of("10.0.2.1", "10.0.2.2"),
                data(resolve("db", DnsRecordType.SRV)).stream()
                        .flatMap(srv ->
                                data(resolve(srv.substring(srv.lastIndexOf(' ') + 1), DnsRecordType.A)).stream())
                        .sorted()
                        .toList());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 5, 10, 33, 99})
    void splitSurvivesTheRoundingOfHaproxy(int percent) {
        for (int i = 0; i < 8; i++) {
            putShop((i < 4 ? "old" : "new") + i, Map.of(), i < 4 ? "v1" : "v2");
        }
        store.put(ServiceRules.key("shop"), "{\"split\":{\"v2\":" + percent + "}}");
        awaitTable();
        double[] sums = new double[2];
        data(resolve("shop", DnsRecordType.SRV))
                .forEach(srv -> sums[srv.contains("new") ? 1 : 0] +=
                        Math.ceil(Double.parseDouble(srv.split(" ", -1)[1]) / 256));
        assertEquals(percent, 100 * sums[1] / (sums[0] + sums[1]), Math.min(percent, 100 - percent) / 20.0);
    }

    private static DnsResolver resolver(DnsZone names, EndpointTable lists, int ttlSeconds) {
        return new DnsResolver(names, lists, NameCatalog.of(lists.all()), ttlSeconds);
    }
}
