package dev.rollcall.agent.testing.it;

import dev.rollcall.agent.storeclient.Program;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/**
 * Injects faults into the file system calls of a member, and records its writes. Implemented by a C library that is loaded
 * with {@code LD_PRELOAD}; see {@code src/test/native/disk.c}.
 */
public final class FaultyDisk {
    /** A system call. */
    public enum Call {
        WRITE,
        FSYNC
    }

    /** The injected fault. */
    public enum Fault {
        /** Fails with an I/O error. */
        EIO,
        /** Fails because the disk is full. */
        ENOSPC,
        /** Blocks until the fault is removed. */
        STALL
    }

    private static final Path SOURCE = Path.of("src/test/native/disk.c");

    private final Path directory;
    private final Path faults;
    private final Path trace;

    /**
     * Creates a disk without faults.
     *
     * @param directory data directory of the member
     * @param work directory for temporary files
     */
    public FaultyDisk(Path directory, Path work) {
        Program.assume("cc");
        this.directory = directory;
        this.faults = work.resolve(directory.getFileName() + ".faults");
        this.trace = work.resolve(directory.getFileName() + ".trace");
        heal();
    }

    /** Environment variables that enable fault injection. */
    public Map<String, String> variables() {
        Map<String, String> variables = new TreeMap<>();
        variables.put("LD_PRELOAD", library().toString());
        variables.put("DISK_DIR", real(directory));
        variables.put("DISK_FAULTS", faults.toString());
        return variables;
    }

    /** Environment variables that enable recording. */
    public Map<String, String> recording() {
        Map<String, String> variables = variables();
        variables.remove("DISK_FAULTS");
        variables.put("DISK_TRACE", trace.toString());
        return variables;
    }

    /** The recorded trace; it grows while the member runs. */
    public Path trace() {
        return trace;
    }

    /** Injects a fault into calls on files whose name contains this text, or ends with it if {@code $} follows. */
    public void set(Call call, String partOfName, Fault fault) {
        String what = fault == Fault.STALL ? "stall" : fault.name();
        put(call.name().toLowerCase(Locale.ROOT) + " " + partOfName + " " + what + "\n");
    }

    /** Removes all faults and resumes blocked calls. */
    public void heal() {
        put("");
    }

    private void put(String text) {
        try {
            // Replaced atomically, because the member can read the file at any time.
            Path next = Files.writeString(Path.of(faults + ".next"), text);
            Files.move(next, faults, StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String real(Path path) {
        try {
            Files.createDirectories(path);
            return path.toRealPath().toString();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Compiles the library, unless there is one for the current source. */
    private static synchronized Path library() {
        try {
            Path library = Path.of(
                            "target",
                            "disk-"
                                    + Integer.toHexString(
                                            Files.readString(SOURCE).hashCode()) + ".so")
                    .toAbsolutePath();
            if (!Files.exists(library)) {
                Files.createDirectories(library.getParent());
                Path compiled = Path.of(library + "." + ProcessHandle.current().pid());
                compile(compiled);
                Files.move(compiled, library, StandardCopyOption.ATOMIC_MOVE);
            }
            return library;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void compile(Path into) {
        try {
            Process cc = new ProcessBuilder(
                            "cc",
                            "-std=gnu23",
                            "-O2",
                            "-Wall",
                            "-fPIC",
                            "-shared",
                            "-o",
                            into.toString(),
                            SOURCE.toString(),
                            "-ldl")
                    .inheritIO()
                    .start();
            if (cc.waitFor() != 0) {
                throw new IllegalStateException(SOURCE + " does not compile");
            }
        } catch (IOException e) {
            throw new UncheckedIOException("fault injection needs a C compiler: install gcc and libc6-dev", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }
}
