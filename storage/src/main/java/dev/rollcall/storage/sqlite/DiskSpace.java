package dev.rollcall.storage.sqlite;

import dev.rollcall.storage.files.PrivateFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Free space of the data directory's disk. A file without useful content, the <em>ballast</em>, reserves some of it.
 * When the disk is full the ballast is deleted, which gives space to the operations that resolve the shortage: the
 * alarm that stops writes, deletes, compactions and checkpoints all need space before they free any.
 *
 * <p>The absence of the ballast therefore marks a shortage, also across restarts. The shortage ends when there is free
 * space for three ballasts, so that the state does not flap.
 */
public final class DiskSpace {
    static final String BALLAST = "ballast";
    static final long BALLAST_BYTES_MAX = 64L << 20;

    private static final Logger LOG = LoggerFactory.getLogger(DiskSpace.class);
    /** On a small disk, the ballast is this fraction of it. */
    private static final int BALLAST_PART = 8;

    /** Fraction of the ballast's size that a copy must leave free during a shortage. */
    private static final int SPARE_PART = 8;
    /** On a small disk, log entries kept for lagging followers take about this fraction of it. */
    private static final int TAIL_PART = 16;
    /** On a small disk, this fraction may wait for a log commit, and the same again for the state file. */
    private static final int PENDING_PART = 16;
    /** Fraction of the ballast's size that is written between two checks of free space. */
    private static final int CHECK_PART = 8;

    /** The unit in which ZFS and Btrfs compress. The JDK keeps a direct buffer of this size for the writing thread. */
    private static final int PIECE_BYTES = 128 << 10;
    /** On a small disk, both WALs together take about this fraction before they restart. */
    private static final int WAL_PART = 64;

    private static final int WAL_FRAMES_MIN = 16;

    private final Path directory;
    private final Path ballast;
    private final long checkIntervalBytes;
    private final AtomicLong uncheckedBytes = new AtomicLong();
    private volatile Runnable onShort = () -> {};
    private boolean ballastComplete;
    private volatile boolean shortOfSpace;
    private volatile long spareBytes;
    private volatile long maxPendingBytes = Long.MAX_VALUE;

    private DiskSpace(Path directory) {
        this.directory = directory;
        this.ballast = directory.resolve(BALLAST);
        this.checkIntervalBytes = ballastBytes() / CHECK_PART;
        this.spareBytes = usableBytes() - ballastBytes();
    }

    /** Checks the disk. Must run before any file in the directory is opened, because that can take space. */
    static DiskSpace of(Path directory) throws IOException {
        DiskSpace space = new DiskSpace(directory);
        long ballastSize = space.ballastBytes();
        // A ballast left incomplete by a crash, or made for a disk of another size, is created again.
        space.ballastComplete = Files.exists(space.ballast) && Files.size(space.ballast) >= ballastSize;
        if (!space.ballastComplete) {
            Files.deleteIfExists(space.ballast);
        }
        if (space.usableBytes() < (space.ballastComplete ? ballastSize : 2 * ballastSize)) {
            space.enterShortage("the disk of " + directory + " is nearly full");
        }
        return space;
    }

    /** Size of the ballast: 64 MiB, or an eighth of a disk smaller than 512 MiB. */
    long ballastBytes() {
        return ballastBytes(directory);
    }

    private static long ballastBytes(Path directory) {
        return Math.min(BALLAST_BYTES_MAX, directory.toFile().getTotalSpace() / BALLAST_PART);
    }

    /**
     * Whether there is space for optional data of this size. Twice the ballast must remain free, so that optional data
     * never causes a shortage. Queries the file system.
     */
    static boolean hasSpaceFor(Path directory, long bytes) {
        return directory.toFile().getUsableSpace() - bytes >= 2 * ballastBytes(directory);
    }

    /**
     * Whether there is space for a copy that replaces a file of this size. During a shortage such a copy frees space,
     * so it may use all but a small part that concurrent writes need.
     */
    boolean hasSpaceToReplace(StateFile.Size old) {
        boolean helps = shortOfSpace && old.inUseBytes() < old.bytes();
        return hasSpaceFor(directory, old.inUseBytes())
                || (helps && usableBytes() - old.inUseBytes() >= ballastBytes() / SPARE_PART);
    }

    /** Free bytes available to this process, without the ballast. Queries the file system. */
    public long usableBytes() {
        return directory.toFile().getUsableSpace();
    }

