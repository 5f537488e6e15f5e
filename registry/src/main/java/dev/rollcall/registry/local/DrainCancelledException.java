package dev.rollcall.registry.local;

/** Thrown if draining is cancelled before it is written to the store. */
@SuppressWarnings("deprecation") // Callers may catch the superclass.
public final class DrainCancelledException extends DrainUndoneException {
    DrainCancelledException() {
        super("draining was cancelled");
    }
}
