package dev.rollcall.agent.testing.it.disk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.disk.DiskTrace.Kind;
import dev.rollcall.agent.testing.it.disk.DiskTrace.Step;
import dev.rollcall.raft.codec.CodecException;
import dev.rollcall.raft.codec.MessageCodec;
import dev.rollcall.raft.core.Message;
import dev.rollcall.raft.core.SnapshotMeta;
import dev.rollcall.storage.apply.ReplicatedState;
import dev.rollcall.storage.apply.StateLimits;
import dev.rollcall.storage.sqlite.DataDirectory;
import dev.rollcall.storage.sqlite.SqliteLog;
import dev.rollcall.storage.sqlite.SqliteSnapshots;
import dev.rollcall.storage.sqlite.SqliteSnapshots.Generation;
import dev.rollcall.storage.sqlite.SqliteState;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A snapshot that a member received, extracted from the recorded disk writes so that it can be sent again. */
final class ReceivedSnapshot {
    private static final int CHUNK_BYTES = 256 << 10;
    private static final long VERIFY_TIMEOUT_S = 30;

    private final SnapshotMeta snapshot;
    private final byte[] bytes;

    private ReceivedSnapshot(SnapshotMeta snapshot, byte[] bytes) {
        this.snapshot = snapshot;
        this.bytes = bytes;
    }

    /** The first snapshot that was received completely in this run. */
    static ReceivedSnapshot of(List<Step> run) throws CodecException {
        PowerLoss disk = new PowerLoss();
        for (Step step : run) {
            if (step.kind() == Kind.RENAME && step.name().equals("incoming.part")) {
                Message.SnapshotOffer offer = (Message.SnapshotOffer) MessageCodec.decode(disk.read("incoming.meta"));
                return new ReceivedSnapshot(offer.snapshot(), disk.read("incoming.part"));
            }
            disk.step(step);
        }
        throw new AssertionError("no snapshot was received");
    }

    /** Index of the last entry in the snapshot. */
    long index() {
        return snapshot.index();
    }

    /**
     * Sends the part that is missing in a directory, or everything if the existing part is damaged, until the snapshot can
     * be installed.
     */
    Generation complete(DataDirectory directory, SqliteLog log, SqliteState file, ReplicatedState state) {
        BlockingQueue<Boolean> results = new LinkedBlockingQueue<>();
        try (SqliteSnapshots snapshots = new SqliteSnapshots(
                directory, log, () -> file, state::applied, StateLimits.DEFAULTS, Integer.MAX_VALUE)) {
            snapshots.start(new VerificationResults(results), failure -> results.add(false));
            if (!send(snapshots, snapshots.received(snapshot), results)) {
                snapshots.discard(snapshot);
                assertEquals(0, snapshots.received(snapshot));
                assertTrue(send(snapshots, 0, results), "a snapshot that is sent again from the start is valid");
            }
            return snapshots.takeVerified(snapshot);
        }
    }

    private boolean send(SqliteSnapshots to, long from, BlockingQueue<Boolean> results) {
        for (int at = (int) from; at < bytes.length; at += CHUNK_BYTES) {
            to.write(snapshot, at, Arrays.copyOfRange(bytes, at, Math.min(at + CHUNK_BYTES, bytes.length)));
        }
        to.verify(snapshot);
        try {
            @Nullable Boolean good = results.poll(VERIFY_TIMEOUT_S, TimeUnit.SECONDS);
            return Boolean.TRUE.equals(good);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    private record VerificationResults(BlockingQueue<Boolean> results) implements SqliteSnapshots.Completions {
        @Override
        public void prepared(SnapshotMeta copy) {}

        @Override
        public void unavailable() {}

        @Override
        public void read(long to, SnapshotMeta copy, long offset, byte[] bytes) {}

        @Override
        public void written(SnapshotMeta snapshot, long through) {}

        @Override
        public void verified(SnapshotMeta snapshot, boolean good) {
            results.add(good);
        }
    }
}
