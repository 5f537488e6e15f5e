package dev.rollcall.deploy.nativeimage;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntConsumer;
import java.util.stream.Stream;

/** A process that only starts others, passes signals to them and collects their exit codes, as the launcher script does. */
final class Parent {
    /** The exit code with which the supervisor asks for that of the program: see {@code HeldProgram}. */
    private static final int PROGRAM_ENDED = 100;

    private static final int RUNNING = -1;

    private final Map<Integer, Integer> exitCodes = new HashMap<>();
    private int stopSignal;

    /** The runtime has started threads that would take signals. So the process starts again, with all of them blocked. */
    Parent() throws IOException {
        if (!Libc.blockSignals(true)) {
            System.exit(Libc.exec(commandLine()));
        }
    }

    /** Runs {@code rollcall run} beside the process that becomes its program, with the protocol of {@code lib/run.sh}. */
    int superviseProgram() throws IOException {
        int program = start(false, Tools.HOLD, String.valueOf(Libc.getpid()));
        int supervisor = start(true, Tools.SUPERVISE, String.valueOf(program));
        Map<Integer, Integer> stops =
                Map.of(Libc.SIGINT, Libc.SIGVTALRM, Libc.SIGQUIT, Libc.SIGALRM, Libc.SIGTERM, Libc.SIGTERM);
        IntConsumer forward = signal -> {
            Integer stop = stops.get(signal);
            if (stop == null) {
                send(program, signal);
            } else {
                stopSignal = signal;
                send(supervisor, stop);
            }
        };
        int result = await(supervisor, forward);
        if (result == PROGRAM_ENDED) {
            return await(program, forward);
        }
        send(program, Libc.SIGTERM);
        await(program, forward);
        return result > Libc.SIGNALED && stopSignal != 0 ? Libc.SIGNALED + stopSignal : result;
    }

    /** Runs Rollcall as a child, because process 1 has to collect the orphans of the programs that Rollcall starts. */
    int collectOrphans() throws IOException {
        int child = start(true);
        return await(child, signal -> send(child, signal));
    }

    private int start(boolean detached, String... tool) throws IOException {
        int pid = Libc.spawn(commandLine(tool), detached);
        // The children of a process that ignores this signal leave no exit code.
        Libc.signal(Libc.SIGCHLD, Libc.SIG_DFL);
        exitCodes.put(pid, RUNNING);
        return pid;
    }

    private int await(int pid, IntConsumer forward) {
        while (exitCode(pid) == RUNNING) {
            int signal = Libc.awaitSignal(Integer.MAX_VALUE);
            for (Libc.Exit exit = Libc.reap(); exit != null; exit = Libc.reap()) {
                exitCodes.replace(exit.pid(), RUNNING, exit.code());
            }
            if (signal > 0 && signal != Libc.SIGCHLD) {
                forward.accept(signal);
            }
        }
        return exitCode(pid);
    }

    private int exitCode(int pid) {
        return Objects.requireNonNull(exitCodes.get(pid));
    }

    private void send(int pid, int signal) {
        if (exitCode(pid) == RUNNING) {
            Libc.kill(pid, signal);
        }
    }

    /** Returns the command line of this process, with more words before its arguments. */
    private static List<byte[]> commandLine(String... words) throws IOException {
        Stream<String> first =
                Stream.concat(Stream.of(Tools.EXECUTABLE.orElseThrow().toString()), Stream.of(words));
        return Stream.concat(
                        first.map(word -> word.getBytes(StandardCharsets.UTF_8)),
                        Libc.ownStrings("cmdline").stream().skip(1))
                .toList();
    }
}
