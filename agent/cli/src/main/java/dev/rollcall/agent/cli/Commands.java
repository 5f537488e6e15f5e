package dev.rollcall.agent.cli;

import dev.rollcall.agent.cli.help.CommandTree;
import dev.rollcall.agent.cli.help.CompletionCommand;
import dev.rollcall.agent.cli.help.Overview;
import dev.rollcall.agent.cli.help.Suggestions;
import dev.rollcall.agent.cli.migrate.CopyException;
import dev.rollcall.client.syntax.PlainText;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.platform.process.CommandEntry;
import dev.rollcall.registry.platform.process.CommandHelp;
import dev.rollcall.registry.platform.process.CommandJars;
import dev.rollcall.registry.platform.runtime.Platform;
import dev.rollcall.registry.platform.settings.EnvFile;
import dev.rollcall.registry.platform.settings.Values;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.function.Supplier;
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
        description = {
            "Service discovery with the etcd v3 API.",
            "Runs an agent, or queries and controls one. The exit code is 2 for invalid arguments and 1 for other errors."
        },
        customSynopsis = "rollcall COMMAND [OPTIONS]")
public final class Commands implements CommandEntry {
    static final String DEFAULT_ENDPOINT = "http://127.0.0.1:2379";
    private static final List<Class<?>> ALL = List.of(
            ServicesCommand.class,
            InstancesCommand.class,
            HistoryCommand.class,
            ChecksCommand.class,
            AgentsCommand.Consumers.class,
            RegisterCommand.class,
            DeregisterCommand.class,
            DrainCommand.class,
            SetCommand.class,
            SplitCommand.class,
            FailoverCommand.class,
            ProtectCommand.class,
            AdoptCommand.class,
            PublishCommand.class,
            SiteCommand.class,
            DumpCommand.class,
            DiffCommand.class,
            ApplyCommand.class,
            RunCommand.class,
            TemplateCommand.class,
            XdsCommand.class,
            ReloadCommand.class,
            HandoverCommand.class,
            AgentsCommand.class,
            MembersCommand.class,
            MemberCommand.class,
            MoveLeaderCommand.class,
            StatusCommand.class,
            DoctorCommand.class,
            SupportBundleCommand.class,
            SnapshotCommand.class,
            ImportCommand.class,
            ExportCommand.class,
            InviteCommand.class,
            LoginCommand.class,
            LoginCommand.Logout.class,
            RevokeCommand.class,
            AuditCommand.class,
            CertsCommand.class,
            AuthCommand.class,
            TokenCommand.class,
            KvCommand.class,
            CompletionCommand.class,
            ManCommand.class);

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

    /** Commands that only some installations have, and how to get them. */
    private static final Map<String, String> OPTIONAL = Map.of(
            "bench",
            Platform.CURRENT.isJvm()
                    ? "copy rollcall-bench.jar of this version into bench/ next to rollcall.jar"
                    : "run ./rollcall bench in a checkout of the sources, with --rollcall and the path of this executable",
            "kubernetes",
            Platform.CURRENT.isJvm()
                    ? "copy the directory kubernetes of this version next to rollcall.jar"
                    : "it needs the JVM, so use the archive, package or image without the native executable",
            "demo",
            "run ./rollcall demo in a checkout of the sources",
            "archive",
            "it is a command of the launcher script");

    private final Map<String, String> variables;

    /** Used by {@link java.util.ServiceLoader}: this is how the program finds its commands. */
    public Commands() {
        this(Map.of());
    }

    private Commands(Map<String, String> variables) {
        this.variables = variables;
    }

    /** The environment of a running command. */
    static Map<String, String> environment(CommandSpec command) {
        return ((Commands) command.root().userObject()).variables;
    }

    @Override
    public int run(List<String> args, Supplier<List<CommandHelp>> others, PrintStream out, PrintStream err) {
        PrintWriter lines = new BinaryPrintWriter(out, false, BinaryPrintWriter.isTerminal(1));
        return run(args, others, System.getenv(), lines, err);
    }

    /** Runs a command and returns the exit code. */
    public static int run(List<String> args, Map<String, String> environment, PrintStream out, PrintStream err) {
        return run(args, List::of, environment, new BinaryPrintWriter(out, false, false), err);
    }

    private static int run(
            List<String> args,
            Supplier<List<CommandHelp>> others,
            Map<String, String> environment,
            PrintWriter lines,
            PrintStream err) {
        PrintWriter errors = new BinaryPrintWriter(err, true, false);
        Map<String, String> variables = CredentialOptions.applicable(EnvFile.variables(environment), args);
        CommandLine commands = new CommandLine(new Commands(variables));
        String first = args.get(0);
        addCommands(commands, first, others);
        if (first.equals("help")) {
            CommandSpec root = commands.getCommandSpec();
            lines.print(args.contains("--all") ? Overview.all(root) : Overview.text(root));
            return written(0, lines, errors);
        }
        if (!commands.getSubcommands().containsKey(first)) {
            return OPTIONAL.containsKey(first)
                    ? fail(errors, 1, first + " is not installed: " + OPTIONAL.get(first))
                    : fail(errors, USAGE, "unknown command '" + first + "'" + advice(commands, first));
        }
        List<String> words = new ArrayList<>(args);
        int helpAll = args.stream().takeWhile(arg -> !arg.equals("--")).toList().indexOf(CommandHelp.HELP_ALL);
        if (helpAll >= 0) {
            words.set(helpAll, "--help");
        }
        int exit = commands.setOut(lines)
                .setErr(errors)
                .registerConverter(Duration.class, Commands::duration)
                .setCaseInsensitiveEnumValuesAllowed(true)
                .setAbbreviatedOptionsAllowed(false)
                .setExpandAtFiles(false)
                // Values from the environment are literal; only the help has variables.
                .setInterpolateVariables(false)
                .setExecutionStrategy(parsed -> {
                    refuseFileAsService(parsed);
                    CredentialOptions.refuseUnused(parsed);
                    warnOfLists(parsed, errors);
                    commands.setInterpolateVariables(true);
                    parsed.asCommandLineList().stream()
                            .filter(command -> helpAll < 0 && command.isUsageHelpRequested())
                            .forEach(command -> RemoteCommand.foldOptions(command.getCommandSpec()));
                    return new CommandLine.RunLast().execute(parsed);
                })
                .setUsageHelpAutoWidth(true)
                .setDefaultValueProvider(arg -> defaultValue(arg, variables))
                .setParameterExceptionHandler((wrong, given) -> {
                    if (first.equals("snapshot")) {
                        CommandTree.addOthers(commands, others.get());
                    }
                    return fail(errors, USAGE, explain(wrong));
                })
                .setExecutionExceptionHandler((failure, command, result) -> {
                    String problem = describe(failure);
                    String advice =
                            command.getCommand() instanceof RemoteCommand remote ? remote.adviceFor(problem) : "";
                    return fail(errors, 1, problem + advice);
                })
                .execute(words.toArray(String[]::new));
        return written(exit, lines, errors);
    }

