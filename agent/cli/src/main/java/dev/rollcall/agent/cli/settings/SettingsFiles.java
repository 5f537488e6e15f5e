package dev.rollcall.agent.cli.settings;

import dev.rollcall.registry.platform.settings.FileNames;
import dev.rollcall.registry.platform.settings.TextFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds and reads the files of {@code -f}. It collects all problems, so that one run shows them. */
public final class SettingsFiles {
    private static final int MAX_FILE_MIB = 64;
    private static final int MAX_DEPTH = 16;
    private static final Pattern SECTION =
            Pattern.compile("(?m)^(services|defaultFailover|external|keys|grants|links) *:");

    private final SettingsReader reader = new SettingsReader();
    private final Set<Path> seen = new HashSet<>();
    private final List<String> problems = new ArrayList<>();

    /** Adds a file, or all files below a directory. Returns whether they have any setting. */
    public boolean add(Path path) {
        int before = settings().size();
        visit(path, 0);
        return settings().size() > before;
    }

    /** Returns the settings. External instances are as they were written, and have no name yet. */
    public List<Declared> settings() {
        return reader.settings;
    }

    /** Returns one line for each fault, which begins with its place. */
    public List<String> problems() {
        return Stream.concat(problems.stream(), reader.problems.stream()).toList();
    }

    private void visit(Path path, int depth) {
        String name = String.valueOf(path.getFileName());
        try {
            if (depth > 0 && (FileNames.isLeftover(name) || name.endsWith("schema.json"))) {
                return;
            }
            boolean isStored = Files.isDirectory(path) || Files.isRegularFile(path);
            if (isStored && !seen.add(path.toRealPath())) {
                return;
            }
            if (Files.isDirectory(path)) {
                directory(path, depth);
            } else if (depth > 0 && !isStored) {
                problems.add(path + " is a broken link, a pipe or a device: repair or remove it");
            } else if (depth == 0 || FileNames.isYaml(name)) {
                reader.read(path, text(path));
            } else if (!name.endsWith(".md") && hasSettings(path)) {
                // Without its settings, --prune would remove them.
                problems.add(path + " has settings, but is not read: let its name end with .yaml, or with .disabled");
            }
        } catch (AccessDeniedException e) {
            problems.add(path + " cannot be read: permission denied");
        } catch (IOException | UncheckedIOException e) {
            problems.add(String.valueOf(e.getMessage()));
        }
    }

    private void directory(Path path, int depth) throws IOException {
        if (depth > MAX_DEPTH) {
            throw new IOException(path + " lies more than " + MAX_DEPTH + " directories deep");
        }
        try (Stream<Path> entries = Files.list(path)) {
            entries.sorted().forEach(entry -> visit(entry, depth + 1));
        }
    }

    private static boolean hasSettings(Path file) {
        try {
            return SECTION.matcher(text(file)).find();
        } catch (IOException noText) {
            return false;
        }
    }

    private static String text(Path file) throws IOException {
        return TextFile.read(file, MAX_FILE_MIB);
    }
}
