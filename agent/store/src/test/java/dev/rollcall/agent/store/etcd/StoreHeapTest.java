package dev.rollcall.agent.store.etcd;

import static dev.rollcall.agent.store.etcd.MemberBackendFixture.bytes;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.rollcall.client.fixture.RetainedHeap;
import dev.rollcall.raft.core.Entry;
import dev.rollcall.raft.core.EntryKind;
import dev.rollcall.storage.api.CompactionRequest;
import dev.rollcall.storage.api.DeleteRangeRequest;
import dev.rollcall.storage.api.LeaseGrantRequest;
import dev.rollcall.storage.api.LeaseRevokeRequest;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.apply.Command;
import dev.rollcall.storage.apply.CommandKind;
import dev.rollcall.storage.apply.ReplicatedState;
import dev.rollcall.storage.apply.StateLimits;
import dev.rollcall.storage.lease.Lessor;
import dev.rollcall.storage.mvcc.ResponseSizeCheck;
import dev.rollcall.storage.mvcc.ValueLoader;
import dev.rollcall.storage.row.KvRow;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the budgets of the index, the leases, the cached values and the recent events with their real memory. */
class StoreHeapTest {
    private static final int KEYS = 10_000;
    private static final int CACHE_BYTES = 1 << 20;

    @ParameterizedTest
    @CsvSource({"2000, 15, 0", "2000, 15, 3", "200, 100, 40"})
    void overwrittenKeys(int keys, int rounds, int keptRounds) {
        Store store = new Store(0, 0);
        for (int round = 0; round < rounds; round++) {
            for (int i = 0; i < keys; i++) {
                store.put(key(i), 8, 0);
            }
            if (round > keptRounds) {
                store.compact(keptRounds * keys);
                store.assertWithinBudgets();
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"2, 0", "256, 0", "256, 1000"})
    void deletedKeys(int keptOneIn, int padding) {
        Store store = new Store(0, 0);
        for (int i = 0; i < 3 * KEYS; i++) {
            store.put(key(i) + "x".repeat(i % keptOneIn == keptOneIn - 1 ? 0 : padding), 8, 0);
        }
        for (int i = 0; i < 3 * KEYS; i += keptOneIn) {
            store.delete(key(i), key(i + keptOneIn - 1));
        }
        store.assertWithinBudgets();
        store.compact(0);
        store.assertWithinBudgets();
    }

    @Test
    void lastingKeysBetweenTheWritesOfABusyOne() {
        Store store = new Store(0, 0);
        for (int i = 0; i < 500; i++) {
            store.put(key(i), 8, 0);
            for (int write = 0; write < 1_024; write++) {
                store.put("busy", 0, 0);
            }
            store.flush();
            if (i % 50 == 49) {
                store.compact(0);
            }
        }
        store.assertWithinBudgets();
    }

    @Test
    void leasesAndTheirKeys() {
        Store store = new Store(0, 0);
        for (int id = 1; id <= KEYS; id++) {
            store.apply(
                    CommandKind.LEASE_GRANT,
                    LeaseGrantRequest.newBuilder().setID(id).setTTL(3_600));
            store.put("rollcall/instances/" + id, 8, id);
        }
        Lessor lessor = store.state.lessor();
        lessor.becomeLeader(1);
        store.state.leases().ids().forEach(lessor::renew);
        lessor.tick();
        store.assertWithinBudgets();
        store.delete("rollcall/instances/", "rollcall/instances/5");
        store.compact(0);
        store.assertWithinBudgets();
        for (int id = 1; id <= KEYS; id++) {
            store.apply(
                    CommandKind.LEASE_REVOKE, LeaseRevokeRequest.newBuilder().setID(id));
        }
        store.compact(0);
        store.assertWithinBudgets();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2_000})
    void cachedValuesOfCompactedKeys(int padding) {
        Store store = new Store(CACHE_BYTES, 0);
        for (int i = 0; i < KEYS; i++) {
            store.put(key(i) + "x".repeat(padding), 1, 0);
            store.read(key(i), key(i + 1));
            store.flush();
        }
        store.delete(key(0), key(KEYS));
        store.compact(0);
        store.assertWithinBudgets();
    }

    @Test
    void largeValuesInACacheOfSmallOnes() {
        Store store = new Store(CACHE_BYTES, 0);
        for (int i = 0; i < 4_050; i++) {
            store.put(key(i), i < 4_000 ? 1 : 200_000, 0);
        }
        store.flush();
        store.read(key(0), key(4_000));
        store.read(key(0), key(4_050));
        store.assertWithinBudgets();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2_000})
    void eventsThatWatchersHaveRead(int valueBytes) {
        Store store = new Store(0, CACHE_BYTES);
        for (int i = 0; i < KEYS; i++) {
            store.put(key(i), valueBytes, 0);
            store.delete(key(i), "");
        }
        var feed = store.state.kv().feed();
        feed.pull(feed.ringStart(), KEYS).forEach(events -> events.encoded(0));
        store.compact(0);
        store.assertWithinBudgets();
    }

    private static String key(int number) {
        return "/some/prefix/" + (1_000_000 + number);
    }

    private static final class Store {
        final ReplicatedState state;
        private final Map<Long, Integer> valueSizes = new HashMap<>();
        private final RetainedHeap heap;
        private final long cacheBytes;

        Store(long valueBytes, long eventBytes) {
            ValueLoader file = row -> new byte[valueSizes.getOrDefault(row, 0)];
            state = ReplicatedState.recover(EmptyStateImage.IMAGE, file, new StateLimits(valueBytes, eventBytes));
            heap = new RetainedHeap(state, ValueLoader.class);
            cacheBytes = valueBytes + eventBytes;
        }

        void apply(CommandKind kind, MessageLite.Builder body) {
            byte[] command = new Command(kind, 1, 1, 0, 1, "", body.build().toByteString()).encode();
            Entry entry = new Entry(state.applied() + 1, 1, EntryKind.NORMAL, command);
            assertNull(Objects.requireNonNull(state.apply(entry)).error());
        }

        void put(String key, int valueBytes, long lease) {
            ByteString value = ByteString.copyFrom(new byte[valueBytes]);
            apply(
                    CommandKind.PUT,
                    PutRequest.newBuilder().setKey(bytes(key)).setValue(value).setLease(lease));
            if (valueBytes > 0) {
                valueSizes.put(KvRow.rowId(state.kv().revision(), 0), valueBytes);
            }
        }

        void delete(String from, String to) {
            apply(
                    CommandKind.DELETE_RANGE,
                    DeleteRangeRequest.newBuilder().setKey(bytes(from)).setRangeEnd(bytes(to)));
        }

        void read(String from, String to) {
            var range = RangeRequest.newBuilder().setKey(bytes(from)).setRangeEnd(bytes(to));
            state.kv().range(range.build(), ResponseSizeCheck.UNBOUNDED);
        }

        void compact(int keptRevisions) {
            put("last", 0, 0); // tombstones at the compact revision stay
            apply(
                    CommandKind.COMPACT,
                    CompactionRequest.newBuilder().setRevision(state.kv().revision() - keptRevisions));
            while (state.compactionPending()) {
                state.compactStep(KEYS);
            }
        }

        void flush() {
            state.flushed(state.seal().meta().applied());
        }

        void assertWithinBudgets() {
            flush();
            heap.assertWithin(state.kv().indexBytes() + state.leases().bytes() + cacheBytes);
        }
    }
}
