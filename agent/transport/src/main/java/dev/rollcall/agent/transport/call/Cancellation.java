package dev.rollcall.agent.transport.call;

/** Tells a backend that the client no longer waits for a response. */
@FunctionalInterface
public interface Cancellation {
    /** For calls that always wait. */
    Cancellation NEVER = task -> {};

    /** Runs a task when the call has ended, on its event loop. A later task replaces it. */
    void onEnd(Runnable task);
}