    /** Returns all commands without the options that they share, for the reference in the manual. */
    public static CommandSpec model(Supplier<List<CommandHelp>> others) {
        CommandLine root = new CommandLine(new Commands());
        addCommands(root, "man", others);
        CommandTree.withDescendants(root.getCommandSpec()).forEach(RemoteCommand::foldOptions);
        return root.getCommandSpec();
    }

    /** Adds only the named command if that is enough, because the model of all takes longer than most commands run. */
    private static void addCommands(CommandLine root, String name, Supplier<List<CommandHelp>> others) {
        // These commands describe the others.
        boolean describing = name.equals("completion") || name.equals("man");
        // Only the constructor of CommandLine applies the model transformer of a class.
        for (Class<?> type : ALL) {
            if (!describing && type.getAnnotation(Command.class).name().equals(name)) {
                root.addSubcommand(new CommandLine(type));
                break;
            }
        }
        if (root.getSubcommands().isEmpty()) {
            ALL.stream().map(CommandLine::new).forEach(root::addSubcommand);
            if ((name.equals("kubernetes") || describing) && CommandJars.isInstalled("kubernetes")) {
                CommandJars.load("kubernetes", !describing);
            }
            ServiceLoader.load(ExternalCommand.class).forEach(root::addSubcommand);
        }
        addHelpOption(root);
        if (!root.getSubcommands().containsKey(name) || describing) {
            CommandTree.addOthers(root, others.get());
        }
    }

    private static Duration duration(String text) {
        Duration time = Times.duration(text);
        if (time == null) {
            throw new CommandLine.TypeConversionException("'" + text + "' is not a time such as 500ms, 10s or 2m");
        }
        return time;
    }

    private static void warnOfLists(CommandLine.ParseResult parsed, PrintWriter errors) {
        for (CommandLine command : parsed.asCommandLineList()) {
            for (OptionSpec option : command.getParseResult().matchedOptionsSet()) {
                if (option.isMultiValue() && option.splitRegex().isEmpty()) {
                    Values.warnOfLists(
                            option.longestName(),
                            option.originalStringValues(),
                            warning -> errors.println("rollcall: " + warning));
                }
            }
        }
    }

    /** No name of a service begins with {@code @}, so such an argument is meant as a file of arguments. */
    private static void refuseFileAsService(CommandLine.ParseResult parsed) {
        for (CommandLine command : parsed.asCommandLineList()) {
            for (var parameter : command.getParseResult().matchedPositionals()) {
                List<String> given = parameter.originalStringValues();
                if (parameter.paramLabel().equals("SERVICE") && given.get(0).startsWith("@")) {
                    throw new CommandLine.ParameterException(command, "@FILE is not read: give its arguments directly");
                }
            }
        }
    }

    private static int written(int exit, PrintWriter lines, PrintWriter errors) {
        return lines.checkError() && exit == 0 ? fail(errors, 1, CommandException.NO_OUTPUT) : exit;
    }

    private static int fail(PrintWriter errors, int exit, String problem) {
        errors.println("rollcall: " + PlainText.escape(problem));
        return exit;
    }

    private static String describe(Exception failure) {
        if (failure instanceof InvalidServiceException) {
            return "the response is not valid: " + failure.getMessage();
        }
        boolean expected = failure instanceof CommandException || failure instanceof CopyException;
        return expected ? String.valueOf(failure.getMessage()) : failure.toString();
    }

    private static String explain(CommandLine.ParameterException wrong) {
        Set<String> subcommands = wrong.getCommandLine().getSubcommands().keySet();
        if ("Missing required subcommand".equals(wrong.getMessage())) {
            return "Missing subcommand: " + String.join(", ", subcommands) + advice(wrong.getCommandLine(), "");
        }
        List<String> unmatched = wrong.getCommandLine().getUnmatchedArguments();
        return String.valueOf(wrong.getMessage()).lines().findFirst().orElse("")
                + advice(wrong.getCommandLine(), unmatched.isEmpty() ? "" : unmatched.get(0));
    }

    private static String advice(CommandLine command, String unknown) {
        CommandSpec spec = command.getCommandSpec();
        String meant = unknown.isEmpty() ? null : Suggestions.of(spec, unknown);
        return meant == null ? ", see " + spec.qualifiedName() + " --help" : ": did you mean " + meant + "?";
    }

    /** Adds {@code --help} to a command and its subcommands. */
    private static void addHelpOption(CommandLine command) {
        command.getCommandSpec().addOption(CommandTree.helpOption());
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
}
