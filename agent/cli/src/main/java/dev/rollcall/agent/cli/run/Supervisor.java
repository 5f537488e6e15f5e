package dev.rollcall.agent.cli.run;

import dev.rollcall.registry.platform.process.Signals;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Runs a command while it is registered, and drains it before it gets a {@link StopSignal}. Takes over the signals of this JVM. */
public final class Supervisor {
    // The exit codes of a shell.
    private static final int NOT_EXECUTABLE = 126;
    private static final int NOT_FOUND = 127;
    private static final int SIGNALED = 128;

    /** The signals that a JVM can forward. The launcher of a held program forwards all of them itself. */
    private static final List<String> FORWARDED =
            List.of("HUP", "USR1", "USR2", "WINCH", "ALRM", "TTIN", "TTOU", "PWR");

    private static final Duration GROUP_TIMEOUT = Duration.ofSeconds(10);

    private final @Nullable HeldProgram held = HeldProgram.find();
    private final ProcessRegistration registration;
    private final Consumer<String> report;
    /** Completes with the first signal that asks for a stop. */
    private final CompletableFuture<StopSignal> stop = new CompletableFuture<>();

    private volatile @Nullable ChildProcess child;
    private volatile boolean drained;

    public Supervisor(ProcessRegistration registration, Consumer<String> report) {
        this.registration = registration;
        this.report = report;
    }

    /**
     * Returns the exit code of the command.
     *
     * @throws java.util.concurrent.CompletionException with the cause for which the registration is impossible
     */
    public int run(List<String> command) {
        // For a name that the JVM could not decode, setsid reports these errors.
        List<Path> files = command.get(0).contains("\uFFFD") ? List.of() : ChildProcess.candidates(command.get(0));
        if (!files.isEmpty() && files.stream().noneMatch(ChildProcess::isProgram)) {
            boolean exists = files.stream().anyMatch(Files::exists);
            report.accept("cannot run '" + command.get(0) + "': " + (exists ? "not an executable file" : "not found"));
            return exists ? NOT_EXECUTABLE : NOT_FOUND;
        }
        handleSignals();
        try (registration) {
            CompletableFuture<Integer> killed = held == null ? new CompletableFuture<>() : held.exit();
            CompletableFuture.anyOf(registration.open(), stop, killed).join();
            if (stop.isDone() || killed.isDone()) {
                return stop.isDone() ? SIGNALED + stop.join().number : killed.join();
            }
            return supervise(held == null ? ChildProcess.start(Launcher.program(command)) : held.start());
        } catch (IOException e) {
            report.accept(String.valueOf(e.getMessage()));
            return NOT_EXECUTABLE;
        } finally {
            awaitGroup();
        }
    }

    private int supervise(ChildProcess process) {
        child = process;
        registration.processStarted();
        CompletableFuture<Integer> exit = process.exit();
        CompletableFuture.anyOf(exit, stop).join();
        if (!exit.isDone()) {
            CompletableFuture.anyOf(exit, registration.drain()).join();
        }
        drained = true;
        StopSignal signal = StopSignal.TERM;
        if (!exit.isDone()) {
            signal = stop.join();
            process.signal(signal.name());
        }
        int exitCode = exit.join();
        process.stopGroup(signal);
        return exitCode;
    }

    private void awaitGroup() {
        // The end of process 1 kills all others, and the runtime that stops a container has a timeout of its own.
        boolean containerStops = stop.isDone() && Launcher.process().pid() == 1;
        try (ChildProcess process = child) {
            if (process != null
                    && !process.awaitGroup(containerStops ? ChronoUnit.FOREVER.getDuration() : GROUP_TIMEOUT)) {
                report.accept("processes of the command still run " + GROUP_TIMEOUT.toSeconds() + " s after its end");
            }
        }
    }

    private void handleSignals() {
        FORWARDED.forEach(name -> Signals.handle(name, () -> forward(name)));
        for (StopSignal signal : StopSignal.values()) {
            Signals.handle(signal.name(), () -> requestStop(signal));
            if (held != null) {
                Signals.handle(signal.fromLauncher, () -> requestStop(signal));
            }
        }
    }

    private void requestStop(StopSignal signal) {
        ChildProcess process = child;
        if (signal != StopSignal.TERM && process != null && process.ignores(signal)) {
            // The background job of a script survives Ctrl-C, and must keep its traffic.
            return;
        }
        // A second signal does not shorten the drain: timeout(1), for example, sends each one twice.
        if (!stop.complete(signal) && drained) {
            forward(signal.name());
        }
    }

    private void forward(String signal) {
        ChildProcess process = child;
        if (process != null) {
            process.signal(signal);
        }
    }
}
