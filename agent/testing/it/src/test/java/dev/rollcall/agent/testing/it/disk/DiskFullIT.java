package dev.rollcall.agent.testing.it.disk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.FaultyDisk;
import dev.rollcall.agent.testing.it.FaultyDisk.Call;
import dev.rollcall.agent.testing.it.FaultyDisk.Fault;
import dev.rollcall.agent.testing.it.LiveCluster;
import dev.rollcall.agent.testing.it.LiveCluster.Node;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.SmallDisk;
import dev.rollcall.agent.testing.it.Store;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.storage.api.AlarmMember;
import dev.rollcall.storage.api.AlarmType;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests members whose disk fills up and gets free space again while they run. */
@LongTest
class DiskFullIT {
    private static final int DISK_MIB = 20;
    private static final int OTHER_MIB = 8;
    private static final String VALUE = "v".repeat(4096);

    @TempDir
    Path directory;

    private final List<SmallDisk> disks = new ArrayList<>();

    @AfterEach
    void unmount() {
        disks.forEach(SmallDisk::close);
    }

    @Test
    void singleMemberRefusesWritesUntilThereIsSpace() throws Exception {
        try (LiveCluster cluster = new LiveCluster(directory)) {
            SmallDisk disk = onSmallDisk(cluster.node("n1"));
            cluster.start("n1");
            Node node = cluster.node("n1");
            Store store = new Store(cluster, node);
            Map<String, String> acknowledged = fillUp(store);
            assertOnlyReadsAndDeletes(store, acknowledged);
            assertEquals(
                    List.of(AlarmType.NOSPACE),
                    store.alarms().stream().map(AlarmMember::getAlarm).toList());

            disk.free();
            assertWritesSucceed(store, acknowledged);
            assertTrue(node.process.alive());
            assertTrue(node.process.log().contains("writes are refused until there is space"));
        }
    }

    @Test
    void compactionEndsAlarmOfQuotaUnlessStoreIsReallyFull() throws Exception {
        try (LiveCluster cluster = new LiveCluster(directory)) {
            cluster.node("n1").flags = List.of("--quota-backend-bytes=2000000");
            cluster.start("n1");
            Store store = new Store(cluster, cluster.node("n1"));
            long last = fillQuota(store, 10);
            store.compact(last);
            cluster.node("n1").awaitLog("NOSPACE alarm disarmed");
            assertEquals(List.of(), store.alarms());
            assertTrue(cluster.status(cluster.node("n1")).getDbSize() < 1_000_000);

            store.compact(fillQuota(store, Integer.MAX_VALUE));
            store.defragment();
            assertEquals(1, store.alarms().size());
        }
    }

    /** Writes to a number of keys in turn until the alarm is raised, and returns the last revision. */
    private static long fillQuota(Store store, int keys) {
        long last = 0;
        try {
            for (int i = 0; ; i++) {
                last = store.put("key" + i % keys, VALUE.repeat(8));
            }
        } catch (EtcdException e) {
            assertEquals(EtcdError.NO_SPACE.text(), e.text());
        }
        Await.until("the alarm is raised", () -> !store.alarms().isEmpty());
        return last;
    }

    /** There are no other files on the disk that could be deleted. */
    @Test
    void defragmentationFreesSpaceOfCompactedHistory() throws Exception {
        try (LiveCluster cluster = new LiveCluster(directory)) {
            SmallDisk disk = new SmallDisk(cluster.node("n1").data, DISK_MIB, 0);
            disks.add(disk);
            cluster.node("n1").program = disk.program();
            cluster.start("n1");
            Store store = new Store(cluster, cluster.node("n1"));
            long last = 0;
            @Nullable String refusal = null;
            for (int i = 0; refusal == null; i++) {
                try {
                    last = store.put("key" + i % 200, VALUE);
                } catch (EtcdException e) {
                    refusal = e.text();
                }
            }
            assertEquals(EtcdError.NO_SPACE.text(), refusal);
            store.compact(last);
            Await.until("the defragmented copy fits on the disk", () -> {
                store.defragment();
                return true;
            });
            assertWritesSucceed(store, Map.of("key0", VALUE, "key199", VALUE));
            assertEquals(201, store.all().size());
        }
    }

    @Test
    void losesNothingOnCompletelyFullDisk() throws Exception {
        try (LiveCluster cluster = new LiveCluster(directory)) {
            SmallDisk disk = onSmallDisk(cluster.node("n1"));
            cluster.start("n1");
            Node node = cluster.node("n1");
            Store store = new Store(cluster, node);
            Map<String, String> acknowledged = new TreeMap<>();
            for (int i = 0; i < 100; i++) {
                acknowledged.put("a" + i, VALUE);
                store.put("a" + i, VALUE);
            }
            // Also fills the space that the member frees by deleting its ballast file.
            Await.until("the member detects the full disk", () -> {
                disk.fill();
                return refused(store);
            });
            disk.fill();
            assertEquals(VALUE, store.get("a0", true));
            assertEquals(VALUE, store.get("a0"));

            disk.free();
            assertWritesSucceed(store, acknowledged);
        }
    }

