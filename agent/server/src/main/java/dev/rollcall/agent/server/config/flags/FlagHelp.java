package dev.rollcall.agent.server.config.flags;

import dev.rollcall.registry.platform.process.CommandHelp;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Formats the flag table for {@code rollcall agent --help}, completion and the man page. */
public final class FlagHelp {
    private static final List<String> DESCRIPTION = List.of(
            "Runs an agent. The word agent may be omitted before a flag.",
            "Flags override the variables ROLLCALL_<NAME>, which override ETCD_<NAME> for flags that etcd has.");

    private FlagHelp() {}

    /** The flags as a command, for completion and the man page. */
    public static CommandHelp command() {
        List<CommandHelp.Option> options = new ArrayList<>();
        for (Flag flag : Flag.values()) {
            String meaning = flag.meaning()
                    + repeatedNote(flag)
                    + (flag.defaultText().isEmpty() ? "" : " Default: " + flag.defaultText() + ".");
            options.add(new CommandHelp.Option(List.of(flag.toString()), flag.placeholder(), meaning, flag.repeated()));
        }
        return new CommandHelp("agent", "[FLAGS]", DESCRIPTION, options);
    }

    /** The flags as plain text, one or two lines each, by section. */
    public static String text() {
        StringBuilder text = new StringBuilder("Usage: rollcall agent [FLAGS]\n");
        DESCRIPTION.forEach(line -> text.append(line).append('\n'));
        for (Flag.Section section : Flag.Section.values()) {
            text.append('\n').append(section.title()).append(" flags:\n");
            for (Flag flag : Flag.values()) {
                if (flag.section() == section) {
                    String usual = flag.defaultText().isEmpty() ? "" : "(" + flag.defaultText() + ")";
                    String line = String.format(Locale.ROOT, "  %-42s %s", flag + " " + flag.placeholder(), usual);
                    text.append(line.stripTrailing()).append('\n');
                    text.append("      ").append(flag.meaning() + repeatedNote(flag) + "\n");
                }
            }
        }
        return text.toString();
    }

    static String repeatedNote(Flag flag) {
        return flag.repeated() ? " Can be repeated; the variable takes a comma-separated list." : "";
    }
}
