package dev.rollcall.agent.testing.it.startup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.client.fixture.Await;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the decisions of the launcher. A script that prints its options takes the place of the JVM. */
class LauncherScriptTest {
    private static final Path SCRIPTS = Path.of("../../server/src/main/scripts").toAbsolutePath();

    @TempDir
    private Path home;

    @BeforeEach
    void install() throws IOException {
        Files.copy(SCRIPTS.resolve("rollcall"), home.resolve("rollcall"));
        Files.createDirectory(home.resolve("lib"));
        for (String file : List.of("lib/appcds.sh", "lib/environment.sh", "lib/jvm-options.awk")) {
            Files.copy(SCRIPTS.resolve(file), home.resolve(file));
        }
        Path java = Files.writeString(Files.createDirectory(home.resolve("bin")).resolve("java"), """
                #!/bin/sh
                case $* in
                    *PrintFlagsFinal*) echo "uint64_t MaxRAM = ${JDK_JAVA_OPTIONS#*=} {environment}"; exit ;;
                    *AppCdsTraining*)
                        echo "training$ROLLCALL_NAME$NOTIFY_SOCKET" >>"$JAVA_HOME/events"
                        for directory; do :; done
                        exec touch "$directory.list" ;;
                    *-Xshare:dump*) for option; do :; done; echo classes >"${option#*=}"; exit ;;
                    *--until-archived*)
                        case $* in *SharedArchiveFile*) ;; *) echo "started without an archive" ;; esac
                        exec timeout 60 sh -c 'until [ -s "$JAVA_HOME"/*.jsa ]; do sleep 0.1; done' ;;
                esac
                echo "$*" "${ROLLCALL_NAME:-}" | sed 's/ -jar .*--end//'
                """);
        assertTrue(java.toFile().setExecutable(true));
    }

    private String launch(String flags, Map<String, String> environment) throws Exception {
        return run(environment, ("sh " + home.resolve("rollcall") + " " + flags + " --end").split(" ", -1));
    }

