package dev.rollcall.agent.testing.it.etcd;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.RealEtcd;
import dev.rollcall.agent.testing.it.TestBuild;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.storage.api.CompactionRequest;
import dev.rollcall.storage.api.Event;
import dev.rollcall.storage.api.LeaseLeasesResponse;
import dev.rollcall.storage.api.LeaseStatus;
import dev.rollcall.storage.api.LeaseTimeToLiveResponse;
import dev.rollcall.storage.api.ResponseHeader;
import dev.rollcall.storage.api.WatchCancelRequest;
import dev.rollcall.storage.api.WatchCreateRequest;
import dev.rollcall.storage.api.WatchProgressRequest;
import dev.rollcall.storage.api.WatchRequest;
import dev.rollcall.storage.api.WatchResponse;
import io.vertx.core.Vertx;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sends the same random requests to etcd and to an agent. All response fields must be equal except cluster and member IDs,
 * terms and remaining TTLs. Watchers must receive the same events in the same order; their distribution over messages
 * depends on timing and is ignored. {@code -Dtest.seed=} reproduces a run. Skipped if etcd is not installed.
 */
@LongTest
public class EtcdDifferentialIT {
    private static final int STEPS = Integer.getInteger("diff.steps", TestBuild.rounds(1_500, 6_000));
    private static final long SEED = TestBuild.SEED;

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    private final Vertx vertx = Vertx.vertx();
    private final HttpClient http = HttpClient.newHttpClient();
    private final Random random = new Random(SEED);
    private final RandomCalls calls = new RandomCalls(random);
    private final List<AutoCloseable> started = new ArrayList<>();
    private final Map<Long, WatchCreateRequest> watchers = new TreeMap<>();
    private final Map<Long, WatchCreateRequest> futureWatchers = new TreeMap<>();

    @SuppressWarnings("NullAway.Init")
    private RealEtcd etcd;

    @SuppressWarnings("NullAway.Init")
    private List<DifferentialClient> twins;

    /** One stream per server, with watchers at past revisions and at the next one. */
    @SuppressWarnings("NullAway.Init")
    private List<DifferentialClient.WatchStream> streams;

    /** One stream per server, with watchers at future revisions, which may never receive a progress notification. */
    @SuppressWarnings("NullAway.Init")
    private List<DifferentialClient.WatchStream> futures;

    private final Set<Long> compactedAway = new HashSet<>();
    private long revision = 1;
    private long compacted;
    private final Set<Long> compactions = new HashSet<>();

