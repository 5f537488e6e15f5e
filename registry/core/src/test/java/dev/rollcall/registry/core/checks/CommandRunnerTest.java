package dev.rollcall.registry.core.checks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import dev.rollcall.registry.model.CheckAction.Command;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;

class CommandRunnerTest {
    private static final long LONG_MS = 60_000;

    private final Vertx vertx = Vertx.vertx();
    private final CommandRunner commands = new CommandRunner(vertx);
    /** Argument of the test's processes, by which they are found. */
    private final String id = UUID.randomUUID().toString();

    @AfterEach
    void close() {
        Await.value(vertx.close());
    }

    @Test
    void exitCodeDecides() {
        assertEquals(new CheckResult(Outcome.PASS, "fine"), run("echo fine"));
        assertEquals(new CheckResult(Outcome.FAIL, "full"), run("echo full >&2; exit 1"));
        assertEquals(
                Outcome.WARN,
                Await.value(commands.run(Command.ofConsul(List.of("false")), LONG_MS))
                        .outcome());
        assertEquals(new CheckResult(Outcome.FAIL, "exit code 3"), run("exit 3"));
        CheckResult missing = Await.value(commands.run(new Command(List.of("/no/such/program")), LONG_MS));
        assertEquals(Outcome.FAIL, missing.outcome());
        assertTrue(missing.output().contains("No such file"), missing.output());
    }

    @Test
    void keepsBeginningOfLongOutputAndClosesInput() {
        CheckResult result = run("cat; head -c 3000000 /dev/zero | tr '\\0' x; exit 1");
        assertEquals(Outcome.FAIL, result.outcome());
        assertEquals(CheckResult.MAX_OUTPUT, result.output().length());
    }

    @Test
    void killsAllProcessesAfterTimeout() throws IOException {
        String forks = "while :; do setsid sh -c 'sleep 600; : " + id + "' & sleep 0.01; done";
        CheckResult result = Await.value(commands.run(new Command(List.of("sh", "-c", forks)), 500));
        assertEquals("no exit within 500 ms, killed", result.summary());
        assertEquals(List.of(), survivors());
    }

    /** Each process starts the next one and exits, so that none has a parent. */
    @Test
    void killsProcessesThatReplaceThemselves() throws IOException {
        String script = "f() { sleep 0.01; (f " + id + " &) ; }; f; sleep 600";
        Await.value(commands.run(new Command(List.of("sh", "-c", script)), 500));
        assertEquals(List.of(), survivors());
    }

    @Test
    void killsWhatCommandLeavesBehind() throws IOException {
        assertEquals(Outcome.PASS, run("setsid sh -c 'yes " + id + "' & exit 0").outcome());
        assertEquals(List.of(), survivors());
    }

    /** A process has no environment while it loads a program, and this one does little else. */
    @RepeatedTest(40)
    void killsWhatIsLoadingAnotherProgram() {
        String script = """
                export AGAIN='[ $0 = 2000 ] || exec sh -c "$AGAIN" $(($0 + 1))'
                sh -c "$AGAIN" 0 &
                echo $!""";
        Optional<ProcessHandle> left =
                ProcessHandle.of(Long.parseLong(run(script).output()));
        assertEquals(Optional.empty(), left.flatMap(process -> process.info().command()));
    }

    @Test
    void closeKillsRunningCommands() throws IOException {
        Future<CheckResult> running = commands.run(new Command(List.of("sh", "-c", "sleep 600; : " + id)), LONG_MS);
        Await.until("started", () -> !survivors().isEmpty());
        Await.value(commands.close());
        assertEquals(Outcome.INCONCLUSIVE, Await.value(running).outcome());
        assertEquals(List.of(), survivors());
    }

    private CheckResult run(String script) {
        return Await.value(commands.run(new Command(List.of("sh", "-c", script)), LONG_MS));
    }

    /** Returns the command lines of this test's processes. */
    private List<String> survivors() throws IOException {
        List<String> found = new ArrayList<>();
        try (DirectoryStream<Path> processes = Files.newDirectoryStream(Path.of("/proc"), "[0-9]*")) {
            for (Path process : processes) {
                String line = commandLine(process);
                if (line.contains(id)) {
                    found.add(line);
                }
            }
        }
        return found;
    }

    private static String commandLine(Path process) {
        try {
            return new String(Files.readAllBytes(process.resolve("cmdline")), StandardCharsets.ISO_8859_1);
        } catch (IOException exited) {
            return "";
        }
    }
}
