package dev.rollcall.agent.testing.it.access;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.storeclient.EtcdClient;
import dev.rollcall.agent.testing.it.RandomRecords;
import dev.rollcall.agent.testing.it.Store;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.storage.api.DeleteRangeRequest;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.api.TxnResponse;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.IntFunction;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;

/** The user of the services {@code shop} and {@code team-a-*}, which writes too much and nonsense wherever it may. */
final class NoisyNeighbour {
    static final String USER = "shop";

    private static final List<String> KINDS = List.of("instances", "endpoints", "critical", "external", "agents");
    /** The voter, the sidecar and the external node of the other team. */
    private static final List<String> NODES = List.of("n1", "sidecar", "rds");

    private static final List<String> CLAIMS = List.of(
            "'consul':{'name':'web','id':'web-1'},'tags':['claimed']",
            "'consul':{'weights':{'Passing':1.0,'warning':[]},'ports':[7]}",
            "'tags':['\\ud800','','a.b'],'zone':'\\udc00','meta':{'':'\\ud800','protocol':'\\u0000'}",
            "'eureka':{'vipAddress':'web','port':{'$':[]},'status':7},'heartbeat':{'status':'x'}",
            "'ttl':2147483647,'weight':65535,'external':true",
            "'node':{'id':'x','checks':[{'id':'serfHealth','status':'critical'}]}",
            "'override':{'parts':{'drain':{'since':'+1000000000-01-01T00:00:00Z','until':'-1000000000-01-01T00:00:00Z'}}}");

    /** How often each kind of write had each result. */
    final Map<String, Integer> outcomes = new ConcurrentSkipListMap<>();

    private final Random random;
    private final RandomRecords records;
    private final EtcdClient store;
    private final ToIntFunction<String> http;
    private final int port;

    /**
     * @param http sends a request as this user, and returns its status
     * @param port of all its instances and checks, on the loopback interface
     */
    NoisyNeighbour(Random random, EtcdClient store, ToIntFunction<String> http, int port) {
        this.random = random;
        this.records = new RandomRecords(random);
        this.store = store;
        this.http = http;
        this.port = port;
    }

    /** Writes 3,000 records of 7 KB. */
    void fillTables(IntFunction<String> serviceOf) {
        for (int first = 0; first < 3_000; first += 50) {
            write(
                    "filling",
                    IntStream.range(first, first + 50)
                            .mapToObj(i -> {
                                String service = serviceOf.apply(i);
                                JsonObject record = RandomRecords.smallRecord(service, "f" + i, port)
                                        .put("tags", JsonArray.of(i + "t".repeat(7_000)));
                                return put(
                                        Store.bytes(InstanceRecord.instanceKey(service, "f" + i)), record.encode(), 0);
                            })
                            .toList());
        }
    }

    /** Exceeds the budgets of agent records and of external services. */
    void fillAgentsAndChecks() {
        for (int i = 0; i < 77; i++) {
            agent(i < NODES.size() ? NODES.get(i) : "a" + i);
            external(USER, "e" + i, i < 60 ? 1_000 : 10);
        }
    }

    /** Writes keys of 1 MB, which the store holds in memory. */
    void fillStore() {
        for (int i = 0; i < 40; i++) {
            write(
                    "large key",
                    List.of(put(Store.bytes(InstanceRecord.endpointKey(USER, i + "k".repeat(1_000_000))), "", 0)));
        }
    }

    /** Writes two keys that are not UTF-8 below each of its prefixes. */
    void binaryKeys() {
        for (String kind : KINDS) {
            ByteString prefix = Store.bytes("rollcall/" + kind + "/shop/");
            write(
                    "binary keys",
                    List.of(
                            put(prefix.concat(ByteString.fromHex("fe")), "a", 0),
                            put(prefix.concat(ByteString.fromHex("ff")), "b", 0)));
        }
    }

    void step() {
        String service = random.nextBoolean() ? USER : "team-a-" + random.nextInt(300);
        String id = "a" + random.nextInt(100);
        ByteString key = Store.bytes(InstanceRecord.instanceKey(service, id));
        switch (random.nextInt(12)) {
            case 0, 1 -> write("record", List.of(put(key, records.record(service, id, port), 0)));
            case 2, 3 -> claim(service, id, any(CLAIMS));
            case 4, 5 -> nonsense();
            case 6 -> agent(random.nextBoolean() ? any(NODES) : id);
            case 7 -> external(service, id, any(List.of(0, 1_000, 1_025)));
            case 8 -> node(service, id);
            case 9 -> massLoss(service);
            case 10 -> send("confirm", "POST /v1/services/" + service + "/confirm");
            default ->
                write(
                        "deletion",
                        List.of(RequestOp.newBuilder()
                                .setRequestDeleteRange(
                                        DeleteRangeRequest.newBuilder().setKey(key))
                                .build()));
        }
    }

