package dev.rollcall.registry.core.register;

import java.nio.file.Path;

/** Says that a change of the local services is in effect, but would be lost when the agent restarts. */
final class NotSavedException extends RuntimeException {
    NotSavedException(Path file, Throwable cause) {
        super(
                "the change is in effect, but it cannot be saved and is lost if the agent restarts first: " + file
                        + ": " + cause
                        + ": free space, after which the agent saves it, or set --data-dir to a writable directory",
                cause,
                false,
                false);
    }
}
