package dev.rollcall.agent.store.consensus;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stops the process after an error that could break a guarantee: a failed write or fsync, a broken invariant, an
 * uncaught exception on a thread that consensus depends on. Nothing is retried or acknowledged afterwards. The next
 * start recovers from the files.
 */
@FunctionalInterface
public interface Fatal {
    /**
     * @param where thread or component that failed
     * @param cause the error
     */
    void stop(String where, Throwable cause);

    /**
     * Logs the error and halts the JVM without shutdown hooks, which would use the failed component. Only the first
     * error is logged; later ones are mostly its consequences, and their threads block until the process ends.
     *
     * @param halt writes the log and halts the JVM
     */
    static Fatal halt(Runnable halt) {
        Logger log = LoggerFactory.getLogger(Fatal.class);
        return (where, cause) -> {
            synchronized (Fatal.class) {
                log.error("{} failed, stopping this process: {}", where, String.valueOf(cause.getMessage()), cause);
                halt.run();
            }
        };
    }
}
