package dev.rollcall.agent.http.consul.kv.query;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import org.jspecify.annotations.Nullable;

/** A query that waits for a change. Thread-safe. */
final class Waiter {
    private final long index;
    private final Promise<Boolean> outcome = Promise.promise();

    /** @param index revision after which a change ends the wait */
    Waiter(long index) {
        this.index = index;
    }

    long index() {
        return index;
    }

    /**
     * Ends the wait.
     *
     * @param changed whether the keys may have changed; false if the time is over or the client has gone
     */
    void end(boolean changed) {
        outcome.tryComplete(changed);
    }

    void onEnd(Runnable task) {
        outcome.future().onComplete(ended -> task.run());
    }

    /** Returns whether the keys may have changed. Completes on the context of the caller. */
    Future<Boolean> changed() {
        @Nullable Context caller = Vertx.currentContext();
        if (caller == null) {
            return outcome.future();
        }
        Promise<Boolean> changed = Promise.promise();
        outcome.future().onSuccess(result -> caller.runOnContext(v -> changed.complete(result)));
        return changed.future();
    }
}
