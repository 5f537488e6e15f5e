package dev.rollcall.agent.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.server.config.flags.Flag;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what is generated from the commands and flags: help, completion and man pages. */
class HelpTest {
    @AfterEach
    void forgetScripts() {
        System.clearProperty("rollcall.scripts");
    }

    @Test
    void helpFitsScreenAndListsEveryCommand() {
        System.setProperty("rollcall.scripts", "archive,bench,demo,kubernetes");
        List<String> lines = run("--help").lines().toList();
        assertTrue(lines.size() < 24, lines.size() + " lines leave none for the prompt");
        lines.forEach(line -> assertTrue(line.length() <= 80, line));
        List<String> daily = lines.stream()
                .filter(line -> line.startsWith("  "))
                .map(line -> line.strip().split(" ", 2)[0])
                .toList();
        assertEquals(10, daily.size());
        String more = String.join(" ", lines).replaceAll(".*More: |  .*", "");
        Set<String> listed =
                Stream.concat(daily.stream(), Stream.of(more.split(", ", -1))).collect(Collectors.toSet());
        assertEquals(commands(), listed);
        assertTrue(listed.containsAll(List.of("archive", "bench", "demo", "kubernetes")), listed::toString);
    }

    @Test
    void helpFoldsOptionsOfConnectionsAndOfEtcd() {
        for (String command : List.of("drain", "kv get", "auth grant-rules", "apply")) {
            String brief = run((command + " --help").split(" ", -1));
            String all = run((command + " --help-all").split(" ", -1));
            for (String option : List.of("--cacert", "--password", "--insecure-transport")) {
                assertFalse(brief.contains(option), brief);
                assertTrue(all.contains(option), all);
            }
            assertTrue(brief.contains("--json") && brief.contains("--help-all"), brief);
        }
        assertTrue(run("drain", "--help").contains("--undo"));
        String agent = run("agent", "--help");
        assertTrue(agent.contains("--service-port") && agent.contains("--help-all"), agent);
        assertFalse(agent.contains("--heartbeat-interval"), agent);
        assertEquals(run("help", "--all"), run("--help-all"));
        for (String command : commands()) {
            assertTrue(run(command, "--help-all").contains("Usage: rollcall "), command);
        }
    }

    @Test
    void listsOnlyInstalledCommands() {
        assertFalse(commands().contains("demo"));
        assertFalse(commands().contains("bench"));
        assertFalse(commands().contains("kubernetes"));
        for (String command : commands()) {
            assertTrue(run("help", command).contains("Usage: rollcall "), command);
        }
        assertTrue(run("help", "kv", "get").startsWith("Usage: rollcall kv get"));
    }

    @Test
    void flagsAreInHelpManPageAndCompletionOfAgent(@TempDir Path directory) throws Exception {
        run("man", directory.toString());
        String page = Files.readString(directory.resolve("rollcall-agent.1")).replace("\\-", "-");
        for (String text :
                List.of(run("agent", "--help-all"), page, run("completion", "bash"), run("completion", "zsh"))) {
            for (Flag flag : Flag.values()) {
                assertTrue(text.contains("--" + flag.flag()), flag.flag());
            }
            assertFalse(text.contains("DEFAULT-VALUE"));
        }
        for (String command : commands()) {
            assertTrue(Files.exists(directory.resolve("rollcall-" + command + ".1")), command);
        }
        assertTrue(Files.readString(directory.resolve("rollcall-snapshot-restore.1"))
                .contains("\\fB\\-\\-bump\\-revision N\\fR\nadds N"));
    }

    @Test
    void bashCompletesCommandsFlagsAndValues(@TempDir Path directory) throws Exception {
        Path script = Files.writeString(directory.resolve("completion"), run("completion", "bash"));
        assertEquals("deregister", complete(script, "der"));
        assertEquals("restore", complete(script, "snapshot", "re"));
        assertEquals("--watch", complete(script, "instances", "--wa"));
        assertEquals("--service-port", complete(script, "agent", "--service-p"));
        assertEquals("--service-port", complete(script, "--service-p"));
        assertEquals("voter", complete(script, "agent", "--role", "v"));
        assertEquals("completion", complete(script, "status", "--cacert", "comp"));
    }

    private static String complete(Path script, String... words) throws Exception {
        String program = """
                source "$0"
                COMP_WORDS=(rollcall "$@") COMP_CWORD=$# COMP_LINE="rollcall $*"
                _complete_rollcall 2>/dev/null
                echo "${COMPREPLY[*]}"
                """;
        List<String> command = new ArrayList<>(List.of("bash", "-c", program, script.toString()));
        command.addAll(List.of(words));
        Process bash = new ProcessBuilder(command)
                .directory(script.resolveSibling(".").toFile())
                .redirectErrorStream(true)
                .start();
        return new String(bash.getInputStream().readAllBytes(), UTF_8).strip();
    }

    private static Set<String> commands() {
        return run("help", "--all")
                .lines()
                .filter(line -> line.startsWith("  "))
                .map(line -> line.strip().split(" ", 2)[0])
                .collect(Collectors.toSet());
    }

    private static String run(String... args) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(bytes, true, UTF_8);
        PrintStream standardOut = System.out;
        PrintStream standardErr = System.err;
        try {
            int exit = new Main(Map.of(), out, out, config -> 40).run(List.of(args));
            assertEquals(0, exit, () -> bytes.toString(UTF_8));
            return bytes.toString(UTF_8);
        } finally {
            // A command redirects them to the log.
            System.setOut(standardOut);
            System.setErr(standardErr);
        }
    }
}
