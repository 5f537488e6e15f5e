package dev.rollcall.agent.testing.bench.compare;

import dev.rollcall.agent.cli.CommandException;
import dev.rollcall.agent.cli.template.OutputFile;
import dev.rollcall.storage.files.PrivateFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.stream.Stream;

/** Temporary directories for the data and logs of servers, and the location of this program. */
final class Directories {
    /** The root of a checkout is so many directories above the jar of this class. */
    private static final int MAX_LEVELS = 4;

    private Directories() {}

    /** Creates a directory with a new name. */
    static Path create(Path parent, String prefix) {
        try {
            return Files.createTempDirectory(parent, prefix);
        } catch (IOException e) {
            throw new CommandException("cannot create a directory in " + parent + ": " + OutputFile.reason(e));
        }
    }

    /** Deletes a directory with its contents, if it exists. */
    static void delete(Path directory) {
        try {
            PrivateFiles.deleteTree(directory);
        } catch (IOException | UncheckedIOException e) {
            throw new CommandException("cannot delete " + directory + ": " + e.getMessage());
        }
    }

    /** Returns the files with a relative path in the directory of this program's jar and in those above, the nearest first. */
    static Stream<Path> aboveOwnJar(String path) {
        return Stream.iterate(ownJar().getParent(), Objects::nonNull, Path::getParent)
                .limit(MAX_LEVELS)
                .map(directory -> directory.resolve(path))
                .filter(Files::isRegularFile);
    }

    /** The jar that holds the benchmarks. */
    static Path ownJar() {
        URL jar = Directories.class.getProtectionDomain().getCodeSource().getLocation();
        return Path.of(URI.create(jar.toString()));
    }
}
