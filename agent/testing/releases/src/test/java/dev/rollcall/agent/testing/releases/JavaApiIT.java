package dev.rollcall.agent.testing.releases;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.releases.UpgradeTable.Break;
import dev.rollcall.registry.platform.process.Version;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** This build has the public Java API of the last release, for sources and binaries, except what the {@link UpgradeTable} names. */
class JavaApiIT {
    static final Set<String> PUBLIC_PACKAGES =
            Set.of("dev.rollcall.client", "dev.rollcall.registry.resolver", "dev.rollcall.registry.balance");

    @Test
    void keepsThePublicPackages() throws Exception {
        List<Path> release = new ArrayList<>(libraries(Release.LAST.tree(), Release.LAST.version()));
        // The client of that release depends on it.
        release.add(Release.LAST.tree().resolve("registry/common/target/rollcall-net-0.5.0.jar"));
        List<Path> current = libraries(Release.CHECKOUT, Version.ROLLCALL);
        UpgradeTable.read().assertNames(ApiComparison.breaks(PUBLIC_PACKAGES, release, current));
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

    private static List<Path> libraries(Path tree, String version) {
        return Stream.of("client", "resolver")
                .map(name -> tree.resolve("registry/" + name + "/target/rollcall-" + name + "-" + version + ".jar"))
                .toList();
    }

    private static List<String> lines(Path file) throws IOException {
        return Files.readAllLines(file).stream()
                .filter(line -> !line.isBlank() && !line.startsWith("#"))
                .toList();
    }
}
