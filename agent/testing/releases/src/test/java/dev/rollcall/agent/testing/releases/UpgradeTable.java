package dev.rollcall.agent.testing.releases;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The rows below the heading "Upgrade" of the changelog that are newer than a release. They are the only list of allowed breaks.
 *
 * <p>A row names what its first two cells have in backticks. The third cell has the step, so its names are the replacements.
 */
final class UpgradeTable {
    private static final Pattern CODE = Pattern.compile("`([^`]+)`");
    private static final Pattern WORDS = Pattern.compile("(?:rollcall )?([a-z][a-z-]*(?: [a-z][a-z-]*)*)(?: |$)");
    private static final Pattern PLACEHOLDER = Pattern.compile("\\{\\w+}|[A-Z]+");

    /** The names of each row. */
    private final List<List<String>> rows = new ArrayList<>();

    /**
     * Something that the release offers, and this build lacks or refuses.
     *
     * @param spellings the ways to name it; one row must have all names of one of them
     */
    record Break(String description, List<List<String>> spellings) {}

    UpgradeTable(String changelog, String release) {
        Matcher released =
                Pattern.compile("(?m)^## " + Pattern.quote(release) + "( |$)").matcher(changelog);
        assertTrue(released.find(), "the changelog has no section for " + release);
        boolean inside = false;
        for (String line : changelog.substring(0, released.start()).lines().toList()) {
            if (line.startsWith("#")) {
                inside = line.equals("### Upgrade");
            }
            String[] cells = line.split("(?<!\\\\)\\|", -1);
            if (inside && line.startsWith("|") && cells.length == 5 && !cells[3].isBlank()) {
                rows.add(CODE.matcher(cells[1] + cells[2])
                        .results()
                        .flatMap(code -> names(code.group(1)))
                        .toList());
            }
        }
    }

    /** The table of this checkout. */
    static UpgradeTable read() throws IOException {
        return new UpgradeTable(Files.readString(Release.CHECKOUT.resolve("CHANGELOG.md")), Release.LAST.version());
    }

    /** The words of a command are one name, so that {@code rollcall site add} does not name {@code site}. */
    private static Stream<String> names(String code) {
        Matcher words = WORDS.matcher(code);
        boolean command = words.lookingAt();
        return Stream.concat(
                command ? Stream.of(words.group(1)) : Stream.empty(),
                Stream.of(code.substring(command ? words.end() : 0).split("[ =?(]", -1)));
    }

    /** Returns the breaks that no row names. */
    List<Break> unnamed(Collection<Break> breaks) {
        return breaks.stream()
                .filter(found -> found.spellings().stream().noneMatch(this::hasRowWith))
                .toList();
    }

    void assertNames(Collection<Break> breaks) {
        List<Break> unnamed = unnamed(breaks);
        assertTrue(
                unnamed.isEmpty(),
                () ->
                        "This build breaks programs of the last release. Keep each of these, or add a row with its step to the"
                                + " upgrade table of CHANGELOG.md:\n"
                                + unnamed.stream()
                                        .map(found -> found.description() + " (name `"
                                                + String.join(
                                                        "` and `",
                                                        found.spellings().get(0)) + "`)\n")
                                        .collect(Collectors.joining()));
    }

    private boolean hasRowWith(List<String> names) {
        return rows.stream()
                .anyMatch(row -> names.stream().allMatch(name -> row.stream().anyMatch(given -> means(given, name))));
    }

    /** In a route, a segment such as <code>{name}</code> or {@code NAME} stands for any other. */
    private static boolean means(String given, String name) {
        if (!given.startsWith("/")) {
            return given.equals(name);
        }
        return name.matches(Stream.of(given.split("/", -1))
                .map(segment -> PLACEHOLDER.matcher(segment).matches() ? "[^/]+" : Pattern.quote(segment))
                .collect(Collectors.joining("/")));
    }
}
