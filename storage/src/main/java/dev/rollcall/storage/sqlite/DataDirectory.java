package dev.rollcall.storage.sqlite;

import dev.rollcall.storage.files.PrivateFiles;
import dev.rollcall.storage.files.ProcessUser;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * A member's data directory, locked by one process. Close it after everything opened in it.
 *
 * <pre>
 * LOCK          locked while a process uses the directory
 * log.db        Raft log, hard state, identity of the member
 * log.end       last durable log index, term and vote
 * progress      last applied log index, and when the member was last up to date
 * addresses     addresses of this host in the agent's URLs; stays when the member is removed or replaced
 * state-1.db    state machine
 * ballast       reserved disk space, deleted when the disk is full
 * native/       SQLite library unpacked by the driver
 * removed/      files of a member that was removed from its cluster
 * replaced-1/   files of a member that a restore has replaced
 * restoring/    a restore that is not complete
 * </pre>
 */
public final class DataDirectory implements AutoCloseable {
    /*
     * Directories locked by this process. A POSIX lock belongs to the process and is released when any descriptor of
     * the file is closed, so a second attempt in the same process must not even open LOCK.
     */
    private static final Set<Path> HELD = ConcurrentHashMap.newKeySet();

    private static final String MEMBER_FILE =
            "(log|state-\\d+|copy-\\d+)\\.db(-wal|-shm|-journal)?|log\\.end|progress|forced|incoming\\.(part|meta)";

    /** Files by which the data directories of other programs are recognized, and the program. */
    private static final Map<String, String> OTHER_STORES = new TreeMap<>(
            Map.of("member/snap/db", "etcd", "member/wal", "etcd", "snap/db", "etcd", "raft/raft.db", "Consul"));

    private final Path path;
    private final FileChannel lockFile;
    private final DiskSpace space;
    private final LogFile log;
    private final LogEndFile logEnd;
    private final boolean fresh;

    private DataDirectory(Path path, FileChannel lockFile, DiskSpace space, LogFile log, LogEndFile logEnd) {
        this.path = path;
        this.lockFile = lockFile;
        this.space = space;
        this.log = log;
        this.logEnd = logEnd;
        fresh = log.hard().identity() == null;
    }

    /**
     * Locks the directory, and creates it if necessary.
     *
     * @throws DataDirectoryException if it cannot be used; the message says why
     * @throws DamagedFileException if {@code log.db} is damaged
     */
    public static DataDirectory open(Path directory) {
        Path path = prepare(directory);
        FileChannel lockFile = acquire(path);
        LogFile opened = null;
        try {
            check(path);
            DiskSpace space = DiskSpace.of(path);
            unpackSqliteInto(path.resolve("native"));
            Path log = path.resolve(LogFile.NAME);
            WalScan.check(log);
            opened = LogFile.open(log, space.logTailBytes(LogFile.TAIL_BYTES_MAX));
            return new DataDirectory(path, lockFile, space, opened, LogEndFile.open(path, opened));
        } catch (IOException | RuntimeException e) {
            if (opened != null) {
                opened.close();
            }
            release(path, lockFile);
            throw unusable(path, e);
        }
    }

    /** Locks the directory until {@link #release}. */
    static FileChannel acquire(Path path) {
        if (!HELD.add(path)) {
            throw inUse(path);
        }
        try {
            return lock(path);
        } catch (IOException | RuntimeException e) {
            HELD.remove(path);
            throw unusable(path, e);
        }
    }

    /** Explains an I/O error. Other errors are returned as they are. */
    private static RuntimeException unusable(Path path, Exception cause) {
        return cause instanceof IOException e
                ? new DataDirectoryException("cannot use data directory " + path + ": " + reason(e), e)
                : (RuntimeException) cause;
    }

    /**
     * Refuses a directory in which a member would start without the data that the operator expects. Does not modify it.
     *
     * @throws DataDirectoryException if it contains the store of another program or an incomplete restore
     */
    public static void check(Path directory) {
        refuseOtherStore(directory);
        if (Files.exists(directory.resolve(RestoreTarget.STAGING))) {
            throw new DataDirectoryException(
                    "data directory " + directory
                            + " contains a restore that is not complete: run 'rollcall snapshot restore' again, with --replace");
        }
    }

    private static void refuseOtherStore(Path directory) {
        OTHER_STORES.forEach((file, program) -> {
            if (!isUsed(directory) && Files.exists(directory.resolve(file))) {
                throw new DataDirectoryException("data directory " + directory + " contains the store of " + program
                        + " (" + file + "), which Rollcall cannot read: use another --data-dir, and "
                        + (program.equals("etcd")
                                ? "fill it with 'etcdctl snapshot save' and 'rollcall snapshot restore'"
                                : "copy the keys with 'rollcall import consul'"));
            }
        });
    }

    /** Whether the directory contains a store. Does not modify the directory. */
    public static boolean isUsed(Path directory) {
        return Files.exists(directory.resolve(LogFile.NAME));
    }

