package dev.rollcall.registry.resolver;

import dev.rollcall.net.file.AtomicFile;
import dev.rollcall.net.text.Labels;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Files with the last endpoint list of each service, for a start while no agent responds.
 *
 * <p>A file is written when its list changes, at most once a second, by a worker thread. It is replaced atomically and
 * readable by its owner only. Its modification time is the time until which the list was up to date.
 *
 * <p>Confined to the resolver's context.
 */
final class EndpointCache {

    private static final Logger LOG = LoggerFactory.getLogger(EndpointCache.class);

    private static final String SUFFIX = ".endpoints.json";
    private static final String TEMPORARY_SUFFIX = ".endpoints.tmp";
    private static final long WRITE_DELAY_MS = 1_000;

    private final Vertx vertx;
    private final Context context;
    private final Path directory;
    private final Duration maxAge;

    /** Lists to write; an empty list deletes the file. */
    private final Map<String, EndpointList> unwritten = new HashMap<>();

    private boolean failing;

    /** A list from a file. */
    record Cached(EndpointList list, long ageMs) {}

    EndpointCache(Vertx vertx, Context context, Path directory, Duration maxAge) {
        this.vertx = vertx;
        this.context = context;
        this.directory = directory;
        this.maxAge = maxAge;
    }

    /** Deletes the files of services that were not used for {@code maxAge}. */
    void deleteExpired() {
        inWorker(() -> {
            Files.createDirectories(directory);
            try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "*.endpoints.{json,tmp}")) {
                for (Path file : files) {
                    if (ageMs(file) > maxAge.toMillis()) {
                        Files.deleteIfExists(file);
                    }
                }
            }
        });
    }

    /** Reads the list of a service; empty if there is none, or if it is too old or invalid. */
    Future<Optional<Cached>> load(String service) {
        return context.executeBlocking(() -> read(service), true);
    }

    /** Writes a list after a delay, in which a newer one replaces it. */
    void save(String service, EndpointList list) {
        if (unwritten.isEmpty()) {
            vertx.setTimer(WRITE_DELAY_MS, timer -> flush());
        }
        unwritten.put(service, list);
    }

    /** Writes all changed lists. Completes, also after an error, when they are written. */
    Future<Void> flush() {
        Map<String, EndpointList> lists = Map.copyOf(unwritten);
        unwritten.clear();
        return lists.isEmpty()
                ? Future.succeededFuture()
                : inWorker(() -> {
                    for (Map.Entry<String, EndpointList> list : lists.entrySet()) {
                        write(list.getKey(), list.getValue());
                    }
                });
    }

    /** Marks the lists of these services as up to date. */
    void touch(Collection<String> services) {
        List<Path> files = services.stream().map(this::file).toList();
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

    private Optional<Cached> read(String service) {
        Path file = file(service);
        try {
            long ageMs = ageMs(file);
            if (ageMs > maxAge.toMillis()) {
                return Optional.empty();
            }
            EndpointList list = EndpointList.parse(service, Files.readString(file));
            return list.isEmpty() ? Optional.empty() : Optional.of(new Cached(list, ageMs));
        } catch (NoSuchFileException e) {
            return Optional.empty();
        } catch (IOException | RuntimeException e) {
            LOG.warn("endpoint cache {}: ignored: {}", file, e.toString());
            return Optional.empty();
        }
    }

    private void write(String service, EndpointList list) throws IOException {
        if (list.isEmpty()) {
            Files.deleteIfExists(file(service));
            return;
        }
        Files.createDirectories(directory);
        // Several gateways can share the directory.
        AtomicFile.replace(file(service), "." + UUID.randomUUID() + TEMPORARY_SUFFIX, list.json());
    }

    /** Runs a task after all earlier ones. Errors are logged once until a task succeeds again. */
    private Future<Void> inWorker(FileTask task) {
        return context.<Void>executeBlocking(
                        () -> {
                            task.run();
                            return null;
                        },
                        true)
                .onSuccess(v -> failing = false)
                .otherwise(failure -> {
                    if (!failing) {
                        LOG.warn("endpoint cache {}: cannot be written: {}", directory, failure.toString());
                    }
                    failing = true;
                    return null;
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
