package dev.rollcall.examples.demo;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;

/** Starts the processes of the demo and kills them at its end. Owns the directory with their data and logs. */
final class DemoProcesses {

    private static final long KILL_TIMEOUT_MS = 5_000;

    private static final String JAVA =
            Path.of(System.getProperty("java.home"), "bin", "java").toString();

    /** JVM options for many processes on one machine: the first JIT compiler alone needs less CPU time at a start. */
    private static final List<String> SMALL_JVM =
            List.of("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", "-Xmx128m");

    /** Holds logs and data. */
    final Path directory;

    private final Path rollcallJar;
    private final List<DemoProcess> started = new CopyOnWriteArrayList<>();
    private boolean stopped;

    /**
     * @param rollcallJar the agent's executable jar
     * @throws IOException if the directory for logs and data cannot be created
     */
    DemoProcesses(Path rollcallJar) throws IOException {
        this.rollcallJar = rollcallJar;
        this.directory = Files.createTempDirectory("rollcall-demo-").toAbsolutePath();
    }

    /** Starts {@code rollcall} with these arguments. */
    DemoProcess rollcall(String name, List<String> arguments) {
        return start(name, List.of("-jar", rollcallJar.toString()), arguments);
    }

    /** Starts a main class of this module as a separate process. */
    DemoProcess example(String name, Class<?> main, List<String> arguments) {
        return start(name, List.of("-cp", absoluteClassPath(), main.getName()), arguments);
    }

    /** Returns the process that was last started with this name. */
    Optional<DemoProcess> last(String name) {
        return started.stream().filter(child -> child.name.equals(name)).reduce((earlier, later) -> later);
    }

    /** Kills all processes. */
    void killAll() {
        synchronized (this) {
            stopped = true;
            started.forEach(DemoProcess::kill);
        }
        started.forEach(child -> child.awaitExit(KILL_TIMEOUT_MS));
    }

    private synchronized DemoProcess start(String name, List<String> program, List<String> arguments) {
        if (stopped) {
            throw new StepRunner.DemoFailedException("cannot start " + name + ": the demo is shutting down");
        }
        List<String> command = new ArrayList<>(List.of(JAVA));
        command.addAll(SMALL_JVM);
        // Temporary files go into the demo directory, because a killed process does not delete them.
        command.add("-Djava.io.tmpdir=" + directory);
        command.addAll(program);
        command.addAll(arguments);
        DemoProcess child = new DemoProcess(name, command, directory);
        started.add(child);
        return child;
    }

    private static String absoluteClassPath() {
        return Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
                .map(entry -> Path.of(entry).toAbsolutePath().toString())
                .collect(Collectors.joining(File.pathSeparator));
    }
}
