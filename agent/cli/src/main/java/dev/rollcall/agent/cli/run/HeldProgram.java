package dev.rollcall.agent.cli.run;

import dev.rollcall.client.wire.Daemons;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * The process that the launcher has prepared for the user's program with {@code lib/run.sh}. It has the caller's descriptors,
 * arguments and limits, and waits for {@link #start}. It is no child of this JVM, so only the launcher learns its exit code.
 */
record HeldProgram(long pid, long listedPid, CompletableFuture<Integer> exit) {
    /** The exit code of this JVM that the launcher replaces with that of the program. */
    private static final int ENDED = 100;

    /** Returns null if the launcher holds no program. Otherwise this JVM ends as soon as the launcher is killed. */
    static @Nullable HeldProgram find() {
        Long pid = Long.getLong(Launcher.HELD_PROGRAM);
        if (pid == null) {
            return null;
        }
        long launcher = ProcessStatus.self().orElseThrow().parent();
        Optional<ProcessHandle> process = ProcessStatus.all()
                .filter(status -> status.parent() == launcher && !status.zombie() && status.hasOwnId(pid))
                .findFirst()
                .flatMap(status -> ProcessHandle.of(status.pid()));
        var program = new HeldProgram(pid, process.map(ProcessHandle::pid).orElse(pid), new CompletableFuture<>());
        Daemons.thread("program", () -> program.watch(launcher, process)).start();
        return program;
    }

    /** Polls, because {@link ProcessHandle#onExit} takes up to 5 s for a process that is no child. */
    private void watch(long launcher, Optional<ProcessHandle> process) {
        while (ProcessStatus.self().map(self -> self.parent() == launcher).orElse(true)) {
            if (process.filter(ProcessHandle::isAlive).isEmpty()) {
                exit.complete(ENDED);
            }
            LockSupport.parkNanos(ChildProcess.POLL_NANOS);
        }
        // The watchdogs stop the program and its agent.
        Runtime.getRuntime().halt(1);
    }

    ChildProcess start() throws IOException {
        ChildProcess process = new ChildProcess(pid, listedPid, exit);
        process.signal("SYS");
        return process;
    }
}
