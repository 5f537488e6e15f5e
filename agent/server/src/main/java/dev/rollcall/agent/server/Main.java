package dev.rollcall.agent.server;

import dev.rollcall.agent.server.config.AgentConfig;
import dev.rollcall.agent.server.config.LogFormat;
import dev.rollcall.agent.server.config.LogLevel;
import dev.rollcall.agent.server.config.flags.ConfigLoader;
import dev.rollcall.agent.server.config.flags.FlagHelp;
import dev.rollcall.agent.server.config.flags.Variables;
import dev.rollcall.agent.server.log.Logging;
import dev.rollcall.agent.server.runtime.NativeLibraries;
import dev.rollcall.agent.server.snapshot.SnapshotFiles;
import dev.rollcall.client.syntax.PlainText;
import dev.rollcall.registry.platform.process.CommandEntry;
import dev.rollcall.registry.platform.process.CommandHelp;
import dev.rollcall.registry.platform.process.Version;
import dev.rollcall.registry.platform.settings.ConfigException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** Entry point of the jar. Starting an agent loads no classes that only commands need, to keep the start fast. */
public final class Main {
    /** Exit code for invalid arguments. */
    static final int USAGE = 2;

    private static final String REPLACEMENT = "\uFFFD";
    private static final String NETTY_JFR = "io.netty.jfr.enabled";

    /** Clients could otherwise make a server repeat the expensive part of the handshake on one connection of TLS 1.2. */
    private static final String NO_RENEGOTIATION = "jdk.tls.rejectClientInitiatedRenegotiation";

    private static final List<String> HELP = List.of("-h", "-help", "--help", CommandHelp.HELP_ALL);

    private final Map<String, String> environment;
    private final PrintStream out;
    private final PrintStream err;
    private final ToIntFunction<AgentConfig> agent;

    Main(Map<String, String> environment, PrintStream out, PrintStream err, ToIntFunction<AgentConfig> agent) {
        this.environment = environment;
        this.out = out;
        this.err = err;
        this.agent = agent;
    }

    public static void main(String[] args) {
        int exit = new Main(System.getenv(), System.out, System.err, Main::runAgent).run(List.of(args));
        System.out.flush();
        System.exit(exit);
    }

    /**
     * Runs an agent in this process. Catches all errors: an uncaught one would end this thread but leave the others running.
     */
    static int runAgent(AgentConfig config) {
        // Otherwise Netty prepares JFR events when the first client connects, which takes 0.4 s.
        System.setProperty(NETTY_JFR, System.getProperty(NETTY_JFR, "false"));
        try {
            Logging.configure(
                    config.log().outputs(), config.log().format(), config.log().level());
        } catch (UncheckedIOException e) {
            System.err.println("rollcall: --log-outputs: " + PlainText.escape(String.valueOf(e.getMessage())));
            return USAGE;
        }
        try {
            return Agent.run(config);
        } catch (Throwable e) {
            LoggerFactory.getLogger(Main.class).error("agent terminated by an unexpected error", e);
            return 1;
        }
    }

    /** Runs the given command or an agent and returns the exit code. */
    int run(List<String> args) {
        String undecoded = undecoded(args);
        if (undecoded != null) {
            report(undecoded
                    + " is not valid UTF-8: set LC_ALL=C.UTF-8; kv put reads other values from standard input");
            return USAGE;
        }
        if (args.isEmpty()) {
            if (ConfigLoader.hasAgentVariables(environment)) {
                return agent(args);
            }
            return hasValidVariables() ? help() : USAGE;
        }
        String first = args.get(0);
        if (first.equals("agent")) {
            return agent(args.subList(1, args.size()));
        }
        if (HELP.contains(first) && args.size() == 1) {
            return first.equals(CommandHelp.HELP_ALL) ? help(List.of("--all")) : help();
        }
        if (first.startsWith("-")) {
            return agent(args);
        }
        if (first.equals("help")) {
            return help(args.subList(1, args.size()));
        }
        if (first.equals("version") && args.stream().noneMatch(HELP::contains)) {
            return version();
        }
        boolean onlyPrints = List.of("completion", "man").contains(first)
                || args.stream().takeWhile(arg -> !arg.equals("--")).anyMatch(HELP::contains);
        return onlyPrints || hasValidVariables() ? commands(args) : USAGE;
    }

