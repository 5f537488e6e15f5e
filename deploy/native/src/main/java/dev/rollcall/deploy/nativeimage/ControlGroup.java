package dev.rollcall.deploy.nativeimage;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The limits of a process: those of its control groups, of version 1 or 2, and of their parents.
 *
 * @param root the directory that contains {@code proc} and {@code sys}
 */
record ControlGroup(Path root) {
    static ControlGroup ofThisProcess() {
        return new ControlGroup(Path.of("/"));
    }

    /** Returns the memory of the machine or a lower limit; {@link Long#MAX_VALUE} if neither is known. */
    long memoryBytes() {
        long machineKib = number(root.resolve("proc/meminfo"), 1);
        long least = machineKib > 0 ? machineKib << 10 : Long.MAX_VALUE;
        for (Path group : groups("memory")) {
            long limit =
                    Math.max(number(group.resolve("memory.max"), 0), number(group.resolve("memory.limit_in_bytes"), 0));
            least = limit > 0 ? Math.min(least, limit) : least;
        }
        return least;
    }

    /** Returns how many of the available processors the quota keeps busy, rounded up. */
    int processors(int available) {
        long least = available;
        for (Path group : groups("cpu")) {
            long quota = Math.max(number(group.resolve("cpu.max"), 0), number(group.resolve("cpu.cfs_quota_us"), 0));
            long period = Math.max(number(group.resolve("cpu.max"), 1), number(group.resolve("cpu.cfs_period_us"), 0));
            least = quota > 0 && period > 0 ? Math.min(least, (quota + period - 1) / period) : least;
        }
        return (int) least;
    }

    private List<Path> groups(String controller) {
        List<Path> groups = new ArrayList<>();
        for (String line : text(root.resolve("proc/self/cgroup")).lines().toList()) {
            String[] fields = line.split(":", 3);
            if (fields.length == 3
                    && (fields[1].isEmpty() || List.of(fields[1].split(",", -1)).contains(controller))) {
                // A container can have its own group at the mount point, although the line has the host's path.
                for (Path path = Path.of(fields[2]); path != null; path = path.getParent()) {
                    groups.add(root.resolve("sys/fs/cgroup/" + fields[1] + path));
                    groups.add(root.resolve("sys/fs/cgroup/" + controller + path));
                }
            }
        }
        return groups;
    }

    /** Returns a word of a file's first line, or -1 if that is no number. */
    private static long number(Path file, int index) {
        String[] words = text(file).lines().findFirst().orElse("").split(" +", -1);
        try {
            return index < words.length ? Long.parseLong(words[index]) : -1;
        } catch (NumberFormatException unlimited) {
            return -1;
        }
    }

    private static String text(Path file) {
        try {
            return Files.exists(file) ? Files.readString(file) : "";
        } catch (IOException unreadable) {
            return "";
        }
    }
}
