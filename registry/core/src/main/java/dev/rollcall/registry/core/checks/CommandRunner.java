package dev.rollcall.registry.core.checks;

import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import dev.rollcall.registry.model.CheckAction;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.WorkerExecutor;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Runs the commands of health checks on threads of their own, a limited number at a time; others wait. No process of a command survives its end or its timeout.
 */
final class CommandRunner {
    private static final int MAX_RUNNING = 8;

    private static final long POLL_MS = 20;
    private static final int CHUNK = 8_192;

    private final WorkerExecutor threads;
    private final Set<Future<CheckResult>> running = ConcurrentHashMap.newKeySet();
    private volatile boolean closed;

    CommandRunner(Vertx vertx) {
        this.threads = vertx.createSharedWorkerExecutor("rollcall-check-command", MAX_RUNNING, 3, TimeUnit.HOURS);
    }

    /** Kills the running commands; completes when they have ended. */
    Future<Void> close() {
        closed = true;
        return Future.join(List.copyOf(running)).transform(ignored -> threads.close());
    }

    /**
     * Runs a command.
     *
     * @param timeoutMs from the start of the process; the time in which a command waits for others does not count
     */
    Future<CheckResult> run(CheckAction.Command command, long timeoutMs) {
        Future<CheckResult> result = threads.executeBlocking(() -> runBlocking(command, timeoutMs), false);
        running.add(result);
        return result.onComplete(ignored -> running.remove(result));
    }

    private CheckResult runBlocking(CheckAction.Command command, long timeoutMs) throws InterruptedException {
        if (closed) {
            return new CheckResult(Outcome.INCONCLUSIVE, "the agent stops");
        }
        ProcessTree tree;
        try {
            tree = ProcessTree.start(command.args());
        } catch (IOException e) {
            return notStarted(String.valueOf(e.getMessage()));
        }
        StringBuilder output = new StringBuilder();
        InputStream pipe = tree.root().getInputStream();
        boolean exited = false;
        // When a process exits, the JVM buffers all pending output of the pipe, without a limit if a child goes on
        // writing. It needs this monitor for that, and finds the pipe closed.
        synchronized (pipe) {
            try (pipe) {
                exited = drain(tree.root(), pipe, output, timeoutMs);
            } catch (IOException alreadyClosed) {
                // Nothing is left to close.
            }
        }
        tree.kill(exited);
        if (!exited) {
            return closed
                    ? new CheckResult(Outcome.INCONCLUSIVE, "the agent stops")
                    : new CheckResult(Outcome.FAIL, "no exit within " + timeoutMs + " ms, killed\n" + output);
        }
        int code = tree.root().exitValue();
        Outcome outcome = code == 0 ? Outcome.PASS : code == 1 && command.oneIsWarning() ? Outcome.WARN : Outcome.FAIL;
        return new CheckResult(outcome, output.isEmpty() ? "exit code " + code : output.toString());
    }

    /** Reads the output until the process exits; keeps its beginning. Returns false after a timeout. */
    private boolean drain(Process process, InputStream pipe, StringBuilder output, long timeoutMs)
            throws InterruptedException {
        long deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs);
        boolean exited;
        do {
            exited = process.waitFor(POLL_MS, TimeUnit.MILLISECONDS);
            readAvailable(pipe, output);
        } while (!exited && !closed && System.nanoTime() - deadlineNanos <= 0);
        return exited;
    }

    private static void readAvailable(InputStream pipe, StringBuilder output) {
        try {
            // At most the size of a pipe, since a process can write faster than this loop reads.
            for (int read = 0; read < 16 * CHUNK && pipe.available() > 0; read += CHUNK) {
                byte[] chunk = new byte[Math.min(CHUNK, pipe.available())];
                int length = pipe.read(chunk);
                int missing = CheckResult.MAX_OUTPUT - output.length();
                if (length > 0 && missing > 0) {
                    output.append(new String(chunk, 0, Math.min(length, missing), StandardCharsets.UTF_8));
                }
            }
        } catch (IOException closedByProcess) {
            // The exit code decides.
        }
    }

    private static CheckResult notStarted(String reason) {
        String local = ProbeFailures.localError(reason);
        // A missing or forbidden program is a fault of the check; everything else is one of the agent's host.
        boolean wrongProgram = reason.contains("error=2,") || reason.contains("error=13,");
        return wrongProgram || local == null
                ? new CheckResult(Outcome.FAIL, reason)
                : new CheckResult(Outcome.INCONCLUSIVE, local);
    }
}
