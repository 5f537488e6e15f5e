package dev.rollcall.raft.sim;

import dev.rollcall.raft.core.Message;
import dev.rollcall.raft.core.SnapshotMeta;
import dev.rollcall.raft.driver.RaftDriver;
import dev.rollcall.raft.driver.SnapshotStore;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Snapshot files of a node. A crash deletes the snapshot being sent, but keeps the received part that was written. All
 * steps take time; creating a snapshot may fail, and received bytes may be damaged.
 */
final class SimSnapshots implements SnapshotStore {
    private final SimNode node;
    private final Simulation simulation;
    private final SplittableRandom random;
    private final List<Consumer<RaftDriver>> reading = new ArrayList<>();
    private byte @Nullable [] copy;
    private @Nullable SnapshotMeta incoming;
    private byte[] received = new byte[0];
    private int written;
    private int accepted;
    /** Time at which the disk has executed all writes and verifications, which it does in order. */
    private long diskFree;
    /** Number of discarded snapshots. */
    private int discards;

    private long arrivingIndex;
    private long arrivingChecksum;
    private boolean verified;
    private boolean unreliable;
    private int generation;

    SimSnapshots(SimNode node, Simulation simulation, SplittableRandom random) {
        this.node = node;
        this.simulation = simulation;
        this.random = random;
    }

    void unreliable(boolean now) {
        unreliable = now;
    }

    void crash() {
        generation++;
        copy = null;
        reading.clear();
        if (verified) {
            simulation.coverage().count(Counter.SNAPSHOT_SWITCHES_LOST);
        }
        verified = false;
        accepted = written;
    }

    /** The node is about to process this chunk. */
    void chunkArrives(Message.SnapshotChunk chunk) {
        arrivingIndex = chunk.index();
        arrivingChecksum = chunk.checksum();
    }

    /** Returns the state in the verified snapshot, which the log now follows. */
    RegisterState installSnapshot(SnapshotMeta snapshot) {
        if (!verified || !snapshot.equals(incoming)) {
            throw new IllegalStateException(
                    "(14) node " + node.id() + " installs " + snapshot + ", which is incomplete or not verified");
        }
        RegisterState state = RegisterState.decode(received);
        deleteReceived();
        return state;
    }

    @Override
    public void prepare() {
        later(500 + random.nextInt(20_000), this::make);
    }

    private void make() {
        if (unreliable && random.nextInt(3) == 0) {
            simulation.coverage().count(Counter.SNAPSHOTS_FAILED);
            node.input("snapshot failed", 0, d -> d.snapshotUnavailable());
            return;
        }
        if (!node.checkpoint()) {
            later(1_000 + random.nextInt(2_000), this::make);
            return;
        }
        RegisterState state = node.stateFile();
        byte[] bytes = state.encode(simulation.snapshotPadding());
        SnapshotMeta meta =
                new SnapshotMeta(state.applied(), state.term(), state.membership(), bytes.length, checksum(bytes));
        copy = bytes;
        simulation.coverage().count(Counter.SNAPSHOTS_MADE);
        node.input("snapshot", meta.index(), d -> d.snapshotPrepared(meta));
    }

    @Override
    public void read(long to, SnapshotMeta meta, long offset, int length) {
        byte[] bytes = copy;
        if (bytes == null) {
            throw new IllegalStateException("node " + node.id() + " reads a snapshot that it has released");
        }
        Consumer<RaftDriver> read =
                d -> d.snapshotRead(to, meta, offset, Arrays.copyOfRange(bytes, (int) offset, (int) offset + length));
        reading.add(read);
        later(100 + random.nextInt(unreliable ? 100_000 : 2_000), () -> {
            if (reading.remove(read)) {
                node.input("chunk read", offset, read);
            }
        });
    }

    /**
     * Completes all reads in the batch in which the leader stepped down, before the flush ends its transfers. Random
     * delays hit that moment once in thousands of seeds.
     */
    void steppedDown(RaftDriver driver) {
        reading.forEach(read -> read.accept(driver));
        reading.clear();
    }

    @Override
    public void release(SnapshotMeta released) {
        copy = null;
    }

    @Override
    public long received(SnapshotMeta snapshot) {
        if (!snapshot.equals(incoming)) {
            return 0;
        }
        if (written > 0) {
            simulation.coverage().count(Counter.SNAPSHOTS_RESUMED);
        }
        return written;
    }

    @Override
    public void write(SnapshotMeta snapshot, long offset, byte[] bytes) {
        if (!snapshot.equals(incoming)) {
            deleteReceived();
            incoming = snapshot;
            received = new byte[(int) snapshot.sizeBytes()];
        }
        Check.that(
                snapshot.index() == arrivingIndex && snapshot.checksum() == arrivingChecksum,
                "(14) node %s writes a chunk of snapshot %s to %s",
                node.id(),
                arrivingIndex,
                snapshot);
        if (offset > accepted) {
            throw new IllegalStateException("(14) node " + node.id() + " writes a snapshot chunk at offset " + offset
                    + " after " + accepted + " bytes");
        }
        accepted = (int) Math.max(accepted, offset + bytes.length);
        int before = discards;
        long through = offset + bytes.length;
        inOrder(200 + random.nextInt(unreliable ? 50_000 : 3_000), () -> {
            if (before == discards) {
                System.arraycopy(bytes, 0, received, (int) offset, bytes.length);
                if (unreliable && random.nextInt(4) == 0) {
                    received[(int) offset + random.nextInt(bytes.length)] ^= 0x10;
                }
                written = (int) Math.max(written, through);
            }
            node.input("chunk written", through, d -> d.snapshotWritten(snapshot, through));
        });
    }

    @Override
    public void verify(SnapshotMeta snapshot) {
        inOrder(500 + random.nextInt(5_000), () -> {
            boolean good = snapshot.equals(incoming)
                    && written == snapshot.sizeBytes()
                    && checksum(received) == snapshot.checksum();
            verified = good;
            if (!good) {
                simulation.coverage().count(Counter.SNAPSHOTS_DAMAGED);
            }
            node.input("snapshot verified", good ? 1 : 0, d -> d.snapshotVerified(snapshot, good));
        });
    }

    @Override
    public void discard(SnapshotMeta snapshot) {
        if (snapshot.equals(incoming)) {
            simulation.coverage().count(Counter.SNAPSHOTS_DISCARDED);
            deleteReceived();
        }
    }

    private void deleteReceived() {
        incoming = null;
        received = new byte[0];
        written = 0;
        accepted = 0;
        verified = false;
        discards++;
    }

    private void inOrder(int micros, Runnable action) {
        long now = simulation.timeline().now();
        diskFree = Math.max(diskFree, now) + micros;
        later((int) (diskFree - now), action);
    }

    private void later(int micros, Runnable action) {
        int expected = generation;
        simulation.timeline().after(micros, () -> {
            if (expected == generation) {
                action.run();
            }
        });
    }

    private static long checksum(byte[] bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes);
        return crc.getValue();
    }
}
