package dev.rollcall.registry.platform.process;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Describes a command that has a parser of its own.
 *
 * @param name the words after {@code rollcall}
 * @param arguments what follows the name in the synopsis
 */
public record CommandHelp(String name, String arguments, List<String> description, List<Option> options) {
    /** Asks for the help with the options that {@code --help} leaves out. */
    public static final String HELP_ALL = "--help-all";

    private static final Pattern OPTION = Pattern.compile("  (?:(-\\w), )?(--[a-z-]+)(?: (\\S+))? +(.*)");

    /** @param placeholder of the value; empty if the option needs none */
    public record Option(List<String> names, String placeholder, String meaning, boolean repeated) {}

    /** Reads a help text: a line {@code Usage: rollcall NAME ARGUMENTS}, a description, and one line for each option. */
    public static CommandHelp parse(String name, String text) {
        List<String> lines = text.lines().toList();
        List<String> description = new ArrayList<>();
        List<Option> options = new ArrayList<>();
        for (String line : lines.subList(1, lines.size())) {
            Matcher option = OPTION.matcher(line);
            if (option.matches()) {
                List<String> names =
                        option.group(1) == null ? List.of(option.group(2)) : List.of(option.group(1), option.group(2));
                options.add(new Option(names, option.group(3) == null ? "" : option.group(3), option.group(4), false));
            } else if (options.isEmpty() && !line.isBlank()) {
                description.add(line);
            }
        }
        String arguments = lines.get(0).substring(("Usage: rollcall " + name).length());
        return new CommandHelp(name, arguments.strip(), description, options);
    }
}
