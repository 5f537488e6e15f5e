package dev.rollcall.agent.testing.it;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A kernel has the memory controller in only one version, so directories stand in for the layouts of other systems. */
class MemoryGroupTest {
    private final List<String> reported = new ArrayList<>();
    private final Path mount;

    MemoryGroupTest(@TempDir Path mount) {
        this.mount = mount;
    }

    @Test
    void kernelEndsAProcessAboveTheLimit() throws Exception {
        try (MemoryGroup small = MemoryGroup.createOrReport(16);
                MemoryGroup same = MemoryGroup.createOrReport(16)) {
            if (small != null) {
                assertEquals(0, exitCodeWithBuffer(Objects.requireNonNull(same), "1M"));
                assertEquals(137, exitCodeWithBuffer(small, "64M"));
            }
        }
    }

    private static int exitCodeWithBuffer(MemoryGroup group, String size) throws Exception {
        List<String> command = new ArrayList<>(group.command());
        command.addAll(List.of("dd", "if=/dev/zero", "of=/dev/null", "count=1", "bs=" + size));
        return new ProcessBuilder(command).start().waitFor();
    }

    @ParameterizedTest
    @CsvSource({
        "0::/app.slice/shell.scope, app.slice, memory.max",
        "0::/, '', memory.max",
        "0::/ 4:memory:/job, memory/job, memory.limit_in_bytes"
    })
    void limitsAChildOfTheNearestGroupWithTheController(String own, String parent, String file) throws IOException {
        passOn("", "cpu memory pids");
        passOn("app.slice", "memory pids");
        passOn("app.slice/shell.scope", "");
        Files.createDirectories(mount.resolve("memory/job"));
        Path group = Path.of(Objects.requireNonNull(create(own)).command().get(3));
        assertEquals(mount.resolve(parent), group.getParent());
        assertEquals("1048576", Files.readString(group.resolve(file)));
        assertEquals(List.of(), reported);
    }

    @ParameterizedTest
    @ValueSource(strings = {"0::/", "4:memory:/missing", "1:cpu:/"})
    void reportsThatThereIsNoLimit(String own) throws IOException {
        passOn("", "pids");
        assertNull(create(own));
        assertTrue(String.join("\n", reported).matches("limits: skipped: .+"), reported::toString);
    }

    private void passOn(String group, String controllers) throws IOException {
        Files.writeString(Files.createDirectories(mount.resolve(group)).resolve("cgroup.subtree_control"), controllers);
    }

    private @Nullable MemoryGroup create(String own) throws IOException {
        Path groups = Files.writeString(mount.resolve("own"), own.replace(' ', '\n'));
        return MemoryGroup.createOrReport(1, groups, mount, reported::add);
    }
}
