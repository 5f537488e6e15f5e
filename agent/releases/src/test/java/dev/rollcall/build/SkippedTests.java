package dev.rollcall.build;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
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

    /** Arguments: the root of the checkout, {@code test.seed}, {@code test.long}, and a file for a copy of the output. */
    public static void main(String[] args) throws Exception {
        List<String> lines = new ArrayList<>(summary(Path.of(args[0]).normalize(), args[1]));
        switch (args[2]) {
            case "none" -> lines.add("Long tests are not part of this build: .ci/run runs a sample, -Pfull runs all.");
            case "rotation" -> lines.add("Long tests rotate: this seed and the next nine cover all.");
            default -> {}
        }
        lines.add("Seed of the tests: " + args[1]);
        Files.write(Path.of(args[3]), lines);
        lines.forEach(System.out::println);
    }

    /** Reports with another seed are left over from other builds, and are ignored. */
    static List<String> summary(Path root, String seed) throws IOException, ParserConfigurationException, SAXException {
        List<Skip> skips = new ArrayList<>();
        for (Path report : find(root, ".*(surefire|failsafe)-reports.TEST-.*\\.xml")) {
            skips.addAll(skipsOfReport(report, seed));
        }
        for (Path aborted : find(root, ".*target.aborted.*\\.txt")) { // written by AbortedContainers
            List<String> fields = Files.readAllLines(aborted);
            if (fields.get(0).equals(seed)) {
                skips.add(Skip.of(fields.get(1), fields.get(2)));
            }
        }
        List<String> lines = new ArrayList<>(List.of("Skipped tests: " + skips.size()));
        skips.stream()
                .collect(groupingBy(Skip::reason, TreeMap::new, groupingBy(Skip::type, TreeMap::new, counting())))
                .forEach((reason, types) -> lines.add(types.entrySet().stream()
                        .map(type -> type.getKey() + " (" + type.getValue() + ")")
                        .collect(joining(", ", "  skipped: ", ": " + reason))));
        return lines;
    }

    private static List<Skip> skipsOfReport(Path report, String seed)
            throws IOException, ParserConfigurationException, SAXException {
        Element suite = DocumentBuilderFactory.newDefaultInstance()
                .newDocumentBuilder()
                .parse(report.toFile())
                .getDocumentElement();
        boolean current = elements(suite, "property").stream()
                .anyMatch(property -> property.getAttribute("name").equals("test.seed")
                        && property.getAttribute("value").equals(seed));
        if (!current) {
            return List.of();
        }
        // A disabled test has a message. An aborted one has the stack trace of its assumption.
        return elements(suite, "skipped").stream()
                .map(skipped ->
                        skipped.hasAttribute("message") ? skipped.getAttribute("message") : skipped.getTextContent())
                .map(text -> Skip.of(suite.getAttribute("name"), text))
                .toList();
    }

    private static List<Path> find(Path root, String pattern) throws IOException {
        try (Stream<Path> files =
                Files.find(root, 5, (file, attributes) -> file.toString().matches(pattern))) {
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
