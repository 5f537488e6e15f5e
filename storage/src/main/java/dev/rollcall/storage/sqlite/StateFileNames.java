package dev.rollcall.storage.sqlite;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Names of state files and copies. Deletes files that are no longer needed. */
final class StateFileNames {
    private static final Pattern GENERATION = Pattern.compile("state-(\\d{1,18})\\.db");
    private static final Pattern COPY = Pattern.compile("copy-\\d+\\.db");

    /** The highest number that a state file has, or has been given before it exists. */
    private long highest;

    /** Whether this is the name of a state file. */
    static boolean isGeneration(String name) {
        return GENERATION.matcher(name).matches();
    }

    static String copy(long number) {
        return "copy-" + number + ".db";
    }

    /** The next unused name of a state file. A defragmentation and a snapshot can ask for one at the same time. */
    synchronized String next(Path directory) throws IOException {
        try (var files = Files.newDirectoryStream(directory, "state-*.db*")) {
            for (Path file : files) {
                Matcher name = GENERATION.matcher(withoutSuffix(file));
                highest = name.matches() ? Math.max(highest, Long.parseLong(name.group(1))) : highest;
            }
        }
        highest++;
        return "state-" + highest + ".db";
    }

    /** Deletes copies and replaced state files. Called at start. */
    static void deleteAllBut(Path directory, String stateFile) {
        try (var files = Files.newDirectoryStream(directory, "*.db*")) {
            for (Path file : files) {
                String name = withoutSuffix(file);
                boolean old = isGeneration(name) && !name.equals(stateFile);
                if (old || COPY.matcher(name).matches()) {
                    Files.delete(file);
                }
            }
        } catch (IOException e) {
            throw new DataDirectoryException("cannot delete old files in " + directory + ": " + e, e);
        }
    }

    /** Deletes a closed state file and the files that SQLite may have left beside it. */
    static void delete(Path stateFile) throws IOException {
        for (String suffix : new String[] {"", "-wal", "-shm", "-journal"}) {
            Files.deleteIfExists(Path.of(stateFile + suffix));
        }
    }

    private static String withoutSuffix(Path file) {
        return String.valueOf(file.getFileName()).replaceFirst("-(wal|shm|journal)$", "");
    }
}
