package dev.rollcall.registry.core.checks;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/**
 * Reads the environment of another process from {@code /proc}. While a process loads another program, Linux shows an
 * empty environment, or ends it early. The size in the file {@code stat} tells whether all of it has been read.
 */
final class ProcessEnvironment {
    private static final int MAX_WAIT_MS = 1_000;

    // The numbers of fields of the file "stat", as in proc(5).
    private static final int STATE = 3;
    private static final int VSIZE = 23;
    private static final int START_CODE = 26;
    private static final int ENV_START = 50;
    private static final int ENV_END = 51;

    /** Sandboxes that imitate {@code /proc} may leave these fields at zero. */
    private static final boolean SHOWS_SIZES = showsSizes();

    private ProcessEnvironment() {}

    /**
     * Whether the environment contains a text; false if the process has exited, or belongs to another user.
     *
     * @param patient whether to wait for a process that loads a program, for about a second at most
     */
    static boolean contains(Path process, String text, boolean patient) throws InterruptedException {
        try {
            for (int waitedMs = 0; waitedMs < MAX_WAIT_MS; waitedMs++) {
                String environment = read(process, "environ");
                if (environment.contains(text)) {
                    return true;
                } else if (!patient || !SHOWS_SIZES || isWhole(process, environment)) {
                    return false;
                }
                TimeUnit.MILLISECONDS.sleep(1);
            }
            return false;
        } catch (IOException gone) {
            return false;
        }
    }

    private static boolean showsSizes() {
        Path self = Path.of("/proc/self");
        try {
            return isWhole(self, read(self, "environ"));
        } catch (IOException withoutProc) {
            return false;
        }
    }

    private static boolean isWhole(Path process, String environment) throws IOException {
        String stat = read(process, "stat");
        String[] fields = stat.substring(stat.lastIndexOf(')') + 1).strip().split(" ", -1);
        // Zombies and threads of the kernel have no memory. The start of the code is set after the environment.
        return field(fields, VSIZE) == 0
                || (field(fields, START_CODE) != 0
                        && field(fields, ENV_END) - field(fields, ENV_START) == environment.length());
    }

    private static long field(String[] fromState, int number) {
        int index = number - STATE;
        return index < fromState.length ? Long.parseUnsignedLong(fromState[index]) : 0;
    }

    private static String read(Path process, String file) throws IOException {
        return Files.readString(process.resolve(file), StandardCharsets.ISO_8859_1);
    }
}
