package dev.rollcall.storage.sqlite;

import dev.rollcall.raft.core.SnapshotMeta;
import dev.rollcall.storage.apply.StateImage;
import dev.rollcall.storage.files.PrivateFiles;
import dev.rollcall.storage.member.MemberTable;
import dev.rollcall.storage.row.StateMeta;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.zip.CRC32C;

/**
 * An immutable copy of the state file at one moment, durable and in a single file. Only such copies are sent, saved or
 * switched to, because the state file itself keeps changing.
 *
 * <p>One thread at a time, except {@link CopyTask#abort}.
 */
public final class StateCopy implements AutoCloseable {
    private static final int BUFFER_BYTES = 1 << 20;

    private final Path path;
    private final SnapshotMeta snapshot;
    private final FileChannel channel;

    private StateCopy(Path path, SnapshotMeta snapshot, FileChannel channel) {
        this.path = path;
        this.snapshot = snapshot;
        this.channel = channel;
    }

    /** Creates a copy, and can be aborted by another thread. */
    static final class CopyTask {
        private final SqliteFile source;
        private final Predicate<StateFile.Size> hasSpace;
        private volatile boolean aborted;
        /** Whether the source may be interrupted. Otherwise it may be closed. */
        private boolean copying;

        /** @param hasSpace whether the disk has space for a copy of a file of this size */
        CopyTask(SqliteFile source, Predicate<StateFile.Size> hasSpace) {
            this.source = source;
            this.hasSpace = hasSpace;
        }

        /** Makes {@link #copyTo} fail soon. Any thread. */
        synchronized void abort() {
            aborted = true;
            if (copying) {
                source.interrupt();
            }
        }

        private synchronized void setCopying(boolean now) throws SQLException {
            if (now && aborted) {
                throw new SQLException("aborted");
            }
            copying = now;
        }

        boolean aborted() {
            return aborted;
        }

        /**
         * Writes the copy and syncs it and its directory.
         *
         * @throws SQLException if it cannot be written or was aborted
         * @throws IOException if the disk is too full
         * @throws DamagedFileException if the source is damaged
         */
        void copyTo(Path target) throws SQLException, IOException {
            Files.deleteIfExists(target);
            StateFile.Size size = StateFile.size(source);
            if (!hasSpace.test(size)) {
                throw new IOException("not enough disk space for another " + size.inUseBytes() + " bytes");
            }
            PrivateFiles.createFile(target);
            setCopying(true);
            try {
                source.copyInto(target);
            } catch (SQLException e) {
                if (source.failed("copying", e) instanceof DamagedFileException damaged) {
                    throw damaged;
                }
                throw e;
            } finally {
                setCopying(false);
            }
            try (FileChannel copy = FileChannel.open(target, StandardOpenOption.WRITE)) {
                copy.force(true);
            }
            PrivateFiles.force(parentOf(target));
        }
    }

    /**
     * Copies a state file, which may be in use.
     *
     * @param begun receives the task before it starts, so that it can be aborted
     * @throws IOException if the copy cannot be written or the disk is too full; the copy is then deleted
     * @throws DamagedFileException if the source is damaged
     */
    static StateCopy of(Path source, Path target, Consumer<CopyTask> begun) throws IOException {
        try {
            CopyTask task;
            try (SqliteFile from = SqliteFile.openForMaintenance(source, StateFile.FORMAT)) {
                task = new CopyTask(from, size -> DiskSpace.hasSpaceFor(parentOf(target), size.inUseBytes()));
                begun.accept(task);
                task.copyTo(target);
            }
            return open(target, task);
        } catch (DamagedFileException e) {
            Files.deleteIfExists(target);
            throw new DamagedFileException(source, e.problem(), e);
        } catch (SQLException | RuntimeException e) {
            Files.deleteIfExists(target);
            throw new IOException("copying " + source + " to " + target + ": " + e.getMessage(), e);
        } catch (IOException e) {
            Files.deleteIfExists(target);
            throw e;
        }
    }

    private static StateCopy open(Path path, CopyTask task) throws IOException {
        StateImage image;
        try (SqliteFile file = SqliteFile.openForMaintenance(path, StateFile.FORMAT)) {
            image = StateFileImage.read(file);
            // Verify every row, because VACUUM INTO copies damaged rows without an error.
            image.forEachRow(row -> {
                if (task.aborted()) {
                    throw new IllegalStateException("aborted");
                }
            });
        }
        MemberTable members = new MemberTable();
        image.members().forEach(members::put);
        // Opened after SQLite has closed the file, because closing any descriptor releases all locks of this process on
        // it.
        FileChannel channel = FileChannel.open(path, StandardOpenOption.READ);
        try {
            StateMeta meta = image.meta();
            SnapshotMeta snapshot = new SnapshotMeta(
                    meta.applied(), meta.term(), members.membership(), channel.size(), checksum(channel));
            return new StateCopy(path, snapshot, channel);
        } catch (IOException | RuntimeException e) {
            channel.close();
            throw e;
        }
    }

    /** The identity of the copy. */
    public SnapshotMeta snapshot() {
        return snapshot;
    }

    public long sizeBytes() {
        return snapshot.sizeBytes();
    }

    /** Reads exactly {@code length} bytes. */
    public byte[] read(long offset, int length) throws IOException {
        ByteBuffer piece = ByteBuffer.allocate(length);
        while (piece.hasRemaining()) {
            if (channel.read(piece, offset + piece.position()) < 0) {
                throw new EOFException(path + " ends at " + (offset + piece.position()));
            }
        }
        return piece.array();
    }

    /** Whether size and checksum are unchanged since the copy was created. */
    boolean isIntact() throws IOException {
        return channel.size() == snapshot.sizeBytes() && checksum(channel) == snapshot.checksum();
    }

    /** Closes and deletes the copy. */
    @Override
    public void close() throws IOException {
        channel.close();
        Files.deleteIfExists(path);
    }

    /** CRC-32C of a whole file. */
    static long checksum(FileChannel channel) throws IOException {
        CRC32C crc = new CRC32C();
        ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
        long at = 0;
        while (channel.read(buffer, at) > 0) {
            at += buffer.position();
            crc.update(buffer.flip());
            buffer.clear();
        }
        return crc.getValue();
    }

    static Path parentOf(Path file) {
        return Objects.requireNonNull(file.toAbsolutePath().getParent());
    }
}
