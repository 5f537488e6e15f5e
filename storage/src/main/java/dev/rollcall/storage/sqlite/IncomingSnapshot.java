package dev.rollcall.storage.sqlite;

import dev.rollcall.raft.codec.MessageCodec;
import dev.rollcall.raft.core.Message;
import dev.rollcall.raft.core.SnapshotMeta;
import dev.rollcall.storage.files.AtomicFile;
import dev.rollcall.storage.files.PrivateFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot that is being received: its bytes in {@code incoming.part} and its identity in {@code incoming.meta}. Both
 * survive a restart, so that the transfer can continue. Pieces are not synced individually: after a power failure the
 * final check detects missing ones, and the transfer starts again.
 *
 * <p>One thread at a time.
 */
final class IncomingSnapshot {
    static final String PART = "incoming.part";
    static final String META = "incoming.meta";

    private final Path part;
    private final Path meta;
    private @Nullable FileChannel channel;

    IncomingSnapshot(Path directory) {
        part = directory.resolve(PART);
        meta = directory.resolve(META);
    }

    /** Bytes received of this snapshot; 0 if there are none or they belong to another one. */
    long received(SnapshotMeta snapshot) throws IOException {
        if (!Files.exists(meta) || !Files.exists(part) || !Arrays.equals(Files.readAllBytes(meta), encoded(snapshot))) {
            return 0;
        }
        return Math.min(Files.size(part), snapshot.sizeBytes());
    }

    /** Starts a new transfer. Drops the data of any other. */
    void begin(SnapshotMeta snapshot) throws IOException {
        discard();
        PrivateFiles.createFile(part);
        PrivateFiles.createFile(meta);
        Files.write(meta, encoded(snapshot));
    }

    void write(long offset, byte[] bytes) throws IOException {
        if (channel == null) {
            channel = FileChannel.open(part, StandardOpenOption.WRITE);
        }
        ByteBuffer left = ByteBuffer.wrap(bytes);
        while (left.hasRemaining()) {
            channel.write(left, offset + left.position());
        }
    }

    /** Syncs the file, and checks the size and checksum of the whole. */
    boolean isComplete(SnapshotMeta snapshot) throws IOException {
        closeChannel();
        try (FileChannel all = FileChannel.open(part, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            all.force(true);
            return all.size() == snapshot.sizeBytes() && StateCopy.checksum(all) == snapshot.checksum();
        }
    }

    /** Renames the file to its final name and syncs the directory. */
    void moveTo(Path target) throws IOException {
        closeChannel();
        AtomicFile.rename(part, target);
        Files.deleteIfExists(meta);
        PrivateFiles.forceDirectoryOf(part);
    }

    void discard() throws IOException {
        closeChannel();
        Files.deleteIfExists(meta);
        Files.deleteIfExists(part);
    }

    void closeChannel() throws IOException {
        if (channel != null) {
            channel.close();
            channel = null;
        }
    }

    private static byte[] encoded(SnapshotMeta snapshot) {
        return MessageCodec.encode(new Message.SnapshotOffer(1, 2, snapshot.term(), snapshot));
    }
}
