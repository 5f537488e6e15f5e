package dev.rollcall.agent.testing.releases.build;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;
import org.xml.sax.SAXException;

/** Prints the tests that a build skipped, by reason, from the reports of Surefire and Failsafe in all modules. */
public final class SkippedTests {
    private record Skip(String type, String reason) {
        static Skip of(String className, String text) {
            String reason = text.strip().lines().findFirst().orElse("no reason given");
            return new Skip(className.replaceFirst(".*\\.", ""), reason.replaceFirst(".*Assumption failed: ", ""));
        }
    }

    private SkippedTests() {}

    /** Arguments: the root of the checkout, the start of the build, and a file for a copy of the output. */
    public static void main(String[] args) throws Exception {
        List<String> lines = summary(Path.of(args[0]).normalize(), Instant.parse(args[1]));
        Files.write(Path.of(args[2]), lines);
        lines.forEach(System.out::println);
    }

    /** Reports from before the start are left over from other builds, and are ignored. */
    static List<String> summary(Path root, Instant start)
            throws IOException, ParserConfigurationException, SAXException {
        List<Skip> skips = new ArrayList<>();
        for (Path report : find(root, ".*(surefire|failsafe)-reports.TEST-.*\\.xml", start)) {
            skips.addAll(skipsOfReport(report));
        }
        for (Path aborted : find(root, ".*target.aborted.*\\.txt", start)) { // written by AbortedContainers
            List<String> fields = Files.readAllLines(aborted);
            skips.add(Skip.of(fields.get(0), fields.get(1)));
        }
        List<String> lines = new ArrayList<>();
        skips.stream()
                .collect(groupingBy(Skip::reason, TreeMap::new, groupingBy(Skip::type, TreeMap::new, counting())))
                .forEach((reason, types) -> lines.add(types.entrySet().stream()
                        .map(type -> type.getKey() + " (" + type.getValue() + ")")
                        .collect(joining(", ", "tests: skipped: ", ": " + reason))));
        return lines;
    }

    private static List<Skip> skipsOfReport(Path report)
            throws IOException, ParserConfigurationException, SAXException {
        Element suite = DocumentBuilderFactory.newDefaultInstance()
                .newDocumentBuilder()
                .parse(report.toFile())
                .getDocumentElement();
        // A disabled test has a message. An aborted one has the stack trace of its assumption.
        return elements(suite, "skipped").stream()
                .map(skipped ->
                        skipped.hasAttribute("message") ? skipped.getAttribute("message") : skipped.getTextContent())
                .map(text -> Skip.of(suite.getAttribute("name"), text))
                .toList();
    }

    private static List<Path> find(Path root, String pattern, Instant start) throws IOException {
        try (Stream<Path> files = Files.find(
                root,
                6,
                (file, attributes) -> file.toString().matches(pattern)
                        && !attributes.lastModifiedTime().toInstant().isBefore(start))) {
            return files.toList();
        }
    }

    private static List<Element> elements(Element parent, String name) {
        NodeList nodes = parent.getElementsByTagName(name);
        return IntStream.range(0, nodes.getLength())
                .mapToObj(i -> (Element) nodes.item(i))
                .toList();
    }
}