    private String run(Map<String, String> environment, String... command) throws Exception {
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().keySet().retainAll(List.of("PATH"));
        builder.environment().put("JAVA_HOME", home.toString());
        builder.environment().putAll(environment);
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, process.waitFor(), output);
        return output;
    }

    @Test
    void agentThatCanBecomeAVoterGetsItsOptions() throws Exception {
        String voter = launch("--name n1", Map.of());
        assertEquals(voter, launch("--join a:1 --role auto", Map.of()));
        assertEquals(voter, launch("-role=auto", Map.of("ROLLCALL_JOIN", "a:1")));
        assertEquals(voter, launch("--join a:1", Map.of("ROLLCALL_ROLE", "auto\r")));
        assertEquals(voter, launch("--config-file f", Map.of("ROLLCALL_JOIN", "a:1")));
        assertEquals(voter, launch("--name n1", Map.of("ROLLCALL_JOIN", "\r")));
        String client = launch("--join a:1", Map.of());
        assertNotEquals(voter, client);
        assertEquals(client, launch("--join a:1 --role client --name auto", Map.of("ROLLCALL_ROLE", "auto")));
    }

    @Test
    void agentsDoNotWaitAndShareOneTraining() throws Exception {
        Map<String, String> settings = Map.of("ROLLCALL_NAME", "n1", "NOTIFY_SOCKET", home + "/notify");
        String twice = "sh \"$0\" --until-archived & sh \"$0\" --until-archived && wait $!";
        String output = run(settings, "sh", "-c", twice, home + "/rollcall");
        assertTrue(output.matches("(started without an archive\n)+"), output);
        Await.until(
                "the jobs have exited",
                () -> ProcessHandle.allProcesses()
                        .noneMatch(process ->
                                process.info().commandLine().orElse("").contains(home.toString())));
        assertEquals("training\n", Files.readString(home.resolve("events")));
        assertTrue(launch("agent", Map.of()).contains("SharedArchiveFile"));
    }

    @Test
    void agentWithLittleMemoryGetsAdviceInsteadOfATraining() throws Exception {
        String output = launch("agent", Map.of("ROLLCALL_JAVA_OPTS", "-XX:MaxRAM=" + (512 << 20)));
        assertTrue(output.contains("run 'rollcall archive' once"), output);
        assertFalse(output.contains("SharedArchiveFile"), output);
    }

    @Test
    void agentOfABenchmarkWaitsForItsArchive() throws Exception {
        assertTrue(launch("agent", Map.of("rollcall_measured", "yes")).contains("SharedArchiveFile"));
    }

    @Test
    void shortCommandsUseC1AndACurrentArchive() throws Exception {
        Path jar = Files.createFile(home.resolve("rollcall.jar"));
        assertFalse(launch("services", Map.of()).contains("SharedArchiveFile"));
        String find = "home=$0 java=$0/bin/java; . $home/lib/appcds.sh; archive_of voter";
        Path archive = Path.of(
                run(Map.of(), "sh", "-c", find, home.toRealPath().toString()).strip());
        Files.writeString(archive, "classes");
        String options = launch("services", Map.of());
        assertTrue(options.contains("SharedArchiveFile=" + archive), options);
        assertTrue(options.contains("TieredStopAtLevel=1"), options);
        assertFalse(launch("bench", Map.of()).contains("TieredStopAtLevel"));
        assertFalse(
                launch("services", Map.of("ROLLCALL_JAVA_OPTS", "-Xshare:off")).contains("-XX:"));

        Files.setLastModifiedTime(
                archive, FileTime.fromMillis(Files.getLastModifiedTime(jar).toMillis() - 10_000));
        assertFalse(launch("services", Map.of()).contains("SharedArchiveFile"));
    }

    @Test
    void syncFitsItsMemoryLimitAndNeedsNoArchive() throws Exception {
        String output = launch("kubernetes", Map.of("ROLLCALL_JAVA_OPTS", "-XX:MaxRAM=" + (256 << 20)));
        for (String option : List.of("MaxHeapSize=113049k", "+UseSerialGC", "+ExitOnOutOfMemoryError")) {
            assertTrue(output.contains("-XX:" + option), output);
        }
        assertFalse(output.contains("rollcall archive"), output);
    }

    @Test
    void envFileOfWindows() throws Exception {
        String line = "exec env \"$(printf '\\357\\273\\277')ROLLCALL_NAME=n1\" sh \"$0\" agent --end";
        String output = run(Map.of("ROLLCALL_JAVA_OPTS", "-Da=b\r"), "sh", "-c", line, home + "/rollcall");
        assertTrue(output.endsWith(" -Da=b n1\n"), output);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "0::/x/y|x/memory.max|300",
                "4:memory:/x|memory/x/memory.limit_in_bytes|300",
                "4:cpu,memory:/x|memory/x/memory.limit_in_bytes|300",
                "4:cpu,memory,pids:/x:y|cpu,memory,pids/x:y/memory.limit_in_bytes|300",
                "4:cpu:/x|memory/x/memory.limit_in_bytes|4096",
            })
    void findsMemoryLimit(String line, String file, int mib) throws Exception {
        Files.createDirectories(home.resolve(file).getParent());
        Files.writeString(home.resolve(file), (300 << 20) + "\n");
        Path input = Files.writeString(home.resolve("input"), "MemTotal: 4194304 kB\n" + line + "\n");
        List<String> command = new ArrayList<>(List.of("awk", "-f", SCRIPTS + "/lib/jvm-options.awk"));
        command.addAll(List.of("release=/dev/null", "role=voter", "cgroups=" + home, input.toString()));
        String output = run(Map.of(), command.toArray(String[]::new));
        assertTrue(output.startsWith(mib + " "), output);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "96|anon|46|rollcall: a command needs 56 MiB of memory, but the other processes .* leave 50 of its 96 MiB: run it .* 1",
                "128|total_rss|48|-Xms4m -Xmx33792k -Xint 0",
                "256|file_mapped|200|-Xms4m -Xmx132096k -XX:TieredStopAtLevel=1 0",
                "48|anon|1|0",
                "4096|anon|1000|0",
            })
    void commandFitsIntoWhatAnAgentLeaves(int limit, String field, long used, String expected) throws Exception {
        Files.writeString(home.resolve("memory.max"), ((long) limit << 20) + "\n");
        Files.writeString(home.resolve("memory.stat"), "file 900000000\n" + field + " " + (used << 20) + "\n");
        String script = "options=$(echo 0::/ | awk -v role=command -v cgroups=\"$0\" -f \"$1\" 2>&1); echo $options $?";
        String output = run(Map.of(), "sh", "-c", script, "" + home, SCRIPTS + "/lib/jvm-options.awk");
        assertTrue(output.strip().matches(expected), output);
    }
}
