package dev.rollcall.agent.server.log;

import java.io.FileNotFoundException;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Appends to a file, and opens it again after it was renamed or deleted, as by logrotate. Confined to its writer thread. */
final class LogOutputFile implements WritableByteChannel {
    private final Path path;
    private FileChannel channel;
    private @Nullable Object openedKey;
    private boolean betweenLines = true;

    LogOutputFile(Path path) throws FileNotFoundException {
        this.path = path;
        this.channel = open(path);
        this.openedKey = key();
    }

    private static FileChannel open(Path path) throws FileNotFoundException {
        return new FileOutputStream(path.toFile(), true).getChannel();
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
    public int write(ByteBuffer bytes) throws IOException {
        if (betweenLines && !Objects.equals(key(), openedKey)) {
            reopen();
        }
        int count = channel.write(bytes);
        betweenLines = count > 0 && bytes.get(bytes.position() - 1) == '\n';
        return count;
    }

    private void reopen() throws IOException {
        FileChannel renamed = channel;
        try {
            channel = open(path);
        } catch (FileNotFoundException e) {
            return; // the renamed file gets the lines until a new one can be created
        }
        openedKey = key();
        renamed.close();
    }

    @Override
    public boolean isOpen() {
        return channel.isOpen();
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