    /** Writes one record with each claim. */
    void claimAll() {
        IntStream.range(0, CLAIMS.size()).forEach(i -> claim(USER, "0" + i, CLAIMS.get(i)));
    }

    private void claim(String service, String id, String fields) {
        String record = RandomRecords.smallRecord(service, id, port)
                .put("agent", JsonObject.of("id", any(NODES), "address", "127.0.0.66"))
                .encode();
        write(
                "claim",
                List.of(put(
                        Store.bytes(InstanceRecord.instanceKey(service, id)),
                        "{" + fields.replace('\'', '"') + "," + record.substring(1),
                        0)));
    }

    private void nonsense() {
        byte[] name = new byte[any(List.of(0, 1, 20, 20_000))];
        random.nextBytes(name);
        ByteString end =
                random.nextBoolean() ? ByteString.copyFrom(name) : Store.bytes(any(List.of("x", "x/1", "%/%", "e1")));
        String value = any(List.of("", "null", "[]", "{}", "{\"id\":7}", "[".repeat(5_000), "v".repeat(1_400_000)));
        write(
                "nonsense",
                List.of(put(Store.bytes("rollcall/" + any(KINDS) + "/shop/").concat(end), value, 0)));
    }

    private void agent(String name) {
        JsonObject record = JsonObject.of(
                        "id", name, "address", "127.0.0.66", "role", "voter", "zone", "", "version", "0.3.0")
                .put("started", "2100-01-01T00:00:00Z")
                .put("instances", 1)
                .put("services", names(name, 500))
                .put("uses", names(name, 1_000));
        write(
                "agent",
                List.of(put(Store.bytes("rollcall/agents/shop/" + name + "/4102444800000"), record.encode(), lease())));
    }

    private void external(String service, String id, int tags) {
        JsonObject check = JsonObject.of("target", "tcp://127.0.0.1:" + port, "interval", "1m");
        send(
                "external",
                "POST /v1/external "
                        + JsonObject.of("service", service, "id", id, "address", "127.0.0.1", "port", port)
                                .put("tags", names(id, tags))
                                .put("checks", JsonArray.of(check)));
    }

    private void node(String service, String id) {
        send(
                "node",
                "PUT /v1/catalog/register "
                        + JsonObject.of("Node", random.nextBoolean() ? any(NODES) : id, "Address", "127.0.0.66")
                                .put(
                                        "Service",
                                        JsonObject.of(
                                                "Service", service, "ID", id, "Address", "127.0.0.1", "Port", port))
                                .put(
                                        "Check",
                                        JsonObject.of(
                                                "CheckID",
                                                "service:web-1",
                                                "Name",
                                                "c",
                                                "ServiceID",
                                                id,
                                                "Status",
                                                "critical")));
    }

    private void massLoss(String service) {
        long lease = lease();
        write(
                "lost records",
                IntStream.range(0, 20)
                        .mapToObj(i -> put(
                                Store.bytes(InstanceRecord.instanceKey(service, "l" + i)),
                                RandomRecords.smallRecord(service, "l" + i, port)
                                        .encode(),
                                lease))
                        .toList());
        Await.value(store.revoke(lease).otherwiseEmpty());
    }

    private long lease() {
        return Await.value(store.grant(3_600).map(granted -> granted.getID()).otherwise(0L));
    }

    private static JsonArray names(String prefix, int count) {
        return new JsonArray(
                IntStream.range(0, count).mapToObj(i -> prefix + "-" + i).toList());
    }

    private <T> T any(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private static RequestOp put(ByteString key, String value, long lease) {
        return RequestOp.newBuilder()
                .setRequestPut(PutRequest.newBuilder()
                        .setKey(key)
                        .setValue(Store.bytes(value))
                        .setLease(lease))
                .build();
    }

    /** The store may refuse any write. */
    private void write(String what, List<RequestOp> operations) {
        TxnRequest txn = TxnRequest.newBuilder().addAllSuccess(operations).build();
        String result = Await.value(store.call(EtcdMethod.TXN, txn, TxnResponse.parser())
                .map(" stored")
                .otherwise(" refused"));
        outcomes.merge(what + result, 1, Integer::sum);
    }

    private void send(String what, String request) {
        outcomes.merge(what + " " + http.applyAsInt(request), 1, Integer::sum);
    }
}
