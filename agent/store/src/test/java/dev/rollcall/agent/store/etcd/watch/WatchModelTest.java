package dev.rollcall.agent.store.etcd.watch;

import static dev.rollcall.agent.store.etcd.MemberBackendFixture.bytes;
import static dev.rollcall.agent.store.etcd.MemberBackendFixture.putOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.store.etcd.LimitsBuilder;
import dev.rollcall.agent.store.etcd.MemberBackendFixture;
import dev.rollcall.agent.store.etcd.TestSink;
import dev.rollcall.agent.store.etcd.serving.EtcdLimits;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.storage.api.DeleteRangeRequest;
import dev.rollcall.storage.api.Event;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.api.WatchCreateRequest;
import dev.rollcall.storage.api.WatchProgressRequest;
import dev.rollcall.storage.api.WatchRequest;
import dev.rollcall.storage.api.WatchResponse;
import dev.rollcall.storage.apply.CommandKind;
import dev.rollcall.storage.apply.StateLimits;
import dev.rollcall.storage.member.MemberRole;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Random test with one writer and many watchers that start at random times and revisions and read at random speed. Each
 * watcher must receive exactly the matching events, once and in order, with all events of a revision in one response.
 */
class WatchModelTest {
    private static final int WRITES = 600;
    private static final int STREAMS = 12;

    /** The fields of an event that are compared. */
    private record Seen(long revision, String key, String value, String previous) {}

    /** The request of a watcher and the events it received. */
    private static final class TestWatcher {
        final WatchCreateRequest request;
        final List<Seen> seen = new ArrayList<>();
        long start;

        TestWatcher(WatchCreateRequest request) {
            this.request = request;
        }
    }

    /** A stream and its watchers. */
    private static final class Client {
        final TestSink sink = new TestSink();
        final StreamCall stream;
        final Map<Long, TestWatcher> watchers = new HashMap<>();
        long progress;

        Client(MemberBackendFixture local) {
            stream = local.open(EtcdMethod.WATCH, CallContext.INTERNAL, sink);
        }

