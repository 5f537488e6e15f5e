package dev.rollcall.agent.server;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Generates the tables of {@code metrics.md} from the sources, because no single process has all metrics. */
class MetricsManualTest {
    private static final Pattern NAME = Pattern.compile("\"(rollcall_[a-z0-9_]+)\"");

    /** The first sentence after a name, perhaps in several literals. */
    private static final Pattern HELP = Pattern.compile("\"(?:[A-Z]|1 )[^\"]*\"(?:\\s*\\+\\s*\"[^\"]*\")*");

    private static final Pattern OF_RESOLVER = Pattern.compile("(gauge|counter)\\(\\s*\"([a-z.]+)\",\\s*\"([^\"]+)\"");

    @Test
    void listsTheMetricsOfAgentsWithTheirHelp() throws IOException {
        Map<String, String> helps = new TreeMap<>();
        for (String source : sources()) {
            List<MatchResult> names = NAME.matcher(source).results().toList();
            for (int i = 0; i < names.size(); i++) {
                int end = i + 1 < names.size() ? names.get(i + 1).start() : source.length();
                Matcher help = HELP.matcher(source).region(names.get(i).end(), end);
                String text = help.find() ? help.group().replaceAll("\"\\s*\\+\\s*\"|\"", "") : "";
                helps.merge(names.get(i).group(1), text, (first, other) -> first.isEmpty() ? other : first);
            }
        }
        assertTrue(helps.size() > 100, helps::toString);
        StringBuilder table = new StringBuilder("| Metric | Meaning |\n|---|---|\n");
        helps.forEach((name, help) -> {
            assertTrue(help.endsWith("."), name + " needs a help text");
            table.append("| `" + name + "` | " + GeneratedPage.cell(help) + " |\n");
        });
        GeneratedPage.check("metrics.md", "agent", table.toString());
    }

    @Test
    void listsTheMetricsOfTheResolver() throws IOException {
        String source = Files.readString(GeneratedPage.ROOT.resolve(
                "registry/resolver/src/main/java/dev/rollcall/registry/resolver/RollcallMetrics.java"));
        String rows = OF_RESOLVER
                .matcher(source)
                .results()
                .map(one ->
                        "| `rollcall.resolver." + one.group(2) + "` | " + one.group(1) + " | " + one.group(3) + " |\n")
                .collect(Collectors.joining());
        GeneratedPage.check("metrics.md", "resolver", "| Metric | Type | Meaning |\n|---|---|---|\n" + rows);
    }

    /** Commands and benchmarks only read metrics. */
    private static List<String> sources() throws IOException {
        List<String> sources = new ArrayList<>();
        List<String> adapters = List.of("http", "consul", "dns", "eureka", "xds", "kubernetes");
        for (String module : Stream.concat(
                        Stream.of("transport", "store-client", "store", "discovery", "server"),
                        adapters.stream().map(name -> "adapters/" + name))
                .toList()) {
            try (Stream<Path> files = Files.walk(GeneratedPage.ROOT.resolve("agent/" + module + "/src/main/java"))) {
                for (Path file : files.filter(Files::isRegularFile).sorted().toList()) {
                    sources.add(Files.readString(file));
                }
            }
        }
        return sources;
    }
}
