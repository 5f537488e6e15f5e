package dev.rollcall.agent.discovery.catalog.filter;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FilterTest {

    /** The same records as in {@code src/test/go-bexpr/main.go}. */
    private static final List<ServiceInstance> RECORDS = List.of(
            ServiceInstance.builder("web", "web-1", new AgentIdentity("a1", 5))
                    .address("10.0.0.1", 80)
                    .zone("eu-1")
                    .tags(List.of("blue", "v1"))
                    .meta(Map.of("version", "7", "app-name", "shop"))
                    .weight(100)
                    .ttlSeconds(10)
                    .build(),
            ServiceInstance.builder("web", "web-2", new AgentIdentity("a2", 6))
                    .address("10.0.0.2", 8080)
                    .status(Status.CRITICAL)
                    .weight(1)
                    .ttlSeconds(10)
                    .build(),
            ServiceInstance.builder("db", "db-1", new AgentIdentity("a1", 5))
                    .address("db.example", 5432)
                    .status(Status.WARNING)
                    .zone("us")
                    .tags(List.of("v1"))
                    .meta(Map.of("version", "", "k", "a b"))
                    .weight(50)
                    .ttlSeconds(30)
                    .build());

    private static String evaluate(String text) {
        Expression<ServiceInstance> filter;
        try {
            filter = Filter.parse(text);
        } catch (FilterException malformed) {
            return "error";
        }
        StringBuilder passes = new StringBuilder();
        RECORDS.forEach(record -> passes.append(filter.test(record, FilterTest::noLimit) ? '1' : '0'));
        return passes.toString();
    }

    private static ServiceInstance inZone(String zone) {
        return ServiceInstance.builder("web", "i", new AgentIdentity("a", 0))
                .address("h", 1)
                .zone(zone)
                .weight(1)
                .ttlSeconds(10)
                .build();
    }

    private static void assertProblem(String problem, String filter) {
        String message = String.valueOf(
                assertThrows(FilterException.class, () -> Filter.parse(filter)).getMessage());
        assertTrue(message.contains(problem), message);
    }

    /** Expected results were generated with Consul's implementation by {@code src/test/go-bexpr/main.go}. */
    @Test
    void evaluatesFiltersLikeConsul() throws IOException {
        List<String> cases;
        try (BufferedReader lines = new BufferedReader(new InputStreamReader(
                Objects.requireNonNull(FilterTest.class.getResourceAsStream("go-bexpr.tsv")),
                StandardCharsets.UTF_8))) {
            cases = lines.lines().toList();
        }
        assertTrue(cases.size() > 400);
        List<String> different = new ArrayList<>();
        for (String line : cases) {
            String[] parts = line.split("\t", -1);
            String result = evaluate(parts[0]);
            if (!result.equals(parts[1])) {
                different.add(parts[0] + ": " + result + ", in Consul " + parts[1]);
            }
        }
        assertEquals(List.of(), different);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '~',
            value = {
                "zne == a|1|unknown field 'zne': valid fields are service, id, address, port, status, zone, tags, meta,",
                "zone = a|6|'=' is not an operator: use == or !=",
                "zone == eu-1|11|unexpected '-': use double quotes for values other than words and numbers",
                "zone == a b|11|expected 'and', 'or' or the end, found 'b'",
                "zone ==|8|expected a value, found the end",
                "zone|5|expected an operator: ==, !=, contains, matches, in or is empty, found the end",
                "(zone == a|11|expected 'and', 'or' or the ')' for character 1, found the end",
                "zone == \"a|9|this string has no closing \"",
                "zone is full|9|expected 'empty' or 'not empty', found 'full'",
                "zone not a|10|expected 'contains', 'matches' or 'in', found 'a'",
                "tags == a|6|tags is a list: use contains, in or is empty",
                "1 in port|6|port is a number: use == or !=",
                "port == http|9|port is an integer, but 'http' is not",
                "meta.a.b == 1|1|a key with dots or other special characters has to be written as meta[\"a.b\"]",
                "id matches \"(\"|12|invalid regular expression: error parsing regexp: missing closing )",
                "id matches \"\\d\"|13|'\\d' is not an escape sequence: use \\\\ for a backslash, or `backquotes`",
                "\"a\" == zone|1|expected 'in' or 'not in' and a field after a value, as in \"blue\" in tags",
                "zone == a and 🙂|15|unexpected '🙂'",
                "tags contains \"🙂\" and foo == 1|23|unknown field 'foo'",
            })
    void reportsPositionAndReasonOfErrors(String filter, int position, String problem) {
        FilterException error = assertThrows(FilterException.class, () -> Filter.parse(filter));
        assertTrue(
                String.valueOf(error.getMessage()).startsWith("filter, character " + position + ": " + problem),
                error.getMessage());
    }

    @Test
    void limitsLengthDepthAndNumberOfTests() {
        String test = "zone == a";
        assertEquals("000", evaluate("(".repeat(Filter.MAX_DEPTH) + test + ")".repeat(Filter.MAX_DEPTH)));
        assertEquals("111", evaluate("not ".repeat(Filter.MAX_DEPTH - 1) + test));
        assertProblem("nested more than 100 levels", "(".repeat(Filter.MAX_DEPTH + 1));
        assertProblem("nested more than 100 levels", "not ".repeat(Filter.MAX_DEPTH + 1));
        assertEquals("000", evaluate(test + " or zone == a".repeat(Filter.MAX_TESTS - 1)));
        assertProblem("more than 100 tests", test + " or zone == a".repeat(Filter.MAX_TESTS));
        assertProblem("longer than 2000 characters", " ".repeat(Filter.MAX_LENGTH + 1));
    }

    /** The first expression would compile to a billion instructions. */
    @Test
    void limitsSizeOfRegularExpressions() {
        assertProblem("too large", "id matches \"((a{1000}){1000}){1000}\"");
        assertProblem("too large", "id matches \"a{600}\" or id matches \"b{600}\"");
        assertProblem("too large", "id matches \"(((((a|b){9}){9}){9}){9}){9}\"");
        assertEquals("000", evaluate("id matches \"^[a-z]([a-z0-9-]{0,61}[a-z0-9])?x$\""));
    }

    @Test
    void estimateSeesThroughQuotesFlagsAndOpenGroups() {
        assertTrue(RegexCompiler.estimate("\\Q[\\E((b{1000}){1000}){1000}") > 1_000_000);
        assertTrue(RegexCompiler.estimate("a{50}(?i){50}\\Q\\E{50}(?i){50}") > 1_000_000);
        assertTrue(RegexCompiler.estimate("(".repeat(1_000)) < 3_000);
    }

    /** Random expressions composed of constructs that could mislead the estimate. */
    @Test
    void estimateIsAtLeastHalfOfActualSize() {
        List<String> parts = List.of(
                "a",
                "b",
                "(",
                "(?:",
                "(?P<n>",
                ")",
                ")",
                "{3}",
                "{3}",
                "{2,}",
                "{0,3}",
                "*",
                "+",
                "?",
                "|",
                ".",
                "^",
                "[",
                "[^",
                "]",
                "-",
                "[:",
                ":]",
                "[:alpha:]",
                "\\Q",
                "\\E",
                "\\[",
                "\\]",
                "\\pL",
                "\\p{Greek}",
                "\\x{41}",
                "\\",
                "(?i)",
                "(?s)",
                "(?i-s:",
                "A-",
                "{",
                "}",
                "$",
                "\\b");
        Random random = new Random(7);
        int compiled = 0;
        for (int i = 0; i < 200_000; i++) {
            StringBuilder regex = new StringBuilder();
            for (int part = random.nextInt(14); part >= 0; part--) {
                regex.append(parts.get(random.nextInt(parts.size())));
            }
            String text = regex.toString();
            try {
                int size = Pattern.compile(text).programSize();
                compiled++;
                assertTrue(size <= 2 * RegexCompiler.estimate(text) + 4, () -> text + " has " + size + " instructions");
            } catch (PatternSyntaxException refused) {
                // Rejected by the estimate or by the compiler.
            }
        }
        assertTrue(compiled > 10_000, compiled + " compiled");
    }

    /** A backtracking implementation would practically never finish. */
    @Test
    void matchesRegularExpressionsInLinearTime() {
        ServiceInstance instance = inZone("a".repeat(100_000));
        assertFalse(Filter.parse("zone matches \"^(a+)+$b\"").test(instance, FilterTest::noLimit));
    }

    @Test
    void checkpointAbortsMatchOfLongText() {
        ServiceInstance instance = inZone("a".repeat(1_000_000));
        AtomicInteger calls = new AtomicInteger();
        Runnable limit = () -> {
            if (calls.incrementAndGet() > 3) {
                throw new IllegalStateException("enough");
            }
        };
        Expression<ServiceInstance> filter = Filter.parse("zone matches \"(a|b)*c\"");
        assertThrows(IllegalStateException.class, () -> filter.test(instance, limit));
    }

    /** Random text is either parsed or rejected with a {@link FilterException} whose position is within the text. */
    @Test
    void parsesOrRejectsAnyText() {
        String[] pieces = {
            "zone",
            "tags",
            "meta",
            "port",
            "not",
            "and",
            "or",
            "in",
            "is",
            "empty",
            "contains",
            "matches",
            "==",
            "!=",
            "(",
            ")",
            "[",
            "]",
            ".",
            "\"a\"",
            "\"/zone\"",
            "`(b`",
            "\"",
            "`",
            "7",
            "-1.5",
            "-",
            "\\",
            "x",
            "\u0000",
            "é",
            "\ud83d",
            "{9}",
            " ",
            " ",
            " ",
            " "
        };
        int parsed = 0;
        for (int seed = 0; seed < 20_000; seed++) {
            Random random = new Random(seed);
            List<String> words = new ArrayList<>(List.of(
                    "not", "(", "zone", "==", "a", "or", "\"b\"", "in", "tags", ")", "and", "meta.k", "matches",
                    "`^c`"));
            for (int change = random.nextInt(4); change > 0; change--) {
                String piece = pieces[random.nextInt(pieces.length)];
                int at = random.nextInt(words.size());
                switch (random.nextInt(3)) {
                    case 0 -> words.remove(at);
                    case 1 -> words.add(at, piece);
                    default -> words.set(at, piece);
                }
            }
            String text = String.join(random.nextInt(5) == 0 ? "" : " ", words);
            try {
                Expression<ServiceInstance> filter = Filter.parse(text);
                RECORDS.forEach(record -> filter.test(record, FilterTest::noLimit));
                parsed++;
            } catch (FilterException refused) {
                int position = Integer.parseInt(
                        String.valueOf(refused.getMessage()).replaceFirst("(?s)filter, character (\\d+): .*", "$1"));
                assertTrue(position >= 1 && position <= text.length() + 1, text + ": " + refused);
            }
        }
        assertTrue(parsed > 5_000 && parsed < 15_000, "filters among the texts: " + parsed);
    }

    private static void noLimit() {}
}
