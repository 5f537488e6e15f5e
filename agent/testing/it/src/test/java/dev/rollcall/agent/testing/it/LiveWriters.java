package dev.rollcall.agent.testing.it;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.testing.it.LiveCluster.Node;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.storage.api.HashKVRequest;
import dev.rollcall.storage.api.HashKVResponse;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.PutResponse;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * Writes to each member in its own thread, one key after another. Each key is written once. Every running member must
 * acknowledge all its writes regardless of the other members, and no acknowledged write may be lost.
 */
public final class LiveWriters implements AutoCloseable {
    private static final ByteString PREFIX = ByteString.copyFromUtf8("w/");
    private static final ByteString END = ByteString.copyFromUtf8("w0");

    private final class Writer {
        final Node at;
        final Thread thread;
        final int number = ++writers;
        volatile boolean stop;

        Writer(Node at) {
            this.at = at;
            this.thread = new Thread(this::run, "writer-" + at);
        }

        private void run() {
            for (int n = 0; !stop; n++) {
                String key = "w/" + at + "/" + number + "/" + n;
                PutRequest put = PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(key))
                        .setValue(ByteString.copyFromUtf8("v" + key))
                        .build();
                try {
                    cluster.call(at, EtcdMethod.PUT, put, PutResponse.parser());
                    acknowledged.put(key, "v" + key);
                } catch (RuntimeException e) {
                    if (!stop) {
                        failures.add(at + ": " + e.getMessage());
                    }
                }
            }
        }
    }

    private final LiveCluster cluster;
    private final Map<String, String> acknowledged = new ConcurrentSkipListMap<>();
    private final Queue<String> failures = new ConcurrentLinkedQueue<>();
    private final Map<String, Writer> running = new TreeMap<>();
    private int writers;

    public LiveWriters(LiveCluster cluster) {
        this.cluster = cluster;
    }

    /** Starts a writer for this member. */
    public LiveWriters at(Node node) {
        Writer writer = new Writer(node);
        running.put(node.name, writer);
        writer.thread.start();
        return this;
    }

    /** Stops the writer of this member, after its last response. */
    public void stopAt(Node node) {
        Writer writer = running.remove(node.name);
        if (writer != null) {
            writer.stop = true;
            join(writer);
        }
    }

    public boolean isAt(Node node) {
        return running.containsKey(node.name);
    }

    /** Waits for more writes at each member. */
    public void awaitProgress() {
        for (Writer writer : List.copyOf(running.values())) {
            long before = count(writer);
            Await.until(writer.at + " acknowledges writes", () -> count(writer) >= before + 10);
        }
    }

    private long count(Writer writer) {
        String prefix = "w/" + writer.at + "/" + writer.number + "/";
        return acknowledged.keySet().stream()
                .filter(key -> key.startsWith(prefix))
                .count();
    }

    /**
     * Stops all writers. Checks that no write failed, and that all these members have all acknowledged writes and equal
     * state.
     */
    public void assertAllWritesSucceeded(Collection<Node> members) {
        Await.until("enough writes for a meaningful test", () -> acknowledged.size() > 200 || !failures.isEmpty());
        close();
        assertEquals(List.of(), List.copyOf(failures), "failures at running members");
        Set<Integer> hashes = new HashSet<>();
        long revision = 0; // one for all, because leases can still expire
        for (Node node : members) {
            RangeRequest all =
                    RangeRequest.newBuilder().setKey(PREFIX).setRangeEnd(END).build();
            RangeResponse found = cluster.call(node, EtcdMethod.RANGE, all, RangeResponse.parser());
            Map<String, String> stored = new TreeMap<>();
            for (KeyValue kv : found.getKvsList()) {
                stored.put(kv.getKey().toStringUtf8(), kv.getValue().toStringUtf8());
            }
            acknowledged.forEach((key, value) -> assertEquals(value, stored.get(key), key + " is lost at " + node));
            revision = revision == 0 ? found.getHeader().getRevision() : revision;
            HashKVRequest hash =
                    HashKVRequest.newBuilder().setRevision(revision).build();
            hashes.add(cluster.call(node, EtcdMethod.HASH_KV, hash, HashKVResponse.parser())
                    .getHash());
        }
        assertEquals(1, hashes.size(), () -> "members differ: " + hashes);
    }

    @Override
    public void close() {
        List<Writer> all = new ArrayList<>(running.values());
        running.clear();
        all.forEach(writer -> writer.stop = true);
        all.forEach(LiveWriters::join);
    }

    private static void join(Writer writer) {
        try {
            writer.thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }
}
