package dev.rollcall.agent.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** A cgroup (version 1) with a memory limit, as a child of this process's group. */
public final class MemoryGroup implements AutoCloseable {
    private final Path directory;

    private MemoryGroup(Path directory) {
        this.directory = directory;
    }

    /**
     * Creates a group.
     *
     * @throws IOException if this process lacks the permission, or the system has no version 1 memory controller
     */
    public static MemoryGroup create(int limitMiB) throws IOException {
        String own = Files.readAllLines(Path.of("/proc/self/cgroup")).stream()
                .filter(line -> line.matches("\\d+:([^:]*,)?memory[,:].*"))
                .findFirst()
                .map(line -> line.split(":", 3)[2])
                .orElseThrow(() -> new IOException("no memory controller of version 1"));
        MemoryGroup group = new MemoryGroup(Files.createDirectory(Path.of(
                "/sys/fs/cgroup/memory" + own,
                "rollcall-test-" + ProcessHandle.current().pid() + "-" + limitMiB)));
        try {
            Files.writeString(group.directory.resolve("memory.limit_in_bytes"), Long.toString((long) limitMiB << 20));
        } catch (IOException e) {
            group.close();
            throw e;
        }
        return group;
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
