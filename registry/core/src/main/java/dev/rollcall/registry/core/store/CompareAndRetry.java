package dev.rollcall.registry.core.store;

import io.vertx.core.Future;
import java.util.function.Supplier;

/**
 * Repeats a change that reads keys, and then writes on condition that they are unchanged.
 *
 * @param contended creates the error for a change whose attempts have all met a conflict
 */
public record CompareAndRetry(int maxAttempts, Supplier<? extends RuntimeException> contended) {
    private static final class Conflict extends RuntimeException {
        Conflict() {
            super("the keys have changed since they were read", null, false, false);
        }
    }

    /** Returns the result of an attempt that has to start again. */
    public static <T> Future<T> conflict() {
        return Future.failedFuture(new Conflict());
    }

    /** Returns the result if the conditions of the write were met, and otherwise a {@link #conflict}. */
    public static <T> Future<T> ifWritten(boolean succeeded, T result) {
        return succeeded ? Future.succeededFuture(result) : conflict();
    }

    /** Returns the first result or error that is no {@link #conflict}. */
    public <T> Future<T> run(Supplier<Future<T>> attempt) {
        return run(attempt, 1);
    }

    private <T> Future<T> run(Supplier<Future<T>> attempt, int number) {
        return attempt.get().recover(cause -> {
            if (!(cause instanceof Conflict)) {
                return Future.failedFuture(cause);
            }
            return number < maxAttempts ? run(attempt, number + 1) : Future.failedFuture(contended.get());
        });
    }
}
