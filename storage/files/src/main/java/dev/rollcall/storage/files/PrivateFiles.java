package dev.rollcall.storage.files;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Comparator;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Creates files and directories that only their owner can read, because they contain keys, values and password hashes.
 */
public final class PrivateFiles {
    private static final boolean POSIX =
            FileSystems.getDefault().supportedFileAttributeViews().contains("posix");

    private PrivateFiles() {}

    /** Creates a temporary directory. In the native executable, the JDK's default would miss the user's {@code java.io.tmpdir}. */
    public static Path createTemporaryDirectory(String prefix) throws IOException {
        return Files.createTempDirectory(Path.of(System.getProperty("java.io.tmpdir")), prefix);
    }

    /** Creates an empty file with mode 0600 and syncs its directory. Does nothing if the file exists. */
    public static void createFile(Path file) throws IOException {
        try {
            Files.createFile(file, mode("rw-------"));
        } catch (FileAlreadyExistsException e) {
            return;
        }
        forceDirectoryOf(file);
    }

    /** Opens a new file with mode 0600 for writing. Fails if it exists. */
    public static FileChannel open(Path file) throws IOException {
        return open(file, "rw-------");
    }

    static FileChannel open(Path file, String permissions) throws IOException {
        return FileChannel.open(
                file, Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE), mode(permissions));
    }

    /** Creates the missing directories above a file, with mode 0700. */
    public static void createParents(Path file) throws IOException {
        if (!Files.exists(directoryOf(file))) {
            Files.createDirectories(directoryOf(file), mode("rwx------"));
        }
    }

    /** Makes the name of a file durable. */
    public static void forceDirectoryOf(Path file) throws IOException {
        force(directoryOf(file));
    }

    private static Path directoryOf(Path file) {
        return Objects.requireNonNull(file.toAbsolutePath().getParent());
    }

    /** Creates a directory with mode 0700, and its parents with the umask's mode. */
    public static void createDirectory(Path directory) throws IOException {
        if (Files.isDirectory(directory)) {
            return;
        }
        Files.createDirectories(directoryOf(directory));
        try {
            Files.createDirectory(directory, mode("rwx------"));
        } catch (FileAlreadyExistsException e) {
            if (!Files.isDirectory(directory)) {
                throw e;
            }
        }
        forceDirectoryOf(directory);
    }

    /** Deletes the regular files in a directory, and creates the directory if necessary. */
    public static void emptyDirectory(Path directory) throws IOException {
        createDirectory(directory);
        if (Files.isSymbolicLink(directory)) {
            throw new IOException(directory + " is a symbolic link");
        }
        try (var files = Files.newDirectoryStream(directory)) {
            for (Path file : files) {
                if (Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
                    Files.delete(file);
                }
            }
        }
    }

    /** Deletes a directory with its content, if it exists. */
    public static void deleteTree(Path directory) throws IOException {
        if (Files.exists(directory)) {
            try (Stream<Path> files = Files.walk(directory)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
        }
    }

    /** Makes the file names in a directory durable. On Linux syncing a file does not do that. */
    public static void force(Path directory) throws IOException {
        if (POSIX) {
            try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
                channel.force(true);
            }
        }
    }

    private static FileAttribute<?>[] mode(String permissions) {
        FileAttribute<?> mode = PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions));
        return POSIX ? new FileAttribute<?>[] {mode} : new FileAttribute<?>[0];
    }
}
