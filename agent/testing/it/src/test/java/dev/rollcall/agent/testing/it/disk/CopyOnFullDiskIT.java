package dev.rollcall.agent.testing.it.disk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.FaultyDisk;
import dev.rollcall.agent.testing.it.FaultyDisk.Call;
import dev.rollcall.agent.testing.it.FaultyDisk.Fault;
import dev.rollcall.agent.testing.it.LiveCluster;
import dev.rollcall.agent.testing.it.LiveCluster.Node;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.SmallDisk;
import dev.rollcall.agent.testing.it.Store;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.storage.api.EtcdException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests copies of the state that do not fit on the disk: a snapshot from the leader, a saved snapshot and the copy for a
 * defragmentation. The member must continue without the copy, and create it once there is space.
 */
@LongTest
class CopyOnFullDiskIT {
    private static final int DISK_MIB = 20;
    private static final int VALUE_BYTES = 60_000;
    private static final List<String> SHORT_LOG = List.of("--snapshot-count=40", "--snapshot-catchup-entries=20");

    @TempDir
    Path directory;

    @Test
    void delaysSnapshotUntilThereIsSpace() {
        try (LiveCluster cluster = new LiveCluster(directory, SHORT_LOG);
                SmallDisk disk = new SmallDisk(cluster.node("n3").data, DISK_MIB, 1)) {
            Node small = cluster.node("n3");
            small.program = disk.program();
            Store store = leaveBehind(cluster, small, 100);
            disk.fill(5);
            small.process.start();
            small.awaitLog("not enough space on the disk");
            assertGoesOn(store, new Store(cluster, small));
            assertFalse(
                    Files.exists(disk.root().resolve("incoming.part")),
                    "the member has not started to receive the snapshot");

            disk.free();
            assertCatchesUp(cluster, small);
        }
    }

    @ParameterizedTest(name = "{0} of {1}")
    @CsvSource({"WRITE, incoming.meta", "WRITE, incoming.part", "FSYNC, incoming.part", "WRITE, state-2.db"})
    void resendsSnapshotAfterDiskFullError(Call call, String file) {
        try (LiveCluster cluster = new LiveCluster(directory, SHORT_LOG)) {
            Node small = cluster.node("n3");
            FaultyDisk disk = new FaultyDisk(small.data, directory);
            small.variables = disk.variables();
            Store store = leaveBehind(cluster, small, 10);
            disk.set(call, file, Fault.ENOSPC);
            small.process.start();
            small.awaitLog(
                    call == Call.WRITE && file.startsWith("incoming")
                            ? "cannot store the snapshot"
                            : "cannot install the snapshot");
            assertGoesOn(store, new Store(cluster, small));

            disk.heal();
            assertCatchesUp(cluster, small);
        }
    }

    @Test
    void refusesCopiesWithoutSpace() throws Exception {
        try (LiveCluster cluster = new LiveCluster(directory);
                SmallDisk disk = new SmallDisk(cluster.node("n1").data, DISK_MIB, 1)) {
            Node node = cluster.node("n1");
            node.program = disk.program();
            cluster.start("n1");
            Store store = new Store(cluster, node);
            store.putMany("k", 60, VALUE_BYTES);

            disk.fill(5);
            assertNoCopy(node, disk.root(), store, "not enough disk space for another");
            store.put("more", "1");
            assertEquals(List.of(), store.alarms());
            disk.fill();
            Await.until("the alarm is raised", () -> !store.alarms().isEmpty());
            assertNoCopy(node, disk.root(), store, "not enough disk space for another");

            disk.free();
            Await.until("the alarm is cleared", () -> store.alarms().isEmpty());
            assertCopies(node, disk.root(), store);
        }
    }

    @Test
    void deletesIncompleteCopies() throws Exception {
        try (LiveCluster cluster = new LiveCluster(directory)) {
            Node node = cluster.node("n1");
            FaultyDisk disk = new FaultyDisk(node.data, directory);
            node.variables = disk.variables();
            cluster.start("n1");
            Store store = new Store(cluster, node);
            store.putMany("k", 10, VALUE_BYTES);

            disk.set(Call.WRITE, "copy-", Fault.ENOSPC);
            assertNoSnapshot(node, "full");
            disk.set(Call.WRITE, "state-2.db", Fault.ENOSPC);
            assertNoDefragmentation(store, "full");
            assertEquals(List.of("state-1.db"), copies(node.data));
            store.put("more", "1");

            disk.heal();
            assertCopies(node, node.data, store);
        }
    }

    /**
     * Starts a cluster in which this member was down for longer than the log reaches back. Returns the store of another
     * member.
     */
    private static Store leaveBehind(LiveCluster cluster, Node away, int values) {
        cluster.start();
        List<Node> others = List.of(cluster.node("n1"), cluster.node("n2"));
        Store store = new Store(cluster, others.get(0));
        Store awayStore = new Store(cluster, away);
        // A restarting member does not know whether its last entry is committed. The second write commits the first.
        for (String key : List.of("before", "after")) {
            store.put(key, "1");
            Await.until(away + " has the key", () -> "1".equals(awayStore.get(key, true)));
        }
        away.process.kill();
        long known = cluster.status(others.get(0)).getRaftAppliedIndex();
        store.putMany("k", values, VALUE_BYTES);
        store.putUntilLogsAreTruncated(known, others);
        return store;
    }

    private static void assertGoesOn(Store cluster, Store behind) {
        cluster.put("meanwhile", "1");
        assertEquals(List.of(), cluster.alarms());
        assertEquals("1", behind.get("before", true), "the member serves its existing data");
    }

    private static void assertCatchesUp(LiveCluster cluster, Node behind) {
        behind.awaitInstalled();
        cluster.awaitServing(behind);
        assertEquals("1", new Store(cluster, behind).get("meanwhile"));
        Store.awaitEqualState(cluster, List.of(cluster.node("n1"), cluster.node("n2"), behind));
    }

    private void assertNoCopy(Node node, Path data, Store store, String reason) throws Exception {
        assertNoSnapshot(node, reason);
        assertNoDefragmentation(store, reason);
        assertEquals(List.of("state-1.db"), copies(data));
        assertEquals("v".repeat(VALUE_BYTES), store.get("k0"));
    }

    private void assertNoSnapshot(Node node, String reason) throws Exception {
        String output = save(1, node);
        assertTrue(output.contains("snapshot failed: ") && output.contains(reason), output);
    }

    private static void assertNoDefragmentation(Store store, String reason) {
        EtcdException refused = assertThrows(EtcdException.class, store::defragment);
        assertTrue(refused.text().startsWith("rollcall: defragmentation failed: "), refused.text());
        assertTrue(refused.text().contains(reason), refused.text());
    }

    private void assertCopies(Node node, Path data, Store store) throws Exception {
        save(0, node);
        store.defragment();
        // A failed attempt may have used a number.
        assertLinesMatch(List.of("state-[2-9]\\.db"), copies(data));
        assertEquals("v".repeat(VALUE_BYTES), store.get("k0"));
    }

    private String save(int exit, Node node) throws Exception {
        List<String> command = new ArrayList<>(AgentProcess.rollcall());
        String file = directory.resolve("saved.db").toString();
        command.addAll(List.of("snapshot", "save", file, "--endpoints", node.client));
        return Program.run(exit, command);
    }

    private static List<String> copies(Path data) throws IOException {
        try (Stream<Path> files = Files.list(data)) {
            return files.map(file -> String.valueOf(file.getFileName()))
                    .filter(name -> name.matches("(state|copy)-.*\\.db"))
                    .sorted()
                    .toList();
        }
    }
}
