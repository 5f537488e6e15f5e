package dev.rollcall.client.wire;

import dev.rollcall.client.syntax.Labels;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Files with the last endpoint list of each service, for a start while no agent responds.
 *
 * <p>A file is written when its list changes, at most once a second, by a worker thread. It is replaced atomically and
 * readable by its owner only. Its modification time is the time until which the list was up to date.
 *
 * <p>Thread-safe.
 */
public final class EndpointCache {
    private static final String SUFFIX = ".endpoints.json";
    private static final String TEMPORARY_SUFFIX = ".endpoints.tmp";
    private static final long WRITE_DELAY_MS = 1_000;

    private final ScheduledExecutorService worker = Daemons.pool("rollcall-cache", 1);
    private final System.Logger log;

    private final Path directory;
    private final Duration maxAge;

    /** Lists to write; an empty list deletes the file. */
    private final Map<String, EndpointList<?>> unwritten = new HashMap<>();

    /** Confined to the worker. */
    private boolean failing;

    /** A list from a file. */
    record Cached<T>(EndpointList<T> list, long ageMs) {}

    public EndpointCache(Path directory, Duration maxAge, System.Logger log) {
        this.log = log;
        this.directory = directory;
        this.maxAge = maxAge;
        inWorker(this::deleteExpired);
    }

    /** Completes, also after an error, when all changed lists are written. */
    public CompletableFuture<Void> written() {
        flush();
        return CompletableFuture.runAsync(() -> {}, worker);
    }

    /** Deletes the files of services that were not used for {@code maxAge}. */
    private void deleteExpired() throws IOException {
        Files.createDirectories(directory);
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "*.endpoints.{json,tmp}")) {
            for (Path file : files) {
                if (ageMs(file) > maxAge.toMillis()) {
                    Files.deleteIfExists(file);
                }
            }
        }
    }

    /** Reads the list of a service; empty if there is none, or if it is too old or invalid. */
    <T> CompletableFuture<Optional<Cached<T>>> load(String service, EndpointFactory<T> factory) {
        return CompletableFuture.supplyAsync(() -> read(service, factory), worker);
    }

    /** Writes a list after a delay, in which a newer one replaces it. */
    synchronized void save(String service, EndpointList<?> list) {
        if (unwritten.isEmpty()) {
            var unused = worker.schedule(this::flush, WRITE_DELAY_MS, TimeUnit.MILLISECONDS);
        }
        unwritten.put(service, list);
    }

    private synchronized void flush() {
        Map<String, EndpointList<?>> lists = Map.copyOf(unwritten);
        unwritten.clear();
        inWorker(() -> {
            for (Map.Entry<String, EndpointList<?>> list : lists.entrySet()) {
                write(list.getKey(), list.getValue());
            }
        });
    }

    /** Returns how often the owner has to call {@link #touch}. */
    public long touchPeriodMs() {
        return Math.max(1, maxAge.toMillis() / 10);
    }

    /** Marks the lists that are up to date, because a file is written only when its list changes. */
    public void touch(Stream<? extends FollowedList<?>> lists) {
        List<Path> files = lists.filter(FollowedList::isLive)
                .map(list -> file(list.target))
                .toList();
        inWorker(() -> {
            FileTime now = FileTime.fromMillis(System.currentTimeMillis());
            for (Path file : files) {
                try {
                    Files.setLastModifiedTime(file, now);
                } catch (NoSuchFileException e) {
                    // The service has no endpoints.
                }
            }
        });
    }

    private <T> Optional<Cached<T>> read(String service, EndpointFactory<T> factory) {
        Path file = file(service);
        try {
            long ageMs = ageMs(file);
            if (ageMs > maxAge.toMillis()) {
                return Optional.empty();
            }
            EndpointList<T> list = EndpointList.parse(service, Files.readString(file), factory);
            return list.isEmpty() ? Optional.empty() : Optional.of(new Cached<>(list, ageMs));
        } catch (NoSuchFileException e) {
            return Optional.empty();
        } catch (IOException | RuntimeException e) {
            log.log(Level.WARNING, "endpoint cache " + file + ": ignored: " + e);
            return Optional.empty();
        }
    }

    private void write(String service, EndpointList<?> list) throws IOException {
        if (list.isEmpty()) {
            Files.deleteIfExists(file(service));
            return;
        }
        Files.createDirectories(directory);
        // Several gateways can share the directory. Only its owner can read a temporary file.
        Path temporary = Files.createTempFile(directory, "", TEMPORARY_SUFFIX);
        try {
            Files.write(temporary, list.json().getBytes(StandardCharsets.UTF_8));
            Files.move(temporary, file(service), StandardCopyOption.ATOMIC_MOVE);
        } finally {
            Files.deleteIfExists(temporary);
        }
    }

    /** Runs a task after all earlier ones. Errors are logged once until a task succeeds again. */
    private void inWorker(FileTask task) {
        worker.execute(() -> {
            try {
                task.run();
                failing = false;
            } catch (IOException | RuntimeException e) {
                if (!failing) {
                    log.log(Level.WARNING, "endpoint cache " + directory + ": cannot be written: " + e);
                }
                failing = true;
            }
        });
    }

    private interface FileTask {
        void run() throws IOException;
    }

    private Path file(String service) {
        // Labels ignore the case, but the parameters of a target do not.
        return directory.resolve(Labels.of(service.replaceAll("\\p{Lu}", "\n$0")) + SUFFIX);
    }

    private static long ageMs(Path file) throws IOException {
        return System.currentTimeMillis() - Files.getLastModifiedTime(file).toMillis();
    }
}
