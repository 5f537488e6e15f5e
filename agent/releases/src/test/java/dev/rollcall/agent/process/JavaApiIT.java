package dev.rollcall.agent.process;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.base.Version;
import dev.rollcall.agent.process.UpgradeTable.Break;
import io.vertx.core.json.JsonObject;
import java.io.File;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** This build has the {@link OfferedApi} of the last release, for sources and binaries, except what the {@link UpgradeTable} names. */
class JavaApiIT {
    @Test
    void keepsThePublicPackages() throws Exception {
        OfferedApi api = new OfferedApi(new BuiltJars(jarsOf(Release.LAST)));
        assertEquals(
                PackageMarks.listedIn(Release.LAST.tree()).keySet(),
                api.packages(),
                "the public packages in the manual of the release, and those in its jars");
        BuiltJars current =
                new BuiltJars(Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                        .map(entry -> Path.of(entry).toAbsolutePath().normalize())
                        .filter(entry -> entry.toString().endsWith(".jar") && Files.isRegularFile(entry))
                        .toList());
        UpgradeTable.read().assertNames(api.breaksIn(current));
    }

    /** The classes of the starter are internal. An application names its artifact, properties and auto-configurations. */
    @Test
    void keepsWhatTheSpringStarterOffers() throws Exception {
        Set<String> missing = ofStarter(Release.LAST.tree(), Release.LAST.version());
        assertTrue(missing.contains("rollcall.agents java.util.List<java.lang.String>"), missing::toString);
        missing.removeAll(ofStarter(Release.CHECKOUT, Version.ROLLCALL));
        UpgradeTable.read()
                .assertNames(missing.stream()
                        .map(line -> new Break(line, List.of(List.of(line.split(" ", 2)[0]))))
                        .toList());
    }

    private static Set<String> ofStarter(Path tree, String version) throws Exception {
        Path file = tree.resolve("registry/spring/target/rollcall-spring-boot-starter-" + version + ".jar");
        assertTrue(Files.exists(file), file + " is missing: build it with -Pspring");
        try (FileSystem jar = FileSystems.newFileSystem(file)) {
            Set<String> offered = new TreeSet<>(lines(
                    jar.getPath("META-INF/spring/org.springframework.boot.autoconfigure.AutoConfiguration.imports")));
            JsonObject metadata =
                    new JsonObject(Files.readString(jar.getPath("META-INF/spring-configuration-metadata.json")));
            metadata.getJsonArray("properties").stream()
                    .map(JsonObject.class::cast)
                    .forEach(property -> offered.add(property.getString("name") + " " + property.getString("type")));
            return offered;
        }
    }

    /** The libraries of the agent, and the jar of each module except the examples. */
    private static List<Path> jarsOf(Release release) throws IOException {
        Path examples = release.tree().resolve("sidecar-examples");
        Map<Path, Path> byName = new TreeMap<>();
        try (Stream<Path> lib = Files.list(release.jar().resolveSibling("lib"));
                Stream<Path> files = Files.walk(release.tree(), 4)) {
            Stream.concat(lib, files.filter(BuiltJars::isOurs).filter(jar -> !jar.startsWith(examples)))
                    .forEach(jar -> byName.putIfAbsent(jar.getFileName(), jar));
        }
        return List.copyOf(byName.values());
    }

    private static List<String> lines(Path file) throws IOException {
        return Files.readAllLines(file).stream()
                .filter(line -> !line.isBlank() && !line.startsWith("#"))
                .toList();
    }
}