    @BeforeEach
    void start() throws Exception {
        etcd = RealEtcd.assume(directory);
        started.add(etcd);
        AgentProcess actual = AgentProcess.singleVoter("ours", directory);
        started.add(actual);
        actual.start();
        twins = List.of(new DifferentialClient(vertx, etcd.port()), new DifferentialClient(vertx, actual.clientPort()));
        for (DifferentialClient twin : twins) {
            Await.until("both servers respond", () -> !(twin.send(RandomCalls.ANY_READ) instanceof String));
        }
        streams = List.of(twins.get(0).watch(), twins.get(1).watch());
        futures = List.of(twins.get(0).watch(), twins.get(1).watch());
    }

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable process : started) {
            process.close();
        }
        Await.value(vertx.close());
    }

    @Test
    void returnsSameResponsesAsEtcd() throws Exception {
        for (int step = 0; step < STEPS; step++) {
            calls.at(revision, compacted);
            int dice = random.nextInt(100);
            if (dice < 5) {
                create(streams, watchers, calls.watch(false));
            } else if (dice < 6) {
                create(futures, futureWatchers, calls.watch(true));
            } else if (dice < 8) {
                cancelOne();
            } else {
                call(step, calls.next());
            }
        }
        List<Map<Long, Long>> last = List.of(writeFinalEvents(watchers), writeFinalEvents(futureWatchers));
        assertEqualEvents(streams, last.get(0));
        assertEqualEvents(futures, last.get(1));
    }

    private void call(int step, RandomCalls.Call call) throws Exception {
        if (call.method() == EtcdMethod.COMPACT) {
            // Otherwise it would depend on timing whether a slow watcher is compacted.
            awaitWatchers();
        }
        Object expected = comparable(twins.get(0).send(call));
        Object actual = comparable(twins.get(1).send(call));
        assertEquals(
                expected.toString(),
                actual.toString(),
                () -> "step " + step + ", test.seed=" + SEED + ", " + call.method() + " at revision " + revision
                        + ", compacted " + compacted + ":\n" + call.request());
        if (expected instanceof Message response) {
            revision = header(response).getRevision();
            if (call.request() instanceof CompactionRequest compaction) {
                compacted = compaction.getRevision();
                compactions.add(compacted);
                compactedAway.addAll(canceled(streams.get(0)));
            }
        }
    }

    private static ResponseHeader header(Message response) {
        return (ResponseHeader)
                response.getField(response.getDescriptorForType().findFieldByName("header"));
    }

    /** Removes the fields that may differ. */
    private static Object comparable(Object response) {
        if (!(response instanceof Message message)) {
            return response;
        }
        Message.Builder comparable = message.toBuilder();
        comparable.setField(
                message.getDescriptorForType().findFieldByName("header"),
                ResponseHeader.newBuilder()
                        .setRevision(header(message).getRevision())
                        .build());
        Message kept = comparable.build();
        if (kept instanceof LeaseTimeToLiveResponse lease) {
            // etcd returns the keys in the order of a hash map.
            List<ByteString> keys = new ArrayList<>(lease.getKeysList());
            keys.sort(ByteString.unsignedLexicographicalComparator());
            return lease.toBuilder()
                    .setTTL(Long.signum(lease.getTTL()))
                    .clearKeys()
                    .addAllKeys(keys)
                    .build();
        }
        if (kept instanceof LeaseLeasesResponse leases) {
            List<LeaseStatus> byId = new ArrayList<>(leases.getLeasesList());
            byId.sort(Comparator.comparingLong(LeaseStatus::getID));
            return leases.toBuilder().clearLeases().addAllLeases(byId).build();
        }
        return kept;
    }

    private void create(
            List<DifferentialClient.WatchStream> on, Map<Long, WatchCreateRequest> live, WatchCreateRequest watch)
            throws Exception {
        if (compactedAway.contains(watch.getWatchId())) {
            // etcd 3.4 does not release the ID of a watcher that was cancelled by a compaction, and refuses its reuse.
            return;
        }
        List<WatchResponse> responses = new ArrayList<>();
        for (DifferentialClient.WatchStream stream : on) {
            long before = created(stream).size();
            stream.sendRequest(WatchRequest.newBuilder().setCreateRequest(watch).build());
            Await.until(
                    "the watch is created, test.seed=" + SEED + " " + watch,
                    () -> created(stream).size() > before);
            responses.add(created(stream).get((int) before));
        }
        assertEquals(
                comparable(responses.get(0)).toString(),
                comparable(responses.get(1)).toString(),
                () -> "test.seed=" + SEED + ", created " + watch);
        if (responses.get(0).getCanceled()) {
            return; // refused, so there is nothing to cancel
        }
        live.put(responses.get(0).getWatchId(), watch);
        if (watch.getStartRevision() != 0 && watch.getStartRevision() < compacted) {
            for (DifferentialClient.WatchStream stream : on) {
                Await.until(
                        "a watch below the compacted revision is cancelled, test.seed=" + SEED,
                        () -> canceled(stream).contains(responses.get(0).getWatchId()));
            }
            compactedAway.add(responses.get(0).getWatchId());
        }
    }

    private void cancelOne() throws Exception {
        watchers.keySet().removeAll(compactedAway);
        if (watchers.isEmpty()) {
            return;
        }
        awaitWatchers();
        List<Long> ids = List.copyOf(watchers.keySet());
        long id = ids.get(random.nextInt(ids.size()));
        watchers.remove(id);
        for (DifferentialClient.WatchStream stream : streams) {
            long before = canceled(stream).size();
            stream.sendRequest(WatchRequest.newBuilder()
                    .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(id))
                    .build());
            Await.until(
                    "the watch is cancelled, test.seed=" + SEED,
                    () -> canceled(stream).size() > before);
        }
    }

    private static List<WatchResponse> created(DifferentialClient.WatchStream stream) {
        return stream.responses().stream().filter(WatchResponse::getCreated).toList();
    }

    /** IDs of watchers that were created and then cancelled, with repetitions. */
    private static List<Long> canceled(DifferentialClient.WatchStream stream) {
        return stream.responses().stream()
                .filter(response -> response.getCanceled() && !response.getCreated())
                .map(WatchResponse::getWatchId)
                .toList();
    }

    /** Waits until every watcher has received all events so far. */
    private void awaitWatchers() throws Exception {
        HttpRequest metrics = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + etcd.port() + "/metrics"))
                .build();
        Await.until("etcd's watchers have received all events", () -> {
            List<String> lines = http.send(metrics, HttpResponse.BodyHandlers.ofLines())
                    .body()
                    .toList();
            return lines.contains("etcd_debugging_mvcc_slow_watcher_total 0");
        });
        watchers.keySet().removeAll(compactedAway);
        if (!watchers.isEmpty()) {
            DifferentialClient.WatchStream actual = streams.get(1);
            long before = progress(actual);
            Await.until("the agent's watchers have received all events, test.seed=" + SEED, () -> {
                actual.sendRequest(WatchRequest.newBuilder()
                        .setProgressRequest(WatchProgressRequest.getDefaultInstance())
                        .build());
                return progress(actual) > before;
            });
        }
    }

    private static boolean isProgress(WatchResponse response) {
        return response.getWatchId() == -1 && !response.getCreated();
    }

    private static long progress(DifferentialClient.WatchStream stream) {
        return stream.responses().stream()
                .filter(EtcdDifferentialIT::isProgress)
                .count();
    }

    /** Writes a final event to every watcher that can see one. Returns its revision by watcher ID. */
    @SuppressWarnings("ReferenceEquality")
    private Map<Long, Long> writeFinalEvents(Map<Long, WatchCreateRequest> live) throws Exception {
        live.keySet().removeAll(live == watchers ? compactedAway : Set.of());
        Map<Long, Long> last = new TreeMap<>();
        for (Map.Entry<Long, WatchCreateRequest> entry : live.entrySet()) {
            WatchCreateRequest watch = entry.getValue();
            ByteString key = watch.getKey().isEmpty() ? ByteString.copyFrom(new byte[1]) : watch.getKey();
            call(STEPS, RandomCalls.put(key));
            long put = revision;
            call(STEPS, RandomCalls.delete(key));
            boolean puts = !watch.getFiltersList().contains(WatchCreateRequest.FilterType.NOPUT);
            boolean deletes = !watch.getFiltersList().contains(WatchCreateRequest.FilterType.NODELETE);
            long seen = deletes ? revision : puts ? put : 0;
            if (seen > 0 && watch.getStartRevision() <= seen) {
                last.put(entry.getKey(), seen);
            }
        }
        return last;
    }

    private void assertEqualEvents(List<DifferentialClient.WatchStream> on, Map<Long, Long> last) throws Exception {
        for (DifferentialClient.WatchStream stream : on) {
            last.forEach((id, seen) -> Await.until(
                    "watcher " + id + " has received revision " + seen + ", test.seed=" + SEED,
                    () -> stream.responses().stream()
                            .filter(response -> response.getWatchId() == id)
                            .flatMap(response -> response.getEventsList().stream())
                            .anyMatch(event -> event.getKv().getModRevision() >= seen)));
        }
        Map<Long, List<String>> expected = eventsByWatcher(on.get(0));
        Map<Long, List<String>> actual = eventsByWatcher(on.get(1));
        assertEquals(expected.keySet(), actual.keySet(), "test.seed=" + SEED);
        expected.forEach((id, events) -> assertEquals(
                String.join("\n", events),
                String.join("\n", actual.getOrDefault(id, List.of())),
                () -> "watcher " + id + ", test.seed=" + SEED));
    }

    /** etcd before 3.5.16 drops a deletion at the compacted revision. Later versions and the agent keep it. */
    private boolean isTombstoneOfCompaction(Event event) {
        return event.getType() == Event.EventType.DELETE
                && compactions.contains(event.getKv().getModRevision());
    }

    /** All events and state changes by watcher. */
    private Map<Long, List<String>> eventsByWatcher(DifferentialClient.WatchStream stream) {
        Map<Long, List<String>> events = new TreeMap<>();
        for (WatchResponse response : stream.responses()) {
            if (isProgress(response)) {
                continue;
            }
            List<String> watcherEvents = events.computeIfAbsent(response.getWatchId(), id -> new ArrayList<>());
            response.getEventsList().stream()
                    .filter(event -> !isTombstoneOfCompaction(event))
                    .forEach(event -> watcherEvents.add(event.toString()));
            if (response.getCreated() || response.getCanceled()) {
                watcherEvents.add("created " + response.getCreated() + ", canceled " + response.getCanceled() + " "
                        + response.getCancelReason() + " " + response.getCompactRevision());
            }
        }
        return events;
    }
}
