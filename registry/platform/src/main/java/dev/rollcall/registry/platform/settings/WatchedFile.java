package dev.rollcall.registry.platform.settings;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A file of the operator that can change while the agent runs. After {@link #load}, {@link #refresh} reads it again. While the
 * file is missing or invalid, the last valid value stays in use. Thread-safe.
 *
 * @param <T> type of the value in the file
 */
public final class WatchedFile<T> {
    private final String origin;
    private final Path path;
    private final Parser<T> parser;
    private volatile @Nullable T value;
    private byte[] content = new byte[0];
    private boolean regular;
    private String lastFailure = "";

    /** Converts the content of a file. The message of an exception is meant for the operator. */
    public interface Parser<T> {
        T parse(Path file, byte[] content) throws IOException;
    }

    /** @param origin the flag or variable that names the file */
    public WatchedFile(String origin, Path path, Parser<T> parser) {
        this.origin = origin;
        this.path = path;
        this.parser = parser;
    }

    /** Reads the file and returns its content, which a pipe provides only once. Blocks. */
    public synchronized byte[] load() throws IOException {
        if (value == null) {
            content = TextFile.bytes(path, TextFile.MAX_MIB);
            value = parser.parse(path, content);
            regular = Files.isRegularFile(path);
        }
        return content;
    }

    /** The last valid value; the same object until the file changes. */
    public T value() {
        T current = value;
        if (current == null) {
            throw new IllegalStateException(this + " is not loaded");
        }
        return current;
    }

    /** Reads the file again, and logs a change or a new error. Blocks. */
    public synchronized void refresh() {
        if (!regular) {
            return;
        }
        try {
            byte[] now = TextFile.bytes(path, TextFile.MAX_MIB);
            if (!Arrays.equals(now, content)) {
                value = parser.parse(path, now);
                content = now;
                log().info("{}: read the new content", this);
            }
            lastFailure = "";
        } catch (IOException e) {
            String failure = String.valueOf(e.getMessage());
            if (!failure.equals(lastFailure)) {
                lastFailure = failure;
                log().warn("{}: {}; the previous content stays in use", origin, failure);
            }
        }
    }

    /** Not a field, because a process that only checks its flags needs no log. */
    private static Logger log() {
        return LoggerFactory.getLogger(WatchedFile.class);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof WatchedFile<?> file && origin.equals(file.origin) && path.equals(file.path);
    }

    @Override
    public int hashCode() {
        return path.hashCode();
    }

    /** The flag and the name of the file. */
    @Override
    public String toString() {
        return origin + " " + path;
    }
}
