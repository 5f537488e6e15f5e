package dev.rollcall.agent.testing.it;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * An AppCDS archive of this build, as the launcher creates one. A build starts hundreds of agents, which would otherwise spend most of
 * their CPU time on loading classes. The run of a single test, or on the native executable, does without it.
 */
final class ClassArchive {
    /** The JVM options that use the archive. */
    static final List<String> OPTIONS = NativeExecutable.UNDER_TEST
                    || System.getProperty("test.full") == null
                    || System.getProperty("it.test", "").matches("[^,*]+")
            ? List.of()
            : List.of("-Xlog:cds*=off", "-XX:SharedArchiveFile=" + findOrCreate());

    private ClassArchive() {}

    /** The forks and modules of a build share the file. */
    private static Path findOrCreate() {
        Path home = AgentProcess.currentJar().resolveSibling("").normalize();
        Path directory = home.resolveSibling("testing/it/target");
        Path archive = directory.resolve("agent.jsa");
        try (FileChannel lock = FileChannel.open(
                        directory.resolve("agent.lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
                Stream<Path> files = Files.walk(home)) {
            lock.lock();
            long created = archive.toFile().lastModified();
            if (files.anyMatch(
                    file -> file.toString().endsWith(".jar") && file.toFile().lastModified() > created)) {
                dump(Files.createTempDirectory(directory, "training"), archive);
            }
            return archive;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void dump(Path work, Path archive) throws IOException {
        Path list = work.resolve("classes");
        Set<String> classes = new LinkedHashSet<>();
        for (List<String> run : List.of(
                List.of(
                        "dev.rollcall.agent.server.AppCdsTraining",
                        "tls",
                        work.resolve("data").toString()),
                List.of("dev.rollcall.agent.server.Main", "services", "--help"))) {
            java(
                    work,
                    Stream.concat(Stream.of("-XX:DumpLoadedClassList=" + list), run.stream())
                            .toList());
            // Newer JDKs number the classes of each list.
            Files.readAllLines(list).forEach(line -> classes.add(line.replaceFirst(" id: \\d+$", "")));
        }
        Files.write(list, classes);
        Path next = work.resolve("next.jsa");
        java(work, List.of("-Xshare:dump", "-XX:SharedClassListFile=" + list, "-XX:SharedArchiveFile=" + next));
        // As with the launcher, agents start without an archive that this JDK cannot create.
        if (Files.exists(next)) {
            Files.move(next, archive, StandardCopyOption.ATOMIC_MOVE);
        }
    }

    private static void java(Path work, List<String> arguments) throws IOException {
        List<String> command = new ArrayList<>(AgentProcess.JAVA);
        command.addAll(List.of("-Xmx160m", "-cp", AgentProcess.currentJar().toString()));
        command.addAll(arguments);
        new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(work.resolve("log").toFile())
                .start()
                .onExit()
                .join();
    }
}
