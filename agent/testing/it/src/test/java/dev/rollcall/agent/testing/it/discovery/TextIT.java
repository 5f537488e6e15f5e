package dev.rollcall.agent.testing.it.discovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.InstalledCopy;
import dev.rollcall.agent.testing.it.JvmOnly;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.NativeExecutable;
import java.io.File;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests non-ASCII text and binary values on the command line of a process without a locale. */
@LongTest
class TextIT {
    /** Produces the UTF-8 bytes of {@code Grüße} in the shell, because this JVM may have no locale either. */
    private static final String UMLAUTS = "$(printf 'Gr\\303\\274\\303\\237e')";

    private static final byte[] UMLAUTS_BYTES = "Gr\u00fc\u00dfe\n".getBytes(StandardCharsets.UTF_8);

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    @SuppressWarnings("NullAway.Init")
    private InstalledCopy copy;

    private int commands;

    @BeforeEach
    void install() throws Exception {
        copy = new InstalledCopy(directory);
    }

    @Test
    void storesAndPrintsTextUnchanged() throws Exception {
        try (AgentProcess agent = AgentProcess.singleVoter("n1", directory)) {
            agent.start();
            new AgentMonitor(agent.clientPort()).awaitReady();
            String endpoint = "--endpoints=127.0.0.1:" + agent.clientPort();

            run(0, Map.of(), copy.launcher() + " kv put text " + UMLAUTS + " " + endpoint);
            byte[] output = run(0, Map.of("LC_ALL", "POSIX"), copy.launcher() + " kv get text " + endpoint);
            assertEndsWith(UMLAUTS_BYTES, output);

            run(0, Map.of(), "printf '\\377\\000x' | " + copy.launcher() + " kv put bytes " + endpoint);
            output = run(0, Map.of("LANG", "C"), copy.launcher() + " kv get bytes " + endpoint);
            assertEndsWith(new byte[] {(byte) 0xff, 0, 'x', '\n'}, output);
        }
    }

    /** Without the launcher the locale is not corrected; then the text must be refused. */
    @Test
    @JvmOnly("a launcher script")
    void refusesUndecodableText() throws Exception {
        String jar = System.getProperty("java.home") + "/bin/java -jar " + System.getProperty("rollcall.jar");
        for (String command : List.of(
                jar + " kv put text " + UMLAUTS + " --endpoints=127.0.0.1:1",
                "ROLLCALL_APP_META=city=" + UMLAUTS + " " + jar + " --join=127.0.0.1:1")) {
            String output = new String(run(2, Map.of("LC_ALL", "C"), command), StandardCharsets.US_ASCII);
            assertTrue(output.contains("set LC_ALL=C.UTF-8"), output);
        }
    }

    /** The agent distinguishes system errors by their message. */
    @Test
    @JvmOnly("a launcher script")
    void usesEnglishSystemMessages() throws Exception {
        Path java = Files.createDirectories(directory.resolve("jdk/bin")).resolve("java");
        Files.writeString(java, "#!/bin/sh\nenv\n");
        assertTrue(java.toFile().setExecutable(true));
        Map<String, String> locale = Map.of(
                "LC_ALL", "C.UTF-8", "JAVA_HOME", directory.resolve("jdk").toString());
        List<String> environment = new String(run(0, locale, copy.launcher() + " kv get x"), StandardCharsets.UTF_8)
                .lines()
                .filter(line -> line.startsWith("LC_"))
                .sorted()
                .toList();
        assertEquals(List.of("LC_CTYPE=C.UTF-8", "LC_MESSAGES=C"), environment);
    }

    private byte[] run(int exitCode, Map<String, String> environment, String command) throws Exception {
        File log = directory.resolve("command" + commands++).toFile();
        ProcessBuilder builder = new ProcessBuilder(new ArrayList<>(List.of("sh", "-c", command)))
                .redirectErrorStream(true)
                .redirectOutput(log);
        builder.environment().clear();
        builder.environment().put("PATH", System.getenv("PATH"));
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        builder.environment().putAll(environment);
        Process process = NativeExecutable.start(builder);
        assertTrue(process.waitFor(60, TimeUnit.SECONDS));
        byte[] output = Files.readAllBytes(log.toPath());
        assertEquals(exitCode, process.exitValue(), () -> command + ": " + new String(output, StandardCharsets.UTF_8));
        return output;
    }

    private static void assertEndsWith(byte[] expected, byte[] actual) {
        byte[] end = Arrays.copyOfRange(actual, Math.max(0, actual.length - expected.length), actual.length);
        assertEquals(Arrays.toString(expected), Arrays.toString(end));
    }
}
