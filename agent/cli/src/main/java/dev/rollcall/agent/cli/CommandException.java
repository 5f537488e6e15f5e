package dev.rollcall.agent.cli;

import dev.rollcall.agent.cli.template.OutputFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A failed command: one line for the user and exit code 1. */
public final class CommandException extends RuntimeException {
    static final String NO_OUTPUT = "cannot write to standard output";

    private static final String PROGRAM_PREFIX = "rollcall: ";

    private final int httpStatus;
    private final boolean mayPass;

    /** Removes the program name, since messages of the client library already begin with it. */
    public CommandException(String line) {
        this(line, 0);
    }

    CommandException(String line, int httpStatus) {
        this(line, httpStatus, httpStatus >= 502 && httpStatus <= 504);
    }

    private CommandException(String line, int httpStatus, boolean mayPass) {
        super(line.startsWith(PROGRAM_PREFIX) ? line.substring(PROGRAM_PREFIX.length()) : line, null, false, false);
        this.httpStatus = httpStatus;
        this.mayPass = mayPass;
    }

    /** Creates the error for an agent or a store that has not responded. */
    static CommandException unavailable(String line) {
        return new CommandException(line, 0, true);
    }

    /** Whether a later attempt can succeed, as after a change of the leader. */
    boolean mayPass() {
        return mayPass;
    }

    /**
     * Creates the error for a file that cannot be written, and deletes what was written of it.
     *
     * @param file as the user named it
     * @param written the incomplete file
     */
    static CommandException cannotWrite(Path file, Path written, IOException cause) {
        String advice = "";
        try {
            Files.deleteIfExists(written);
        } catch (IOException e) {
            advice = "; delete " + written;
        }
        return new CommandException("cannot write " + file + ": " + OutputFile.reason(cause) + advice);
    }

    /** Status with which an agent has refused the request; 0 for any other failure. */
    int httpStatus() {
        return httpStatus;
    }

    /** The message; never null. */
    String line() {
        return String.valueOf(getMessage());
    }
}
