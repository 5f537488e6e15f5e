package dev.rollcall.agent.bench.compare;

import dev.rollcall.agent.cli.CommandException;
import dev.rollcall.common.file.PrivateFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;

/** Temporary directories for the data and logs of servers, and the location of this program. */
final class Directories {
    private Directories() {}

    /** Creates a directory with a new name. */
    static Path create(Path parent, String prefix) {
        try {
            return Files.createTempDirectory(parent, prefix);
        } catch (IOException e) {
            throw new CommandException("cannot create a directory in " + parent + ": " + e.getMessage());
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

    /** The jar that holds the benchmarks. */
    static Path ownJar() {
        URL jar = Directories.class.getProtectionDomain().getCodeSource().getLocation();
        return Path.of(URI.create(jar.toString()));
    }
}
