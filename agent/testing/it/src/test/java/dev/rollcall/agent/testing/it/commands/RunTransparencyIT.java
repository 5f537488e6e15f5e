package dev.rollcall.agent.testing.it.commands;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.JvmOnly;
import dev.rollcall.agent.testing.it.NativeExecutable;
import dev.rollcall.agent.testing.it.RunningCommand;
import dev.rollcall.agent.testing.it.SharedVoter;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the programs that Rollcall starts with those that {@code env} and {@code tini} start. */
class RunTransparencyIT {
    private static final List<String> CONTAINER =
            List.of("unshare", "--user", "--map-root-user", "--pid", "--fork", "--kill-child");

    /** Variables that a shell drops or sets, that the launcher uses, and that are hard to quote. */
    private static final String ENV = """
            env -i PATH="$PATH" JAVA_HOME="$JAVA_HOME" ROLLCALL_JAVA_OPTS="$ROLLCALL_JAVA_OPTS" app.profile=prod log-level=info \
            role=worker home=h java=j file=f demo=d marked=m options=o IFS=: LC_ALL= LC_CTYPE=POSIX BYTES=$'\\xff\\n\\n' \
            'a b'=$'\\' " $HOME ${x} \\\\ # &'\
            """;

    /** Prints the number of each signal, and ends when its input does. */
    private static final String SIGNAL_PRINTER = """
            import os, signal, sys, threading
            signal.pthread_sigmask(signal.SIG_BLOCK, signal.valid_signals())
            threading.Thread(target=lambda: (sys.stdin.read(), os._exit(7))).start()
            os.write(1, b'started\\n')
            while True:
                os.write(1, b'%d\\n' % signal.sigwait(signal.valid_signals()))
            """;

    @TempDir
    @SuppressWarnings("NullAway.Init")
    static Path directory;

    private static int services;
    private final String service = "s" + ++services;

