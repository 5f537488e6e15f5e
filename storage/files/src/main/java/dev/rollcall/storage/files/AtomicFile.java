package dev.rollcall.storage.files;

import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;

/** A temporary file that replaces another one in its directory, so that readers get either the old or the whole new content. */
public final class AtomicFile implements Closeable {
    private final Path temporary;
    private final FileChannel channel;

    /** Creates a file that only its owner can read. */
    public AtomicFile(Path temporary) throws IOException {
        this(temporary, "rw-------");
    }

    /** Creates the file, in place of one that a killed process has left. The umask applies to the permissions. */
    public AtomicFile(Path temporary, String permissions) throws IOException {
        Files.deleteIfExists(temporary);
        this.temporary = temporary;
        this.channel = PrivateFiles.open(temporary, permissions);
    }

    /** Replaces a file without syncing it. The name of the temporary file is that of the target with the suffix. */
    public static void replace(Path target, String suffix, String text) throws IOException {
        try (AtomicFile next = new AtomicFile(target.resolveSibling(target.getFileName() + suffix))) {
            next.write(text.getBytes(StandardCharsets.UTF_8));
            rename(next.temporary, target);
        }
    }

    /** Gives a complete file its final name, which is durable after {@link PrivateFiles#forceDirectoryOf}. */
    public static void rename(Path complete, Path target) throws IOException {
        Files.move(complete, target, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    }

    public FileChannel channel() {
        return channel;
    }

    public void write(byte[] bytes) throws IOException {
        Channels.newOutputStream(channel).write(bytes);
    }

    /** Syncs the content, and {@linkplain #rename renames} the file. */
    public void commit(Path target) throws IOException {
        channel.force(true);
        rename(temporary, target);
    }

    /** Deletes the file unless it was committed. */
    @Override
    public void close() throws IOException {
        try (channel) {
            Files.deleteIfExists(temporary);
        }
    }
}
