package dev.rollcall.registry.core.table.records;

import dev.rollcall.registry.model.DnsLabel;
import dev.rollcall.registry.platform.loop.EventLoop;
import dev.rollcall.storage.files.AtomicFile;
import dev.rollcall.storage.files.PrivateFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The names of the held services in a file, one in a line. It is not synced: without it, only the first lookups are slower, or
 * fail while the store has no quorum. Confined to its loop.
 */
final class SavedNames {
    private static final Logger LOG = LoggerFactory.getLogger(SavedNames.class);
    private static final long DELAY_MS = 500;
    private static final int MAX_BYTES = 1 << 20;

    private final EventLoop loop;
    private final @Nullable Path file;
    private Set<String> saved;
    private @Nullable Supplier<Set<String>> unsaved;
    private boolean writing;
    private boolean warned;

    /** Reads the file, which blocks. */
    SavedNames(EventLoop loop, @Nullable Path file) {
        this.loop = loop;
        this.file = file;
        this.saved = file == null ? Set.of() : read(file);
    }

    private static Set<String> read(Path file) {
        try (InputStream in = Files.newInputStream(file)) {
            String text = new String(in.readNBytes(MAX_BYTES), StandardCharsets.UTF_8);
            if (!text.lines().allMatch(DnsLabel::isLegal)) {
                LOG.warn("ignoring the lines of {} that are no service names", file);
            }
            return text.lines()
                    .filter(DnsLabel::isLegal)
                    .limit(HeldServices.MAX_SERVICES)
                    .collect(Collectors.toSet());
        } catch (NoSuchFileException none) {
            return Set.of();
        } catch (IOException e) {
            LOG.warn("cannot read the names of the services in use from {}: {}", file, e.toString());
            return Set.of();
        }
    }

    Set<String> names() {
        return saved;
    }

    /** Writes the names in a moment, if they differ from those in the file. */
    void save(Supplier<Set<String>> names) {
        unsaved = names;
        if (file != null && !writing) {
            writing = true;
            loop.after(DELAY_MS, () -> write(file));
        }
    }

    private void write(Path target) {
        Set<String> names = unsaved == null ? saved : unsaved.get();
        unsaved = null;
        if (names.equals(saved)) {
            writing = false;
            return;
        }
        saved = names;
        loop.blocking(() -> replace(target, names))
                .onComplete(written -> loop.run(() -> {
                    if (written.failed() && !warned) {
                        warned = true;
                        LOG.warn(
                                "cannot save the names of the services in use, so a restart forgets them: {}; make --data-dir"
                                        + " writable, or name them in --hold-services",
                                written.cause().toString());
                    }
                    loop.after(DELAY_MS, () -> write(target));
                }));
    }

    private static Path replace(Path target, Set<String> names) throws IOException {
        PrivateFiles.createParents(target);
        AtomicFile.replace(
                target, ".new", names.stream().sorted().map(name -> name + "\n").collect(Collectors.joining()));
        return target;
    }
}