        TestWatcher watcher(long id) {
            return Objects.requireNonNull(watchers.get(id));
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void deliversMatchingEventsOnceAndInOrder(long seed) throws InterruptedException {
        EtcdLimits limits = new LimitsBuilder()
                .watch(new EtcdLimits.Watch(600_000, 300, 7, 100))
                .build();
        try (MemberBackendFixture local =
                new MemberBackendFixture(limits, new StateLimits(0, 3_000), true, MemberRole.VOTER)) {
            List<Seen> allEvents = new ArrayList<>();
            Thread writer = new Thread(() -> write(local, new Random(seed), allEvents));
            writer.start();
            List<Client> clients = new ArrayList<>();
            Random random = new Random(-seed);
            for (int i = 0; i < STREAMS; i++) {
                Client client = new Client(local);
                clients.add(client);
                for (int id = 1; id <= 3; id++) {
                    create(local, random, client, id);
                }
                Client randomClient = clients.get(random.nextInt(clients.size()));
                int count = random.nextInt(4);
                local.onLoop(() -> {
                    randomClient.sink.read(count);
                    return true;
                });
            }
            writer.join();
            // Write beyond all start revisions in the future.
            for (int i = 0; i < 25; i++) {
                local.put("z", "v");
            }
            long last = local.member.kv().revision();
            for (Client client : clients) {
                local.onLoop(() -> {
                    client.sink.read(Integer.MAX_VALUE);
                    return true;
                });
                readAll(local, client, last);
                check(client, allEvents);
            }
        }
    }

    private static void create(MemberBackendFixture local, Random random, Client client, long id) {
        WatchCreateRequest.Builder request = WatchCreateRequest.newBuilder()
                .setWatchId(id)
                .setKey(bytes("k" + random.nextInt(8)))
                .setPrevKv(random.nextBoolean());
        if (random.nextBoolean()) {
            request.setRangeEnd(bytes("k9"));
        }
        if (random.nextInt(3) > 0) {
            long published = local.member.kv().revision();
            request.setStartRevision(1 + random.nextInt((int) published + 20));
        }
        if (random.nextInt(4) == 0) {
            request.addFilters(
                    random.nextBoolean()
                            ? WatchCreateRequest.FilterType.NOPUT
                            : WatchCreateRequest.FilterType.NODELETE);
        }
        client.watchers.put(id, new TestWatcher(request.build()));
        local.send(
                client.stream,
                WatchRequest.newBuilder().setCreateRequest(request).build());
    }

    private static void write(MemberBackendFixture local, Random random, List<Seen> allEvents) {
        TreeMap<String, String> now = new TreeMap<>();
        for (int i = 0; i < WRITES; i++) {
            Set<String> keys = new TreeSet<>();
            for (int k = random.nextInt(3); k >= 0; k--) {
                keys.add("k" + random.nextInt(10));
            }
            boolean delete = random.nextInt(4) == 0;
            TxnRequest.Builder txn = TxnRequest.newBuilder();
            for (String key : keys) {
                txn.addSuccess(
                        delete
                                ? RequestOp.newBuilder()
                                        .setRequestDeleteRange(
                                                DeleteRangeRequest.newBuilder().setKey(bytes(key)))
                                : RequestOp.newBuilder().setRequestPut(putOf(key, "v" + i)));
            }
            long revision = local.member
                    .apply(CommandKind.TXN, txn.build().toByteArray())
                    .revision();
            for (String key : keys) {
                String before = now.getOrDefault(key, "");
                if (delete && now.remove(key) != null) {
                    allEvents.add(new Seen(revision, key, "", before));
                } else if (!delete) {
                    now.put(key, "v" + i);
                    allEvents.add(new Seen(revision, key, "v" + i, before));
                }
            }
        }
    }

    /** Reads until the progress response shows that all events were sent. */
    private static void readAll(MemberBackendFixture local, Client client, long last) {
        WatchRequest progressRequest = WatchRequest.newBuilder()
                .setProgressRequest(WatchProgressRequest.getDefaultInstance())
                .build();
        long deadline = System.nanoTime() + 20_000_000_000L;
        while (client.progress < last) {
            assertTrue(System.nanoTime() < deadline, "stream did not catch up in time");
            local.send(client.stream, progressRequest);
            while (client.sink.received() > 0) {
                receive(client, MemberBackendFixture.parse(client.sink.next(), WatchResponse.getDefaultInstance()));
            }
        }
    }

    private static void receive(Client client, WatchResponse response) {
        assertFalse(response.getCanceled(), response::toString);
        if (response.getWatchId() == -1) {
            client.progress = response.getHeader().getRevision();
            return;
        }
        TestWatcher watcher = client.watcher(response.getWatchId());
        if (response.getCreated()) {
            long start = watcher.request.getStartRevision();
            watcher.start = start == 0 ? response.getHeader().getRevision() + 1 : start;
            return;
        }
        List<Seen> seen = watcher.seen;
        Set<Long> before = new HashSet<>();
        seen.forEach(event -> before.add(event.revision()));
        for (Event event : response.getEventsList()) {
            long revision = event.getKv().getModRevision();
            assertFalse(before.contains(revision), "revision " + revision + " is split into two responses");
            assertTrue(revision <= response.getHeader().getRevision());
            seen.add(new Seen(
                    revision,
                    event.getKv().getKey().toStringUtf8(),
                    event.getKv().getValue().toStringUtf8(),
                    event.getPrevKv().getValue().toStringUtf8()));
        }
    }

    private static void check(Client client, List<Seen> allEvents) {
        client.watchers.forEach((id, watcher) -> {
            WatchCreateRequest request = watcher.request;
            String from = request.getKey().toStringUtf8();
            boolean range = !request.getRangeEnd().isEmpty();
            List<Seen> expected = allEvents.stream()
                    .filter(event -> event.revision() >= watcher.start)
                    .filter(event -> range
                            ? event.key().compareTo(from) >= 0 && event.key().compareTo("k9") < 0
                            : event.key().equals(from))
                    .filter(event -> !request.getFiltersList()
                            .contains(
                                    event.value().isEmpty()
                                            ? WatchCreateRequest.FilterType.NODELETE
                                            : WatchCreateRequest.FilterType.NOPUT))
                    .map(event ->
                            request.getPrevKv() ? event : new Seen(event.revision(), event.key(), event.value(), ""))
                    .toList();
            assertEquals(expected, watcher.seen, request::toString);
        });
    }
}
