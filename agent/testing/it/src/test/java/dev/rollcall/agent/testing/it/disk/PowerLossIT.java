package dev.rollcall.agent.testing.it.disk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.FaultyDisk;
import dev.rollcall.agent.testing.it.LiveCluster;
import dev.rollcall.agent.testing.it.LiveCluster.Node;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.SmallDisk;
import dev.rollcall.agent.testing.it.Store;
import dev.rollcall.agent.testing.it.TestBuild;
import dev.rollcall.agent.testing.it.disk.DiskTrace.Step;
import dev.rollcall.agent.testing.it.disk.PowerLoss.Loss;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.storage.api.EtcdException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Simulates a power loss after every step of a run of real members. {@link FaultyDisk} records the file system operations,
 * and a client stores the length of the record when each write is acknowledged. {@link PowerLoss} produces possible disk
 * contents for each step.
 */
@LongTest
public class PowerLossIT {
    private static final int DISK_MIB = 20;
    /** On a disk of this size the WALs are reset every few dozen pages, so the run has many checkpoints. */
    private static final int WRITES = 150;

    private static final int REJOINS = TestBuild.rounds(2, 8);
    /** Each takes half a minute, during which the other members keep their logs. */
    private static final int REJOINS_BY_SNAPSHOT = 3;
    /** A recovery with a snapshot is slow, so the short form checks one step of that run in this many. */
    private static final int SNAPSHOT_STEPS = TestBuild.rounds(8, 1);
    /** Pause between writes, so that the disk has space for the writes of a fast machine. */
    private static final long PAUSE_NANOS = 2_000_000;
    /** Truncates the log every few dozen entries. */
    private static final List<String> SHORT_LOG = List.of("--snapshot-count=40", "--snapshot-catchup-entries=20");

    private static final List<Loss> LOSSES = List.of(Loss.values());

    /**
     * An acknowledged write.
     *
     * @param recorded length of the record when the response arrived
     */
    private record Acknowledged(long recorded, long revision) {}

    @TempDir
    Path directory;

    private final List<SmallDisk> disks = new ArrayList<>();
    private final long seed = TestBuild.SEED;

    @AfterEach
    void unmount() {
        disks.forEach(SmallDisk::close);
    }

    /** The run includes a restart, checkpoints of both databases and log truncations. */
    @Test
    void losesNoAcknowledgedWriteAtAnyStep() throws Exception {
        List<Acknowledged> acknowledged = new ArrayList<>();
        FaultyDisk disk;
        try (LiveCluster cluster = new LiveCluster(directory, SHORT_LOG)) {
            Node node = cluster.node("n1");
            disk = record(node);
            cluster.start("n1");
            write(cluster, node, disk, acknowledged);
            awaitTruncation(node);
            assertEquals(0, node.process.terminate());
            node.start("new", List.of(node));
            cluster.awaitServing(node);
            write(cluster, node, disk, acknowledged);
            node.process.kill();
        }
        RecoveredStore recovery = new RecoveredStore();
        int points = recoverAtSteps(DiskTrace.read(disk.trace()), 1, acknowledged, recovery);
        assertTrue(points > 1_000, "only " + points + " recoveries");
        assertTrue(recovery.behind() > 0, "the state file was never behind the log");
        assertTrue(recovery.truncated() > 100, "only " + recovery.truncated() + " recoveries with a truncated log");
    }

