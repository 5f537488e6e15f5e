package dev.rollcall.agent;

import dev.rollcall.agent.base.ConfigException;
import dev.rollcall.agent.base.Version;
import dev.rollcall.agent.config.AgentConfig;
import dev.rollcall.agent.config.LogFormat;
import dev.rollcall.agent.config.LogLevel;
import dev.rollcall.agent.config.flags.ConfigLoader;
import dev.rollcall.agent.config.flags.FlagHelp;
import dev.rollcall.agent.log.Logging;
import dev.rollcall.agent.runtime.UndecodedText;
import dev.rollcall.net.text.PlainText;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.function.ToIntFunction;
import java.util.spi.ToolProvider;
import org.slf4j.LoggerFactory;

/** Entry point of the jar. Starting an agent loads no classes that only commands need, to keep the start fast. */
public final class Main {
    /** Exit code for invalid arguments. */
    static final int USAGE = 2;

    /** Set by the launcher, which checks the flags before it spends time on an archive. */
    private static final String CHECK_ONLY = "rollcall.checkOnly";

    /** Exit code of that check if an agent would start. */
    private static final int VALID = 3;

    private static final String NETTY_JFR = "io.netty.jfr.enabled";

    /** Clients could otherwise make a server repeat the expensive part of the handshake on one connection of TLS 1.2. */
    private static final String NO_RENEGOTIATION = "jdk.tls.rejectClientInitiatedRenegotiation";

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
        ToIntFunction<AgentConfig> agent = Boolean.getBoolean(CHECK_ONLY) ? config -> VALID : Main::runAgent;
        int exit = new Main(System.getenv(), System.out, System.err, agent).run(List.of(args));
        System.out.flush();
        System.exit(exit);
    }

    /**
     * Runs an agent in this process. Catches all errors: an uncaught one would end this thread but leave the others running.
     */
    static int runAgent(AgentConfig config) {
        // Otherwise Netty prepares JFR events when the first client connects, which takes 0.4 s.
        if (System.getProperty(NETTY_JFR) == null) {
            System.setProperty(NETTY_JFR, "false");
        }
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
        String undecoded = UndecodedText.find(args, environment);
        if (undecoded != null) {
            report(undecoded);
            return USAGE;
        }
        if (args.isEmpty()) {
            if (ConfigLoader.hasAgentVariables(environment)) {
                return agent(args);
            }
            help();
            ConfigLoader.unknownVariables(environment).forEach(this::report);
            return 0;
        }
        String first = args.get(0);
        if (first.equals("agent")) {
            return agent(args.subList(1, args.size()));
        }
        if (first.startsWith("-")) {
            return agent(args);
        }
        if (first.equals("help")) {
            return args.size() == 1 ? help() : commands(List.of(args.get(1), "--help"));
        }
        if (first.equals("version")) {
            return version();
        }
        return commands(args);
    }

    private int agent(List<String> args) {
        for (String arg : args) {
            switch (arg) {
                case "-h", "-help", "--help" -> {
                    return help();
                }
                case "-version", "--version" -> {
                    return version();
                }
                default -> {
                    // Another flag; parsed by the loader.
                }
            }
        }
        // The JDK reads it when the certificates are loaded.
        if (System.getProperty(NO_RENEGOTIATION) == null) {
            System.setProperty(NO_RENEGOTIATION, "true");
        }
        AgentConfig config;
        try {
            config = ConfigLoader.load(args.toArray(String[]::new), environment);
        } catch (ConfigException e) {
            ConfigLoader.unknownVariables(environment).forEach(this::report);
            report(e.line());
            return USAGE;
        }
        return agent.applyAsInt(config);
    }

    private void report(String problem) {
        err.println("rollcall: " + PlainText.escape(problem).replaceAll("://[^/@\\s]+@", "://(hidden)@"));
    }

    private int commands(List<String> args) {
        try {
            if (SnapshotFiles.handles(args)) {
                return SnapshotFiles.run(args, out, err);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        // Errors of a connection are part of the command's own message.
        Logging.configure(List.of("stderr"), LogFormat.TEXT, LogLevel.ERROR);
        for (ServiceLoader.Provider<ToolProvider> tool : (Iterable<ServiceLoader.Provider<ToolProvider>>)
                ServiceLoader.load(ToolProvider.class).stream()::iterator) {
            // The JDK has tools of its own, which are slow to create.
            if (tool.type().getPackageName().startsWith(Main.class.getPackageName())) {
                return tool.get().run(out, err, args.toArray(String[]::new));
            }
        }
        err.println("rollcall: this copy runs agents only: rollcall-cli.jar is not in its lib directory");
        return 1;
    }

    private int version() {
        out.println("rollcall " + Version.ROLLCALL);
        out.println("etcd API " + Version.ETCD_SERVER);
        out.println("commit " + Version.COMMIT);
        return 0;
    }

    private int help() {
        out.print("""
                Rollcall: a service-discovery agent with the etcd v3 API.

                Usage:
                  rollcall [agent] [flags]    runs an agent
                  rollcall demo               runs a small example cluster, in a checkout
                  rollcall COMMAND [options]  queries or controls a running agent

                Commands:
                """);
        for (String line : Arrays.asList(
                "services          lists the services",
                "instances NAME    lists the instances of a service",
                "drain [NAME]      drains the services of an agent",
                "members           shows the state of the cluster members",
                "member            changes the cluster: add, remove, update, promote, list",
                "move-leader NAME  transfers leadership to a member",
                "status            shows the status of each endpoint",
                "doctor            finds out what is wrong with the cluster, and says what to do",
                "auth              enables authentication, and creates the users of services",
                "token             creates, lists and revokes long-lived tokens",
                "support-bundle    collects state, metrics, threads and logs of all agents into a file",
                "snapshot          backs up and restores the store: save, status, restore",
                "certs             creates certificates for a cluster: init",
                "kv                reads and writes keys: get, put, del, watch",
                "bench             measures the performance of a server")) {
            out.println("  " + line);
        }
        out.print("""

                Examples:
                  rollcall --name n1 --data-dir /var/lib/rollcall
                  rollcall --join n1:2379 --service orders --service-port 8080
                  rollcall instances orders

                Flags override the variables ROLLCALL_<NAME>, which override ETCD_<NAME> for flags that etcd has.
                """);
        out.print(FlagHelp.text());
        out.println("\n  See rollcall COMMAND --help for the options of a command.");
        return 0;
    }
}