    /**
     * Whether the disk is short of space: the ballast was deleted and there is no space to create it again. Any thread.
     */
    public boolean isShort() {
        return shortOfSpace;
    }

    /** Bytes that could be written at the last check before space is short. Any thread. */
    public long spareBytes() {
        return spareBytes;
    }

    /** Whether the ballast exists. */
    public synchronized boolean hasBallast() {
        return ballastComplete;
    }

    /** Sets an action to run on the thread that detects a shortage, each time. */
    public void onShort(Runnable action) {
        onShort = action;
    }

    /** Counts written bytes, and checks the disk if enough were written since the last check. Any thread; blocks. */
    void written(long bytes) {
        if (uncheckedBytes.addAndGet(bytes) >= checkIntervalBytes) {
            check();
        }
    }

    /** Checks the free space. Any thread; blocks. */
    public void check() {
        uncheckedBytes.set(0);
        long ballastSize = ballastBytes();
        long usable = usableBytes();
        spareBytes = usable - ballastSize;
        synchronized (this) {
            if (shortOfSpace && usable >= 3 * ballastSize) {
                shortOfSpace = false;
                LOG.info("the disk of {} has {} MiB of free space again", directory, usable >> 20);
            } else if (!shortOfSpace && usable < (ballastComplete ? ballastSize : 2 * ballastSize)) {
                enterShortage("the disk of " + directory + " has " + (usable >> 10) + " KiB left");
            }
        }
    }

    /**
     * Handles a write that failed because the disk is full.
     *
     * @return whether the ballast was deleted, so that an immediate retry makes sense
     */
    synchronized boolean onDiskFull(DiskException found) {
        boolean had = ballastComplete;
        if (had || !shortOfSpace) {
            enterShortage(String.valueOf(found.getMessage()));
        }
        return had;
    }

    private void enterShortage(String why) {
        shortOfSpace = true;
        ballastComplete = false;
        LOG.warn("{}: nothing is lost, but writes are refused until there is space", why);
        try {
            Files.deleteIfExists(ballast);
        } catch (IOException e) {
            LOG.warn("cannot delete {}: {}", ballast, e.toString());
        }
        onShort.run();
    }

    /** Creates the ballast again, unless the disk is short of space. One thread at a time; blocks on disk writes. */
    public void restore() {
        if (shortOfSpace || hasBallast()) {
            return;
        }
        try {
            PrivateFiles.createFile(ballast);
            fill(ballastBytes());
        } catch (IOException e) {
            synchronized (this) {
                enterShortage("cannot fill " + ballast + ": " + e);
            }
        }
        synchronized (this) {
            if (shortOfSpace) {
                enterShortage("the disk of " + directory + " became full while " + BALLAST + " was created");
            } else {
                ballastComplete = true;
            }
        }
    }

    /** Writes random bytes, because some file systems store zeros without using space. */
    private void fill(long bytes) throws IOException {
        byte[] piece = new byte[PIECE_BYTES];
        new SplittableRandom(bytes).nextBytes(piece);
        try (FileChannel channel =
                FileChannel.open(ballast, StandardOpenOption.WRITE, StandardOpenOption.TRUNCATE_EXISTING)) {
            for (long at = 0; at < bytes && !shortOfSpace; ) {
                ByteBuffer next = ByteBuffer.wrap(piece, 0, (int) Math.min(piece.length, bytes - at));
                while (next.hasRemaining()) {
                    at += channel.write(next);
                }
            }
        }
    }

    /** Bytes of log entries to keep for lagging followers: {@code bytes}, or less on a small disk. */
    long logTailBytes(long bytes) {
        return Math.min(bytes, directory.toFile().getTotalSpace() / TAIL_PART);
    }

    /**
     * Bytes that may be waiting to be written before it is known whether they fit: {@code bytes}, or less on a small
     * disk.
     */
    public long pendingBytes(long bytes) {
        return Math.min(Math.min(bytes, maxPendingBytes), directory.toFile().getTotalSpace() / PENDING_PART);
    }

    /** Limits {@link #pendingBytes}, which wait in the heap. Applies to files that are opened afterwards. */
    public void limitPending(long bytes) {
        maxPendingBytes = bytes;
    }

    /** Length at which a WAL restarts: {@code frames}, or less on a small disk. */
    int walFrames(int frames, int pageBytes) {
        long fitting = directory.toFile().getTotalSpace() / WAL_PART / pageBytes;
        return (int) Math.max(WAL_FRAMES_MIN, Math.min(frames, fitting));
    }
}
