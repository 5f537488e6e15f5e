package dev.rollcall.agent.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.server.config.flags.Flag;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that the flags and tests named in the pages of limits exist. {@code LimitsPageIT} checks the metrics. */
class LimitsPageTest {
    private static final Path ROOT = Path.of("..", "..").toAbsolutePath().normalize();

    private static final Pattern LINKED_PAGE = Pattern.compile("\\(([./a-z-]+/LIMITS\\.md)\\)");

    @Test
    void namedFlagsExist() throws IOException {
        Set<String> known = Arrays.stream(Flag.values()).map(Flag::flag).collect(Collectors.toSet());
        Set<String> named = named("`--([a-z-]+)`");
        assertTrue(named.size() > 4, named::toString);
        named.removeAll(known);
        assertEquals(Set.of(), named);
    }

    @Test
    void namedTestsExist() throws IOException {
        Set<String> named = named("`([A-Za-z]+(?:Test|IT))`");
        assertTrue(named.size() > 10, named::toString);
        try (Stream<Path> files = Files.walk(ROOT, 16)) {
            files.filter(file -> file.toString().contains("/src/test/java/"))
                    .map(file -> file.getFileName().toString().replace(".java", ""))
                    .forEach(named::remove);
        }
        assertEquals(Set.of(), named);
    }

    private static Set<String> named(String pattern) throws IOException {
        Path manual = ROOT.resolve("docs/reference/limits.md");
        StringBuilder pages = new StringBuilder(Files.readString(manual));
        for (Matcher link = LINKED_PAGE.matcher(pages.toString()); link.find(); ) {
            pages.append(Files.readString(manual.resolveSibling(link.group(1))));
        }
        Matcher names = Pattern.compile(pattern).matcher(pages);
        return names.results().map(name -> name.group(1)).collect(Collectors.toCollection(TreeSet::new));
    }
}
