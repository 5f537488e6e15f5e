package dev.rollcall.agent.server.log;

import java.io.FileNotFoundException;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Appends to a file, and opens it again after it was renamed or deleted, as by logrotate. Confined to its writer thread. */
final class LogOutputFile extends OutputStream {
    private final Path path;
    private OutputStream out;
    private @Nullable Object openedKey;

    LogOutputFile(Path path) throws FileNotFoundException {
        this.path = path;
        this.out = open(path);
        this.openedKey = key();
    }

    private static OutputStream open(Path path) throws FileNotFoundException {
        return new FileOutputStream(path.toFile(), true);
    }

    /** Identifies the file that has the name; null if there is none. */
    private @Nullable Object key() {
        try {
            return Files.readAttributes(path, BasicFileAttributes.class).fileKey();
        } catch (IOException e) {
            return null;
        }
    }

    @Override
    public void write(int value) throws IOException {
        out.write(value);
    }

    /** Writes a whole line. */
    @Override
    public void write(byte[] line, int offset, int length) throws IOException {
        if (!Objects.equals(key(), openedKey)) {
            reopen();
        }
        out.write(line, offset, length);
    }

    private void reopen() throws IOException {
        OutputStream renamed = out;
        try {
            out = open(path);
        } catch (FileNotFoundException e) {
            return; // the renamed file gets the lines until a new one can be created
        }
        openedKey = key();
        renamed.close();
    }

    @Override
    public void close() throws IOException {
        out.close();
    }
}
