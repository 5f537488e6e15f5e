package dev.rollcall.registry.core.register;

import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.platform.loop.EventLoop;
import dev.rollcall.storage.files.AtomicFile;
import dev.rollcall.storage.files.PrivateFiles;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file with the {@link SavedServices} of an agent. A change of one instance is appended with one sync, and changes during a save share
 * the next one. The first save of a run replaces the file atomically, as do other changes, and appended lines that outgrow the first one.
 * A lock file prevents that two agents with the same data directory take each other's services. Confined to its loop,
 * except {@link #read}.
 */
final class SavedServicesFile {
    private static final Logger LOG = LoggerFactory.getLogger(SavedServicesFile.class);
    private static final long MIN_APPENDED_BYTES = 256 << 10;
    private static final long RENEWALS_MS = 1_000;
    private static final long RETRY_MS = 2_000;

    private final EventLoop loop;
    private final Path path;
    private final Registrations content;
    private final Supplier<SavedServices> whole;
    /** The saves that callers wait for, by the number of changes that each has to include. */
    private final NavigableMap<Long, Promise<Void>> waiters = new TreeMap<>();
    /** Instances with unwritten changes, and whether their definition is among these. */
    private final Map<OwnedInstance, Boolean> unwritten = new LinkedHashMap<>();
    /** Whether the next save has to replace the file. */
    private boolean outdated = true;

    private boolean renewalsThrottled;
    private boolean renewalsDue;
    private boolean closed;
    /** The file that this run has written, open for appending. Used by one save at a time, like the two sizes. */
    private volatile @Nullable FileChannel file;

    private volatile long wholeBytes;
    private volatile long appendedBytes;
    /** Number of changes so far, and the number at the last successful save. */
    private long changes;

    private long savedChanges;
    private boolean saving;

    /** Why the last save has failed; null after a success. */
    private volatile @Nullable String problem;

    private long retryTimer = -1;
    /** Whether another agent had the lock at the last attempt. A repeated save would replace its file when it restarts. */
    private volatile boolean lockedByOther;
    /** The open lock file; holds the lock until it is closed. */
    private volatile @Nullable FileChannel lock;

    SavedServicesFile(EventLoop loop, Path path, Registrations content, Supplier<SavedServices> whole) {
        this.whole = whole;
        this.loop = loop;
        this.path = path;
        this.content = content;
    }

    /**
     * Reads the file, which blocks. A damaged one is renamed, so that the agent starts and the content is not lost. Must
     * be called before the first save.
     */
    SavedServices read() {
        if (!Files.exists(path)) {
            return SavedServices.NONE;
        }
        try {
            lock();
        } catch (IOException e) {
            LOG.warn("the services in {} are not registered: {}", path, e.getMessage());
            return SavedServices.NONE;
        }
        try (Stream<String> lines = Files.lines(path, StandardCharsets.ISO_8859_1)) {
            SavedServices saved = SavedServices.read(path);
            appendedBytes = lines.skip(1).mapToLong(String::length).sum();
            return saved;
        } catch (IOException | InvalidServiceException damaged) {
            Path aside = path.resolveSibling(path.getFileName() + ".damaged");
            try {
                Files.move(path, aside, StandardCopyOption.REPLACE_EXISTING);
            } catch (IOException e) {
                aside = path;
            }
            String advice = "The services that registered themselves have to do it again; the file is kept as " + aside;
            LOG.error("cannot read {}: {}. {}", path, damaged.getMessage(), advice);
            return SavedServices.NONE;
        }
    }

    private void lock() throws IOException {
        if (lock != null) {
            return;
        }
        FileChannel channel = FileChannel.open(
                path.resolveSibling(path.getFileName() + ".lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        boolean locked = false;
        try {
            locked = channel.tryLock() != null;
        } catch (OverlappingFileLockException heldByThisProcess) {
            // Reported below.
        } finally {
            if (!locked) {
                channel.close();
            }
        }
        lockedByOther = !locked;
        if (!locked) {
            throw new IOException("another agent uses this directory, each needs its own --data-dir");
        }
        lock = channel;
    }

    /** Writes what is pending and releases the lock. No save may follow. Never fails. */
    Future<Void> close() {
        if (lock != null && (saving || appendedBytes > 0 || !unwritten.isEmpty())) {
            // Leaves one JSON object, which any tool and the last release can read.
            changed();
        }
        closed = true;
        loop.cancel(retryTimer);
        return saveOrWarn().onComplete(ignored -> unlock());
    }

    private void unlock() {
        FileChannel open = lock;
        if (open != null) {
            try {
                open.close();
                closeFile();
            } catch (IOException e) {
                LOG.debug("cannot close the lock file", e);
            }
        }
    }

    /** Records a change of any content, which the next {@link #save} writes. */
    void changed() {
        changes++;
        outdated = true;
    }

    /** Records a change of one instance, which the next {@link #save} writes. */
    void changed(OwnedInstance registration, boolean redefined) {
        changes++;
        unwritten.merge(registration, redefined, Boolean::logicalOr);
    }

    /**
     * Records a report that has only renewed the TTL of a check. These are frequent, so they are written at most once a
     * second and not synced: the page cache outlasts the process. If they are lost, a TTL ends early.
     */
    void renewed(OwnedInstance registration) {
        if (lock != null) {
            unwritten.putIfAbsent(registration, false);
            writeRenewals();
        }
    }

    private void writeRenewals() {
        if (!renewalsThrottled && !unwritten.isEmpty() && !closed) {
            renewalsThrottled = true;
            renewalsDue = true;
            loop.after(RENEWALS_MS, () -> {
                renewalsThrottled = false;
                writeRenewals();
            });
            write();
        }
    }

    /** Like {@link #save}, but only logs a failure, because the change is in effect. */
    Future<Void> saveOrWarn() {
        return save().onSuccess(ignored -> problem = null).otherwise(cause -> {
            if (problem == null) {
                LOG.warn(
                        "until a save succeeds, a restart of the agent loses registrations, drains and the statuses of TTL checks: {}",
                        cause.getMessage());
            }
            problem = String.valueOf(cause.getMessage());
            return null;
        });
    }

    Optional<String> problem() {
        return Optional.ofNullable(problem);
    }

    /** Completes when all changes so far are on disk; at once if they already are. */
    private Future<Void> save() {
        if (savedChanges == changes) {
            return Future.succeededFuture();
        }
        Promise<Void> saved = waiters.computeIfAbsent(changes, absent -> Promise.promise());
        write();
        return saved.future();
    }

    private void write() {
        if (saving || (waiters.isEmpty() && !renewalsDue)) {
            return;
        }
        saving = true;
        renewalsDue = false;
        long included = changes;
        loop.blocking(nextWrite())
                .onComplete(result -> loop.run(() -> {
                    saving = false;
                    outdated |= result.failed();
                    if (result.succeeded()) {
                        savedChanges = included;
                    } else if (!closed && !lockedByOther) {
                        loop.cancel(retryTimer);
                        retryTimer = loop.after(RETRY_MS, this::saveOrWarn);
                    }
                    List<Promise<Void>> done =
                            List.copyOf(waiters.headMap(included, true).values());
                    waiters.headMap(included, true).clear();
                    Throwable failure = result.failed() ? new NotSavedException(path, result.cause()) : null;
                    done.forEach(saved -> saved.complete(null, failure));
                    write();
                }));
    }

    /** Takes the unwritten changes. */
    private Callable<Boolean> nextWrite() {
        FileChannel open = file;
        if (outdated || open == null || appendedBytes > Math.max(MIN_APPENDED_BYTES, wholeBytes)) {
            outdated = false;
            unwritten.clear();
            SavedServices current = whole.get();
            return () -> {
                replace(current);
                appendedBytes = 0;
                return true;
            };
        }
        List<SavedServices> appended = new ArrayList<>();
        unwritten.forEach((registration, redefined) -> appended.add(content.saved(registration, redefined)));
        unwritten.clear();
        boolean sync = savedChanges != changes;
        return () -> {
            writeTo(open, appended);
            if (sync) {
                open.force(false);
            }
            appendedBytes = open.position() - wholeBytes;
            return true;
        };
    }

    /** Writes in small parts: each thread keeps a direct buffer of the size of its largest write. */
    private static void writeTo(FileChannel channel, List<SavedServices> lines) throws IOException {
        Writer out =
                new BufferedWriter(new OutputStreamWriter(Channels.newOutputStream(channel), StandardCharsets.UTF_8));
        for (SavedServices line : lines) {
            line.encode(out);
        }
        out.flush();
    }

    private void closeFile() throws IOException {
        FileChannel open = file;
        file = null;
        if (open != null) {
            open.close();
        }
    }

    private void replace(SavedServices saved) throws IOException {
        PrivateFiles.createParents(path);
        lock();
        closeFile();
        try (AtomicFile next = new AtomicFile(path.resolveSibling(path.getFileName() + ".next"))) {
            writeTo(next.channel(), List.of(saved));
            wholeBytes = next.channel().position();
            next.commit(path);
        }
        PrivateFiles.forceDirectoryOf(path);
        Files.deleteIfExists(SavedServices.journalOf(path));
        file = FileChannel.open(path, StandardOpenOption.APPEND);
    }
}
