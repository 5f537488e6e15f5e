package dev.rollcall.registry.core.checks;

import dev.rollcall.registry.platform.runtime.CallerEnvironment;
import java.io.File;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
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
     * @param exited whether the root has exited; only newer processes can be what it has left behind
     */
    void kill(boolean exited) throws InterruptedException {
        root.descendants().forEach(ProcessHandle::destroyForcibly);
        root.destroyForcibly();
        long next = lastPid() + 1;
        boolean found = killListed(exited);
        for (long last = lastPid(); next <= last; next++) {
            found |= killIfMarked(next, true);
        }
        if (exited && !found) {
            return;
        }
        int quiet = 0;
        for (int round = 0; round < MAX_ROUNDS && quiet < 2; round++) {
            found = false;
            for (long last = lastPid(); next <= last; next++) {
                found |= killIfMarked(next, true);
            }
            // Finds those that have not ended yet, and all if the ids have started again at 1.
            found |= killListed(false);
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

    private boolean killListed(boolean onlyNewer) throws InterruptedException {
        long last = lastPid();
        boolean found = false;
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(PROC, "[0-9]*")) {
            for (Path entry : entries) {
                long pid = Long.parseLong(entry.getFileName().toString());
                // Ids start again at 1. A sandbox may not tell the last one.
                boolean newer = last < root.pid() ? pid >= root.pid() || pid <= last : pid >= root.pid() && pid <= last;
                found |= (newer || !onlyNewer) && killIfMarked(pid, newer);
            }
        } catch (IOException | DirectoryIteratorException | NumberFormatException withoutProc) {
            // The descendants must do.
        }
        return found;
    }

    /** Waits only for processes that are newer than the root, so that no other one can delay each check. */
    private boolean killIfMarked(long pid, boolean newer) throws InterruptedException {
        Path process = PROC.resolve(Long.toString(pid));
        if (!ProcessEnvironment.contains(process, marker, newer)) {
            return false;
        }
        // Tested again: the handle stands for one process, also if its id is reused later.
        Optional<ProcessHandle> handle = ProcessHandle.of(pid);
        if (ProcessEnvironment.contains(process, marker, true)) {
            handle.ifPresent(ProcessHandle::destroyForcibly);
        }
        return true;
    }
}
