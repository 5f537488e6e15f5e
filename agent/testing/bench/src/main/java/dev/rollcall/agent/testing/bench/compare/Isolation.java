package dev.rollcall.agent.testing.bench.compare;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Runs this program again in a network namespace that has only the loopback interface, as the root of a user namespace. */
final class Isolation {
    /** In lower case, so that it is not taken for a setting of an agent. */
    private static final String VARIABLE = "rollcall_isolated";

    private Isolation() {}

    static boolean isActive() {
        return System.getenv(VARIABLE) != null;
    }

    /** Returns the exit code. An interruption is passed on as SIGTERM. */
    static int restart() throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("unshare", "--user", "--map-root-user", "--net"));
        command.addAll(List.of("sh", "-c", "ip link set lo up && exec \"$@\"", "sh"));
        // ProcessHandle has no arguments for a long command line.
        String line = Files.readString(Path.of("/proc/self/cmdline"));
        command.addAll(List.of(line.substring(0, line.length() - 1).split("\0", -1)));
        ProcessBuilder builder = new ProcessBuilder(command).inheritIO();
        builder.environment().put(VARIABLE, "yes");
        Process process = builder.start();
        try {
            return process.waitFor();
        } finally {
            process.destroy();
            process.onExit().join();
        }
    }
}
