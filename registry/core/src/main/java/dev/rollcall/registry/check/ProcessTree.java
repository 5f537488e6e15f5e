package dev.rollcall.registry.check;

import dev.rollcall.net.text.CallerEnvironment;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A process with all its descendants. They are found by a variable in their environment, which they inherit also if
 * their parent has exited or if they have left its process group and session. Without {@code /proc}, only descendants
 * whose parents still run are found.
 */
record ProcessTree(Process root, String marker) {
    private static final Logger LOG = LoggerFactory.getLogger(ProcessTree.class);
    private static final String VARIABLE = "ROLLCALL_CHECK_RUN";
    private static final Path PROC = Path.of("/proc");
    private static final int MAX_ROUNDS = 500;
    private static final long QUIET_MS = 10;

    /** Starts a process with a closed standard input, and with its error output in its output. */
    static ProcessTree start(List<String> args) throws IOException {
        String id = UUID.randomUUID().toString();
        ProcessBuilder builder = CallerEnvironment.restore(new ProcessBuilder(args))
                .redirectErrorStream(true)
                .redirectInput(ProcessBuilder.Redirect.from(new File("/dev/null")));
        builder.environment().put(VARIABLE, id);
        return new ProcessTree(builder.start(), VARIABLE + "=" + id);
    }

    /**
     * Kills all processes that still run. New processes are examined as soon as they exist, because a process can start
     * another one and exit before a look at the whole list finds it.
     *
     * @param exited whether the root has exited; what it has left behind has higher process ids
     */
    void kill(boolean exited) throws InterruptedException {
        root.descendants().forEach(ProcessHandle::destroyForcibly);
        root.destroyForcibly();
        long next = lastPid() + 1;
        boolean found = killListed(exited ? root.pid() : 0);
        if (exited && !found) {
            return;
        }
        int quiet = 0;
        for (int round = 0; round < MAX_ROUNDS && quiet < 2; round++) {
            found = false;
            for (long last = lastPid(); next <= last; next++) {
                found |= killIfMarked(next);
            }
            // Finds those that had no environment yet, and all if the ids have started again at 1.
            found |= killListed(0);
            next = Math.min(next, lastPid() + 1);
            quiet = found ? 0 : quiet + 1;
            if (quiet == 1) {
                TimeUnit.MILLISECONDS.sleep(QUIET_MS);
            }
        }
        if (quiet < 2) {
            LOG.warn("cannot kill all processes of a health check command, they start new ones too fast");
        }
    }

    /** Returns the id of the newest process; 0 without {@code /proc}. */
    private static long lastPid() {
        try {
            String load = Files.readString(PROC.resolve("loadavg")).strip();
            return Long.parseLong(load.substring(load.lastIndexOf(' ') + 1));
        } catch (IOException | NumberFormatException withoutProc) {
            return 0;
        }
    }

    private boolean killListed(long firstPid) {
        boolean found = false;
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(PROC, "[0-9]*")) {
            for (Path entry : entries) {
                long pid = Long.parseLong(entry.getFileName().toString());
                found |= pid >= firstPid && killIfMarked(pid);
            }
        } catch (IOException | DirectoryIteratorException | NumberFormatException withoutProc) {
            // The descendants must do.
        }
        return found;
    }

    private boolean killIfMarked(long pid) {
        if (!isMarked(pid)) {
            return false;
        }
        // Tested again: the handle stands for one process, also if its id is reused later.
        ProcessHandle.of(pid).filter(handle -> isMarked(pid)).ifPresent(ProcessHandle::destroyForcibly);
        return true;
    }

    private boolean isMarked(long pid) {
        try {
            byte[] environment = Files.readAllBytes(PROC.resolve(pid + "/environ"));
            return new String(environment, StandardCharsets.ISO_8859_1).contains(marker);
        } catch (IOException gone) {
            // It has exited, or belongs to another user.
            return false;
        }
    }
}
