package dev.rollcall.agent.testing.it;

import dev.rollcall.client.fixture.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.awaitility.core.ConditionTimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * An agent in its own operating system process, which can be started, stopped and killed repeatedly.
 *
 * <p>If its arguments have a listener beyond loopback without TLS, it gets {@code ROLLCALL_INSECURE}, which the last release
 * tolerates. The argument {@code --insecure=false} prevents that. No other agent gets it.
 */
public final class AgentProcess implements AutoCloseable {
    public static final List<String> JAVA = List.of(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            "-Dsun.misc.unsafe.memory.access=allow");

    private static final Pattern LISTENERS = Pattern.compile(
            "--(?:listen-(?:client|client-http|peer)-urls|initial-advertise-peer-urls|initial-cluster)[= ](\\S+)");
    /** The tests of the starter use this class without the agent's modules. */
    private static final Pattern LOOPBACK = Pattern.compile("(?i)127\\.[\\d.]+|\\[?::1]?|(.*\\.)?localhost");

    private static final Pattern WITHOUT_TLS = Pattern.compile("http://\\[?([^\\],]+)]?:\\d+");

    private final String name;
    private final Path directory;
    private final Path log;
    private final List<String> arguments;
    private final List<String> jvm = new ArrayList<>(List.of("-Xmx160m"));
    private String jar = System.getProperty("rollcall.jar");
    private boolean onJvm;
    private int clientPort;
    private List<String> wrapper = List.of();
    private Map<String, String> environment = Map.of();
    private @Nullable Process process;

    /**
     * Creates an agent that is not running.
     *
     * @param directory its working directory, with its log and its default data directory
     * @param arguments arguments of {@code rollcall agent}
     */
    public AgentProcess(String name, Path directory, List<String> arguments) {
        this.name = name;
        this.directory = directory;
        this.log = directory.resolve(name + ".log");
        this.arguments = new ArrayList<>(arguments);
    }

    /** Creates a single-member cluster on free ports. */
    public static AgentProcess singleVoter(String name, Path directory) {
        List<Integer> ports = TestCluster.ports(2);
        String client = "http://127.0.0.1:" + ports.get(0);
        String peer = "http://127.0.0.1:" + ports.get(1);
        AgentProcess agent = new AgentProcess(
                name,
                directory,
                List.of(
                        "--name=" + name,
                        "--data-dir=" + directory.resolve(name),
                        "--listen-client-urls=" + client,
                        "--advertise-client-urls=" + client,
                        "--listen-peer-urls=" + peer,
                        "--initial-advertise-peer-urls=" + peer,
                        "--initial-cluster=" + name + "=" + peer));
        agent.clientPort = ports.get(0);
        return agent;
    }

    /** Client port of {@link #singleVoter}. */
    public int clientPort() {
        return clientPort;
    }

    /** Removes a flag that was given with an equals sign. */
    public AgentProcess without(String flag) {
        arguments.removeIf(word -> word.startsWith(flag + "="));
        return this;
    }

    /** Adds JVM options, which override the default ones. */
    public AgentProcess withJvm(String... options) {
        jvm.addAll(List.of(options));
        return this;
    }

    /** Adds arguments of {@code rollcall agent}. */
    public AgentProcess withArguments(String... more) {
        arguments.addAll(List.of(more));
        return this;
    }

    /** Removes the flags of the first start, for a data directory that was created with other ports. */
    public AgentProcess withExistingCluster() {
        arguments.removeIf(argument -> argument.startsWith("--initial-"));
        return this;
    }

    /** The arguments that match a regular expression. */
    public List<String> arguments(String pattern) {
        return arguments.stream().filter(argument -> argument.matches(pattern)).toList();
    }

    /** Uses another build from the next start on. */
    public void setJar(Path file) {
        jar = file.toString();
    }

    /** Chooses the jar from the next start on, even if the native executable is under test. */
    public void setOnJvm(boolean chosen) {
        onJvm = chosen;
    }

    /**
     * Starts the agent through another program, with additional variables.
     *
     * @param program command line to prepend; the program must exec the rest
     * @param variables environment variables to add
     */
    public AgentProcess under(List<String> program, Map<String, String> variables) {
        wrapper = List.copyOf(program);
        environment = Map.copyOf(variables);
        return this;
    }

