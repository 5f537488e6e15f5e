package dev.rollcall.agent.testing.bench.compare;

import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** The named servers of a benchmark. A server that has ended can be started again; closing kills all. */
final class Processes implements AutoCloseable {
    private final Path directory;
    private final Map<String, ServerProcess> processes = new LinkedHashMap<>();

    /** @param directory for the logs */
    Processes(Path directory) {
        this.directory = directory;
    }

    ServerProcess start(String name, List<String> command) {
        ServerProcess process =
                processes.computeIfAbsent(name, key -> new ServerProcess(command, directory.resolve(name + ".log")));
        process.start();
        return process;
    }

    ServerProcess get(String name) {
        return Objects.requireNonNull(processes.get(name), name);
    }

    /** Waits for a condition, and throws if the server ends meanwhile. */
    <E extends Exception> void await(String name, Poll poll, String what, Poll.Condition<E> condition)
            throws E, InterruptedException {
        ServerProcess process = get(name);
        poll.until(
                () -> {
                    process.requireAlive();
                    return condition.isTrue();
                },
                () -> name + " is still not " + what + ":\n" + process.tail());
    }

    @Override
    public void close() {
        processes.values().forEach(ServerProcess::close);
    }
}