    /**
     * Moves the files of a removed member to the subdirectory {@code removed}, so that a new member can use the directory. It
     * replaces those of an earlier member there. An interrupted call is completed by the next one.
     *
     * @throws DataDirectoryException if a file cannot be moved
     */
    public static void setAside(Path directory) {
        Path removed = directory.resolve("removed");
        try {
            // The log is moved first: without it the other files are only the rest of an interrupted call.
            if (isUsed(directory)) {
                PrivateFiles.emptyDirectory(removed);
                Files.move(directory.resolve(LogFile.NAME), removed.resolve(LogFile.NAME));
            }
            for (Path file : memberFiles(directory)) {
                PrivateFiles.createDirectory(removed);
                Files.move(file, removed.resolve(file.getFileName()), StandardCopyOption.REPLACE_EXISTING);
            }
            Files.deleteIfExists(directory.resolve(DiskSpace.BALLAST));
        } catch (IOException e) {
            throw new DataDirectoryException("cannot move the files of a removed member to " + removed, e);
        }
    }

    /** Other files can be in the directory too, such as the saved services of an agent. */
    static List<Path> memberFiles(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        try (Stream<Path> all = Files.list(directory)) {
            return all.filter(file -> String.valueOf(file.getFileName()).matches(MEMBER_FILE))
                    .toList();
        }
    }

    public Path path() {
        return path;
    }

    /** Whether no member had started in this directory before it was opened. */
    public boolean fresh() {
        return fresh;
    }

    /** Id created with the directory. A member that returns with another one has lost its disk. */
    public UUID directoryId() {
        return log.hard().directory();
    }

    /** Name of the state file that belongs to the log, such as {@code state-1.db}. */
    public String stateFileName() {
        return log.hard().stateFile();
    }

    /** Free space of the disk. */
    public DiskSpace space() {
        return space;
    }

    LogFile log() {
        return log;
    }

    LogEndFile logEnd() {
        return logEnd;
    }

    @Override
    public void close() {
        log.close();
        try {
            logEnd.close();
        } catch (IOException e) {
            throw new DataDirectoryException("cannot close " + LogEndFile.NAME + " of " + path, e);
        } finally {
            release(path, lockFile);
        }
    }

    /** Creates the directory if necessary, checks that it can be written, and returns its real path. */
    static Path prepare(Path directory) {
        refuseOtherStore(directory);
        if (Files.exists(directory) && !Files.isDirectory(directory)) {
            throw new DataDirectoryException("data directory " + directory + " is not a directory; use another one");
        }
        if (directory.toString().indexOf('?') >= 0) {
            throw new DataDirectoryException("data directory " + directory + " must not have a '?' in its path");
        }
        try {
            PrivateFiles.createDirectory(directory);
            Path path = directory.toRealPath();
            if (!Files.isWritable(path)) {
                throw new DataDirectoryException(
                        Files.getFileStore(path).isReadOnly()
                                ? "data directory " + path + " is on a read-only file system: mount it read-write"
                                : noPermission("data directory " + path));
            }
            checkFiles(path);
            return path;
        } catch (AccessDeniedException e) {
            Path parent = Path.of(e.getFile()).toAbsolutePath().getParent();
            throw new DataDirectoryException(
                    "cannot create data directory " + directory + ": " + noPermission(String.valueOf(parent)), e);
        } catch (IOException e) {
            throw new DataDirectoryException(
                    "cannot create data directory " + directory + ": " + reason(e)
                            + "; use one that this user can create or write",
                    e);
        }
    }

    /** Detects files of another user, for example after a start as root. SQLite would only report that it cannot open them. */
    private static void checkFiles(Path path) throws IOException {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(path, "{LOCK,*.db,*.db-*}")) {
            for (Path file : files) {
                if (!Files.isReadable(file) || !Files.isWritable(file)) {
                    throw new DataDirectoryException(noPermission(file.toString()));
                }
            }
        }
    }

    private static String noPermission(String what) {
        return "no permission to read and write " + what + ": change its owner to the user of this process, "
                + ProcessUser.describe() + " (in Kubernetes with fsGroup), or use another data directory";
    }

    private static FileChannel lock(Path path) throws IOException {
        Path file = path.resolve("LOCK");
        PrivateFiles.createFile(file);
        FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE);
        try {
            if (channel.tryLock() == null) {
                throw inUse(path);
            }
            return channel;
        } catch (IOException | RuntimeException e) {
            channel.close();
            throw e;
        }
    }

    /*
     * By default the driver unpacks its library into the system's temporary directory. There it remains if the process
     * is killed, and other users may be able to replace it.
     */
    private static void unpackSqliteInto(Path directory) throws IOException {
        PrivateFiles.emptyDirectory(directory);
        SqliteLibrary.load(directory);
    }

    private static DataDirectoryException inUse(Path path) {
        return new DataDirectoryException(
                "data directory " + path + " is in use by another process: stop that process or use another directory");
    }

    /** Describes the error, because the JDK's message is often the path alone. */
    static String reason(IOException e) {
        if (!(e instanceof FileSystemException failed)) {
            return String.valueOf(e.getMessage());
        }
        String file = failed.getFile();
        if (e instanceof NoSuchFileException) {
            return "no such directory for " + file;
        }
        if (e instanceof FileAlreadyExistsException || e instanceof NotDirectoryException) {
            return file + " is a file";
        }
        if (e instanceof AccessDeniedException) {
            return "no permission for " + file + " as the user " + ProcessUser.describe();
        }
        return file + ": " + failed.getReason();
    }

    static void release(Path path, FileChannel lockFile) {
        try {
            lockFile.close();
        } catch (IOException e) {
            throw new DataDirectoryException("cannot unlock data directory " + path, e);
        } finally {
            HELD.remove(path);
        }
    }
}
