package dev.rollcall.agent.testing.it;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A cgroup of version 1 or 2 with a memory limit and without swap. */
public final class MemoryGroup implements AutoCloseable {
    private static final AtomicInteger CREATED = new AtomicInteger();

    private final Path directory;

    private MemoryGroup(Path directory) {
        this.directory = directory;
    }

    /** Creates a group. If the system allows none, prints a line for the summary of the build and returns null. */
    public static @Nullable MemoryGroup createOrReport(int limitMiB) {
        return createOrReport(limitMiB, Path.of("/proc/self/cgroup"), Path.of("/sys/fs/cgroup"), System.out::println);
    }

    static @Nullable MemoryGroup createOrReport(int limitMiB, Path ownGroups, Path mount, Consumer<String> report) {
        try {
            return create(parent(Files.readAllLines(ownGroups), mount), limitMiB);
        } catch (IOException e) {
            report.accept("limits: skipped: no cgroup enforces the memory limit of " + limitMiB + " MiB (" + e
                    + "); run as root, or with a delegated memory controller");
            return null;
        }
    }

    /** Returns the group nearest to that of this process whose children have the memory controller. */
    private static Path parent(List<String> ownGroups, Path mount) throws IOException {
        Path unified = null;
        for (String line : ownGroups) {
            String[] fields = line.split(":", 3);
            if (List.of(fields[1].split(",", -1)).contains("memory")) {
                return Path.of(mount + "/memory" + fields[2]);
            }
            if (fields[1].isEmpty()) {
                unified = Path.of(mount + fields[2]).normalize();
            }
        }
        // In version 2, a group with processes cannot pass a controller on, unless it is the root.
        for (Path group = unified; group != null && group.startsWith(mount); group = group.getParent()) {
            Path passedOn = group.resolve("cgroup.subtree_control");
            if (Files.exists(passedOn) && Files.readString(passedOn).contains("memory")) {
                return group;
            }
        }
        throw new IOException("no group of this process passes the memory controller on");
    }

    private static MemoryGroup create(Path parent, int limitMiB) throws IOException {
        boolean unified = Files.exists(parent.resolve("cgroup.subtree_control"));
        String name = "rollcall-test-" + ProcessHandle.current().pid() + "-" + CREATED.incrementAndGet();
        Path directory = Files.createDirectory(parent.resolve(name));
        MemoryGroup group = new MemoryGroup(directory);
        try {
            String bytes = Long.toString((long) limitMiB << 20);
            Files.writeString(directory.resolve(unified ? "memory.max" : "memory.limit_in_bytes"), bytes);
            Path swap = directory.resolve(unified ? "memory.swap.max" : "memory.swappiness");
            if (Files.exists(swap)) {
                Files.writeString(swap, "0");
            }
            group.requireEntry();
        } catch (IOException e) {
            group.close();
            throw e;
        }
        return group;
    }

    /** Moving a process needs other permissions than creating a group. */
    private void requireEntry() throws IOException {
        List<String> command = new ArrayList<>(command());
        command.add("true");
        Process probe = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(probe.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (probe.onExit().join().exitValue() != 0) {
            throw new IOException("no process can enter " + directory + ": " + output.strip());
        }
    }

    /** Command line to prepend so that a process runs in this group. */
    public List<String> command() {
        return List.of("sh", "-c", "echo $$ >\"$0\"/cgroup.procs && exec \"$@\"", directory.toString());
    }

    @Override
    public void close() throws IOException {
        Files.delete(directory);
    }
}
