package dev.rollcall.agent.cli.help;

import dev.rollcall.registry.platform.settings.Spelling;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Suggests the subcommand or option that a user meant. picocli's own suggestions include names that are not similar. */
public final class Suggestions {
    private static final int MIN_PREFIX = 3;

    private Suggestions() {}

    /** Returns null if no name of the command is similar to the word. */
    public static @Nullable String of(CommandSpec command, String word) {
        Stream<String> known = word.startsWith("-")
                ? CommandTree.options(command).stream().map(OptionSpec::longestName)
                : CommandTree.subcommands(command).stream().map(CommandSpec::name);
        List<String> names = known.toList();
        String typed = word.split("=", 2)[0].toLowerCase(Locale.ROOT);
        var longer = names.stream().filter(name -> name.startsWith(typed)).toList();
        String meant =
                longer.size() == 1 && typed.length() >= MIN_PREFIX ? longer.get(0) : Spelling.nearest(typed, names);
        return word.equals(meant) ? null : meant;
    }
}