    public void start() {
        List<String> command = new ArrayList<>(wrapper);
        Map<String, String> variables = new HashMap<>(environment);
        variables.putIfAbsent(
                "XDG_STATE_HOME", directory.toAbsolutePath().resolve(".state").toString());
        if (isOpen() && arguments("--insecure(=.*)?").isEmpty()) {
            variables.putIfAbsent("ROLLCALL_INSECURE", "true");
        }
        if (isNative(Path.of(jar)) && !onJvm) {
            command.addAll(List.of(NativeExecutable.path().toString(), "agent"));
            variables.putIfAbsent("ROLLCALL_JAVA_OPTS", NativeExecutable.withEqualHeap(String.join(" ", jvm)));
        } else {
            command.addAll(java(Path.of(jar)));
            // Three processors give an agent two event loops on every machine.
            command.add("-XX:ActiveProcessorCount=3");
            command.addAll(jvm);
            command.addAll(List.of("-jar", jar, "agent"));
        }
        command.addAll(arguments);
        try {
            ProcessBuilder builder = new ProcessBuilder(command)
                    .directory(directory.toFile())
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
            builder.environment().putAll(variables);
            process = NativeExecutable.start(builder);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private boolean isOpen() {
        return LISTENERS
                .matcher(String.join(" ", arguments))
                .results()
                .flatMap(flag -> WITHOUT_TLS.matcher(flag.group(1)).results())
                .anyMatch(url -> !LOOPBACK.matcher(url.group(1)).matches());
    }

    /** Sends SIGKILL, so that nothing is flushed and no peer is notified. */
    public void kill() {
        if (process != null) {
            process.destroyForcibly();
            awaitExit();
        }
    }

    /** Sends a signal by name, e.g. STOP to pause the process and CONT to resume it. */
    public void signal(String signal) {
        if (process == null) {
            throw new IllegalStateException(name + " is not running");
        }
        try {
            Process kill = new ProcessBuilder("kill", "-" + signal, Long.toString(process.pid()))
                    .inheritIO()
                    .start();
            if (kill.waitFor() != 0) {
                throw new IllegalStateException(name + " could not be sent SIG" + signal);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    /** Sends SIGTERM and returns the exit code. */
    public int terminate() {
        if (process == null) {
            throw new IllegalStateException(name + " is not running");
        }
        process.destroy();
        return awaitExit();
    }

    /** Waits for a condition of this agent, such as "is ready". A failure has the log up to the end of the wait. */
    public void await(String what, Callable<Boolean> condition) {
        try {
            Await.until(name + " " + what, condition);
        } catch (ConditionTimeoutException timeout) {
            throw new AssertionError("expected that " + name + " " + what + "; its log:\n" + log(), timeout);
        }
    }

    /** Waits for the process to exit. */
    public int awaitExit() {
        try {
            if (process == null || !process.waitFor(60, TimeUnit.SECONDS)) {
                throw new IllegalStateException(name + " does not exit; its log: " + log());
            }
            return process.exitValue();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    public long pid() {
        if (process == null) {
            throw new IllegalStateException(name + " is not running");
        }
        return process.pid();
    }

    public boolean alive() {
        return process != null && process.isAlive();
    }

    /** The complete log. */
    public String log() {
        try {
            return Files.exists(log) ? Files.readString(log) : "";
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public String toString() {
        return name;
    }

    @Override
    public void close() {
        if (alive()) {
            kill();
        }
    }

    /** The result of a command. The output includes standard error. */
    public record Result(int exitCode, String output) {}

    /** Runs a command of any build. */
    public static Result command(Path jar, String... words) throws IOException, InterruptedException {
        List<String> line = new ArrayList<>(rollcall(jar));
        line.addAll(List.of(words));
        Process command = new ProcessBuilder(line).redirectErrorStream(true).start();
        String output = new String(command.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        NativeErrors.scan(line, output);
        return new Result(command.waitFor(), output);
    }

    /** The jar of this build. */
    public static Path currentJar() {
        return Path.of(System.getProperty("rollcall.jar"));
    }

    /** Command line of this build, to which a command is added. */
    public static List<String> rollcall() {
        return rollcall(currentJar());
    }

    /** The {@code java} that runs the tests. */
    public static String javaProgram() {
        return JAVA.get(0);
    }

    private static boolean isNative(Path jar) {
        return NativeExecutable.UNDER_TEST && jar.equals(currentJar());
    }

    /** Command line of any build. */
    public static List<String> rollcall(Path jar) {
        if (isNative(jar)) {
            return List.of(NativeExecutable.path().toString());
        }
        return Stream.concat(java(jar).stream(), Stream.of("-jar", jar.toString()))
                .toList();
    }

    private static List<String> java(Path jar) {
        return jar.equals(currentJar())
                ? Stream.concat(JAVA.stream(), ClassArchive.OPTIONS.stream()).toList()
                : JAVA;
    }
}
