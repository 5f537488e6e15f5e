package dev.rollcall.agent.testing.it.cluster;

import static dev.rollcall.agent.testing.it.Store.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.storeclient.ClientOptions;
import dev.rollcall.agent.storeclient.EndpointClient;
import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.LiveCluster;
import dev.rollcall.agent.testing.it.LiveCluster.Node;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.Store;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.Requests;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.WatchCreateRequest;
import dev.rollcall.storage.api.WatchRequest;
import dev.rollcall.storage.api.WatchResponse;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Watches that require a leader, as those of Kubernetes do, while the leader crashes. */
@LongTest
class QuickElectionIT {
    private final Vertx vertx = Vertx.vertx();
    private final Context loop = vertx.getOrCreateContext();

    @AfterEach
    void stop() {
        vertx.close().await();
    }

    @Test
    void watchesAreAcceptedDuringAnElectionAndEndWithoutQuorum(@TempDir Path directory) throws Exception {
        try (LiveCluster cluster = new LiveCluster(directory, List.of("--election-timeout=3000")).start()) {
            Node leader = cluster.leader(cluster.node("n1"));
            List<Node> others = Stream.of("n1", "n2", "n3")
                    .map(cluster::node)
                    .filter(node -> node != leader)
                    .toList();
            Node survivor = others.get(0);
            int port = TestCluster.ports(1).get(0);
            String forwarder = "http://127.0.0.1:" + port;
            try (AgentProcess agent = new AgentProcess(
                    "client", directory, List.of("--join=" + survivor.client, "--listen-client-urls=" + forwarder))) {
                agent.start();
                new AgentMonitor(port).awaitReady();
                Watch before = new Watch(survivor.client);
                before.created.join();

                // The election lasts as long as the second voter is paused.
                others.get(1).process.signal("STOP");
                leader.process.kill();
                Await.until(
                        "the crash is noticed", () -> cluster.status(survivor).getLeader() == 0);
                List<Watch> watches = List.of(before, new Watch(survivor.client), new Watch(forwarder));
                watches.forEach(watch -> watch.created.join());
                others.get(1).process.signal("CONT");
                cluster.leader(survivor);
                new Store(cluster, survivor).put("k", "v");

                for (Watch watch : watches) {
                    assertEquals("v", watch.value.join());
                    assertFalse(watch.error.isDone());
                }
                others.get(1).process.kill();
                assertEquals(EtcdError.NO_LEADER.text(), before.error.join());
                Watch late = new Watch(survivor.client);
                assertEquals(EtcdError.NO_LEADER.text(), late.error.join());
                assertTrue(late.created.isCompletedExceptionally(), "a watch is accepted long after the last leader");

                // etcd does not serve before its first leader, so a watch of its clients outlasts a cold start.
                survivor.process.kill();
                survivor.process.start();
                Await.until(
                        "the member has opened its store",
                        () -> new Watch(survivor.client).error.join().contains("no leader"));
                assertEquals("rollcall: no leader since this member started", new Watch(survivor.client).error.join());
            }
        }
    }

    private final class Watch implements StreamSink {
        final CompletableFuture<Boolean> created = new CompletableFuture<Boolean>().orTimeout(1, TimeUnit.MINUTES);
        final CompletableFuture<String> value = new CompletableFuture<String>().orTimeout(1, TimeUnit.MINUTES);
        final CompletableFuture<String> error = new CompletableFuture<String>().orTimeout(2, TimeUnit.MINUTES);

        Watch(String url) {
            WatchRequest request = WatchRequest.newBuilder()
                    .setCreateRequest(WatchCreateRequest.newBuilder().setKey(bytes("k")))
                    .build();
            loop.runOnContext(v -> new EndpointClient(vertx, StoreEndpoint.parse(url), ClientOptions.DEFAULT)
                    .open(EtcdMethod.WATCH, CallContext.internal(true, 0), this)
                    .message(request.toByteArray()));
        }

        @Override
        public void send(byte[] message) {
            created.complete(true);
            Requests.parse(WatchResponse.parser(), message)
                    .getEventsList()
                    .forEach(event -> value.complete(event.getKv().getValue().toStringUtf8()));
        }

        @Override
        public void end(@Nullable EtcdException cause) {
            String text = cause == null ? "ended" : cause.text();
            created.completeExceptionally(new AssertionError(text));
            value.completeExceptionally(new AssertionError(text));
            error.complete(text);
        }
    }
}
