package dev.rollcall.agent.config.flags;

import java.util.Locale;

/** Formats the flag table for {@code --help}. */
public final class FlagHelp {
    private FlagHelp() {}

    /** The flags as plain text, one or two lines each, by section. */
    public static String text() {
        StringBuilder text = new StringBuilder(8_192);
        for (Flag.Section section : Flag.Section.values()) {
            text.append('\n').append(section.title()).append(" flags:\n");
            for (Flag flag : Flag.values()) {
                if (flag.section() == section) {
                    String head = "--" + flag.flag() + " " + flag.placeholder();
                    String line = String.format(Locale.ROOT, "  %-42s %s", head, defaultText(flag));
                    text.append(line.stripTrailing()).append('\n');
                    text.append("      ")
                            .append(flag.meaning())
                            .append(repeatedNote(flag))
                            .append('\n');
                }
            }
        }
        return text.toString();
    }

    static String repeatedNote(Flag flag) {
        return flag.repeated() ? " Can be repeated; the variable takes a comma-separated list." : "";
    }

    private static String defaultText(Flag flag) {
        return flag.defaultText().isEmpty() ? "" : "(" + flag.defaultText() + ")";
    }
}
