package dev.rollcall.agent.testing.it;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** A copy of the launcher and its jars in a separate directory, without AppCDS archives; or a link to the native executable. */
public final class InstalledCopy {
    /** Files of an installation. */
    private static final List<String> FILES = List.of("rollcall", "rollcall.jar", "lib");

    private final Path home;
    private final Path temporary;

    public InstalledCopy(Path directory) throws IOException {
        Path jar = Path.of(System.getProperty("rollcall.jar"));
        home = Files.createDirectory(directory.resolve("installation"));
        temporary = Files.createDirectory(directory.resolve("tmp"));
        if (NativeExecutable.UNDER_TEST) {
            Files.createSymbolicLink(launcher(), NativeExecutable.path());
            return;
        }
        Files.copy(jar.resolveSibling("rollcall"), launcher(), StandardCopyOption.COPY_ATTRIBUTES);
        Files.copy(jar, home.resolve("rollcall.jar"));
        Files.createSymbolicLink(home.resolve("lib"), jar.resolveSibling("lib"));
    }

    /** Path of the launcher. */
    public Path launcher() {
        return home.resolve("rollcall");
    }

    /**
     * Starts the launcher in a minimal environment.
     *
     * @param wrapper command line to prepend
     */
    public Process start(List<String> wrapper, Map<String, String> environment, Path log, String... words)
            throws IOException {
        List<String> command = new ArrayList<>(wrapper);
        command.add(launcher().toString());
        command.addAll(List.of(words));
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile());
        builder.environment().clear();
        builder.environment().put("PATH", System.getenv("PATH"));
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        builder.environment().put("TMPDIR", temporary.toString());
        builder.environment().putAll(environment);
        return NativeExecutable.start(builder);
    }

    /** Creates the AppCDS archives, as the package and the image have them. */
    public void createArchives(Path log) throws IOException, InterruptedException {
        if (start(List.of(), Map.of(), log, "archive").waitFor() != 0) {
            throw new AssertionError(Files.readString(log));
        }
    }

    /** AppCDS archives and temporary files. */
    public List<Path> createdFiles() throws IOException {
        try (Stream<Path> scratch = Files.list(temporary);
                Stream<Path> installed = Files.list(home)) {
            return Stream.concat(
                            scratch,
                            installed.filter(
                                    file -> !FILES.contains(file.getFileName().toString())))
                    .toList();
        }
    }

    /** Command lines of all processes of this copy, including the launcher. */
    public List<String> processes() {
        return ProcessHandle.allProcesses()
                .flatMap(process -> process.info().commandLine().stream())
                .filter(line -> line.contains(home.toString()))
                .toList();
    }
}
