package dev.rollcall.agent.testing.it.executable;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.MemoryGroup;
import dev.rollcall.agent.testing.it.NativeOnly;
import dev.rollcall.agent.testing.it.RunningCommand;
import dev.rollcall.agent.testing.it.SharedVoter;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the native executable does by itself what the launcher script does for a JVM. */
@NativeOnly
class WithoutLauncherIT {
    private static final String TEXT = "Gr\u00fc\u00dfe\u20ac";

    private final Path directory;
    private final List<Integer> ports = TestCluster.ports(2);

    WithoutLauncherIT(@TempDir Path directory) {
        this.directory = directory;
    }

    @ParameterizedTest
    @CsvSource({"client, 48", "voter, 96"})
    void findsRoleAndLimitInAnEmptyEnvironment(String role, int leastMiB) throws Exception {
        try (MemoryGroup group = group(leastMiB - 8);
                RunningCommand agent = agent(role, group)) {
            assertEquals(1, agent.exitCode());
            assertEquals(
                    "rollcall: a %s needs %d MiB of memory, but its limit is %d MiB\n"
                            .formatted(role, leastMiB, leastMiB - 8),
                    agent.err());
        }
        assertTrue(tableLimit(role, leastMiB) < tableLimit(role, 2 * leastMiB), "the table grows with the limit");
    }

    private double tableLimit(String role, int limitMiB) throws Exception {
        try (MemoryGroup group = group(limitMiB);
                RunningCommand agent = agent(role, group)) {
            AgentMonitor monitor = new AgentMonitor(ports.get(0));
            monitor.awaitReady();
            double bytes = monitor.metric("rollcall_table_limit_bytes");
            agent.signal("TERM");
            assertEquals(0, agent.exitCode(), agent::err);
            return bytes;
        }
    }

    private RunningCommand agent(String role, MemoryGroup group) throws IOException {
        return new RunningCommand(
                directory,
                group.command(),
                List.of(
                        "env",
                        "-i",
                        RunningCommand.launcher(),
                        "--name=limited",
                        "--listen-client-urls=http://127.0.0.1:" + ports.get(0),
                        role.equals("client")
                                ? "--join=127.0.0.1:" + SharedVoter.port()
                                : "--initial-cluster=limited=http://127.0.0.1:" + ports.get(1)));
    }

    private static MemoryGroup group(int limitMiB) {
        MemoryGroup group = MemoryGroup.createOrReport(limitMiB);
        return group != null
                ? group
                : Assumptions.abort("no cgroup can be created: run as root, or with a delegated memory controller");
    }

    @ParameterizedTest
    @ValueSource(strings = {"-Xmx1g", "-Xmx1", "-Dx=y", "-XX:+PrintGC", "-XX:PrintFlags="})
    void argumentsLikeJvmOptionsStayUntouched(String option) throws Exception {
        assertEquals(
                "option\n" + option + "\n",
                shell("rollcall kv put option -- " + option + " >/dev/null; rollcall kv get option"));
        assertEquals(
                option + "\n",
                shell("rollcall run --service=options --service-port=1 --drain-delay=0 -- /bin/echo " + option));
    }

    @Test
    void usesTheChosenTemporaryDirectory() throws Exception {
        String error = shell(
                "rollcall snapshot save s.db >/dev/null; ! ROLLCALL_JAVA_OPTS=-Djava.io.tmpdir=missing \"$0\" snapshot status s.db 2>&1");
        assertTrue(error.contains("missing"), error);
    }

    @Test
    void refusesALocaleThatItLacks() throws Exception {
        String error = shell("echo '<#setting locale=\"de_DE\">${1.5}' >t.ftl; ! rollcall template t.ftl --once 2>&1");
        assertTrue(error.contains("has only the locale en_US"), error);
    }

    @Test
    void leavesOutMetricsThatItCannotMeasure() throws Exception {
        String page = new AgentMonitor(SharedVoter.port()).get("/metrics").body();
        assertTrue(page.contains("jvm_threads_live_threads"), page);
        assertFalse(page.contains("jvm_threads_states") || page.contains("jvm_classes"), page);
    }

    @Test
    void namesTheJvmOptionsThatItIgnores() throws Exception {
        assertEquals(
                "rollcall: ROLLCALL_JAVA_OPTS: the native executable ignores -XX:+UseG1GC\n",
                shell("ROLLCALL_JAVA_OPTS='-Xmx64m -XX:+UseG1GC -Dx=y' \"$0\" version 2>&1 >/dev/null"));
    }

    @Test
    void argumentsAndPathsAreUtf8WithoutALocale() throws Exception {
        assertEquals((TEXT + "\n").repeat(5), shell("""
                mkdir $text; cd $text
                rollcall kv put $text $text >/dev/null
                rollcall kv get $text
                rollcall run --service=text --service-port=1 --service-meta=k=$text --drain-delay=0 -- /bin/echo $text
                echo $text >$text.ftl
                rollcall template $text.ftl --to=$text.txt --once --exec "cat $text.txt"
                rollcall snapshot save $text.db >/dev/null
                rollcall snapshot restore "$PWD/$text.db" --data-dir=$text >/dev/null
                ls -d $text
                """));
    }

    @Test
    void survivesSigpipeAndPrintsItsThreadsAtSigquit() {
        try (AgentProcess agent =
                AgentProcess.singleVoter("n1", directory).under(List.of("env", "--default-signal"), Map.of())) {
            agent.start();
            new AgentMonitor(agent.clientPort()).awaitReady();
            agent.signal("PIPE");
            agent.signal("QUIT");
            Await.until("the threads are printed", () -> agent.log().contains("\"raft\""));
            assertEquals(0, agent.terminate(), agent::log);
        }
    }

    /** Returns the output of a script. It is a file, because this JVM may have no locale either. */
    private String shell(String script) throws IOException, InterruptedException {
        Files.writeString(directory.resolve("script"), """
                rollcall() { env -i LANG=C ROLLCALL_ENDPOINTS=127.0.0.1:%d "$0" "$@"; }
                text=%s
                %s
                """.formatted(SharedVoter.port(), TEXT, script));
        try (RunningCommand shell =
                new RunningCommand(directory, List.of("sh", "-ec", ". ./script"), List.of(RunningCommand.launcher()))) {
            assertEquals(0, shell.exitCode(), shell::err);
            return shell.out();
        }
    }
}
