package dev.rollcall.agent.process;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.base.Version;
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
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Compares the {@link OfferedApi} of each release with this build, for source and binary compatibility. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class JavaApiIT {
    private static final Path DATA = Release.CHECKOUT.resolve("agent/releases/src/test/resources/java-api");

    private final BuiltJars current;

    JavaApiIT() throws Exception {
        current = new BuiltJars(Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                .map(entry -> Path.of(entry).toAbsolutePath().normalize())
                .filter(entry -> entry.toString().endsWith(".jar") && Files.isRegularFile(entry))
                .toList());
    }

    @ParameterizedTest
    @MethodSource(Release.ALL)
    void keepsThePublicPackagesOf(Release release) throws Exception {
        Set<String> breaks = offeredBy(release).breaksIn(current);
        Path file = DATA.resolve(release.name() + "-exclusions.txt");
        List<String> excluded = Files.exists(file) ? lines(file) : List.of();
        List<String> unexpected =
                breaks.stream().filter(found -> !excluded.contains(found)).toList();
        List<String> stale =
                excluded.stream().filter(line -> !breaks.contains(line)).toList();
        assertAll(
                () -> assertTrue(
                        unexpected.isEmpty(),
                        "This build breaks programs of release " + release + ". Keep these, deprecated if need be:\n"
                                + String.join("\n", unexpected) + "\n"),
                () -> assertTrue(
                        stale.isEmpty(),
                        "These exclusions match nothing. Delete them from " + file + ":\n" + String.join("\n", stale)
                                + "\n"));
    }

    /** The classes of the starter are internal. An application names its artifact, properties and auto-configurations. */
    @Test
    void keepsWhatTheSpringStarterOffers() throws Exception {
        for (Release release : Release.all()) {
            if (release.since("0.3.0")) {
                Set<String> missing = ofStarter(release.tree(), release.version());
                assertTrue(missing.contains("rollcall.agents java.util.List<java.lang.String>"), missing::toString);
                missing.removeAll(ofStarter(Release.CHECKOUT, Version.ROLLCALL));
                assertEquals(Set.of(), missing, "this build lacks what the starter of " + release + " offers");
            }
        }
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

    private static OfferedApi offeredBy(Release release) throws Exception {
        BuiltJars jars = new BuiltJars(jarsOf(release));
        Path file = DATA.resolve(release.name() + "-packages.txt");
        boolean marked = !Files.exists(file);
        Set<String> listed = marked ? PackageMarks.listedIn(release.tree()).keySet() : new TreeSet<>(lines(file));
        OfferedApi api = new OfferedApi(jars, name -> marked || listed.contains(name));
        assertEquals(listed, api.packages(), "the public packages of release " + release + ", and those in its jars");
        return api;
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
