package dev.rollcall.agent.cli.run;

import dev.rollcall.agent.base.Signals;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Runs a command while it is registered, and drains it before it gets SIGTERM or SIGINT. Takes over the signals of this JVM. */
public final class Supervisor {
    // The exit codes of a shell.
    private static final int NOT_EXECUTABLE = 126;
    private static final int NOT_FOUND = 127;
    private static final int INTERRUPTED = 130;
    private static final int TERMINATED = 143;

    /** The JVM needs QUIT and USR2 itself. */
    private static final List<String> FORWARDED = List.of("HUP", "USR1", "WINCH");

    private final Registration registration;
    private final Consumer<String> report;
    /** Completes with the first signal that asks for a stop. */
    private final CompletableFuture<String> stop = new CompletableFuture<>();

    private volatile @Nullable ChildProcess child;
    private volatile boolean drained;

    public Supervisor(Registration registration, Consumer<String> report) {
        this.registration = registration;
        this.report = report;
    }

    /**
     * Returns the exit code of the command.
     *
     * @throws java.util.concurrent.CompletionException with the cause for which the registration is impossible
     */
    public int run(List<String> command) {
        List<Path> files = ChildProcess.candidates(command.get(0));
        if (files.stream().noneMatch(ChildProcess::isProgram)) {
            boolean exists = files.stream().anyMatch(Files::exists);
            report.accept("cannot run '" + command.get(0) + "': " + (exists ? "not an executable file" : "not found"));
            return exists ? NOT_EXECUTABLE : NOT_FOUND;
        }
        handleSignals();
        try (registration) {
            CompletableFuture.anyOf(registration.open(), stop).join();
            if (stop.isDone()) {
                return stop.join().equals("INT") ? INTERRUPTED : TERMINATED;
            }
            try (ChildProcess started = ChildProcess.start(Launcher.program(command))) {
                return supervise(started);
            } catch (IOException e) {
                report.accept(String.valueOf(e.getMessage()));
                return NOT_EXECUTABLE;
            }
        }
    }

    private int supervise(ChildProcess process) {
        child = process;
        registration.processStarted();
        CompletableFuture<Integer> exit = process.exit();
        CompletableFuture.anyOf(exit, stop).join();
        if (!exit.isDone()) {
            CompletableFuture.anyOf(exit, registration.drain()).join();
            drained = true;
            process.signal(stop.join());
        }
        return exit.join();
    }

    private void handleSignals() {
        for (String name : List.of("TERM", "INT")) {
            Signals.handle(name, () -> {
                // A second signal does not shorten the drain: timeout(1), for example, sends each one twice.
                if (!stop.complete(name) && drained) {
                    forward(name);
                }
            });
        }
        FORWARDED.forEach(name -> Signals.handle(name, () -> forward(name)));
    }

    private void forward(String signal) {
        ChildProcess process = child;
        if (process != null) {
            process.signal(signal);
        }
    }
}
