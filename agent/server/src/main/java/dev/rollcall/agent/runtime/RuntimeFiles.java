package dev.rollcall.agent.runtime;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds the files with which the systemd unit and the package ask the agent for something. They need no port and no credentials. */
public final class RuntimeFiles {
    private RuntimeFiles() {}

    /**
     * Returns the existing files with a name.
     *
     * @param runtimeDirectory value of {@code RUNTIME_DIRECTORY}; null without systemd
     */
    public static List<Path> find(@Nullable String runtimeDirectory, String name) {
        // A drop-in can add directories to that of the unit.
        return Stream.ofNullable(runtimeDirectory)
                .flatMap(list -> Pattern.compile(":").splitAsStream(list))
                .map(directory -> Path.of(directory, name))
                .filter(Files::isRegularFile)
                .toList();
    }
}
