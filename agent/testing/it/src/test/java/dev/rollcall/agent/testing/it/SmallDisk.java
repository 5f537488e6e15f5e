package dev.rollcall.agent.testing.it;

import dev.rollcall.agent.storeclient.Program;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;

/**
 * A small tmpfs that tests can fill. It is mounted in a namespace that a helper process keeps alive, so that no privileges
 * are needed and other processes are not affected. Agents run inside the namespace.
 */
public final class SmallDisk implements AutoCloseable {
    private static final int MIB = 1 << 20;

    private final Path mounted;
    private final Process holder;

    /**
     * Mounts the file system.
     *
     * @param mounted mount point
     * @param mib size in MiB
     * @param otherMib initial size of a file that stands for other data on the disk
     */
    public SmallDisk(Path mounted, int mib, int otherMib) {
        Program.assumeNamespaces();
        this.mounted = mounted;
        String script = "mount -t tmpfs -o size=" + mib + "m small \"$0\" && head -c " + otherMib
                + "m /dev/zero > \"$0/other\" && echo mounted && exec cat";
        try {
            Files.createDirectories(mounted);
            // The helper exits when its input pipe is closed, at the latest with this process.
            holder = new ProcessBuilder(
                            "unshare",
                            "--user",
                            "--map-root-user",
                            "--mount",
                            "sh",
                            "-c",
                            script,
                            mounted.toRealPath().toString())
                    .redirectError(ProcessBuilder.Redirect.INHERIT)
                    .start();
            if (!"mounted".equals(holder.inputReader().readLine())) {
                throw new IllegalStateException("cannot mount a file system at " + mounted);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Command line to prepend so that a process runs on this disk. */
    public List<String> program() {
        return List.of("nsenter", "--user", "--mount", "--preserve-credentials", "-t", Long.toString(holder.pid()));
    }

    /** Path of the file system as seen from outside the namespace. */
    public Path root() {
        return Path.of("/proc/" + holder.pid() + "/root" + mounted);
    }

    /** Fills the disk except for this space. */
    public void fill(int leftMib) {
        byte[] block = new byte[4096];
        try (OutputStream other =
                Files.newOutputStream(root().resolve("other"), StandardOpenOption.WRITE, StandardOpenOption.APPEND)) {
            while (root().toFile().getUsableSpace() > (long) leftMib * MIB) {
                other.write(block);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Fills the disk completely. */
    public void fill() {
        byte[] block = new byte[4096];
        try (OutputStream other =
                Files.newOutputStream(root().resolve("other"), StandardOpenOption.WRITE, StandardOpenOption.APPEND)) {
            while (true) {
                other.write(block);
            }
        } catch (IOException e) {
            if (root().toFile().getUsableSpace() >= MIB) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /** Deletes the other data. */
    public void free() {
        try {
            Files.delete(root().resolve("other"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        holder.destroyForcibly();
    }
}
