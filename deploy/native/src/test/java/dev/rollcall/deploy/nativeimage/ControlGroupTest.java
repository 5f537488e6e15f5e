package dev.rollcall.deploy.nativeimage;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ControlGroupTest {
    @TempDir
    Path root = Path.of("");

    private void write(String file, String text) throws IOException {
        Files.createDirectories(root.resolve(file).resolveSibling("").normalize());
        Files.writeString(root.resolve(file), text + "\n");
    }

    @Test
    void takesTheLowestLimitOfAGroupAndItsParents() throws IOException {
        write("proc/meminfo", "MemTotal:       8000000 kB");
        write("proc/self/cgroup", "0::/pod/a:b");
        write("sys/fs/cgroup/pod/a:b/memory.max", "max");
        write("sys/fs/cgroup/pod/a:b/cpu.max", "150000 100000");
        write("sys/fs/cgroup/pod/memory.max", "67108864");
        write("sys/fs/cgroup/pod/cpu.max", "max 100000");
        assertEquals(64 << 20, new ControlGroup(root).memoryBytes());
        assertEquals(2, new ControlGroup(root).processors(16));
    }

    @Test
    void findsTheGroupOfAContainerAtTheMountPointOfVersion1() throws IOException {
        write("proc/self/cgroup", "4:memory:/docker/1\n3:cpu,cpuacct:/docker/1");
        write("sys/fs/cgroup/memory/memory.limit_in_bytes", "50331648");
        write("sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us", "10000");
        write("sys/fs/cgroup/cpu,cpuacct/cpu.cfs_period_us", "100000");
        assertEquals(48 << 20, new ControlGroup(root).memoryBytes());
        assertEquals(1, new ControlGroup(root).processors(16));
    }

    @Test
    void takesTheMachineWithoutALimit() throws IOException {
        write("proc/meminfo", "MemTotal:       1048576 kB");
        assertEquals(1 << 30, new ControlGroup(root).memoryBytes());
        assertEquals(16, new ControlGroup(root).processors(16));
    }
}
