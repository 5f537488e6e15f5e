package dev.rollcall.agent.testing.releases;

import dev.rollcall.agent.testing.releases.UpgradeTable.Break;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Compares the recorded lines of a release with those of this build, and says how the {@link UpgradeTable} can name each loss.
 *
 * <p>A part is also named by its whole if that is lost too, such as an option by its command. A part that this build still has
 * elsewhere needs its place in the same row.
 */
final class SurfaceBreaks {
    static final String SEPARATOR = " =>";

    private SurfaceBreaks() {}

    /** @param refused the reason for each line of {@code flags.txt} that this build does not accept */
    static List<Break> ofFlags(Map<String, String> refused) {
        List<String> flags = refused.keySet().stream()
                .map(FlagProbe::settingOf)
                .filter(name -> name.startsWith("--"))
                .toList();
        List<Break> breaks = new ArrayList<>();
        refused.forEach((line, reason) -> {
            String name = FlagProbe.settingOf(line);
            String flag = FlagProbe.flagOf(name);
            breaks.add(new Break(
                    line + ": " + reason,
                    flags.contains(flag) ? List.of(List.of(flag), List.of(name)) : List.of(List.of(name))));
        });
        return breaks;
    }

    /** Compares lines of {@code commands.txt}. */
    static List<Break> ofCommands(Collection<String> released, Set<String> current) {
        List<Break> breaks = new ArrayList<>();
        for (String line : released) {
            if (current.contains(line)) {
                continue;
            }
            String last = line.substring(line.lastIndexOf(' ') + 1);
            String command = line.replaceFirst("^command ", "").replaceFirst(" -.*", "");
            List<List<String>> spellings = new ArrayList<>();
            if (line.startsWith("variable ")) {
                spellings.add(List.of(last));
            } else if (last.startsWith("-")) {
                if (command.equals("agent") || current.stream().noneMatch(other -> other.endsWith(" " + last))) {
                    spellings.add(List.of(last));
                }
                spellings.add(List.of(command, last));
            }
            for (String whole = command;
                    line.startsWith("command ") && !whole.isEmpty() && !current.contains("command " + whole);
                    whole = whole.replaceFirst(" ?\\S+$", "")) {
                spellings.add(0, List.of(whole));
            }
            breaks.add(new Break(line, spellings));
        }
        return breaks;
    }

    /** Compares lines of {@code responses.txt} with the result of {@link AgentProbe#probe}. */
    static List<Break> ofResponses(Collection<String> released, Map<String, Set<String>> current) {
        List<Break> breaks = new ArrayList<>();
        for (String line : released) {
            String[] parts = line.split(SEPARATOR, 2);
            String place = placeOf(parts[0]);
            Set<String> fields = current.get(parts[0]);
            if (fields == null) {
                breaks.add(new Break(parts[0], List.of(List.of(place))));
                continue;
            }
            List<String> lost = List.of(parts[1].split(" ", -1)).stream()
                    .filter(field -> !field.isEmpty() && !fields.contains(field))
                    .toList();
            for (String field : lost) {
                if (lost.contains(field.replaceFirst("(\\[])*\\.[^.]*$", "")) && field.lastIndexOf('.') > 0) {
                    continue; // it goes with its object
                }
                String name = nameOf(field);
                boolean elsewhere = current.values().stream()
                        .flatMap(Set::stream)
                        .anyMatch(other -> nameOf(other).equals(name));
                breaks.add(
                        new Break(parts[0] + ": " + field, List.of(elsewhere ? List.of(place, name) : List.of(name))));
            }
        }
        return breaks;
    }

    private static String nameOf(String field) {
        return field.substring(field.lastIndexOf('.') + 1);
    }

    /** Returns the route, metric, command or prefix of records in a text such as {@code voter GET /v1/agent 200}. */
    private static String placeOf(String step) {
        String[] words = step.split(" ", 3);
        if (words.length == 1) {
            return "--log-format";
        }
        return switch (words[1]) {
            case "RUN" -> words[2].replaceFirst(" (-|\\$|web\\b|[au] ).*", "");
            case "RECORD" -> words[2].replaceFirst("^(\\w+/\\w+/).*", "$1");
            default -> words[2].split("[ ?]", 2)[0];
        };
    }
}
