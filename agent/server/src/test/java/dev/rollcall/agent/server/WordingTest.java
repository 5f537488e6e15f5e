package dev.rollcall.agent.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Checks that code, comments and documentation use standard terms, and that the links in the documentation resolve. */
class WordingTest {
    private static final Path ROOT = Path.of("..", "..").toAbsolutePath().normalize();
    private static final Pattern TEXT_FILE =
            Pattern.compile(".*\\.(java|md|xml|yml|proto|c|service)|rollcall|run|.*-check|.*-script");
    private static final Set<String> SKIPPED_DIRECTORIES = Set.of("target", ".git", "scenarios", "go-bexpr");

    /** Expressions that are not used in this project, in lower case, and what to write instead. */
    private record Banned(List<String> expressions, String instead) {}

    private static final List<Banned> BANNED = List.of(
            new Banned(List.of("whoever", "whomever"), "the component: \"the client that ..\", \"the raft thread\""),
            new Banned(
                    List.of("somebody", "someone", "anybody", "anyone", "nobody"),
                    "the component: \"a client\", \"no caller\", \"any member\""),
            new Banned(List.of("one's own"), "\"its own\""),
            new Banned(List.of("hang up", "hangs up", "hung up"), "\"closes the connection\", \"is closed\""),
            new Banned(List.of("greet", "greets", "greeted", "greeter", "greeting", "greetings"), "\"handshake\""),
            new Banned(List.of("newcomer", "newcomers"), "\"new member\""),
            new Banned(List.of("on its way", "on their way"), "\"in flight\", \"being sent\", \"queued\""),
            new Banned(List.of("told of", "told apart"), "\"is notified of\", \"is distinguished from\""),
            new Banned(List.of("tell of", "tells of", "tells on"), "\"reports\", \"contains\""),
            new Banned(List.of("faces"), "\"APIs\", \"endpoints\""),
            new Banned(List.of("has its turn", "whose turn"), "\"runs next\", \"is scheduled\""));

    @Test
    void usesStandardTerms() throws IOException {
        List<String> found = new ArrayList<>();
        List<Path> files = files();
        assertTrue(files.size() > 500, files.size() + " files: run from the module's directory");
        for (Path file : files) {
            String text = Files.readString(file).toLowerCase(Locale.ROOT);
            for (Banned banned : BANNED) {
                for (String expression : banned.expressions()) {
                    for (int at = text.indexOf(expression); at >= 0; at = text.indexOf(expression, at + 1)) {
                        if (isWord(text, at, at + expression.length())) {
                            long line = 1
                                    + text.substring(0, at)
                                            .chars()
                                            .filter(c -> c == '\n')
                                            .count();
                            found.add(
                                    place(file, line) + "instead of \"" + expression + "\" write " + banned.instead());
                        }
                    }
                }
            }
        }
        assertEquals("", String.join("\n", found));
    }

    private static boolean isWord(String text, int begin, int end) {
        return (begin == 0 || !Character.isLetter(text.charAt(begin - 1)))
                && (end == text.length() || !Character.isLetter(text.charAt(end)));
    }

    @Test
    void linksResolve() throws IOException {
        Pattern link = Pattern.compile("\\]\\(([^)\\s]+)\\)|^\\[[^\\]]+\\]: (\\S+)");
        List<String> broken = new ArrayList<>();
        for (Path page : files()) {
            if (!page.toString().endsWith(".md")) {
                continue;
            }
            int number = 0;
            for (String line : withoutCode(Files.readAllLines(page))) {
                number++;
                for (Matcher match = link.matcher(line); match.find(); ) {
                    String target = match.group(1) == null ? match.group(2) : match.group(1);
                    if (!target.contains("://") && !resolves(page, target)) {
                        broken.add(place(page, number) + "link to " + target + ", which does not exist");
                    }
                }
            }
        }
        assertEquals("", String.join("\n", broken));
    }

    private static boolean resolves(Path page, String target) throws IOException {
        String[] parts = target.split("#", 2);
        Path file = parts[0].isEmpty() ? page : page.resolveSibling(parts[0]);
        if (parts.length == 1 || !Files.isRegularFile(file)) {
            return parts.length == 1 && Files.exists(file);
        }
        return withoutCode(Files.readAllLines(file)).stream()
                .filter(line -> line.startsWith("#"))
                .map(WordingTest::anchor)
                .collect(Collectors.toSet())
                .contains(parts[1]);
    }

    /** The anchor that GitHub and GitLab give to a heading. */
    private static String anchor(String heading) {
        return heading.replaceFirst("^#+ +", "")
                .toLowerCase(Locale.ROOT)
                .replaceAll("[^\\p{L}\\p{N}\\- _]", "")
                .replace(' ', '-');
    }

    /** Replaces code blocks by empty lines, which keeps the line numbers. */
    private static List<String> withoutCode(List<String> lines) {
        List<String> text = new ArrayList<>();
        boolean code = false;
        for (String line : lines) {
            boolean fence = line.startsWith("```");
            text.add(code || fence ? "" : line);
            code ^= fence;
        }
        return text;
    }

    private static String place(Path file, long line) {
        return ROOT.relativize(file) + ":" + line + ": ";
    }

    private static List<Path> files() throws IOException {
        List<Path> files = new ArrayList<>();
        Files.walkFileTree(ROOT, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
                return SKIPPED_DIRECTORIES.contains(String.valueOf(directory.getFileName()))
                        ? FileVisitResult.SKIP_SUBTREE
                        : FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                String name = String.valueOf(file.getFileName());
                if (TEXT_FILE.matcher(name).matches() && !name.equals("WordingTest.java")) {
                    files.add(file);
                }
                return FileVisitResult.CONTINUE;
            }
        });
        return files;
    }
}
