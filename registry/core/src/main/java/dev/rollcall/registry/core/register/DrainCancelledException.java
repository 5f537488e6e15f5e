package dev.rollcall.registry.core.register;

/** Thrown if draining is cancelled before it is written to the store. */
public final class DrainCancelledException extends RuntimeException {
    DrainCancelledException() {
        super("draining was cancelled", null, false, false);
    }
}
