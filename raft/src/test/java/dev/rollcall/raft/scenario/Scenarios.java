package dev.rollcall.raft.scenario;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Runs the scenarios in {@code src/test/resources/scenarios}, or records their current output. */
final class Scenarios {
    private static final Path FOLDER = Path.of("src/test/resources/scenarios");

    private static final String ENDING = ".txt";

    /** Writes the current output to the files instead of comparing it, for review with git diff. */
    static final boolean WRITE = Boolean.getBoolean("scenario.write");

    private Scenarios() {}

    /** Returns all scenarios, by folder and name. */
    static List<Scenario> all() {
        try (Stream<Path> found = Files.walk(FOLDER)) {
            return found.filter(f -> f.toString().endsWith(ENDING))
                    .sorted()
                    .map(Scenario::read)
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** @param write whether to record the output instead of comparing it */
    static void play(Scenario scenario, boolean write) {
        ScenarioRunner stage = new ScenarioRunner();
        List<List<String>> all = new ArrayList<>();
        for (Scenario.Step step : scenario.steps()) {
            List<String> printed;
            try {
                printed = stage.run(step.command());
            } catch (RuntimeException | AssertionError e) {
                record(write, scenario, all);
                throw new AssertionError(
                        scenario.where(step.line()) + ": " + step.command() + ": " + e.getMessage(), e);
            }
            all.add(printed);
            if (!write && !printed.equals(step.expected())) {
                throw new AssertionError(scenario.where(step.line()) + ": " + Scenario.COMMAND + step.command() + "\n"
                        + difference(step.expected(), printed));
            }
        }
        record(write, scenario, all);
    }

    private static void record(boolean write, Scenario scenario, List<List<String>> printed) {
        if (write) {
            scenario.rewrite(printed);
        }
    }

    /** Formats the difference: expected lines start with -, actual lines with +, common lines with a space. */
    private static String difference(List<String> expected, List<String> printed) {
        StringBuilder text = new StringBuilder();
        expected.forEach(l -> text.append(printed.contains(l) ? "" : "- " + l + "\n"));
        printed.forEach(
                l -> text.append(expected.contains(l) ? "  " : "+ ").append(l).append('\n'));
        return text.toString();
    }
}
