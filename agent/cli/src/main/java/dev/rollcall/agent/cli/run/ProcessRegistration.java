package dev.rollcall.agent.cli.run;

import java.util.concurrent.CompletableFuture;

/** Keeps the instance of a process registered. One thread calls the methods, in this order; only {@link #close} is certain. */
public interface ProcessRegistration extends AutoCloseable {
    /** Completes when the process may start. Fails if the registration is impossible. */
    CompletableFuture<?> open();

    /** Allows traffic as soon as the checks pass. */
    void processStarted();

    /** Completes when gateways have stopped using the instance, or when that is impossible. */
    CompletableFuture<?> drain();

    /** Returns when the instance is deregistered. */
    @Override
    void close();
}
