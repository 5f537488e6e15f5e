package dev.rollcall.agent.testing.it.limits;

import dev.rollcall.agent.storeclient.Clients;
import dev.rollcall.agent.storeclient.EtcdClient;
import dev.rollcall.agent.storeclient.KeyRange;
import dev.rollcall.agent.storeclient.Upstream;
import dev.rollcall.agent.storeclient.WatchListener;
import dev.rollcall.agent.testing.it.Store;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.storage.api.DeleteRangeRequest;
import dev.rollcall.storage.api.DeleteRangeResponse;
import dev.rollcall.storage.api.Event;
import dev.rollcall.storage.api.MoveLeaderRequest;
import dev.rollcall.storage.api.MoveLeaderResponse;
import dev.rollcall.storage.api.StatusRequest;
import dev.rollcall.storage.api.StatusResponse;
import dev.rollcall.storage.api.TxnRequest;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/** Creates, uses and removes things whose names never repeat. Its rate reaches the limits of the history and of caches in ten minutes. */
final class Churn implements AutoCloseable {
    static final int ROUNDS_PER_SECOND = 4;

    /** The rounds for which a service exists. */
    private static final int LIFE = 20;

    private static final int RECORDS = 10;
    private static final int EXPIRING_RECORDS = 2;

    private final Vertx vertx = Vertx.vertx();
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final int closedPort = TestCluster.ports(1).get(0);
    private final List<Integer> ports;

    /** A removal stays here until it has succeeded. */
    private final Deque<Callable<?>> removals = new ArrayDeque<>();

    /** @param ports the client ports of all agents, with the voters first */
    Churn(List<Integer> ports) {
        this.ports = ports;
    }

    void round(int number) throws Exception {
        int port = ports.get(number % ports.size());
        String name = "s" + number;
        String instance = "/v1/services/" + name + "/instances/own-" + number;
        removals.add(() -> remove(port, name, instance));
        withConnection(port, store -> write(store, name));
        send(
                port,
                "PUT",
                instance,
                "{\"address\":\"127.0.0.1\",\"port\":" + closedPort + ",\"tags\":[\"t" + number
                        + "\"],\"checks\":[{\"id\":\"alive\",\"ttl\":\"30s\"}]}",
                200);
        send(port, "PUT", instance + "/checks/alive", "", 200);
        for (int reader : ports) {
            read(reader, "t" + (number - 1), "s" + (number - 1), number);
        }
        while (removals.size() > LIFE) {
            removals.element().call();
            removals.remove();
        }
    }

    /** The listener of a watch that only has to exist. */
    private static final WatchListener UNREAD = new WatchListener() {
        @Override
        public void events(long revision, List<Event> events) {}

        @Override
        public void compacted(long compactRevision) {}

        @Override
        public void closed(Throwable cause) {}
    };

    /** Writes a key and records, of which some expire with their lease. */
    private Future<?> write(EtcdClient store, String name) {
        store.watch(KeyRange.prefix(Store.bytes("keys/" + name)), 0, UNREAD);
        return store.grant(2).compose(lease -> {
            TxnRequest.Builder txn = TxnRequest.newBuilder();
            for (int i = 0; i < RECORDS; i++) {
                ServiceInstance record = ServiceInstance.builder(
                                name, name + "-" + i, new AgentIdentity("host-" + name, 1))
                        .address("127.0.0.1", closedPort)
                        .zone("zone-" + name)
                        .build();
                txn.addSuccessBuilder()
                        .getRequestPutBuilder()
                        .setKey(Store.bytes(InstanceRecord.instanceKey(name, record.id())))
                        .setValue(Store.bytes(InstanceRecord.encode(record).encode()))
                        .setLease(i < EXPIRING_RECORDS ? lease.getID() : 0);
            }
            return Future.all(store.txn(txn.build()), store.put("keys/" + name, name.repeat(100), lease.getID()));
        });
    }

    /** Takes turns with the APIs. An event stream ends when its client disconnects. */
    private void read(int port, String tag, String name, int number) throws IOException, InterruptedException {
        switch (number % 4) {
            case 0 -> send(port, "GET", "/v1/services/" + tag + "." + name, "", 404);
            case 1 -> send(port, "GET", "/v1/health/service/" + name + "?passing&tag=" + tag, "", 200);
            case 2 -> send(port, "GET", "/resolve?name=" + tag + "." + name + ".service.rollcall", "", 404);
            default -> {
                var request =
                        request(port, "/v1/services/" + name + "?tag=" + tag).header("Accept", "text/event-stream");
                http.send(request.build(), HttpResponse.BodyHandlers.ofInputStream())
                        .body()
                        .close();
                send(port, "GET", "/v1/services/unknown-" + name, "", 404);
            }
        }
    }

    private Object remove(int port, String name, String instance) throws Exception {
        send(port, "DELETE", instance, "", 404);
        String prefix = InstanceRecord.INSTANCES + name;
        var all = DeleteRangeRequest.newBuilder()
                .setKey(Store.bytes(prefix + "/"))
                .setRangeEnd(Store.bytes(prefix + "0"));
        return withConnection(
                port, store -> store.call(EtcdMethod.DELETE_RANGE, all.build(), DeleteRangeResponse.parser()));
    }

    /** Hands the leadership to the next voter. */
    void moveLeader() throws Exception {
        List<StatusResponse> voters = new ArrayList<>();
        for (int port : ports.subList(0, TestCluster.VOTERS)) {
            voters.add(withConnection(
                    port,
                    store -> store.call(
                            EtcdMethod.STATUS, StatusRequest.getDefaultInstance(), StatusResponse.parser())));
        }
        List<Long> ids =
                voters.stream().map(voter -> voter.getHeader().getMemberId()).toList();
        int leader = ids.indexOf(voters.get(0).getLeader());
        var move = MoveLeaderRequest.newBuilder().setTargetID(ids.get((leader + 1) % ids.size()));
        withConnection(
                ports.get(leader),
                store -> store.call(EtcdMethod.MOVE_LEADER, move.build(), MoveLeaderResponse.parser()));
    }

    private <T> T withConnection(int port, Function<EtcdClient, Future<T>> calls) throws TimeoutException {
        Upstream connection = Clients.upstream(vertx, "127.0.0.1:" + port);
        EtcdClient store = new EtcdClient(vertx, connection);
        return calls.apply(store)
                .eventually(store::close)
                .eventually(connection::close)
                .await(30, TimeUnit.SECONDS);
    }

    private void send(int port, String method, String path, String body, int alsoExpected)
            throws IOException, InterruptedException {
        var request = request(port, path).method(method, HttpRequest.BodyPublishers.ofString(body));
        HttpResponse<String> response = http.send(request.build(), HttpResponse.BodyHandlers.ofString());
        if (response.statusCode() / 100 != 2 && response.statusCode() != alsoExpected) {
            throw new IOException(method + " " + path + ": " + response.statusCode() + " " + response.body());
        }
    }

    private static HttpRequest.Builder request(int port, String path) {
        return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                .timeout(Duration.ofSeconds(30));
    }

    @Override
    public void close() {
        Await.value(vertx.close());
    }
}
