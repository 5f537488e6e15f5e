package dev.rollcall.agent.testing.it.startup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.RunningCommand;
import dev.rollcall.client.fixture.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what the script of a checkout builds, and when. A script takes the place of Maven, which would need minutes. */
class CheckoutScriptTest {
    @TempDir
    private Path home;

    @BeforeEach
    void checkOut() throws IOException {
        Files.copy(Path.of("../../../rollcall"), home.resolve("rollcall"));
        for (String module : List.of("", "raft", "agent/server", "agent/adapters/http")) {
            Files.createDirectories(home.resolve(module).resolve("src/main"));
            Files.createFile(home.resolve(module).resolve("pom.xml"));
        }
        Path library = Path.of("agent/server/src/main/scripts/lib/environment.sh");
        Files.createDirectories(home.resolve(library).getParent());
        Files.copy(Path.of("../../..").resolve(library), home.resolve(library));
        Files.createDirectory(home.resolve("bin"));
        program("java", "echo started");
        program("mvn", """
                echo "$*" | sed 's/.*forceCreation=//; s/ -am package//' >>builds
                while [ -e hold ]; do sleep 0.1; done
                [ ! -e broken ] || exit 1
                built() { mkdir -p "$1"; cp bin/java "$1/rollcall"; touch "$1/$2" "$1/.built"; }
                case $* in *server*) built agent/target rollcall.jar ;; esac
                case $* in *bench*) built agent/target/bench rollcall-bench.jar ;; esac
                case $* in *kubernetes*) built agent/target/kubernetes rollcall-agent-kubernetes.jar ;; esac
                case $* in *examples*) built sidecar-examples/target rollcall-sidecar-examples.jar ;; esac
                """);
    }

    @Test
    void buildsEachPartOnceOnDemand() throws Exception {
        for (String command : List.of("agent", "--help", "demo", "demo", "bench", "bench", "agent")) {
            run(command, 0);
        }
        assertEquals(
                List.of("false -pl agent/server", "false -pl sidecar-examples", "false -pl agent/testing/bench"),
                builds());

        for (String part : List.of("agent/target", "agent/target/bench", "sidecar-examples/target")) {
            Files.setLastModifiedTime(home.resolve(part).resolve(".built"), FileTime.fromMillis(0));
        }
        run("agent", 0);
        assertEquals("false -pl agent/server,agent/testing/bench", builds().get(3));
    }

    @Test
    void buildsTheSyncOnlyForCommandsThatLoadIt() throws Exception {
        for (String command : List.of("man", "kubernetes", "kubernetes")) {
            run(command, 0);
        }
        Files.setLastModifiedTime(home.resolve("agent/target/kubernetes/.built"), FileTime.fromMillis(0));
        run("agent", 0);
        assertEquals(List.of("false -pl agent/server", "false -pl agent/adapters/kubernetes"), builds());

        run("man", 0);
        assertEquals("false -pl agent/adapters/kubernetes", builds().get(2));
    }

    @Test
    void concurrentCommandsShareOneBuild() throws Exception {
        Path hold = Files.createFile(home.resolve("hold"));
        try (RunningCommand first = start("agent");
                RunningCommand second = start("services")) {
            Await.until("one command waits", () -> (first.err() + second.err()).contains("waiting for the build"));
            Files.delete(hold);
            assertEquals(List.of(0, 0), List.of(first.exitCode(), second.exitCode()));
            assertEquals("started\nstarted\n", first.out() + second.out());
        }
        assertEquals(1, builds().size());
    }

    @Test
    void writesAllJarsAgainAfterAnInterruptedBuild() throws Exception {
        Path hold = Files.createFile(home.resolve("hold"));
        try (RunningCommand command = start("agent")) {
            Await.until("Maven runs", () -> !builds().isEmpty() && command.err().endsWith("."));
            command.signal("INT");
            assertEquals(143, command.exitCode());
        }
        Path broken = Files.move(hold, home.resolve("broken"));
        run("agent", 1);
        Files.delete(broken);
        run("agent", 0);
        assertEquals(List.of("false -pl agent/server", "true -pl agent/server", "true -pl agent/server"), builds());
    }

    private void program(String name, String text) throws IOException {
        Path file = Files.writeString(home.resolve("bin").resolve(name), "#!/bin/sh\n" + text);
        assertTrue(file.toFile().setExecutable(true));
    }

    private RunningCommand start(String command) throws IOException {
        String path = "PATH=" + home + "/bin:" + System.getenv("PATH");
        return new RunningCommand(home, List.of("env", path, "JAVA_HOME=" + home, "sh", "rollcall"), List.of(command));
    }

    private void run(String word, int exitCode) throws Exception {
        try (RunningCommand command = start(word)) {
            assertEquals(exitCode, command.exitCode(), command::err);
            assertEquals(exitCode == 0 ? "started\n" : "", command.out());
        }
    }

    private List<String> builds() {
        return RunningCommand.read(home.resolve("builds")).lines().toList();
    }
}
