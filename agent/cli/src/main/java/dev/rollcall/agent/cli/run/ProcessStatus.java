package dev.rollcall.agent.cli.run;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What Linux shows of a process in {@code /proc}. The ids are those of the pid namespace that has mounted it.
 *
 * @param ignored the signals that it ignores; bit 0 is signal 1
 */
record ProcessStatus(long pid, boolean zombie, long parent, long group, long ignored) {
    /** Returns nothing if the process has ended, and on other systems. */
    static Optional<ProcessStatus> of(long pid) {
        return read(pid + "/stat").map(ProcessStatus::parse);
    }

    static Optional<ProcessStatus> self() {
        return read("self/stat").map(ProcessStatus::parse);
    }

    static Stream<ProcessStatus> all() {
        return ProcessHandle.allProcesses().flatMap(process -> of(process.pid()).stream());
    }

    boolean ignores(StopSignal signal) {
        return (ignored & (1L << (signal.number - 1))) != 0;
    }

    /** Whether the process has this id in its own pid namespace. */
    boolean hasOwnId(long id) {
        return pid == id || read(pid + "/status").orElse("").lines().anyMatch(line -> line.matches("NSpid:.*\\s" + id));
    }

    private static ProcessStatus parse(String stat) {
        // The second field is the name in parentheses, which may contain any character. See proc(5).
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
        return new ProcessStatus(
                Long.parseLong(stat.substring(0, stat.indexOf(' '))),
                fields[0].equals("Z"),
                Long.parseLong(fields[1]),
                Long.parseLong(fields[2]),
                Long.parseUnsignedLong(fields[30]));
    }

    private static Optional<String> read(String file) {
        try {
            return Optional.of(Files.readString(Path.of("/proc", file), StandardCharsets.ISO_8859_1));
        } catch (IOException gone) {
            return Optional.empty();
        }
    }
}
