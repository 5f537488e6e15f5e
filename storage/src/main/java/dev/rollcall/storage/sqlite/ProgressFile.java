package dev.rollcall.storage.sqlite;

import dev.rollcall.raft.core.HardState;
import dev.rollcall.raft.core.RecoveredLog;
import dev.rollcall.raft.core.TermRun;
import dev.rollcall.storage.files.PrivateFiles;
import dev.rollcall.storage.row.Checksum;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file {@code progress}: the last applied log entry, and when this member was last up to date. The log provides
 * neither: its commit index is written only with the next entries and so lags by at least one change, and its
 * modification time changes at starts without a quorum but not in an idle cluster.
 *
 * <p>Writes are not synced. A killed process leaves the last record, a power failure an earlier one or none. Every
 * record remains true, because applied entries are committed.
 *
 * <p>Layout, big-endian: index and term of the last applied entry, milliseconds since 1970, checksum. A record with a
 * wrong checksum is ignored. One thread at a time.
 */
public final class ProgressFile implements AutoCloseable {
    static final String NAME = "progress";

    private static final Logger LOG = LoggerFactory.getLogger(ProgressFile.class);
    private static final int BYTES = 4 * Long.BYTES;

    /**
     * A record in the file.
     *
     * @param index index of the last applied entry
     * @param term term of that entry
     * @param currentAtMs when the member last had a leader and all committed entries, in milliseconds since 1970; 0 for
     *     never
     */
    public record Progress(long index, long term, long currentAtMs) {
        static final Progress NONE = new Progress(0, 0, 0);

        /**
         * Raises the commit index of a recovered log to this index, if the log has the same entry there. Then all
         * earlier entries are the same as well (Raft paper, section 5.3).
         */
        public RecoveredLog commit(RecoveredLog log) {
            HardState state = log.hardState();
            if (index <= state.commit() || index > log.lastIndex() || termAt(log, index) != term) {
                return log;
            }
            HardState raised = new HardState(state.term(), state.vote(), index);
            return new RecoveredLog(raised, log.snapshotIndex(), log.snapshotTerm(), log.termRuns(), log.tail());
        }

        private static long termAt(RecoveredLog log, long index) {
            long term = 0;
            for (TermRun run : log.termRuns()) {
                if (run.first() <= index) {
                    term = run.term();
                }
            }
            return term;
        }
    }

    private final Path path;
    private final FileChannel channel;
    private final Progress previous;
    private boolean warned;

    private ProgressFile(Path path, FileChannel channel, Progress found) {
        this.path = path;
        this.channel = channel;
        this.previous = found;
    }

    /** Opens the file in a data directory that this process has locked, and creates it if necessary. */
    public static ProgressFile open(DataDirectory directory) {
        Path path = directory.path().resolve(NAME);
        try {
            PrivateFiles.createFile(path);
            FileChannel channel = FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE);
            return new ProgressFile(path, channel, read(channel));
        } catch (IOException e) {
            throw new DataDirectoryException("cannot open " + path + ": " + e.getMessage(), e);
        }
    }

    private static Progress read(FileChannel channel) throws IOException {
        ByteBuffer buffer = ByteBuffer.allocate(BYTES);
        while (buffer.hasRemaining() && channel.read(buffer, buffer.position()) > 0) {
            // A read may return less than requested.
        }
        if (buffer.hasRemaining()) {
            return Progress.NONE;
        }
        buffer.flip();
        Progress progress = new Progress(buffer.getLong(), buffer.getLong(), buffer.getLong());
        return buffer.getLong() == checksum(progress) ? progress : Progress.NONE;
    }

    /** The record of the previous process; all zero if there is none. */
    public Progress previous() {
        return previous;
    }

    /** Replaces the record. Errors are only logged. */
    public void write(Progress progress) {
        ByteBuffer buffer = ByteBuffer.allocate(BYTES)
                .putLong(progress.index())
                .putLong(progress.term())
                .putLong(progress.currentAtMs())
                .putLong(checksum(progress))
                .flip();
        try {
            while (buffer.hasRemaining()) {
                channel.write(buffer, buffer.position());
            }
            warned = false;
        } catch (ClosedChannelException e) {
            LOG.debug("{} was closed before the last record was written", path);
        } catch (IOException e) {
            if (!warned) {
                warned = true;
                LOG.warn(
                        "cannot write {}; after a restart without a quorum, lookups may miss the last changes",
                        path,
                        e);
            }
        }
    }

    private static long checksum(Progress progress) {
        return Checksum.of(progress.index(), progress.term(), progress.currentAtMs());
    }

    @Override
    public void close() {
        try {
            channel.close();
        } catch (IOException e) {
            LOG.debug("cannot close {}", path, e);
        }
    }
}