    /**
     * The recorded member receives a snapshot. While another voter is down, this member must acknowledge every write. A
     * learner keeps the complete log for the comparison.
     */
    @Test
    void installsSnapshotAtomically() throws Exception {
        List<Acknowledged> acknowledged = new ArrayList<>();
        FaultyDisk disk;
        Node learner;
        try (LiveCluster cluster = new LiveCluster(directory)) {
            List<Node> voters = List.of(cluster.node("n1"), cluster.node("n2"), cluster.node("n3"));
            voters.forEach(node -> node.flags = SHORT_LOG);
            Node running = voters.get(0);
            Node other = voters.get(1);
            Node recorded = voters.get(2);
            learner = cluster.node("learner");
            disk = record(recorded);
            cluster.start();
            cluster.add(learner, true, running);
            learner.start("existing", List.of(running, other, recorded, learner));
            learner.awaitLog("ready to serve client requests");

            other.process.kill();
            write(cluster, running, disk, acknowledged);
            other.process.start();
            cluster.awaitServing(other);
            recorded.process.kill();
            long known = cluster.status(running).getRaftAppliedIndex();
            Store store = new Store(cluster, running);
            store.putMany("large", 4, 200_000); // makes a snapshot of several chunks
            store.putUntilLogsAreTruncated(known, List.of(running, other));
            recorded.process.start();
            recorded.awaitInstalled();
            cluster.awaitServing(recorded);
            other.process.kill();
            write(cluster, running, disk, acknowledged);
            recorded.process.kill();
            long last = cluster.status(running).getRaftAppliedIndex();
            Await.until(
                    "the learner has applied all entries",
                    () -> cluster.status(learner).getRaftAppliedIndex() >= last);
            learner.process.kill();
        }
        List<Step> run = DiskTrace.read(disk.trace());
        RecoveredStore recovery = new RecoveredStore(RecoveredStore.entries(learner.data), ReceivedSnapshot.of(run));
        int points = recoverAtSteps(run, SNAPSHOT_STEPS, acknowledged, recovery);
        System.out.println(points + " recoveries, " + recovery);
        assertTrue(
                recovery.completed() > 100 / SNAPSHOT_STEPS,
                "only " + recovery.completed() + " recoveries before the snapshot was installed");
        assertTrue(
                recovery.installed() > 100 / SNAPSHOT_STEPS,
                "only " + recovery.installed() + " recoveries after the snapshot was installed");
    }

    /**
     * Recovers from a possible disk content after steps of a run; returns the number of recoveries.
     *
     * @param oneIn 1 for every step; otherwise the rare steps and a random share of the others
     */
    private int recoverAtSteps(List<Step> run, int oneIn, List<Acknowledged> acknowledged, RecoveredStore recovery)
            throws IOException {
        SplittableRandom random = new SplittableRandom(seed);
        PowerLoss power = new PowerLoss();
        int points = 0;
        for (int i = 0; i < run.size(); i++) {
            Step step = run.get(i);
            power.step(step);
            if (!isRare(step) && random.nextInt(oneIn) > 0) {
                continue;
            }
            for (Loss loss : isRare(step) ? LOSSES : List.of(LOSSES.get(random.nextInt(LOSSES.size())))) {
                String point = "after step " + i + ", " + step.kind() + " of " + step.name() + ", with " + loss
                        + "; reproduce with -Dtest.seed=" + seed;
                Path left = Files.createTempDirectory(temporaryDirectory(), "power");
                try {
                    power.fail(left, loss, random);
                    recovery.check(left, revisionBefore(step.end(), acknowledged));
                } catch (Exception | AssertionError e) {
                    throw new AssertionError(point, e);
                } finally {
                    delete(left);
                }
                points++;
            }
        }
        return points;
    }

    /** Steps that create, rename or delete files or write snapshots are few, so they are tested with every kind of loss. */
    private static boolean isRare(Step step) {
        return switch (step.kind()) {
            case CREATE, RENAME, UNLINK -> true;
            default -> step.name().startsWith("incoming");
        };
    }

    static List<Boolean> withSnapshots() {
        return TestBuild.FULL ? List.of(false, true) : List.of(false);
    }