    @Test
    void oneFullDiskStopsWritesOfCluster() throws Exception {
        try (LiveCluster cluster = new LiveCluster(directory)) {
            SmallDisk disk = onSmallDisk(cluster.node("n1"));
            cluster.start();
            Node full = cluster.node("n1");
            Store other = new Store(cluster, cluster.node("n2"));
            Map<String, String> acknowledged = new TreeMap<>(fillUp(other));
            assertOnlyReadsAndDeletes(other, acknowledged);
            assertOnlyReadsAndDeletes(new Store(cluster, full), acknowledged);

            disk.free();
            assertWritesSucceed(other, acknowledged);
            assertWritesSucceed(new Store(cluster, full), acknowledged);
            Store.awaitEqualState(cluster, List.of(full, cluster.node("n2"), cluster.node("n3")));
        }
    }

    @Test
    void leaderWithFullDiskLosesLeadership() throws Exception {
        try (LiveCluster cluster = new LiveCluster(directory)) {
            Map<String, SmallDisk> diskOf = new TreeMap<>();
            List<Node> nodes = List.of(cluster.node("n1"), cluster.node("n2"), cluster.node("n3"));
            for (Node node : nodes) {
                diskOf.put(node.name, onSmallDisk(node));
            }
            cluster.start();
            Node leader = cluster.leader(nodes.get(0));
            Node other = nodes.get(leader == nodes.get(0) ? 1 : 0);
            SmallDisk disk = Objects.requireNonNull(diskOf.get(leader.name));
            Store store = new Store(cluster, other);
            store.put("before", "1");

            // Continuous writes, so that there are writes pending for its disk.
            Await.until("another member is the leader", () -> {
                disk.fill();
                store.delete("nothing");
                return cluster.leader(other) != leader;
            });
            Await.until("the alarm is raised for the member with the full disk", () -> {
                disk.fill();
                return refused(store);
            });
            assertEquals("1", store.get("before"));

            disk.free();
            assertWritesSucceed(store, Map.of("before", "1"));
            Store.awaitEqualState(cluster, nodes);
            assertTrue(leader.process.alive());
        }
    }

    /** This happens if another process uses the space temporarily. */
    @ParameterizedTest
    @ValueSource(strings = {"state-1.db", "log.db"})
    void postponesCheckpointWithoutSpace(String file) throws Exception {
        try (LiveCluster cluster = new LiveCluster(directory)) {
            Node node = cluster.node("n1");
            onSmallDisk(node); // with frequent checkpoints
            FaultyDisk disk = new FaultyDisk(node.data, directory);
            node.variables = disk.variables();
            cluster.start("n1");
            Store store = new Store(cluster, node);
            store.put("before", "1");

            // Writes to the WAL files succeed.
            disk.set(Call.WRITE, file + "$", Fault.ENOSPC);
            Map<String, String> acknowledged = new TreeMap<>();
            Await.until("a checkpoint fails with a full disk", () -> {
                if (node.process.log().contains("disk full while checkpointing")) {
                    return true;
                }
                String key = "key" + acknowledged.size();
                store.put(key, VALUE);
                acknowledged.put(key, VALUE);
                return false;
            });
            disk.heal();
            assertWritesSucceed(store, acknowledged);
            node.process.kill();
            node.process.start();
            cluster.awaitServing(node);
            assertWritesSucceed(store, acknowledged);
        }
    }

    private SmallDisk onSmallDisk(Node node) {
        SmallDisk disk = new SmallDisk(node.data, DISK_MIB, OTHER_MIB);
        disks.add(disk);
        node.program = disk.program();
        return disk;
    }

    /** Writes until the store refuses; returns the acknowledged writes. */
    private static Map<String, String> fillUp(Store store) {
        Map<String, String> acknowledged = new TreeMap<>();
        for (int i = 0; i < DISK_MIB << 20 >> 12; i++) {
            try {
                store.put("key" + i, VALUE);
                acknowledged.put("key" + i, VALUE);
            } catch (EtcdException e) {
                assertEquals(EtcdError.NO_SPACE.text(), e.text());
                assertTrue(i > 100, "refused at " + i);
                return acknowledged;
            }
        }
        throw new AssertionError("a full disk accepted all writes");
    }

    private static boolean refused(Store store) {
        try {
            store.put("more", "1");
            return false;
        } catch (EtcdException e) {
            return e.text().equals(EtcdError.NO_SPACE.text());
        }
    }

    private static void assertOnlyReadsAndDeletes(Store store, Map<String, String> acknowledged) {
        Await.until("the alarm is raised", () -> !store.alarms().isEmpty());
        EtcdException refusal = assertThrows(EtcdException.class, () -> store.put("more", "1"));
        assertEquals(EtcdError.NO_SPACE.text(), refusal.text());
        String some = acknowledged.keySet().iterator().next();
        assertEquals(VALUE, store.get(some));
        // Deletions must work, since they free space.
        assertEquals(1, store.delete(some));
        acknowledged.remove(some);
        assertNotEquals(0, acknowledged.size());
    }

    private static void assertWritesSucceed(Store store, Map<String, String> acknowledged) {
        Await.until("writes succeed again", () -> {
            store.put("again", "1");
            return true;
        });
        assertEquals(List.of(), store.alarms());
        Map<String, String> found = store.all();
        acknowledged.forEach((key, value) -> assertEquals(value, found.get(key), key));
    }
}
