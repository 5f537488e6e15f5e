package dev.rollcall.registry.local;

/**
 * Superclass of the exception that is thrown if draining is cancelled.
 *
 * @deprecated use {@link DrainCancelledException}
 */
@Deprecated(since = "0.2.0")
public class DrainUndoneException extends RuntimeException {
    DrainUndoneException(String message) {
        super(message, null, false, false);
    }
}
