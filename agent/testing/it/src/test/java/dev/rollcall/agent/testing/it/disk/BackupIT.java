package dev.rollcall.agent.testing.it.disk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.SmallDisk;
import dev.rollcall.agent.testing.it.access.AuthIT;
import dev.rollcall.client.fixture.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the backups that an agent saves by itself. */
class BackupIT {
    private static final String AGE = "rollcall_backup_age_seconds";
    private static final String FAILURES = "rollcall_backup_failures";
    private static final String OUTDATED = "rollcall_backup_outdated";
    private static final String ROOT = "--user=root:" + AuthIT.ROOT_PASSWORD;

    @Test
    void savesPrunesAndRestoresWithAuthentication(@TempDir Path directory) throws Exception {
        Path backups = Files.createFile(directory.resolve("backups"));
        Path restored = directory.resolve("restored");
        try (AgentProcess agent = AgentProcess.singleVoter("n1", directory)
                .withArguments("--backup-dir=" + backups, "--backup-interval=1s", "--backup-keep=2")) {
            agent.start();
            AgentMonitor monitor = new AgentMonitor(agent.clientPort());
            String url = "http://127.0.0.1:" + agent.clientPort();
            monitor.awaitReady();
            Await.until("a backup has failed", () -> monitor.metric(FAILURES) > 0);
            assertEquals(Double.POSITIVE_INFINITY, monitor.metric(AGE));
            AgentProcess.Result doctor =
                    AgentProcess.command(AgentProcess.currentJar(), "doctor", "--endpoints=" + url);
            assertTrue(
                    doctor.output().contains("backups: n1 has no backup yet, and its last attempt"), doctor.output());
            rollcall("kv", "put", "color", "blue", "--endpoints=" + url);
            AuthIT.enable(url);

            Files.delete(backups);
            Await.until(
                    "there is a backup",
                    () -> Files.isDirectory(backups) && !files(backups).isEmpty());
            Path first = files(backups).get(0);
            Await.until("the first backup is deleted", () -> !Files.exists(first));
            assertEquals(0, monitor.metric(FAILURES));
            assertEquals(0, agent.terminate());

            // The newest backup is damaged, so the age is that of the one before.
            List<Path> saved = files(backups);
            Path newest = saved.get(saved.size() - 1);
            byte[] content = Files.readAllBytes(newest);
            content[content.length / 2] ^= 1;
            Files.write(newest, content);
            agent.withArguments("--backup-interval=1h").start();
            monitor.awaitReady();
            Await.until("the last good backup is found", () -> monitor.metric(AGE) < 3_600);
            Await.until("the damage is logged", () -> agent.log().contains(newest + " is damaged"));
            assertEquals(saved, files(backups));
            assertFalse(agent.log().contains(" ERROR "), agent::log);
        }

        Path backup = files(backups).get(0);
        assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(backup)));
        try (AgentProcess agent = AgentProcess.singleVoter("r1", Files.createDirectory(restored))) {
            Stream<String> flags = agent.arguments("--(name|data-dir|initial-.*)=.*").stream();
            String output = rollcall(Stream.concat(Stream.of("snapshot", "restore", backup.toString()), flags)
                    .toArray(String[]::new));
            assertTrue(output.contains("repeat the later revocations"), output);
            agent.start();
            Await.until("the restored member is ready", () -> agent.log().contains("ready to serve client requests"));
            assertEquals(
                    "color\nblue\n",
                    rollcall("kv", "get", "color", ROOT, "--endpoints=127.0.0.1:" + agent.clientPort()));
        }
    }

    @Test
    void changeOfUsersMakesBackupDueAlsoAcrossRestart(@TempDir Path directory) throws Exception {
        Path backups = directory.resolve("backups");
        try (AgentProcess agent = AgentProcess.singleVoter("n1", directory).withArguments("--backup-dir=" + backups)) {
            agent.start();
            AgentMonitor monitor = new AgentMonitor(agent.clientPort());
            String url = "http://127.0.0.1:" + agent.clientPort();
            monitor.awaitReady();
            Await.until("there is a backup", () -> Double.isFinite(monitor.metric(AGE)));
            AuthIT.enable(url);
            Await.until("the users are saved", () -> agent.log().split("saved and verified", -1).length > 2);
            monitor.awaitZero(OUTDATED);

            Path aside = Files.move(backups, directory.resolve("aside"));
            Files.createFile(backups);
            rollcall("token", "create", "root", ROOT, "--endpoints=" + url);
            assertEquals(1, monitor.metric(OUTDATED));
            assertEquals(0, agent.terminate());
            Files.delete(backups);
            List<Path> before = files(Files.move(aside, backups));
            agent.start();
            Await.until("the token is saved", () -> !before.containsAll(files(backups)));
        }
    }

    @Test
    void fullDiskKeepsEarlierBackups(@TempDir Path directory) throws Exception {
        try (SmallDisk disk = new SmallDisk(directory.resolve("disk"), 8, 1);
                AgentProcess agent = AgentProcess.singleVoter("n1", directory)
                        .withArguments(
                                "--backup-dir=" + directory.resolve("disk"), "--backup-interval=1s", "--backup-keep=1")
                        .under(disk.program(), Map.of())) {
            agent.start();
            AgentMonitor monitor = new AgentMonitor(agent.clientPort());
            monitor.awaitReady();
            Await.until("there is a backup", () -> Double.isFinite(monitor.metric(AGE)));
            disk.fill(1);
            Await.until("a backup has failed", () -> monitor.metric(FAILURES) > 0);
            assertEquals(1, files(disk.root()).size());
            assertEquals(200, monitor.get("/readyz").statusCode());
            disk.free();
            monitor.awaitZero(FAILURES);
        }
    }

    private static List<Path> files(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> file.toString().endsWith(".db"))
                    .sorted()
                    .toList();
        }
    }

    private static String rollcall(String... words) throws Exception {
        AgentProcess.Result result = AgentProcess.command(AgentProcess.currentJar(), words);
        assertEquals(0, result.exitCode(), result.output());
        return result.output();
    }
}
