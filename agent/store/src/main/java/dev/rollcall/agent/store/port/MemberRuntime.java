package dev.rollcall.agent.store.port;

import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import java.util.concurrent.Callable;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The clock, the randomness and the threads of a member. The classes that decide a guarantee use no others, so that a simulation
 * can replace them. Any thread.
 */
public interface MemberRuntime {
    /** Threads for tasks that block. They run in any order. */
    interface Workers {
        /** Completes on the caller's event loop. */
        <T> Future<T> run(Callable<T> task);
    }

    /** A thread that repeats one step. */
    interface StepThread {
        /** The result of the last step. */
        long END = -1;

        void start();

        /** Ends the current pause between two steps, or else the next one. */
        void unpark();

        /** Waits a few seconds for the last step. */
        void join();
    }

    /** Returns the monotonic time. */
    long nanoTime();

    /** Returns the milliseconds since 1970. */
    long currentTimeMillis();

    /** Returns numbers that differ from those of all other processes. */
    RandomGenerator random();

    /** Returns where the caller expects its results; null if any thread will do. Equal objects stand for the same place. */
    @Nullable
    Executor callerLoop();

    /** As {@link #callerLoop}, with some event loop in place of null. */
    Executor loop();

    /** Returns a key for the current thread if it is an event loop, and otherwise null. */
    @Nullable
    Object eventLoopThread();

    /** Calls the handler once on {@link #loop}, with the id that this method returns. */
    long setTimer(long delayMs, Handler<Long> handler);

    /** As {@link #setTimer}, until the timer is cancelled. */
    long setPeriodic(long intervalMs, Handler<Long> handler);

    void cancelTimer(long id);

    /** Completes on {@link #loop} after a delay. */
    default Future<Long> timer(long delayMs) {
        Promise<Long> due = Promise.promise();
        setTimer(delayMs, due::complete);
        return due.future();
    }

    /** Returns the workers that the whole process shares. */
    Workers workers();

    /** Returns workers for long tasks. Those with the same name share their threads. */
    Workers workers(String name, int threads);

    /** @param step returns the nanoseconds to pause before the next step, or {@link StepThread#END} */
    StepThread newThread(String name, LongSupplier step);
}
