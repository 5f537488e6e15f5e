package dev.rollcall.agent.cli.help;

import dev.rollcall.registry.platform.process.CommandHelp;
import dev.rollcall.registry.platform.process.CommandJars;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Completes and reads picocli's model of the commands. */
public final class CommandTree {
    /** The launcher scripts list the commands that they run themselves, or build on demand, in this property. */
    private static final String SCRIPTS = "rollcall.scripts";

    private static final List<CommandHelp> NOT_LOADED = List.of(
            new CommandHelp(
                    "archive", "", List.of("Creates the AppCDS archives, with which agents start faster."), List.of()),
            new CommandHelp(
                    "bench",
                    "COMMAND",
                    List.of("Loads a server of the etcd v3 API and measures it.", "See rollcall bench --help."),
                    List.of()),
            new CommandHelp(
                    "kubernetes", "COMMAND", List.of("Joins a Kubernetes cluster with the registry."), List.of()),
            new CommandHelp(
                    "demo",
                    "[OPTIONS]",
                    List.of("Runs an example cluster under load.", "See rollcall demo --help for its options."),
                    List.of()));

    private static final Pattern PATH = Pattern.compile("(FILE|DIR|PATH)(\\|(FILE|DIR))?");

    private CommandTree() {}

    /** Adds the commands that picocli does not run. They can only show their help. */
    public static void addOthers(CommandLine root, List<CommandHelp> others) {
        List<String> scripts = List.of(System.getProperty(SCRIPTS, "").split(",", -1));
        List<CommandHelp> all = new ArrayList<>(others);
        NOT_LOADED.stream()
                .filter(command -> scripts.contains(command.name()) || CommandJars.isInstalled(command.name()))
                .filter(command -> !root.getSubcommands().containsKey(command.name()))
                .forEach(all::add);
        for (CommandHelp command : all) {
            List<String> words = List.of(command.name().split(" ", -1));
            CommandSpec parent = find(root, words.subList(0, words.size() - 1)).getCommandSpec();
            CommandSpec spec = CommandSpec.create().interpolateVariables(false).addOption(helpOption());
            spec.usageMessage()
                    .customSynopsis(("rollcall " + command.name() + " " + command.arguments()).strip())
                    .description(command.description().toArray(String[]::new));
            command.options().forEach(option -> spec.addOption(option(option)));
            parent.addSubcommand(words.get(words.size() - 1), spec);
        }
    }

    /** Creates the option {@code --help}. */
    public static OptionSpec helpOption() {
        return OptionSpec.builder("-h", "--help")
                .usageHelp(true)
                .description("shows this help")
                .build();
    }

    private static OptionSpec option(CommandHelp.Option option) {
        OptionSpec.Builder spec = OptionSpec.builder(option.names().toArray(String[]::new))
                .description(option.meaning().replace("%", "%%"));
        String value = option.placeholder();
        if (value.isEmpty()) {
            return spec.type(boolean.class).build();
        }
        // Words in capitals, as in TIME|COUNT, are no choices.
        if (value.matches("[\\w.]+(\\|[\\w.]+)+") && !value.matches("[A-Z|]+")) {
            spec.completionCandidates(List.of(value.split("\\|", -1)));
        }
        Class<?> type = option.repeated() ? String[].class : String.class;
        return spec.paramLabel(value).type(type).build();
    }

    /** Returns the last command that the words name, and the root if they name none. */
    public static CommandLine find(CommandLine root, List<String> words) {
        CommandLine next = words.isEmpty() ? null : root.getSubcommands().get(words.get(0));
        return next == null ? root : find(next, words.subList(1, words.size()));
    }

    /** A command and all below it. */
    public static Stream<CommandSpec> withDescendants(CommandSpec command) {
        return Stream.concat(Stream.of(command), subcommands(command).stream().flatMap(CommandTree::withDescendants));
    }

    public static List<CommandSpec> subcommands(CommandSpec command) {
        return command.subcommands().values().stream()
                .map(CommandLine::getCommandSpec)
                .filter(spec -> !spec.usageMessage().hidden())
                .distinct()
                .toList();
    }

    public static List<OptionSpec> options(CommandSpec command) {
        return command.options().stream().filter(option -> !option.hidden()).toList();
    }

    /** A description up to its first period or colon. */
    static String summary(CommandSpec command) {
        return text(command.usageMessage().description()).split("[.:]( |$)", 2)[0];
    }

    /** Joins the lines of a description, which picocli treats as format strings. */
    public static String text(String... lines) {
        return String.join(" ", lines).replace("%n", " ").replace("%%", "%");
    }

    static boolean isPath(ArgSpec argument) {
        return PATH.matcher(argument.paramLabel()).matches();
    }
}
