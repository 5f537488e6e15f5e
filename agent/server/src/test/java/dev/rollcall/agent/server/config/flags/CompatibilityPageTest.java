package dev.rollcall.agent.server.config.flags;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.server.GeneratedPage;
import dev.rollcall.agent.transport.call.EtcdMethod;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks {@code docs/reference/etcd.md} and {@code ETCD.md}. {@code MetricNamesIT} checks the list of metrics. */
class CompatibilityPageTest {
    private static final Path ROOT = Path.of("..", "..").toAbsolutePath().normalize();
    private static final Path PAGE = ROOT.resolve("docs/reference/etcd.md");

    @Test
    void listsAllMethodsAndFlags() throws IOException {
        String page = Files.readString(PAGE);
        String expected = withTable(withTable(page, "| Service | Methods |", methods()), "| Flag | State |", flags());
        GeneratedPage.check(PAGE, expected);
    }

    private static String withTable(String page, String header, String rows) {
        int start = page.indexOf(header);
        assertTrue(start > 0, header);
        return page.substring(0, start) + header + "\n|---|---|\n" + rows
                + page.substring(page.indexOf("\n\n", start) + 1);
    }

    private static String methods() {
        Map<String, List<String>> services = new TreeMap<>();
        for (EtcdMethod method : EtcdMethod.values()) {
            services.computeIfAbsent(method.service(), name -> new ArrayList<>())
                    .add(method.method());
        }
        return rows(services);
    }

    private static String flags() {
        Map<String, TreeSet<String>> states = new TreeMap<>();
        for (EtcdFlags.UnsupportedFlag flag : EtcdFlags.all()) {
            String state = flag.step() == null ? "accepted, without effect" : "refused: " + flag.step();
            states.computeIfAbsent(state, first -> new TreeSet<>()).add("`--" + flag.name() + "`");
        }
        StringBuilder rows = new StringBuilder();
        states.forEach((state, names) -> rows.append("| ")
                .append(String.join(", ", names))
                .append(" | ")
                .append(state)
                .append(" |\n"));
        return rows.toString();
    }

    private static String rows(Map<String, List<String>> cells) {
        StringBuilder rows = new StringBuilder();
        cells.forEach((first, second) -> rows.append("| `")
                .append(first)
                .append("` | ")
                .append(String.join(", ", second))
                .append(" |\n"));
        return rows.toString();
    }

    @Test
    void namedTestsExist() throws IOException {
        Map<String, String> sources = new TreeMap<>();
        try (Stream<Path> files = Files.walk(ROOT, 16)) {
            for (Path file : files.filter(each -> each.toString().contains("/src/test/java/"))
                    .filter(Files::isRegularFile)
                    .toList()) {
                sources.put(file.getFileName().toString().replace(".java", ""), Files.readString(file));
            }
        }
        String index = Files.readString(ROOT.resolve("agent/testing/it/src/test/ETCD.md"));
        Matcher test =
                Pattern.compile("`([A-Za-z0-9]+(?:Test|IT))\\.([A-Za-z0-9]+)`").matcher(index);
        int found = 0;
        while (test.find()) {
            String source = sources.getOrDefault(test.group(1), "");
            assertTrue(source.contains("void " + test.group(2) + "("), test.group());
            found++;
        }
        assertTrue(found > 20, () -> "the page lists tests");
    }
}
