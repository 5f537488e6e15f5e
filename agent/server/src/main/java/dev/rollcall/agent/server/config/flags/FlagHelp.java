package dev.rollcall.agent.server.config.flags;

import dev.rollcall.registry.platform.process.CommandHelp;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Formats the flag table for {@code rollcall agent --help}, completion and the man page. */
public final class FlagHelp {
    private static final List<String> DESCRIPTION = List.of(
            "Runs an agent. The word agent may be omitted before a flag.",
            "Flags override the variables ROLLCALL_<NAME>, which override ETCD_<NAME> for flags that etcd has.");

    private static final Set<Flag> ESSENTIAL =
            EnumSet.of(Flag.NAME, Flag.CONFIG_FILE, Flag.DATA_DIR, Flag.LISTEN_CLIENT_URLS, Flag.INITIAL_CLUSTER);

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

    /**
     * The flags as plain text, two lines each, by section.
     *
     * @param all whether to include those that etcd has too, of which a first cluster needs only a few
     */
    public static String text(boolean all) {
        StringBuilder text = new StringBuilder("Usage: rollcall agent [FLAGS]\n");
        DESCRIPTION.forEach(line -> text.append(line).append('\n'));
        Map<Flag.Section, List<Flag>> sections = Stream.of(Flag.values())
                .filter(flag -> all || !flag.etcd() || ESSENTIAL.contains(flag))
                .collect(Collectors.groupingBy(Flag::section, TreeMap::new, Collectors.toList()));
        sections.forEach((section, flags) -> {
            text.append('\n').append(section.title()).append(" flags:\n");
            for (Flag flag : flags) {
                String usual = flag.defaultText().isEmpty() ? "" : "(" + flag.defaultText() + ")";
                String line = String.format(Locale.ROOT, "  %-42s %s", flag + " " + flag.placeholder(), usual);
                text.append(line.stripTrailing()).append('\n');
                text.append("      ").append(flag.meaning() + repeatedNote(flag) + "\n");
            }
        });
        return all
                ? text.toString()
                : text + "\n" + CommandHelp.HELP_ALL
                        + " adds the flags that etcd has too: peers, certificates, limits and logs.\n";
    }

    private static String repeatedNote(Flag flag) {
        return flag.repeated() ? " Can be repeated; the variable takes a comma-separated list." : "";
    }
}
