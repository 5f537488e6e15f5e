package dev.rollcall.deploy.nativeimage;

import dev.rollcall.registry.platform.runtime.Platform.Tool;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.graalvm.nativeimage.ProcessProperties;

/** The small programs that the executable contains in place of a shell. Its first argument selects one. */
final class Tools {
    static final String SESSION = "internal:session";
    static final String WATCHDOG = "internal:watchdog";
    static final String HOLD = "internal:hold";
    static final String SUPERVISE = "internal:supervise";

    /** Empty without {@code /proc}. It is read at the start, because an upgrade replaces the file. */
    static final Optional<Path> EXECUTABLE = executable();

    private static final long PARENT_POLL_MS = 100;

    private Tools() {}

    private static Optional<Path> executable() {
        try {
            return Optional.of(Path.of("/proc/self/exe").toRealPath());
        } catch (IOException withoutProc) {
            return Optional.empty();
        }
    }

    static Optional<List<String>> command(Tool tool) {
        Optional<String> file = EXECUTABLE.map(Path::toString);
        return switch (tool) {
            case ROLLCALL -> Optional.of(List.of(file.orElseGet(ProcessProperties::getArgumentVectorProgramName)));
            case SESSION -> file.map(name -> List.of(name, SESSION));
            case WATCHDOG -> file.map(name -> List.of(name, WATCHDOG));
        };
    }

    /** Becomes a program in a new session. Its command line is that of this process, without the first words. */
    static int session(int skippedWords) throws IOException {
        List<byte[]> words = Libc.ownStrings("cmdline");
        Libc.setsid();
        Libc.blockSignals(false);
        return Libc.exec(words.subList(skippedWords, words.size()));
    }

    /** Becomes the program after {@code --} at SIGSYS. The {@link Parent} has blocked all signals. */
    static int hold(List<String> args) throws IOException {
        for (int parent = Integer.parseInt(args.get(1)); Libc.getppid() == parent; ) {
            int signal = Libc.awaitSignal(PARENT_POLL_MS);
            if (signal == Libc.SIGSYS) {
                return session(args.indexOf("--") + 2);
            }
            if (signal == Libc.SIGINT || signal == Libc.SIGQUIT || signal == Libc.SIGTERM) {
                return Libc.SIGNALED + signal;
            }
        }
        return 1;
    }

    /** Reads lines with the name of a signal and its target. The last one is {@code ended} if only the group can be left. */
    static int watchdog(int pid) throws IOException {
        Libc.setsid();
        List.of(Libc.SIGHUP, Libc.SIGINT, Libc.SIGQUIT, Libc.SIGTERM)
                .forEach(signal -> Libc.signal(signal, Libc.SIG_IGN));
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.US_ASCII));
        String line;
        while ((line = input.readLine()) != null && !line.equals("ended")) {
            String[] words = line.split(" ", 2);
            int signal = Libc.SIGNALS.indexOf(words[0]);
            if (Libc.kill(Integer.parseInt(words[1]), signal) != 0) {
                Libc.kill(pid, signal);
            }
        }
        if (Libc.kill(-pid, Libc.SIGTERM) != 0 && line == null) {
            Libc.kill(pid, Libc.SIGTERM);
        }
        return 0;
    }
}
