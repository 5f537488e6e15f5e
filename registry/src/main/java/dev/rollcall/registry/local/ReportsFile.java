package dev.rollcall.registry.local;

import dev.rollcall.registry.loop.EventLoopExecutor;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.Writer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The times of reports that only renew the TTL of a check. They are frequent, so this file is overwritten in place at most
 * once a second and never synced: the page cache outlasts the process. If the file is lost or damaged, a TTL ends early.
 * Confined to its loop, except {@link #read}.
 */
final class ReportsFile {
    private static final Logger LOG = LoggerFactory.getLogger(ReportsFile.class);
    private static final long MIN_INTERVAL_MS = 1_000;

    private final EventLoopExecutor loop;
    private final Path path;
    private final Supplier<Map<String, SavedInstance>> content;
    private Future<Void> lastWrite = Future.succeededFuture();
    private boolean throttled;
    private boolean outdated;

    /** @param content returns the current state, on the loop */
    ReportsFile(EventLoopExecutor loop, Path path, Supplier<Map<String, SavedInstance>> content) {
        this.loop = loop;
        this.path = path;
        this.content = content;
    }

    /** Reads the file, which blocks. Returns nothing if it is missing or damaged. */
    Map<String, SavedInstance> read() {
        try {
            return SavedInstance.decodeAll(new JsonObject(Files.readString(path)));
        } catch (IOException | RuntimeException unusable) {
            LOG.debug("cannot read {}: {}", path, unusable.toString());
            return Map.of();
        }
    }

    /** Writes the file now, or within a second. */
    void renewed() {
        outdated = true;
        if (!throttled) {
            throttled = true;
            flush().onComplete(ignored -> loop.after(MIN_INTERVAL_MS, () -> {
                throttled = false;
                if (outdated) {
                    renewed();
                }
            }));
        }
    }

    /** Completes when the file has all reports so far. Never fails. */
    Future<Void> flush() {
        if (outdated) {
            outdated = false;
            Map<String, SavedInstance> current = content.get();
            lastWrite = lastWrite.compose(ignored -> Future.future(
                    written -> loop.blocking(() -> write(current)).onComplete(result -> loop.run(written::complete))));
        }
        return lastWrite;
    }

    private boolean write(Map<String, SavedInstance> instances) {
        try (FileChannel file = FileChannel.open(
                path,
                Set.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE),
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")))) {
            Writer out = SavedServicesFile.writer(file);
            SavedInstance.encode(instances, out);
            out.flush();
            file.truncate(file.position());
            return true;
        } catch (IOException e) {
            LOG.debug("cannot write {}: {}", path, e.toString());
            return false;
        }
    }
}
