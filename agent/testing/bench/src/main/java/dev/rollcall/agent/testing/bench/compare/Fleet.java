package dev.rollcall.agent.testing.bench.compare;

import dev.rollcall.agent.transport.net.StoreEndpoint;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** A process with many client agents, the class {@code AgentFleet}, which takes commands on its input. */
final class Fleet implements AutoCloseable {
    private final Process process;
    private long lost;

    /** @param data directory of the agents */
    Fleet(List<String> jvmOptions, int agents, List<StoreEndpoint> voters, Path data, Path log) throws IOException {
        List<String> command = new ArrayList<>(List.of(ServerProcess.JAVA));
        command.addAll(jvmOptions);
        command.addAll(List.of(
                "-cp",
                System.getProperty("java.class.path") + File.pathSeparator + Directories.ownJar(),
                "dev.rollcall.agent.testing.bench.fleet.AgentFleet",
                Integer.toString(agents),
                voters.stream().map(Object::toString).collect(Collectors.joining(",")),
                data.toString()));
        process = new ProcessBuilder(command).redirectError(log.toFile()).start();
        Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly, "kill-agents"));
    }

    /** Sends a command, and returns its duration in nanoseconds. */
    long execute(String command) throws IOException {
        process.outputWriter(StandardCharsets.US_ASCII).append(command + "\n").flush();
        String line = process.inputReader(StandardCharsets.US_ASCII).readLine();
        if (line == null || !line.matches("\\d+ \\d+")) {
            throw new IOException(line == null ? "their process has ended" : "unexpected output: " + line);
        }
        int space = line.indexOf(' ');
        lost += Long.parseLong(line.substring(space + 1));
        return Long.parseLong(line.substring(0, space));
    }

    /** The number of lists that have lacked a healthy instance. */
    long lost() {
        return lost;
    }

    long pid() {
        return process.pid();
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