    /** Names an argument or variable in which the runtime has replaced bytes by U+FFFD, so that it would be stored damaged. */
    private @Nullable String undecoded(List<String> args) {
        // The launcher itself passes the words after -- to the program of rollcall run.
        boolean hasProgram = System.getProperty("rollcall.program") != null && args.contains("--");
        for (int i = 0; i < (hasProgram ? args.indexOf("--") : args.size()); i++) {
            if (args.get(i).contains(REPLACEMENT)) {
                return "argument " + (i + 1);
            }
        }
        for (Map.Entry<String, String> variable : environment.entrySet()) {
            if (variable.getValue().contains(REPLACEMENT) && variable.getKey().matches("(ROLLCALL|ETCD)_.*")) {
                return variable.getKey();
            }
        }
        return null;
    }

    /** Reports an unknown variable, without which a command would act on the default endpoint or as another user. */
    private boolean hasValidVariables() {
        try {
            Variables.checkForCommand(environment);
            return true;
        } catch (ConfigException e) {
            report(e.line());
            return false;
        }
    }

    private int agent(List<String> args) {
        for (String arg : args) {
            if (HELP.contains(arg)) {
                return agentHelp(args.contains(CommandHelp.HELP_ALL));
            }
            if (arg.equals("-version") || arg.equals("--version")) {
                return version();
            }
            // Another flag; parsed by the loader.
        }
        NativeLibraries.chooseDirectory();
        // The JDK reads it when the certificates are loaded.
        System.setProperty(NO_RENEGOTIATION, System.getProperty(NO_RENEGOTIATION, "true"));
        AgentConfig config;
        try {
            config = ConfigLoader.load(args.toArray(String[]::new), environment);
        } catch (ConfigException e) {
            report(e.line());
            return USAGE;
        }
        return agent.applyAsInt(config);
    }

    private void report(String problem) {
        err.println("rollcall: " + PlainText.escape(problem).replaceAll("://[^/@\\s]+@", "://(hidden)@"));
    }

    private int commands(List<String> args) {
        if (args.get(0).equals("run")) {
            NativeLibraries.chooseDirectory();
        }
        if (SnapshotFiles.handles(args)) {
            return SnapshotFiles.run(args, out, err);
        }
        CommandEntry runner = ServiceLoader.load(CommandEntry.class).findFirst().orElse(null);
        if (runner == null && args.get(0).equals("help")) {
            return agentHelp(false);
        }
        if (runner == null) {
            err.println("rollcall: this copy runs agents only: rollcall-cli.jar is not in its lib directory");
            return 1;
        }
        // Errors of a connection are part of the command's own message. The sync runs for long, and logs like an agent.
        LogLevel level = args.get(0).equals("kubernetes") ? LogLevel.INFO : LogLevel.ERROR;
        Logging.configure(List.of("stderr"), LogFormat.TEXT, level);
        return runner.run(args, Main::ownCommands, out, err);
    }

    /** Describes the commands that this class runs. */
    static List<CommandHelp> ownCommands() {
        List<CommandHelp> commands = new ArrayList<>();
        commands.add(FlagHelp.command());
        commands.add(new CommandHelp(
                "help",
                "[--all | COMMAND]",
                List.of("Lists the commands, or shows the help of one."),
                List.of(new CommandHelp.Option(List.of("--all"), "", "says what each command does", false))));
        commands.add(new CommandHelp("version", "", List.of("Prints the version."), List.of()));
        commands.add(CommandHelp.parse("snapshot status", SnapshotFiles.STATUS_HELP));
        commands.add(CommandHelp.parse("snapshot restore", SnapshotFiles.RESTORE_HELP));
        return commands;
    }

    private int version() {
        out.println("rollcall " + Version.ROLLCALL);
        out.println("etcd API " + Version.ETCD_SERVER);
        out.println("commit " + Version.COMMIT);
        return 0;
    }

    private int help() {
        return commands(List.of("help"));
    }

    private int help(List<String> topic) {
        if (topic.isEmpty() || topic.get(0).equals("help") || HELP.contains(topic.get(0))) {
            return help();
        }
        if (topic.equals(List.of("--all"))) {
            return commands(List.of("help", "--all"));
        }
        List<String> args = new ArrayList<>(topic);
        args.add("--help");
        return run(args);
    }

    private int agentHelp(boolean all) {
        out.print(FlagHelp.text(all));
        return 0;
    }
}
