package dev.rollcall.agent.cli.help;

import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import picocli.CommandLine.Model.CommandSpec;

/** The text of {@code rollcall --help}: the commands of daily work, and the names of the others, within 24 lines of 80 columns. */
public final class Overview {
    private static final int WIDTH = 80;
    private static final String DAILY = """
              agent      runs an agent: rollcall agent --service web --service-port 8080
              services   lists the services
              instances  lists the instances of a service, or says why it has none
              history    shows what has happened, when, and by whom
              drain      takes instances out of traffic; --undo ends that
              set        overrides the weight or the tags; --undo ends that
              split      divides the traffic among tags; --undo ends that
              diff       compares the settings of the cluster with files
              apply      makes the settings equal to files
              doctor     checks the cluster, and says what to do
            """;

    private Overview() {}

    public static String text(CommandSpec root) {
        List<String> daily =
                DAILY.lines().map(line -> line.strip().split(" ", 2)[0]).toList();
        String others = CommandTree.subcommands(root).stream()
                .map(CommandSpec::name)
                .filter(name -> !daily.contains(name))
                .sorted()
                .collect(Collectors.joining(", ", "More: ", ""));
        return """
                Rollcall: a service-discovery agent with the etcd v3 API.
                Usage: rollcall COMMAND [OPTIONS]

                """ + DAILY + "\n" + others.replaceAll("(.{1," + WIDTH + "})( |$)", "$1\n") + """

                rollcall COMMAND --help  the options of a command
                rollcall help --all      what each command does
                """;
    }

    /** The text of {@code rollcall help --all}: one line for each command. */
    public static String all(CommandSpec root) {
        StringBuilder text = new StringBuilder("Usage: rollcall COMMAND [OPTIONS]\n\nCommands:\n");
        CommandTree.subcommands(root).stream()
                .map(command -> String.format(Locale.ROOT, "  %-14s  %s", command.name(), CommandTree.summary(command)))
                .sorted()
                .forEach(line -> text.append(line).append('\n'));
        return text.toString();
    }
}
