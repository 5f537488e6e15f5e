package dev.rollcall.agent.testing.releases;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.spi.ToolProvider;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares small builds, to show what {@link JavaApiIT} reports and what it lets pass. */
class ApiComparisonTest {
    private final Path directory;

    ApiComparisonTest(@TempDir Path directory) {
        this.directory = directory;
    }

    @Test
    void reportsWhatIsRemovedHiddenOrChanged() throws Exception {
        Path release = jar("""
                public class A {
                    public int a; public void b() {} public void c() {} public void d(int x) {} public void kept() {}
                    public interface Hidden { void e(); } public interface Grown {} public interface Gone {}
                }""");
        Path later = jar("""
                public class A {
                    void c() {} public void d(long x) {} public void kept() {}
                    interface Hidden {} public interface Grown { void f(); }
                }""");
        assertEquals(
                Set.of("A.a", "A.b", "A.c", "A.d", "A.Hidden", "A.Grown.f", "A.Gone"), broken("p", release, later));
        assertEquals(Set.of(), broken("other", release, later));
    }

    @Test
    void acceptsAdditionsAndChangesOfHiddenCode() throws Exception {
        Path release = jar("public class A { void a() {} } class B { public void b() {} }");
        assertEquals(Set.of(), broken("p", release, jar("public class A { public void c() {} }")));
    }

    private static Set<String> broken(String publicPackage, Path release, Path later) {
        return ApiComparison.breaks(Set.of(publicPackage), List.of(release), List.of(later)).stream()
                .map(found -> found.spellings().get(0).get(0))
                .collect(Collectors.toSet());
    }

    private Path jar(String source) throws Exception {
        Path root = Files.createTempDirectory(directory, "build");
        run("javac", "-proc:none", "-d", root, Files.writeString(root.resolve("A.java"), "package p; " + source));
        Path jar = root.resolve("a.jar");
        run("jar", "cf", jar, "-C", root, "p");
        return jar;
    }

    private static void run(String tool, Object... arguments) {
        String[] words = Stream.of(arguments).map(String::valueOf).toArray(String[]::new);
        assertEquals(0, ToolProvider.findFirst(tool).orElseThrow().run(System.out, System.err, words));
    }
}
