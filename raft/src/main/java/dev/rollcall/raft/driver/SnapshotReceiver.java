package dev.rollcall.raft.driver;

import dev.rollcall.raft.core.Message;
import dev.rollcall.raft.core.Raft;
import dev.rollcall.raft.core.SnapshotMeta;
import org.jspecify.annotations.Nullable;

/**
 * Follower side of the snapshot transfer. Receives one snapshot at a time, as chunks in order, and acknowledges each
 * chunk once it is on disk. The received part survives timeouts, leader changes and restarts, as long as the same
 * snapshot is offered again.
 */
final class SnapshotReceiver {
    private final Raft raft;
    private final long self;
    private final SnapshotStore store;
    private @Nullable SnapshotMeta incoming;
    private long leader;
    /** Bytes on disk. */
    private long durableBytes;
    /** Bytes on disk or being written. */
    private long acceptedBytes;
    /** End of the last byte that was on disk at the first offer or was written since. */
    private long issuedBytes;

    private boolean verifying;

    SnapshotReceiver(Raft raft, long self, SnapshotStore store) {
        this.raft = raft;
        this.self = self;
        this.store = store;
    }

    void handleOffer(Message.SnapshotOffer offer) {
        if (!raft.needsSnapshot(offer) || verifying) {
            return;
        }
        SnapshotMeta snapshot = offer.snapshot();
        leader = offer.from();
        if (!snapshot.equals(incoming)) {
            begin(snapshot);
        }
        // Chunks that are not on disk by now may be lost, so the leader continues from what is on disk.
        acceptedBytes = durableBytes;
        respond(snapshot, false);
        verifyIfWhole(snapshot);
    }

    private void begin(SnapshotMeta snapshot) {
        if (incoming != null) {
            store.discard(incoming);
        }
        incoming = snapshot;
        durableBytes = Math.min(store.received(snapshot), snapshot.sizeBytes());
        acceptedBytes = durableBytes;
        issuedBytes = durableBytes;
    }

    /**
     * Writes a chunk to disk. Ignores it if it is not the next one; the leader offers the snapshot again after a
     * timeout.
     */
    void handleChunk(Message.SnapshotChunk chunk) {
        SnapshotMeta snapshot = incoming;
        if (snapshot == null
                || verifying
                || !raft.isFromLeader(chunk)
                || chunk.index() != snapshot.index()
                || chunk.checksum() != snapshot.checksum()
                || chunk.offset() != acceptedBytes
                || chunk.data().length == 0
                || chunk.data().length > snapshot.sizeBytes() - acceptedBytes) {
            return;
        }
        leader = chunk.from();
        acceptedBytes += chunk.data().length;
        issuedBytes = Math.max(issuedBytes, acceptedBytes);
        store.write(snapshot, chunk.offset(), chunk.data());
    }

    /** A later end than that of all writes belongs to an earlier transfer of the same snapshot, which was discarded. */
    void written(SnapshotMeta snapshot, long through) {
        if (snapshot.equals(incoming) && !verifying && through > durableBytes && through <= issuedBytes) {
            durableBytes = through;
            respond(snapshot, false);
            verifyIfWhole(snapshot);
        }
    }

    void verified(SnapshotMeta snapshot, boolean good) {
        if (!snapshot.equals(incoming) || (good && !verifying)) {
            return;
        }
        verifying = false;
        incoming = null;
        if (!good) {
            durableBytes = 0;
            respond(snapshot, true);
        }
        if (!good || !raft.snapshotReceived(snapshot)) {
            store.discard(snapshot);
        }
    }

    private void verifyIfWhole(SnapshotMeta snapshot) {
        if (durableBytes == snapshot.sizeBytes()) {
            verifying = true;
            store.verify(snapshot);
        }
    }

    private void respond(SnapshotMeta snapshot, boolean damaged) {
        if (leader != self && raft.softState().leader() == leader) {
            long term = raft.softState().term();
            raft.send(new Message.SnapshotResponse(
                    self, leader, term, snapshot.index(), snapshot.checksum(), durableBytes, damaged));
        }
    }
}
