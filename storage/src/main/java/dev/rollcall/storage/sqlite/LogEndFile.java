package dev.rollcall.storage.sqlite;

import dev.rollcall.raft.core.HardState;
import dev.rollcall.raft.core.LogWrite;
import dev.rollcall.storage.files.PrivateFiles;
import dev.rollcall.storage.row.Checksum;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * The file {@code log.end}: the last durable log index, term and vote. If a WAL is truncated or its last transaction is
 * damaged, SQLite assumes that a crash interrupted the write. The log alone cannot tell whether that transaction had
 * been acknowledged. So the end of the log is recorded here after each commit, before it is acknowledged.
 *
 * <p>Writes are not synced. A killed process leaves the last record, a power failure an earlier one, which is still
 * true. Only before entries are replaced the record is lowered and synced, because it would become false.
 *
 * <p>Layout, big-endian: index of the last entry, term, vote, checksum. A record with a wrong checksum is ignored. One
 * thread at a time.
 */
final class LogEndFile implements AutoCloseable {
    static final String NAME = "log.end";

    private static final Logger LOG = LoggerFactory.getLogger(LogEndFile.class);
    private static final int BYTES = 4 * Long.BYTES;

    private final Path path;
    private final FileChannel channel;
    private final ByteBuffer buffer = ByteBuffer.allocateDirect(BYTES);
    private long index;
    private boolean warned;

    private LogEndFile(Path path, FileChannel channel) {
        this.path = path;
        this.channel = channel;
    }

    /**
     * Opens the file, and creates it if necessary.
     *
     * @throws DamagedFileException if the log has lost durable entries, a term or a vote
     */
    static LogEndFile open(Path directory, LogFile log) throws IOException {
        Path path = directory.resolve(NAME);
        PrivateFiles.createFile(path);
        FileChannel channel = FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE);
        LogEndFile end = new LogEndFile(path, channel);
        try {
            end.check(log);
            return end;
        } catch (IOException | RuntimeException e) {
            channel.close();
            throw e;
        }
    }

    private void check(LogFile log) throws IOException {
        while (buffer.hasRemaining() && channel.read(buffer, buffer.position()) >= 0) {
            // A read may return less than requested.
        }
        boolean whole = !buffer.hasRemaining();
        buffer.flip();
        if (!whole || buffer.getLong(24) != Checksum.of(buffer.getLong(0), buffer.getLong(8), buffer.getLong(16))) {
            return;
        }
        index = buffer.getLong(0);
        long term = buffer.getLong(8);
        long vote = buffer.getLong(16);
        HardState found = log.hard().state();
        if (log.lastIndex() < index) {
            throw new DamagedFileException(
                    log.path(), "it ends at entry " + log.lastIndex() + ", but entry " + index + " was durable");
        }
        if (found.term() < term || (found.term() == term && vote != 0 && found.vote() != vote)) {
            throw new DamagedFileException(
                    log.path(), "it has lost a term or a vote: its term is " + found.term() + ", and was " + term);
        }
    }

    /** Lowers and syncs the record if these writes replace entries that it covers. */
    void beforeWriting(List<LogWrite> group) {
        long kept = index;
        for (LogWrite write : group) {
            if (write.snapshot() != null) {
                kept = Math.min(kept, write.snapshot().index());
            }
            if (!write.entries().isEmpty()) {
                kept = Math.min(kept, write.entries().get(0).index() - 1);
            }
        }
        if (kept < index) {
            try {
                write(kept, 0, 0);
                channel.force(false);
            } catch (IOException e) {
                throw new UncheckedIOException("I/O error while writing " + path + ": " + e.getMessage(), e);
            }
        }
    }

    /** Records the end of the durable log. A failure is only logged, because the previous record remains true. */
    void durable(LogFile log) {
        HardState state = log.hard().state();
        try {
            write(log.lastIndex(), state.term(), state.vote());
        } catch (IOException e) {
            LOG.atLevel(warned ? Level.DEBUG : Level.WARN)
                    .log("cannot record the end of the log in {}: {}", path, e.getMessage());
            warned = true;
        }
    }

    private void write(long last, long term, long vote) throws IOException {
        index = last;
        buffer.clear()
                .putLong(last)
                .putLong(term)
                .putLong(vote)
                .putLong(Checksum.of(last, term, vote))
                .flip();
        while (buffer.hasRemaining()) {
            channel.write(buffer, buffer.position());
        }
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
