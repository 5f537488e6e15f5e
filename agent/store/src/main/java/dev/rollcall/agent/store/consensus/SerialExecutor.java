package dev.rollcall.agent.store.consensus;

import dev.rollcall.agent.store.port.MemberRuntime;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Runs tasks one at a time, in submission order. It also runs a timer, and calls {@link Work#afterBatch} after each
 * batch. The queue has no limit: callers must bound what they post. {@link #offer} has a limit, for messages that may
 * be dropped.
 *
 * <p><b>Threads.</b> One thread at a time runs tasks: the executor's own thread, or an event loop that has just posted
 * a small task and calls {@link #runInline}, because waking a thread would cost more than the task. Each thread sees
 * everything that the one before it wrote.
 *
 * <p><b>Timer.</b> The ticks that are due run before each batch, on the thread of that batch. So tasks always see the current
 * time, and the own thread may sleep through a few ticks.
 */
public final class SerialExecutor {
    private static final int BATCH = 1_024;
    /** Limit of batches in one inline run. The second batch mostly holds the direct consequences of the first. */
    private static final int INLINE_BATCHES = 3;
    /** Interval at which the own thread checks whether an inline run has ended, in case it was not notified. */
    private static final long RUNNING_CHECK_NANOS = 1_000_000;

    /** Most ticks that run together. The rest of a longer pause does not count, because this process did not see it. */
    static final int MAX_TICKS = 6;

    /** Callbacks of the executor, run like its tasks. */
    public interface Work {
        /** Called once per interval. Intervals that a pause has missed are skipped. */
        void tick();

        /** Number of ticks, less than {@link #MAX_TICKS}, that the thread may wait for if it has no tasks. */
        default int idleTicks() {
            return 1;
        }

        /** Called after each batch of tasks and each tick. */
        void afterBatch();
    }

    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private final AtomicInteger droppable = new AtomicInteger();
    private final MemberRuntime runtime;
    private final String name;
    private final MemberRuntime.StepThread thread;
    private final long tickNanos;
    private final Work work;
    private final Fatal fatal;
    /**
     * Held by the thread that is running tasks. Held from the beginning, so that nothing runs before {@link #start}.
     */
    private final AtomicBoolean running = new AtomicBoolean(true);

    private long nextTickNanos;
    /** When the own thread wakes up if no task arrives. */
    private long wakeUpNanos;

    private volatile boolean idle;
    /** Whether the own thread is waiting to run tasks. It has priority over inline runs. */
    private volatile boolean ownThreadWaits;

    private volatile boolean stopping;

    public SerialExecutor(MemberRuntime runtime, String name, long tickNanos, Work work, Fatal fatal) {
        this.tickNanos = tickNanos;
        this.work = work;
        this.fatal = fatal;
        this.runtime = runtime;
        this.name = name;
        this.thread = runtime.newThread(name, this::step);
    }

    public void start() {
        nextTickNanos = runtime.nanoTime() + tickNanos;
        wakeUpNanos = nextTickNanos;
        running.set(false);
        thread.start();
    }

    /** Runs the task after all tasks posted before. Any thread. */
    public void post(Runnable task) {
        tasks.add(task);
        wake();
    }

    /** Queues a task without waking a thread: {@link #runInline} or {@link #wake} must follow. Any thread. */
    public void add(Runnable task) {
        tasks.add(task);
    }

    /** Wakes the own thread if it is idle. Any thread. */
    public void wake() {
        // A thread that is running tasks checks the queue again before it leaves.
        if (idle && !running.get()) {
            thread.unpark();
        }
    }

    /**
     * Runs queued tasks on the calling thread, unless another thread is running tasks. Any thread that may block for a
     * few batches.
     */
    void runInline() {
        if (!ownThreadWaits && tryAcquire()) {
            boolean sleepsTooLong = false;
            try {
                for (int batches = 0; batches < INLINE_BATCHES && runBatch(); batches++) {
                    work.afterBatch();
                }
                sleepsTooLong = idleUntilNanos() - wakeUpNanos < 0;
            } catch (Throwable e) {
                fail(e);
            }
            running.set(false);
            if (sleepsTooLong || ownThreadWaits || stopping || !tasks.isEmpty()) {
                thread.unpark();
            }
        } else if (!tasks.isEmpty()) {
            thread.unpark();
        }
    }

    private boolean tryAcquire() {
        return !running.get() && running.compareAndSet(false, true);
    }

    private void fail(Throwable cause) {
        stopping = true; // no thread runs tasks after this
        fatal.stop("thread " + name, cause);
    }

    /** Queues a task unless {@code limit} tasks of this kind are queued; then it returns false. Any thread. */
    boolean offer(Runnable task, int limit) {
        if (droppable.incrementAndGet() > limit) {
            droppable.decrementAndGet();
            return false;
        }
        add(() -> {
            droppable.decrementAndGet();
            task.run();
        });
        return true;
    }

    /** Runs the tasks posted before, then ends the thread. */
    public void stop() {
        post(() -> stopping = true);
        thread.join();
    }

    /** Runs a batch on the own thread, and returns for how long that thread may pause. */
    private long step() {
        idle = false;
        ownThreadWaits = false;
        if (!tryAcquire()) {
            ownThreadWaits = true;
            return running.get() ? RUNNING_CHECK_NANOS : 0;
        }
        if (stopping) {
            // Keep running set: after this thread has ended, no other may run tasks.
            return MemberRuntime.StepThread.END;
        }
        boolean busy = false;
        try {
            busy = runBatch();
            if (busy) {
                work.afterBatch();
            }
            wakeUpNanos = idleUntilNanos();
        } catch (Throwable e) {
            fail(e);
        }
        long untilNanos = wakeUpNanos;
        running.set(false);
        if (busy) {
            return 0;
        }
        idle = true;
        return tasks.isEmpty() ? Math.max(0, untilNanos - runtime.nanoTime()) : 0;
    }

    private long idleUntilNanos() {
        return nextTickNanos + (work.idleTicks() - 1) * tickNanos;
    }

    private boolean runTicks() {
        long nowNanos = runtime.nanoTime();
        int ticks = 0;
        for (; nowNanos - nextTickNanos >= 0 && !stopping; ticks++) {
            nextTickNanos = (ticks == MAX_TICKS - 1 ? nowNanos : nextTickNanos) + tickNanos;
            work.tick();
        }
        return ticks > 0;
    }

    private boolean runBatch() {
        boolean ticked = runTicks();
        int done = 0;
        Runnable task;
        while (done < BATCH && !stopping && (task = tasks.poll()) != null) {
            task.run();
            done++;
        }
        return ticked || done > 0;
    }
}
