package dev.rollcall.agent.store.port;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.WorkerExecutor;
import java.security.SecureRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** The system's clock, with the event loops and workers of Vert.x. */
public final class VertxRuntime implements MemberRuntime {
    /** Vert.x logs the stack of a worker that is busy for longer than this. */
    private static final long LONGEST_TASK_HOURS = 1;

    private static final long JOIN_MS = 5_000;

    private final Vertx vertx;
    private final SecureRandom random = new SecureRandom();

    private record ContextExecutor(Context context) implements Executor {
        @Override
        public void execute(Runnable task) {
            context.runOnContext(nothing -> task.run());
        }
    }

    private record PlatformThread(Thread thread) implements StepThread {
        @Override
        public void start() {
            thread.start();
        }

        @Override
        public void unpark() {
            LockSupport.unpark(thread);
        }

        @Override
        public void join() {
            try {
                thread.join(JOIN_MS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    public VertxRuntime(Vertx vertx) {
        this.vertx = vertx;
    }

    @Override
    public long nanoTime() {
        return System.nanoTime();
    }

    @Override
    public long currentTimeMillis() {
        return System.currentTimeMillis();
    }

    @Override
    public RandomGenerator random() {
        return random;
    }

    @Override
    public @Nullable Executor callerLoop() {
        Context context = Vertx.currentContext();
        return context == null ? null : new ContextExecutor(context);
    }

    @Override
    public Executor loop() {
        return new ContextExecutor(vertx.getOrCreateContext());
    }

    @Override
    public @Nullable Object eventLoopThread() {
        return Context.isOnEventLoopThread() ? Thread.currentThread() : null;
    }

    @Override
    public long setTimer(long delayMs, Handler<Long> handler) {
        return vertx.setTimer(delayMs, handler);
    }

    @Override
    public long setPeriodic(long intervalMs, Handler<Long> handler) {
        return vertx.setPeriodic(intervalMs, handler);
    }

    @Override
    public void cancelTimer(long id) {
        vertx.cancelTimer(id);
    }

    @Override
    public Workers workers() {
        return new Workers() {
            @Override
            public <T> Future<T> run(Callable<T> task) {
                return vertx.executeBlocking(task, false);
            }
        };
    }

    @Override
    public Workers workers(String name, int threads) {
        WorkerExecutor pool = vertx.createSharedWorkerExecutor(name, threads, LONGEST_TASK_HOURS, TimeUnit.HOURS);
        return new Workers() {
            @Override
            public <T> Future<T> run(Callable<T> task) {
                return pool.executeBlocking(task, false);
            }
        };
    }

    @Override
    public StepThread newThread(String name, LongSupplier step) {
        Thread thread = new Thread(() -> repeat(step), name);
        thread.setDaemon(true);
        return new PlatformThread(thread);
    }

    private static void repeat(LongSupplier step) {
        for (long nanos = step.getAsLong(); nanos != StepThread.END; nanos = step.getAsLong()) {
            LockSupport.parkNanos(step, nanos);
        }
    }
}
