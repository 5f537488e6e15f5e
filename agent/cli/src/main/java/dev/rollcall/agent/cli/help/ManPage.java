package dev.rollcall.agent.cli.help;

import dev.rollcall.registry.platform.process.Version;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/** Generates man pages in roff. The generator of picocli writes AsciiDoc, which would add Ruby to the build. */
public final class ManPage {
    private final CommandSpec command;
    private final StringBuilder page = new StringBuilder();

    private ManPage(CommandSpec command) {
        this.command = command;
    }

    /** Returns the pages of a command and of all below it, by file name. */
    public static Map<String, String> all(CommandSpec root) {
        Map<String, String> pages = new TreeMap<>();
        CommandTree.withDescendants(root)
                .forEach(command -> pages.put(command.qualifiedName("-") + ".1", new ManPage(command).render()));
        return pages;
    }

    private String render() {
        String name = command.qualifiedName("-");
        // Without a date, two builds have the same pages.
        macro(".TH " + name.toUpperCase(Locale.ROOT) + " 1 \"\" \"Rollcall " + Version.ROLLCALL + "\"\n.nh\n.ad l");
        macro(".SH NAME");
        text(name + " - " + CommandTree.summary(command));
        macro(".SH SYNOPSIS");
        command.usageMessage().abbreviateSynopsis(true);
        Help help = new Help(command, Help.defaultColorScheme(Help.Ansi.OFF));
        text(help.synopsis(0).replaceAll("\\s+", " "));
        macro(".SH DESCRIPTION");
        for (String paragraph : command.usageMessage().description()) {
            macro(".PP");
            text(CommandTree.text(paragraph));
        }
        arguments();
        List<CommandSpec> subcommands = CommandTree.subcommands(command);
        section("COMMANDS", subcommands);
        subcommands.forEach(each -> item(each.qualifiedName("-") + "(1)", CommandTree.summary(each) + "."));
        examples();
        if (command.parent() != null) {
            macro(".SH SEE ALSO");
            text(command.parent().qualifiedName("-") + "(1)");
        }
        return page.toString();
    }

    private void arguments() {
        section("ARGUMENTS", command.positionalParameters());
        for (PositionalParamSpec argument : command.positionalParameters()) {
            item(argument.paramLabel(), CommandTree.text(argument.description()));
        }
        macro(".SH OPTIONS");
        List<OptionSpec> options = new ArrayList<>(CommandTree.options(command));
        options.sort(Comparator.comparing(ManPage::isCommon));
        for (OptionSpec option : options) {
            String label = option.arity().min() == 0 ? "[=" + option.paramLabel() + "]" : " " + option.paramLabel();
            String value = option.arity().max() == 0 ? "" : label;
            item(String.join(", ", option.names()) + value, CommandTree.text(option.description()));
        }
    }

    /** Whether most commands have the option, as they have those of the connection. */
    private static boolean isCommon(OptionSpec option) {
        List<CommandSpec> all = CommandTree.subcommands(option.command().root());
        var having = all.stream().filter(each -> each.findOption(option.longestName()) != null);
        return having.count() > all.size() / 3;
    }

    private void examples() {
        List<String> lines = Arrays.stream(command.usageMessage().footer())
                .dropWhile(line -> !line.startsWith("Example"))
                .toList();
        section("EXAMPLES", lines);
        for (String line : lines) {
            macro(".br");
            text(CommandTree.text(line).replaceFirst("^Examples?:", ""));
        }
    }

    private void section(String title, List<?> content) {
        if (!content.isEmpty()) {
            macro(".SH " + title);
        }
    }

    private void item(String term, String meaning) {
        macro(".TP\n\\fB" + escape(term) + "\\fR");
        text(meaning);
    }

    private void macro(String line) {
        page.append(line).append('\n');
    }

    private void text(String line) {
        macro((line.strip().startsWith(".") ? "\\&" : "") + escape(line.strip()));
    }

    /** Keeps hyphens and quotes as they are typed in a shell. */
    private static String escape(String text) {
        return text.replace("\\", "\\e").replace("-", "\\-").replace("'", "\\(aq");
    }
}
