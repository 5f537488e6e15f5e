package dev.rollcall.registry.local;

import dev.rollcall.registry.loop.EventLoopExecutor;
import dev.rollcall.registry.model.InvalidServiceException;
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
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file with the {@link SavedServices} of an agent. Each save replaces it atomically and syncs it; changes during a
 * save share the next one. A lock file prevents that two agents with the same data directory take each other's services.
 * Confined to its loop, except {@link #read}.
 */
final class SavedServicesFile {
    private static final Logger LOG = LoggerFactory.getLogger(SavedServicesFile.class);

    private final EventLoopExecutor loop;
    private final Path path;
    private final Supplier<SavedServices> content;
    private final ReportsFile reports;
    private final List<Waiter> waiters = new ArrayList<>();
    /** Number of changes so far, and the number at the last successful save. */
    private long changes;

    private long savedChanges;
    private boolean saving;
    private boolean failureLogged;
    /** The open lock file; holds the lock until it is closed. */
    private volatile @Nullable FileChannel lock;

    /** A caller that waits until its change is saved. */
    private record Waiter(long change, Promise<Void> saved) {}

    /** @param content returns the current state, on the loop */
    SavedServicesFile(EventLoopExecutor loop, Path path, Supplier<SavedServices> content) {
        this.loop = loop;
        this.path = path;
        this.content = content;
        this.reports = new ReportsFile(
                loop,
                path.resolveSibling(path.getFileName() + ".reports"),
                () -> content.get().instances());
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
        try {
            return SavedServices.decode(Files.readString(path)).renewedBy(reports.read());
        } catch (IOException | InvalidServiceException damaged) {
            Path aside = path.resolveSibling(path.getFileName() + ".damaged");
            try {
                Files.move(path, aside, StandardCopyOption.REPLACE_EXISTING);
            } catch (IOException e) {
                aside = path;
            }
            LOG.error(
                    "cannot read {}: {}. The services that registered themselves have to do it again; the file is kept"
                            + " as {}",
                    path,
                    damaged.getMessage(),
                    aside);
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
        if (!locked) {
            throw new IOException("another agent uses this directory, each needs its own --data-dir");
        }
        lock = channel;
    }

    /** Writes what is pending and releases the lock. No save may follow. Never fails. */
    Future<Void> close() {
        return Future.join(saveOrWarn(false), reports.flush())
                .onComplete(ignored -> unlock())
                .mapEmpty();
    }

    private void unlock() {
        FileChannel open = lock;
        if (open != null) {
            try {
                open.close();
            } catch (IOException e) {
                LOG.debug("cannot close the lock file", e);
            }
        }
    }

    /** Records a change, which the next {@link #save} writes. */
    void changed() {
        changes++;
    }

    /** Records a report that has renewed the TTL of a check; it needs no {@link #save}. */
    void renewed() {
        if (lock != null) {
            reports.renewed();
        }
    }

    /** Like {@link #save}, but logs a failure: drains and reports also work without a writable data directory. */
    Future<Void> saveOrWarn(boolean changed) {
        return save(changed).onSuccess(ignored -> failureLogged = false).otherwise(cause -> {
            if (!failureLogged) {
                failureLogged = true;
                LOG.warn("a restart of the agent loses drains and the statuses of TTL checks: {}", cause.getMessage());
            }
            return null;
        });
    }

    /**
     * Completes when all changes so far are on disk; at once if they already are.
     *
     * @param changed whether to record a change first
     */
    Future<Void> save(boolean changed) {
        if (changed) {
            changed();
        }
        if (savedChanges == changes) {
            return Future.succeededFuture();
        }
        Promise<Void> saved = Promise.promise();
        waiters.add(new Waiter(changes, saved));
        write();
        return saved.future();
    }

    private void write() {
        if (saving || waiters.isEmpty()) {
            return;
        }
        saving = true;
        long included = changes;
        SavedServices current = content.get();
        loop.blocking(() -> {
                    replace(current);
                    return null;
                })
                .onComplete(result -> loop.run(() -> {
                    saving = false;
                    if (result.succeeded()) {
                        savedChanges = included;
                    }
                    List<Waiter> done = waiters.stream()
                            .filter(waiter -> waiter.change() <= included)
                            .toList();
                    waiters.removeAll(done);
                    for (Waiter waiter : done) {
                        if (result.succeeded()) {
                            waiter.saved().complete();
                        } else {
                            waiter.saved().fail(new NotSavedException(path, result.cause()));
                        }
                    }
                    write();
                }));
    }

    /** Writes in small parts: each thread keeps a direct buffer of the size of its largest write. */
    static Writer writer(FileChannel file) {
        return new BufferedWriter(new OutputStreamWriter(Channels.newOutputStream(file), StandardCharsets.UTF_8));
    }

    private void replace(SavedServices saved) throws IOException {
        Path directory = path.toAbsolutePath().getParent();
        if (directory != null && !Files.exists(directory)) {
            Files.createDirectories(
                    directory, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        }
        lock();
        Path next = path.resolveSibling(path.getFileName() + ".next");
        Files.deleteIfExists(next);
        // Health checks can contain credentials.
        try (FileChannel file = FileChannel.open(
                next,
                Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")))) {
            Writer out = writer(file);
            saved.encode(out);
            out.flush();
            file.force(true);
        }
        Files.move(next, path, StandardCopyOption.ATOMIC_MOVE);
        if (directory != null) {
            try (FileChannel entries = FileChannel.open(directory, StandardOpenOption.READ)) {
                entries.force(true);
            }
        }
    }
}