    @ParameterizedTest(name = "with a snapshot: {0}")
    @MethodSource("withSnapshots")
    void rejoinsAfterPowerLoss(boolean withSnapshots) throws Exception {
        SplittableRandom random = new SplittableRandom(seed);
        try (LiveCluster cluster = new LiveCluster(directory, withSnapshots ? SHORT_LOG : List.of())) {
            List<Node> nodes = List.of(cluster.node("n1"), cluster.node("n2"), cluster.node("n3"));
            Node node = nodes.get(0);
            FaultyDisk disk = record(node);
            Path data = disks.get(0).root();
            PowerLoss power = PowerLoss.of(data);
            cluster.start();
            Writer writer = new Writer(cluster, nodes.get(1));
            try {
                for (int i = 0; i < (withSnapshots ? REJOINS_BY_SNAPSHOT : REJOINS); i++) {
                    writer.awaitMore(random.nextInt(100));
                    node.process.kill();
                    DiskTrace.read(disk.trace()).forEach(power::step);
                    delete(data);
                    power.fail(data, LOSSES.get(random.nextInt(LOSSES.size())), random);

                    Files.delete(disk.trace());
                    power = PowerLoss.of(data);
                    if (withSnapshots) {
                        long known = cluster.status(nodes.get(1)).getRaftAppliedIndex();
                        new Store(cluster, nodes.get(1)).putUntilLogsAreTruncated(known, nodes.subList(1, 3));
                    }
                    node.start("new", nodes);
                    cluster.awaitServing(node);
                }
            } finally {
                writer.end();
            }
            assertTrue(!withSnapshots || node.hasInstalledSnapshot(), node.process.log());
            Store.awaitEqualState(cluster, nodes);
            Map<String, String> found = new Store(cluster, node).all();
            writer.acknowledged.forEach((key, value) -> assertEquals(value, found.get(key), key));
        } catch (Exception | AssertionError e) {
            throw new AssertionError("reproduce with -Dtest.seed=" + seed, e);
        }
    }

    /** A writer at a member that keeps running. */
    private static final class Writer {
        private final Map<String, String> acknowledged = new ConcurrentSkipListMap<>();
        private final Store store;
        private final Thread thread = new Thread(this::run, "writer");
        private volatile boolean stop;

        Writer(LiveCluster cluster, Node at) {
            store = new Store(cluster, at);
            thread.start();
        }

        private void run() {
            for (int i = 0; !stop; i++) {
                try {
                    store.put("w" + i, "value " + i);
                    acknowledged.put("w" + i, "value " + i);
                } catch (EtcdException e) {
                    // The leader may have lost power.
                }
                LockSupport.parkNanos(PAUSE_NANOS);
            }
        }

        void awaitMore(int writes) {
            int before = acknowledged.size();
            Await.until(writes + " more writes", () -> acknowledged.size() > before + writes);
        }

        void end() throws InterruptedException {
            stop = true;
            thread.join();
        }
    }

    private FaultyDisk record(Node node) {
        SmallDisk small = new SmallDisk(node.data, DISK_MIB, 0);
        disks.add(small);
        FaultyDisk disk = new FaultyDisk(node.data, directory);
        node.program = small.program();
        node.variables = disk.recording();
        return disk;
    }

    private static void write(LiveCluster cluster, Node at, FaultyDisk disk, List<Acknowledged> acknowledged)
            throws IOException {
        Store store = new Store(cluster, at);
        for (int i = 0; i < WRITES; i++) {
            long revision = store.put("key" + i % 40, ("value " + i + " ").repeat(1 + i % 50));
            acknowledged.add(new Acknowledged(Files.size(disk.trace()), revision));
        }
    }

    /** A fast member finishes the writes first. SQLite cannot open a file of another mount namespace, so it reads a copy. */
    private void awaitTruncation(Node node) {
        Await.until("the log is truncated", () -> {
            for (String file : List.of("log.db", "log.db-wal")) {
                Files.write(
                        node.data.resolve(file),
                        Files.readAllBytes(disks.get(0).root().resolve(file)));
            }
            return node.firstIndex() > 1;
        });
    }

    private static long revisionBefore(long end, List<Acknowledged> acknowledged) {
        long revision = 0;
        for (Acknowledged write : acknowledged) {
            if (write.recorded() <= end) {
                revision = Math.max(revision, write.revision());
            }
        }
        return revision;
    }

    /** Uses a file system in memory if there is one, because thousands of directories are created. */
    private Path temporaryDirectory() {
        Path memory = Path.of("/dev/shm");
        return Files.isWritable(memory) ? memory : directory;
    }

    /** Deletes the content of the directory, and the directory itself unless it is a mount point. */
    private static void delete(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                if (!file.equals(directory) || !directory.startsWith("/proc")) {
                    Files.delete(file);
                }
            }
        }
    }
}
