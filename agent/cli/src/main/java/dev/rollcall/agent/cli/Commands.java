package dev.rollcall.agent.cli;

import dev.rollcall.net.text.PlainText;
import dev.rollcall.net.text.TextFile;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.spi.ToolProvider;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * The commands that query or control a running agent. Errors are one line; the exit code is 2 for invalid arguments and 1
 * for other errors.
 */
@Command(
        name = "rollcall",
        description = "Queries and controls a running agent.",
        subcommands = {
            ServicesCommand.class,
            InstancesCommand.class,
            HistoryCommand.class,
            DrainCommand.class,
            MembersCommand.class,
            MemberCommand.class,
            MoveLeaderCommand.class,
            StatusCommand.class,
            DoctorCommand.class,
            SupportBundleCommand.class,
            SnapshotCommand.class,
            CertsCommand.class,
            AuthCommand.class,
            TokenCommand.class,
            KvCommand.class
        })
public final class Commands implements ToolProvider {
    static final String DEFAULT_ENDPOINT = "http://127.0.0.1:2379";
    /** Exit code for an error of the command line. */
    private static final int USAGE = 2;

    /** Options with a variable, {@code ROLLCALL_*} or {@code ETCDCTL_*}. */
    private static final Set<String> FROM_ENVIRONMENT = Set.of(
            "--endpoints",
            "--cacert",
            "--cert",
            "--key",
            "--insecure-skip-tls-verify",
            "--insecure-transport",
            "--user",
            "--password",
            "--token");

    private static final String BENCH = "bench";

    /** Used by {@link java.util.ServiceLoader}: this is how the program finds its commands. */
    public Commands() {}

    @Override
    public String name() {
        return "rollcall";
    }

    @Override
    public int run(PrintStream out, PrintStream err, String... args) {
        return run(
                List.of(args), System.getenv(), new BinaryPrintWriter(out, false, BinaryPrintWriter.isTerminal()), err);
    }

    @Override
    public int run(PrintWriter out, PrintWriter err, String... args) {
        throw new UnsupportedOperationException("values that are not text need a byte stream");
    }

    /** Runs a command and returns the exit code. */
    public static int run(List<String> args, Map<String, String> environment, PrintStream out, PrintStream err) {
        return run(args, environment, new BinaryPrintWriter(out, false, false), err);
    }

    private static int run(List<String> args, Map<String, String> environment, PrintWriter lines, PrintStream err) {
        PrintWriter errors = new BinaryPrintWriter(err, true, false);
        Map<String, String> variables = TextFile.variables(environment);
        CommandLine commands = new CommandLine(new Commands());
        ServiceLoader.load(ExternalCommand.class).forEach(commands::addSubcommand);
        if (args.get(0).equals(BENCH) && !commands.getSubcommands().containsKey(BENCH)) {
            errors.println(
                    "rollcall: bench is not installed: copy rollcall-bench.jar of this version into bench/ next to"
                            + " rollcall.jar");
            return 1;
        }
        addHelpOption(commands);
        int exit = commands.setOut(lines)
                .setErr(errors)
                .setCaseInsensitiveEnumValuesAllowed(true)
                .setAbbreviatedOptionsAllowed(false)
                .setExpandAtFiles(false)
                // Values from the environment are literal; only the help has variables.
                .setInterpolateVariables(false)
                .setExecutionStrategy(parsed -> {
                    commands.setInterpolateVariables(true);
                    return new CommandLine.RunLast().execute(parsed);
                })
                .setUsageHelpAutoWidth(true)
                .setDefaultValueProvider(arg -> defaultValue(arg, variables))
                .setParameterExceptionHandler((wrong, given) -> {
                    boolean command = wrong instanceof CommandLine.UnmatchedArgumentException
                            && wrong.getCommandLine() == commands;
                    String what = command ? "unknown command '" + given[0] + "'" : firstLine(wrong.getMessage());
                    errors.println("rollcall: " + what + ", see "
                            + wrong.getCommandLine().getCommandSpec().qualifiedName() + " --help");
                    return USAGE;
                })
                .setExecutionExceptionHandler((failure, command, result) -> {
                    String line = failure instanceof CommandException expected ? expected.line() : failure.toString();
                    errors.println("rollcall: " + PlainText.escape(line));
                    return 1;
                })
                .execute(args.toArray(String[]::new));
        if (lines.checkError() && exit == 0) {
            errors.println("rollcall: " + CommandException.NO_OUTPUT);
            return 1;
        }
        return exit;
    }

    /** Adds {@code --help} to a command and its subcommands. */
    private static void addHelpOption(CommandLine command) {
        command.getCommandSpec()
                .addOption(OptionSpec.builder("-h", "--help")
                        .usageHelp(true)
                        .description("shows this help")
                        .build());
        command.getSubcommands().values().forEach(Commands::addHelpOption);
    }

    /** Returns the value that the same option has before a subcommand, or else in the environment. */
    private static @Nullable String defaultValue(ArgSpec arg, Map<String, String> environment) {
        if (!(arg instanceof OptionSpec option)) {
            return null;
        }
        CommandSpec parent = option.command().parent();
        OptionSpec earlier = parent == null ? null : parent.findOption(option.longestName());
        return earlier == null || earlier.stringValues().isEmpty()
                ? fromEnvironment(option, environment)
                : earlier.stringValues().get(0);
    }

    private static @Nullable String fromEnvironment(OptionSpec option, Map<String, String> environment) {
        if (!FROM_ENVIRONMENT.contains(option.longestName())) {
            return null;
        }
        String name = option.longestName().substring(2).toUpperCase(Locale.ROOT).replace('-', '_');
        for (String prefix : List.of("ROLLCALL_", "ETCDCTL_")) {
            String given = environment.get(prefix + name);
            if (given != null && !given.isBlank()) {
                return given;
            }
        }
        return null;
    }

    private static String firstLine(@Nullable String message) {
        return message == null ? "" : message.lines().findFirst().orElse("");
    }
}
