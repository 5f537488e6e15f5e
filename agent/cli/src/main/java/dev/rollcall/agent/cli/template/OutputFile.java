package dev.rollcall.agent.cli.template;

import dev.rollcall.agent.cli.run.Launcher;
import dev.rollcall.storage.files.AtomicFile;
import java.io.File;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A file that is replaced atomically, and the command that makes a program read it.
 *
 * <p>A marker file exists from a write until the command has succeeded. Without it, the next run would find the file unchanged
 * and never repeat the command. The names of marker and temporary file begin with a dot, so that {@code include *} skips them.
 */
public final class OutputFile {
    private static final int MAX_LINKS = 40;

    private final Path given;
    private final Path file;
    private final Path marker;
    private final @Nullable String command;
    private final Duration timeout;

    /** @param command for a shell; null for none */
    public OutputFile(Path given, @Nullable String command, Duration timeout) throws IOException {
        this.given = given;
        this.command = command;
        this.timeout = timeout;
        if (Files.exists(given) && !Files.isRegularFile(given)) {
            throw new IOException("cannot write " + given + ": it is not a regular file");
        }
        Path target = given.toAbsolutePath();
        for (int links = 0; Files.isSymbolicLink(target); links++) {
            if (links == MAX_LINKS) {
                throw new IOException("cannot write " + given + ": too many symbolic links");
            }
            target = target.resolveSibling(Files.readSymbolicLink(target));
        }
        this.file = target;
        this.marker = hidden("pending");
        if (!Files.isWritable(file.resolveSibling("."))) {
            throw new IOException("cannot write " + given + ": its directory does not exist or is not writable"
                    + (Files.isWritable(file) ? "; in a container, mount the directory instead of the file" : ""));
        }
    }

    public String name() {
        return String.valueOf(given.getFileName());
    }

    public boolean hasContent() {
        return file.toFile().length() > 0;
    }

    /** Replaces the file unless it has this text. Returns whether it has changed. */
    public boolean write(String text) throws IOException {
        byte[] content = text.getBytes(StandardCharsets.UTF_8);
        Path temporary = hidden(UUID.randomUUID() + ".tmp");
        try {
            boolean exists = Files.exists(file);
            if (exists && Files.size(file) == content.length && Arrays.equals(Files.readAllBytes(file), content)) {
                return false;
            }
            // A new file gets the mode of the umask.
            try (AtomicFile next = new AtomicFile(temporary, exists ? "rw-------" : "rw-rw-rw-")) {
                next.write(content);
                if (exists) {
                    copyAttributes(temporary);
                }
                if (command != null && !Files.exists(marker, LinkOption.NOFOLLOW_LINKS)) {
                    Files.createFile(marker);
                }
                replace(next, content);
            }
            return true;
        } catch (IOException e) {
            throw new IOException("cannot write " + given + ": " + reason(e), e);
        }
    }

    /** A mount point cannot be replaced, so it is written in place. Java has no type for that error. */
    private void replace(AtomicFile next, byte[] content) throws IOException {
        try {
            next.commit(file);
        } catch (FileSystemException mountPoint) {
            next.close();
            // The file grows by empty lines first, so that a full disk leaves its text valid.
            String padding = "\n".repeat((int) Math.max(0, content.length - Files.size(file)));
            Files.writeString(file, padding, StandardOpenOption.APPEND);
            try (FileChannel out = FileChannel.open(file, StandardOpenOption.WRITE)) {
                Channels.newOutputStream(out).write(content);
                out.truncate(content.length).force(true);
            }
        }
    }

    private void copyAttributes(Path to) throws IOException {
        PosixFileAttributes old = Files.readAttributes(file, PosixFileAttributes.class);
        PosixFileAttributeView view = Files.getFileAttributeView(to, PosixFileAttributeView.class);
        view.setPermissions(old.permissions());
        try {
            view.setGroup(old.group());
            view.setOwner(old.owner());
        } catch (FileSystemException notPermitted) {
            // Only root may give a file to another user, or to a group of which it is no member.
        }
    }

    /** Says why a file cannot be written. The message of some exceptions is only the path. */
    public static String reason(IOException e) {
        if (e instanceof NoSuchFileException) {
            return "its directory does not exist";
        }
        String reason = e instanceof FileSystemException failed ? failed.getReason() : e.getMessage();
        String text = reason == null ? e.getClass().getSimpleName() : reason;
        return e instanceof AccessDeniedException ? "permission denied" : text;
    }

    /** Runs the command if it has not succeeded since the last write. Messages omit its text, which can have a secret. */
    public void runPendingCommand() throws IOException, InterruptedException {
        if (command == null || !Files.exists(marker)) {
            return;
        }
        Process shell = Launcher.program(List.of("/bin/sh", "-c", command))
                .redirectInput(new File("/dev/null"))
                .start();
        if (!shell.waitFor(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
            List<ProcessHandle> started = shell.descendants().toList();
            shell.destroyForcibly();
            started.forEach(ProcessHandle::destroyForcibly);
            throw new IOException(
                    "the command of --exec was killed after " + timeout.toMillis() + " ms (--exec-timeout)");
        }
        if (shell.exitValue() != 0) {
            throw new IOException("the command of --exec failed with exit code " + shell.exitValue());
        }
        Files.deleteIfExists(marker);
    }

    private Path hidden(String suffix) {
        return file.resolveSibling("." + file.getFileName() + "." + suffix);
    }

    @Override
    public String toString() {
        return given.toString();
    }
}
