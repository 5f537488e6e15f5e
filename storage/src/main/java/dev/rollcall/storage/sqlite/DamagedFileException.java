package dev.rollcall.storage.sqlite;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * A file has lost or changed durable data. It is never repaired or truncated: acknowledged entries may be lost, so the
 * member must be replaced by a new one.
 */
public final class DamagedFileException extends IllegalStateException {
    private final String problem;

    /**
     * @param file the damaged file
     * @param problem what is wrong with it
     */
    public DamagedFileException(Path file, String problem) {
        this(file, problem, null);
    }

    public DamagedFileException(Path file, String problem, @Nullable Throwable cause) {
        super(message(file, problem), cause);
        this.problem = problem;
    }

    /** What is wrong with the file. */
    String problem() {
        return problem;
    }

    private static String message(Path file, String problem) {
        return file + " is damaged: " + problem
                + ". Acknowledged data may be lost, so this member must not continue with it:"
                + " remove the member from the cluster, move " + file.getParent() + " away, and add the member again";
    }
}
