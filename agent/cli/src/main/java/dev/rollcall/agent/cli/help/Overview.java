package dev.rollcall.agent.cli.help;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Model.CommandSpec;

/** The text of {@code rollcall --help}: the installed commands by task, within 24 lines of 80 columns. */
public final class Overview {
    private record Group(String task, String commands) {}

    private static final List<Group> GROUPS = List.of(
            new Group("Run", "agent reload handover run template kubernetes"),
            new Group("Find services", "services instances checks history consumers xds"),
            new Group("Change services", "register deregister drain set split failover protect"),
            new Group("Check the cluster", "doctor status members agents support-bundle"),
            new Group("Change the cluster", "member move-leader snapshot site"),
            new Group("Secure it", "invite login logout revoke audit certs auth token"),
            new Group("Use the store", "kv import export adopt publish"),
            new Group("This program", "help version completion man archive"));

    private Overview() {}

    public static String text(CommandSpec root) {
        List<String> remaining = new ArrayList<>(
                CommandTree.subcommands(root).stream().map(CommandSpec::name).toList());
        StringBuilder commands = new StringBuilder();
        for (Group group : GROUPS) {
            List<String> installed = new ArrayList<>(List.of(group.commands().split(" ", -1)));
            installed.retainAll(remaining);
            remaining.removeAll(installed);
            commands.append(line(group.task(), installed));
        }
        return """
                Rollcall: a service-discovery agent with the etcd v3 API.

                Usage: rollcall COMMAND [OPTIONS]

                """ + commands + line("Other", remaining) + """

                Examples:
                  rollcall agent --init --service web --service-port 8080
                  rollcall agent --join INVITATION --service orders --service-port 8080
                  rollcall instances orders

                rollcall help --all      what each command does
                rollcall COMMAND --help  the options of a command
                rollcall agent --help    the flags of an agent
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

    private static String line(String task, List<String> commands) {
        return commands.isEmpty() ? "" : String.format(Locale.ROOT, "  %-20s%s\n", task, String.join(", ", commands));
    }
}
