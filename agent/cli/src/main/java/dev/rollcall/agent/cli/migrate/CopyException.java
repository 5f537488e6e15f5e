package dev.rollcall.agent.cli.migrate;

/** Ends a copy. The message is one line for the user. */
public final class CopyException extends RuntimeException {
    CopyException(String line) {
        super(line, null, false, false);
    }
}
