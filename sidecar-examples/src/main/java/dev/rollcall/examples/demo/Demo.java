package dev.rollcall.examples.demo;

import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.file.FileSystemOptions;
import io.vertx.core.json.DecodeException;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetSocket;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Main class of {@code rollcall demo}. Runs all steps with a live status table, then keeps the cluster running until
 * Ctrl-C. With {@code --check} it runs the steps once and exits with 0 if all succeeded, otherwise with 1.
 */
public final class Demo {

    private static final int DEFAULT_TTL_SECONDS = 5;
    private static final int MIN_TTL_SECONDS = 2;
    private static final long TERMINAL_TABLE_MS = 500;
    private static final long PLAIN_TABLE_MS = 10_000;

    private final Settings settings;
    private final Terminal screen = new Terminal(System.out);
    private final Vertx vertx;
    private final DemoProcesses children;
    private final DemoCluster cast;
    private final DemoHttpClient api = new DemoHttpClient();
    private volatile boolean keepFiles;
    private volatile boolean stopping;

    /**
     * Settings of the demo.
     *
     * @param check whether to run the steps once and exit
     * @param firstPort first of a range of consecutive ports, 0 for free ports
     * @param ttlSeconds lease TTL of each instance
     */
    record Settings(boolean check, int firstPort, int ttlSeconds) {}

    private Demo(Settings settings, Path rollcallJar) throws IOException {
        this.settings = settings;
        this.children = new DemoProcesses(rollcallJar);
        var noFiles = new FileSystemOptions().setFileCachingEnabled(false).setClassPathResolvingEnabled(false);
        this.vertx = Vertx.vertx(new VertxOptions().setFileSystemOptions(noFiles));
        this.cast = new DemoCluster(vertx, children, settings);
    }

    public static void main(String[] args) throws IOException, InterruptedException {
        Options options = new Options();
        CommandLine command = new CommandLine(options);
        Settings settings;
        Path jar;
        try {
            if (CommandLine.printHelpIfRequested(command.parseArgs(args))) {
                return;
            }
            settings = options.settings();
            jar = rollcallJar();
        } catch (IllegalArgumentException | CommandLine.ParameterException e) {
            System.err.println("rollcall demo: " + e.getMessage());
            System.exit(2);
            return;
        }
        Demo demo = new Demo(settings, jar);
        Runtime.getRuntime().addShutdownHook(new Thread(demo::stop, "end"));
        boolean succeeded = demo.run();
        if (settings.check || !succeeded) {
            System.exit(succeeded ? 0 : 1);
        }
        Thread.currentThread().join();
    }

    @Command(name = "rollcall demo", footer = "%nExample: rollcall demo --check --port 20000")
    private static final class Options {
        @Option(
                names = "--check",
                description = "run all steps once and exit with 0 if they succeeded, otherwise with 1")
        private boolean check;

        @Option(
                names = "--port",
                paramLabel = "N",
                description = "first of a range of consecutive ports (default: free ports)")
        private int port;

        @Option(
                names = "--ttl",
                paramLabel = "SECONDS",
                description = "lease TTL of each instance, at least 2 (default: 5)")
        private int ttlSeconds = DEFAULT_TTL_SECONDS;

        @Option(names = "--help", usageHelp = true, description = "shows this help")
        @SuppressWarnings("UnusedVariable") // picocli reads it
        private boolean help;

        Settings settings() {
            if (ttlSeconds < MIN_TTL_SECONDS) {
                throw new IllegalArgumentException("--ttl must be at least " + MIN_TTL_SECONDS + " seconds");
            }
            return new Settings(check, port, ttlSeconds);
        }
    }

    private static Path rollcallJar() {
        Path jar = Path.of(System.getProperty("rollcall.jar", "agent/target/rollcall.jar"));
        if (!Files.isReadable(jar)) {
            throw new IllegalArgumentException("cannot read " + jar + ": build the agent, or set -Drollcall.jar=...");
        }
        return jar.toAbsolutePath();
    }

    /** Runs all steps. Returns whether they succeeded. */
    private boolean run() {
        screen.print("Logs and data: " + children.directory);
        StepRunner steps = new StepRunner(screen);
        DemoScenario story = new DemoScenario(cast, api, new ClusterView(cast, api, steps), steps, screen);
        try {
            story.startCluster();
            printExamples();
            if (!settings.check) {
                Thread table = new Thread(this::showTables, "table");
                table.setDaemon(true);
                table.start();
            }
            story.newInstance();
            story.drain();
            story.killClient();
            story.killLeader();
            story.loseAgents();
            // Stands for a database.
            NetServer database = vertx.createNetServer().connectHandler(NetSocket::close);
            story.external(database.listen(0, "127.0.0.1").await().actualPort());
            story.drainFromAnotherAgent();
            story.canary();
            story.history();
            story.loseQuorum();
        } catch (StepRunner.DemoFailedException | DecodeException failure) {
            if (stopping) {
                return false;
            }
            keepFiles = true;
            screen.print("FAILED: " + failure.getMessage());
            screen.print("Requests, retries off: " + cast.withoutRetries);
            screen.print("Requests, retries on:  " + cast.withRetries);
            screen.print("Logs are kept in " + children.directory);
            return false;
        }
        int late = steps.lateSteps();
        screen.print(late == 0 ? "All steps succeeded." : "All steps succeeded, " + late + " of them LATE.");
        if (!settings.check) {
            screen.print("Try:  ./rollcall instances --filter 'status == passing and service != orders' --endpoints "
                    + cast.voterAddresses());
            screen.print("      " + digCommand());
            screen.print("The demo keeps running until Ctrl-C.");
        }
        return true;
    }

    private void showTables() {
        long everyMs = screen.terminal ? TERMINAL_TABLE_MS : PLAIN_TABLE_MS;
        StatusTable board = new StatusTable(cast, api);
        while (!stopping) {
            List<String> lines = board.lines();
            if (!stopping) {
                screen.showTable(lines);
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(everyMs));
        }
    }

    private void printExamples() {
        String agent = cast.voters.get(0).clientAddress();
        screen.print("Try:  curl http://127.0.0.1:" + cast.withRetries.port + "/orders/");
        screen.print("      curl http://" + agent + "/v1/services");
        screen.print("      curl -N -H 'Accept: text/event-stream' http://" + agent + "/v1/services/orders");
        screen.print("      etcdctl --endpoints=" + agent + " get --prefix rollcall/");
        screen.print("      " + digCommand());
    }

    private String digCommand() {
        return "dig @127.0.0.1 -p " + cast.voters.get(0).dnsPort() + " orders.service.rollcall SRV";
    }

    /** Runs on any exit of the process. */
    private void stop() {
        stopping = true;
        try {
            children.killAll();
            if (!keepFiles) {
                deleteTree(children.directory);
            }
        } catch (IOException e) {
            System.err.println("cannot delete " + children.directory + ": " + e.getMessage());
        }
    }

    private static void deleteTree(Path directory) throws IOException {
        if (Files.exists(directory)) {
            try (Stream<Path> files = Files.walk(directory)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
        }
    }
}
