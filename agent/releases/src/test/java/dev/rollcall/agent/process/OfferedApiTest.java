package dev.rollcall.agent.process;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.agent.process.UpgradeTable.Break;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.spi.ToolProvider;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apiguardian.api.API;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares small builds, to show what {@link JavaApiIT} reports and what it lets pass. */
class OfferedApiTest {
    private static final String INTERNAL = "@API(status = API.Status.INTERNAL) ";

    private final Path directory;

    OfferedApiTest(@TempDir Path directory) {
        this.directory = directory;
    }

    @Test
    void marksOfALaterBuildHideNothing() throws Exception {
        Path release =
                jar("a", "", "", "public class A { public void a() {} public void b() {} public interface B {} }");
        Path later = jar("a", "", INTERNAL, INTERNAL + "public class A { " + INTERNAL + "void b() {} interface B {} }");
        assertEquals(Set.of("p.A#a()", "p.A#b()", "p.A$B"), broken(release, later));
    }

    @Test
    void internalAndUnreachableClassesMayGo() throws Exception {
        Path later = jar("a", "", "", "public class A {}");
        String source = "public class A implements C { " + INTERNAL + "public interface B { class Nested {} } }"
                + " interface C {} interface Hidden { class Nested {} }";
        assertEquals(Set.of(), broken(jar("a", "", "", source), later));
        assertEquals(Set.of(), broken(jar("a", "", INTERNAL, "public class A { public int a; }"), later));
    }

    @Test
    void whatAnOfferedClassInheritsOrReturnsIsOffered() throws Exception {
        String source = "public class A implements B { public java.util.List<C.Result> all; }"
                + " interface B { %s } interface C { class Result { %s } }";
        Path release =
                jar("a", "", "", source.formatted("int X = 1; default void a() {} class Nested {}", "public int b;"));
        assertEquals(
                Set.of("p.A#X I", "p.A#a ()V", "p.B$Nested", "p.C$Result#b"),
                broken(release, jar("a", "", "", source.formatted("", ""))));
    }

    @Test
    void classMayMoveOnlyToAnArtifactThatTheFormerOneBrings() throws Exception {
        Path release = jar("a", "", "", "public class A {}");
        Path moved = jar("b", "", "", "public class A {}");
        assertEquals(Set.of(), broken(release, jar("a", "b", "", ""), moved));
        assertEquals(Set.of("p.A"), broken(release, jar("a", "", "", ""), moved));
        assertEquals(Set.of("p.A"), broken(release, moved));
    }

    @Test
    void breakPassesOnlyIfTheUpgradeTableNamesIt() throws Exception {
        Path release =
                jar("a", "", "", "public class A { public void a() {} public void b() {} public interface B {} }");
        List<Break> members = breaks(release, jar("a", "", "", "public class A { public void b() {} }"));
        for (String named : List.of("`A.a()`, `A.B`", "`p.A.a`, `p.A.B`", "`p`")) {
            UpgradeTableTest.table(named).assertNames(members);
        }
        for (String other : List.of("", "`A`, `a`, `B`", "`A.b`", "`p.q`")) {
            assertEquals(members, UpgradeTableTest.table(other).unnamed(members), other);
        }
        assertEquals(1, UpgradeTableTest.table("`A.a`").unnamed(members).size());

        String source = "public class A {}";
        List<Break> moved = breaks(jar("rollcall-a", "", "", source), jar("rollcall-b", "", "", source));
        UpgradeTableTest.table("`rollcall-a`").assertNames(moved);
        assertEquals(1, UpgradeTableTest.table("`rollcall-b`").unnamed(moved).size());
    }

    private static List<Break> breaks(Path release, Path... later) throws Exception {
        return new OfferedApi(new BuiltJars(List.of(release))).breaksIn(new BuiltJars(List.of(later)));
    }

    private static Set<String> broken(Path release, Path... later) throws Exception {
        return breaks(release, later).stream()
                .map(Break::description)
                .map(line -> line.substring(0, line.indexOf(':')))
                .collect(Collectors.toSet());
    }

    private Path jar(String artifact, String dependency, String packageMark, String source) throws Exception {
        Path root = Files.createTempDirectory(directory, artifact);
        Path files = Files.createDirectory(root.resolve("p"));
        String head = "package p; import org.apiguardian.api.API; ";
        Files.writeString(files.resolve("pom.xml"), """
                <project><artifactId>%s</artifactId>
                <dependencies><dependency><artifactId>%s</artifactId></dependency></dependencies></project>""".formatted(artifact, dependency));
        Path annotations = Path.of(
                API.class.getProtectionDomain().getCodeSource().getLocation().toURI());
        Path info = Files.writeString(files.resolve("package-info.java"), packageMark + head);
        run("javac", "-cp", annotations, info, Files.writeString(files.resolve("A.java"), head + source));
        Path jar = root.resolve("rollcall.jar");
        run("jar", "cf", jar, "-C", root, "p");
        return jar;
    }

    private static void run(String tool, Object... arguments) {
        String[] words = Stream.of(arguments).map(String::valueOf).toArray(String[]::new);
        assertEquals(0, ToolProvider.findFirst(tool).orElseThrow().run(System.out, System.err, words));
    }
}
