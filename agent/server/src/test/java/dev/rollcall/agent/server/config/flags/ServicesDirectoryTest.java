package dev.rollcall.agent.server.config.flags;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.discovery.definition.ServiceFiles;
import dev.rollcall.agent.discovery.definition.ServiceSource;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.platform.settings.ConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code --services-file} with a directory, and what a reload reads. */
class ServicesDirectoryTest {
    @TempDir
    private Path dir;

    private final List<String> warnings = new ArrayList<>();

    @Test
    void readsYamlAndJsonAndSkipsLeftovers() throws Exception {
        ServiceSource source = source(dir, "--service=flag", "--service-port=1");
        write("b.yml", "b");
        write("a.YAML", "a");
        Files.writeString(dir.resolve("c.json"), "{\"services\": [{\"name\": \"c\", \"port\": 1}]}");
        for (String name : List.of("b.yml~", ".b.yml.swp", "#b.yml#", "b.yml.bak", "b.yml.dpkg-old", ".a.yaml")) {
            write(name, "b");
        }
        Files.writeString(dir.resolve("d.conf"), "listen 80");
        Files.createSymbolicLink(dir.resolve(".#b.yml"), Path.of("user@host.123"));

        assertEquals(List.of("flag", "a", "b", "c"), names(source));
        assertEquals(
                List.of(dir + "/d.conf is ignored: only files that end with .yaml, .yml or .json are read"), warnings);
    }

    @Test
    void refusesServicesInAFileThatIsNotRead() throws Exception {
        ServiceSource source = source(dir);
        write("web.yaml.txt", "web");
        String error = assertThrows(ConfigException.class, () -> names(source)).line();
        assertTrue(error.contains("let its name end with .yaml"), error);
        assertThrows(ConfigException.class, () -> source(dir));
    }

    @Test
    void readsOneVersionOfConfigMap() throws Exception {
        write("..2026_01/a.yaml", "a");
        Files.createSymbolicLink(dir.resolve("..data"), Path.of("..2026_01"));
        Files.createSymbolicLink(dir.resolve("a.yaml"), Path.of("..data/a.yaml"));
        ServiceSource source = source(dir);
        assertEquals(List.of("a"), names(source));

        // The kubelet has replaced the data, but not yet the links of the files.
        write("..2026_02/b.yaml", "b");
        Path next = Files.createSymbolicLink(dir.resolve("..data_tmp"), Path.of("..2026_02"));
        Files.move(next, dir.resolve("..data"), StandardCopyOption.ATOMIC_MOVE);
        assertEquals(List.of("b"), names(source));
        assertEquals(List.of(), warnings);
    }

    @Test
    void errorsNameFileAndLine() throws Exception {
        Path first = write("a.yaml", "a");
        ServiceSource source = source(dir);
        Path second = write("b.yaml", "a");
        assertRefused(
                source,
                second + ": line 2, column 5: service a is given twice as this host:1, first in " + first + ": line 2");
        Files.writeString(second, "services:\n  - name: b\n    prot: 1\n");
        assertRefused(source, second + ": line 3, column 5: unknown key 'prot'");
        Files.writeString(second, "");
        assertRefused(source, second + " is empty, perhaps because it is being written");
        Files.delete(second);
        Files.createSymbolicLink(second, Path.of("unmounted/b.yaml"));
        assertRefused(source, second + " is a broken link");
    }

    @Test
    void missingFileIsNoEmptyList() throws Exception {
        Path file = write("a.yaml", "a");
        ServiceSource source = source(file);
        Files.delete(file);
        assertRefused(source, file + " does not exist");
    }

    @Test
    void deviceIsReadOnlyOnce() throws Exception {
        assertRefused(source(Path.of("/dev/null")), "/dev/null is a pipe or device");
    }

    @Test
    void limitsDirectory() throws Exception {
        ServiceSource source = source(dir);
        for (int i = 0; i < 5; i++) {
            Files.writeString(dir.resolve(i + ".yaml"), "#".repeat(1 << 20));
        }
        String line = assertThrows(ConfigException.class, () -> source(dir)).line();
        assertTrue(line.endsWith("are larger than 4 MiB together"), line);
        for (Path path : List.of(dir, dir.resolve("0.yaml"))) {
            line = assertThrows(
                            ConfigException.class,
                            () -> ServiceFiles.atReload(32 << 20).read(path, warnings))
                    .line();
            assertTrue(line.startsWith(path + " has more than the 64 KiB that the heap of this agent allows"), line);
        }
        for (int i = 5; i <= 1_000; i++) {
            Files.createFile(dir.resolve(i + ".yaml"));
        }
        assertRefused(source, dir + " has more than 1000 files");
    }

    @Test
    void agentWithoutFileKeepsItsService() throws Exception {
        String[] flags = {"--service=a", "--service-port=1"};
        assertEquals(
                List.of("a"),
                names(ConfigLoader.load(flags, Map.of()).discovery().source()));
        assertEquals(
                List.of("this agent has no --services-file or --config-dir, so there is nothing to read"), warnings);
    }

    private Path write(String name, String service) throws IOException {
        Path file = dir.resolve(name);
        Files.createDirectories(file.resolveSibling(""));
        return Files.writeString(file, "services:\n  - {name: " + service + ", port: 1}\n");
    }

    private static ServiceSource source(Path path, String... more) throws ConfigException {
        String[] flags = Stream.concat(Stream.of("--services-file=" + path), Stream.of(more))
                .toArray(String[]::new);
        return ConfigLoader.load(flags, Map.of()).discovery().source();
    }

    private List<String> names(ServiceSource source) throws ConfigException {
        return source.reload(warnings).services().stream()
                .map(ServiceDefinition::name)
                .toList();
    }

    private void assertRefused(ServiceSource source, String beginning) {
        String line = assertThrows(ConfigException.class, () -> names(source)).line();
        assertTrue(line.startsWith(beginning), line);
    }
}