    @BeforeAll
    static void start() throws IOException {
        List.of("setsid", "bash", "python3").forEach(Program::assume);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                ENV + " \"$@\" cat -v /proc/self/environ",
                "ln -sf /usr/bin/printf $'a=\\xfe'; \"$@\" ./$'a=\\xfe' '[%s]' $'\\xff\\n' '' '*' -- @x | cat -v",
                "ulimit -Sn 333; umask 027; trap '' HUP QUIT PIPE 40;"
                        + " \"$@\" grep -hE '^(Max|Umask|SigBlk|SigIgn)' /proc/self/limits /proc/self/status",
                "\"$@\" sh -c 'cat - $0; cat <&3; echo c >&9; ls /proc/self/fd' <(echo x) <<<a 3<<<b 9>&1",
                "\"$@\" sh -c '[ -e /proc/self/fd/0 ] || exit 100' <&-",
                "script -qec \"$* sh -c 'test -t 0 -a -t 1 && stty -g'\" /dev/null"
            })
    void startsAsWithoutRollcall(String script) throws Exception {
        Program.assume("script");
        assertEquals(
                comparable(outcome(script, List.of("nice", "-n0"))),
                comparable(outcome(script, run(RunningCommand.launcher()))));
    }

    /** Signals 32 and 33 belong to the C library, which changes them in a process with threads. No program can use them. */
    private static String comparable(String outcome) {
        long reserved = NativeExecutable.UNDER_TEST ? 3L << 31 : 0;
        return Pattern.compile("(?<=SigIgn:\t)\\w+")
                .matcher(outcome)
                .replaceAll(mask -> Long.toHexString(Long.parseUnsignedLong(mask.group(), 16) & ~reserved));
    }

    @Test
    @JvmOnly("a launcher script")
    void scriptOfTheCheckoutKeepsTheEnvironment() throws Exception {
        Path checkout = directory.resolve("checkout");
        Path target = Files.createDirectories(checkout.resolve("agent/target"));
        for (String part : List.of("pom.xml", "raft", "agent/server", "agent/adapters")) {
            Files.createSymbolicLink(
                    checkout.resolve(part), Path.of("../../..", part).toRealPath());
        }
        for (String file : List.of("rollcall", "rollcall.jar")) {
            Files.createSymbolicLink(
                    target.resolve(file), AgentProcess.currentJar().resolveSibling(file));
        }
        // This file is newer than all sources, so the script builds nothing.
        Files.createFile(target.resolve(".built"));
        Path copy = Files.copy(
                Path.of("../../../rollcall"), checkout.resolve("rollcall"), StandardCopyOption.COPY_ATTRIBUTES);
        String script = ENV + " \"$@\" cat -v /proc/self/environ";
        assertEquals(outcome(script, List.of("env")), outcome(script, run(copy.toString())));
    }

    @Test
    void needsOnlyTheProgramsOfTheImage() throws Exception {
        String programs = Files.readString(Path.of("../../../deploy/image/root"))
                .replaceFirst("(?s).*for program in ([^;]*);.*", "$1");
        String script = "mkdir bin; ln -s $(type -P " + programs + ") bin; PATH=$PWD/bin \"$@\" cat <(echo x)";
        assertEquals("0 x\n", outcome(script, run(RunningCommand.launcher())));
    }

    @Test
    void localeThatIsNotInstalledReachesOnlyTheProgram() throws Exception {
        String script = "LANG=xx_XX.UTF-8 \"$1\" run --service-meta=$'k=\\xc3\\xbc' \"${@:3}\" printenv LANG";
        assertEquals("0 xx_XX.UTF-8\n", outcome(script, run(RunningCommand.launcher())));
    }

    @Test
    void javaAgentsAreLeftToTheProgram() throws Exception {
        String script = "JAVA_TOOL_OPTIONS=-javaagent:missing.jar \"$@\" printenv JAVA_TOOL_OPTIONS 2>/dev/null";
        assertEquals(outcome(script, List.of("env")), outcome(script, run(RunningCommand.launcher())));
    }

    @Test
    void commandOfTemplateGetsEnvironmentAndLimit() throws Exception {
        Files.writeString(directory.resolve("t.ftl"), "text");
        String script = "ulimit -Sn 1024; " + ENV + " \"$@\" 'ulimit -n; sort -z /proc/$$/environ | cat -v'";
        List<String> template =
                List.of(RunningCommand.launcher(), "template", "t.ftl", endpoints(), "--to=t", "--once", "--exec");
        assertEquals(outcome(script, List.of("sh", "-c")), outcome(script + " 2>/dev/null", template));
    }

    @Test
    void commandOfCheckGetsEnvironment() throws Exception {
        String print = "grep -azv ^ROLLCALL_CHECK_RUN= /proc/$$/environ | sort -z | cat -v";
        Files.writeString(directory.resolve("services.yaml"), """
                services:
                  - name: checked
                    port: 1
                    checks:
                      - command: [sh, -c, '%s >partial; mv partial checked']
                """.formatted(print));
        String script = "exec " + ENV + " \"$@\"";
        List<String> sidecar = List.of(
                RunningCommand.launcher(),
                "--join=127.0.0.1:" + SharedVoter.port(),
                "--listen-client-urls=http://127.0.0.1:" + TestCluster.ports(1).get(0),
                "--data-dir=sidecar",
                "--enable-script-checks",
                "--services-file=services.yaml");
        try (RunningCommand running = bash(script, sidecar)) {
            Path file = directory.resolve("checked");
            Await.until("the check has run", () -> Files.exists(file) || !running.process.isAlive());
            assertEquals(outcome(script, List.of("sh", "-c", print)), "0 " + RunningCommand.read(file), running::err);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"./missing", "/etc/passwd", "./no-interpreter", "sh -c 'kill -USR2 $$'"})
    void endsAsUnderTini(String program) throws Exception {
        Program.assume("tini");
        String script =
                "echo '#!/missing' >no-interpreter; chmod +x no-interpreter; \"$@\" " + program + " 2>/dev/null";
        assertEquals(outcome(script, List.of("tini", "-s", "--")), outcome(script, run(RunningCommand.launcher())));
    }

    @Test
    void forwardsEverySignalOnceAndDrainsBeforeQuit() throws Exception {
        // INT, QUIT, KILL, TERM, CHLD, STOP, and those of the C library
        Set<Integer> special = Set.of(2, 3, 9, 15, 17, 19, 32, 33);
        try (RunningCommand run = started(List.of("nohup"), "python3", "-c", SIGNAL_PRINTER)) {
            StringBuilder expected = new StringBuilder("started\n");
            for (int signal = 1; signal <= 64; signal++) {
                if (!special.contains(signal)) {
                    kill(signal, -run.process.pid());
                    expected.append(signal).append('\n');
                    Await.until("it has signal " + signal, () -> run.out().contentEquals(expected));
                }
            }
            Await.until("it is registered", this::isRegistered);

            run.signal("QUIT");
            Await.until("it has SIGQUIT", () -> run.out().equals(expected + "3\n"));
            Await.until("it is drained", () -> !isRegistered());
            run.process.getOutputStream().close();
            assertEquals(7, run.exitCode());
            assertEquals("", run.err());
        }
    }

    @Test
    void signalThatTheProgramIgnoresIsNoStop() throws Exception {
        try (RunningCommand run = started(List.of("env", "--ignore-signal=INT"), "python3", "-c", SIGNAL_PRINTER)) {
            run.signal("INT");
            run.signal("TERM");
            Await.until("it has only SIGTERM", () -> run.out().equals("started\n15\n"));
        }
    }

    /** The last case has the {@code /proc} of the outer namespace. */
    @ParameterizedTest
    @CsvSource({"2, --mount-proc", "3, --mount-proc", "15, --mount-proc", "15, --mount"})
    void asProcessOneWaitsForTheCommandOfAShell(int signal, String mount) throws Exception {
        Program.assumeNamespaces();
        List<String> container =
                Stream.concat(CONTAINER.stream(), Stream.of(mount)).toList();
        try (RunningCommand run =
                started(container, "sh", "-c", "ulimit -c 0; python3 -c \"$0\"; exit 130", SIGNAL_PRINTER)) {
            kill(signal, run.process.children().findFirst().orElseThrow().pid());
            Await.until("the server has the signal", () -> run.out().equals("started\n" + signal + "\n"));
            Await.until("it is drained", () -> !isRegistered());

            kill(2, run.process.children().findFirst().orElseThrow().pid());
            Await.until("the server still gets signals", () -> run.out().equals("started\n" + signal + "\n2\n"));
            assertTrue(run.process.isAlive());
            run.process.getOutputStream().close();
            assertEquals(128 + signal, run.exitCode(), run::err);
            assertFalse(run.out().contains("2\n15\n"), run::out);
        }
    }

    private RunningCommand started(List<String> wrapper, String... program) throws Exception {
        List<String> words = new ArrayList<>(run(RunningCommand.launcher()));
        words.addAll(List.of(program));
        RunningCommand run = new RunningCommand(directory, wrapper, words);
        Await.until("it has started", () -> !run.out().isEmpty() || !run.process.isAlive());
        return run;
    }

    private List<String> run(String launcher) {
        return List.of(
                launcher,
                "run",
                endpoints(),
                "--service=" + service,
                "--service-port=1",
                "--check=ttl:1h",
                "--ttl=1m",
                "--drain-delay=0",
                "--");
    }

    private static String endpoints() {
        return "--endpoints=127.0.0.1:" + SharedVoter.port();
    }

    private boolean isRegistered() throws IOException, InterruptedException {
        String body = new AgentMonitor(SharedVoter.port())
                .get("/v1/services/" + service + "?all=true")
                .body();
        return !new JsonObject(body).getJsonArray("instances").isEmpty();
    }

    private static void kill(int signal, long target) throws IOException, InterruptedException {
        Program.run(0, List.of("bash", "-c", "kill -n " + signal + " -- " + target));
    }

    /** Returns exit code and output of a script in which {@code "$@"} is the starter. */
    private static String outcome(String script, List<String> starter) throws IOException, InterruptedException {
        try (RunningCommand command = bash(script, starter)) {
            return command.exitCode() + " " + command.out() + command.err();
        }
    }

    private static RunningCommand bash(String script, List<String> starter) throws IOException {
        return new RunningCommand(directory, List.of("bash", "-c", script, "bash"), starter);
    }
}
