package dev.rollcall.agent.testing.bench.compare;

import dev.rollcall.agent.cli.CommandException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/** Processor time and memory of a process, from Linux's /proc. Source: proc(5). */
final class ProcFiles {
    /** Linux reports processor time in hundredths of a second. */
    private static final double US_PER_TICK = 10_000;

    private static final int USER_TIME = 11;
    private static final int CHILDREN_USER_TIME = 13;
    private static final double KIB_PER_MB = 1e6 / 1024;

    private ProcFiles() {}

    /** User and system time of all threads, in microseconds. */
    static double cpuUs(long pid) {
        return cpuUs(pid, USER_TIME);
    }

    /** The same for all processes that this one has started, and that have ended. */
    static double endedChildrenCpuUs() {
        return cpuUs(ProcessHandle.current().pid(), CHILDREN_USER_TIME);
    }

    /** The system time follows the user time. */
    private static double cpuUs(long pid, int userTime) {
        String stat = read(pid, "stat");
        // The second field, the name in parentheses, can contain spaces and parentheses.
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
        return (Long.parseLong(fields[userTime]) + Long.parseLong(fields[userTime + 1])) * US_PER_TICK;
    }

    /** Resident memory in MB of 1,000,000 bytes. */
    static double residentMb(long pid) {
        return status(pid, "VmRSS:") / KIB_PER_MB;
    }

    /** Resident memory in MiB. */
    static double residentMib(long pid) {
        return status(pid, "VmRSS:") / 1024.0;
    }

    /** Resident memory without mapped files, in MiB. */
    static double anonymousMib(long pid) {
        return status(pid, "RssAnon:") / 1024.0;
    }

    static int threads(long pid) {
        return status(pid, "Threads:");
    }

    private static int status(long pid, String name) {
        return read(pid, "status")
                .lines()
                .filter(line -> line.startsWith(name))
                .mapToInt(line -> Integer.parseInt(line.replaceAll("\\D", "")))
                .findFirst()
                .orElseThrow(() -> new CommandException("process " + pid + " has ended"));
    }

    private static String read(long pid, String file) {
        Path path = Path.of("/proc", Long.toString(pid), file);
        try {
            return Files.readString(path, StandardCharsets.ISO_8859_1);
        } catch (IOException e) {
            throw new CommandException("cannot read " + path + ": has the process ended?");
        }
    }
}
