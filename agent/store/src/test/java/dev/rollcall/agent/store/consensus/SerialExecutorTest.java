package dev.rollcall.agent.store.consensus;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.store.port.TestRuntime;
import dev.rollcall.client.fixture.Await;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class SerialExecutorTest {
    private static final int THREADS = 4;
    private static final int EACH = 50_000;
    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    /** Has no synchronisation of its own: the counts are right only if tasks run one at a time. */
    private final class Counter implements SerialExecutor.Work {
        private final AtomicInteger inside = new AtomicInteger();
        private final List<Integer> last = new ArrayList<>(List.of(0, 0, 0, 0));
        private int done;
        private int outOfOrder;
        private int overlaps;
        private int withoutAfterBatch;
        private final AtomicInteger ticks = new AtomicInteger();
        private volatile int seen;
        /** Posted at the end of a batch. */
        private @Nullable Runnable nextBatch;

        void one(int thread, int number) {
            enter();
            done++;
            withoutAfterBatch++;
            if (last.set(thread, number) != number - 1) {
                outOfOrder++;
            }
            inside.decrementAndGet();
        }

        private void enter() {
            if (inside.incrementAndGet() != 1) {
                overlaps++;
            }
        }

        @Override
        public void tick() {
            enter();
            ticks.incrementAndGet();
            inside.decrementAndGet();
        }

        @Override
        public void afterBatch() {
            enter();
            withoutAfterBatch = 0;
            seen = done;
            if (nextBatch != null) {
                executor.post(nextBatch);
                nextBatch = null;
            }
            inside.decrementAndGet();
        }
    }

    private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
    private final Counter counter = new Counter();
    private final SerialExecutor executor = new SerialExecutor(
            TestRuntime.REAL, "executor", TICK_NANOS, counter, (where, cause) -> failures.add(cause));

    @AfterEach
    void stop() {
        executor.stop();
    }

    /** Runs all tasks, one at a time and in the order of each thread, and calls afterBatch after the last one. */
    @Test
    void runsOneTaskAtATime() throws InterruptedException {
        executor.start();
        List<Thread> threads = new ArrayList<>();
        for (int t = 0; t < THREADS; t++) {
            int number = t;
            Thread thread = new Thread(() -> postTasks(number, new Random(number)));
            threads.add(thread);
            thread.start();
        }
        for (Thread thread : threads) {
            thread.join();
        }
        awaitDone(THREADS * EACH);
        int ticks = counter.ticks.get();
        Await.until("the timer runs", () -> counter.ticks.get() != ticks);
        executor.stop();
        assertEquals(List.of(), List.copyOf(failures));
        assertEquals(0, counter.overlaps);
        assertEquals(0, counter.outOfOrder);
        assertEquals(0, counter.withoutAfterBatch);
    }

    /** Posts tasks at random to the own thread or inline. */
    private void postTasks(int thread, Random random) {
        for (int i = 1; i <= EACH; i++) {
            int number = i;
            if (random.nextInt(3) == 0) {
                executor.post(() -> counter.one(thread, number));
            } else {
                executor.add(() -> counter.one(thread, number));
                executor.runInline();
            }
        }
    }

    private void awaitDone(int done) {
        Await.until(done + " tasks have run", () -> counter.seen >= done);
    }

    @Test
    void runsNothingBeforeStart() {
        executor.add(() -> counter.one(0, 1));
        executor.runInline();
        assertEquals(0, counter.done);
        executor.start();
        awaitDone(1);
    }

    @Test
    void runsTasksInline() {
        executor.start();
        Await.until("the timer runs", () -> counter.ticks.get() != 0);
        Thread[] ranOn = new Thread[1];
        // The own thread may be in its timer call, and then runs the task.
        for (int i = 1; ranOn[0] != Thread.currentThread(); i++) {
            int number = i;
            executor.add(() -> {
                ranOn[0] = Thread.currentThread();
                counter.one(0, number);
            });
            executor.runInline();
            awaitDone(i);
        }
    }

    /** An inline run is complete when stop returns. */
    @Test
    void stopWaitsForInlineRun() throws InterruptedException {
        executor.start();
        CountDownLatch inside = new CountDownLatch(1);
        CountDownLatch release = new CountDownLatch(1);
        boolean[] finished = new boolean[1];
        Thread inlineThread = new Thread(() -> {
            executor.add(() -> {
                inside.countDown();
                await(release);
                finished[0] = true;
            });
            executor.runInline();
        });
        inlineThread.start();
        inside.await();
        Thread stopper = new Thread(executor::stop);
        stopper.start();
        stopper.join(20);
        assertTrue(stopper.isAlive());
        release.countDown();
        stopper.join();
        assertTrue(finished[0]);
        executor.add(() -> finished[0] = false);
        executor.runInline();
        assertTrue(finished[0], "no task runs after stop");
        inlineThread.join();
    }

    @Test
    void stopsAfterFailure() throws InterruptedException {
        executor.start();
        executor.add(() -> {
            throw new IllegalStateException("broken");
        });
        executor.runInline();
        Await.until("the failure is reported", () -> !failures.isEmpty());
        boolean[] ran = new boolean[1];
        executor.post(() -> ran[0] = true);
        executor.stop();
        assertFalse(ran[0]);
        assertEquals(1, failures.size());
    }

    private static void await(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** The task blocks for many ticks. Only a few of them count, and they precede the next batch. */
    @Test
    void limitsTicksAfterAPause() {
        int[] ticksInPause = new int[1];
        executor.start();
        executor.post(() -> {
            long endNanos = System.nanoTime() + 10L * SerialExecutor.MAX_TICKS * TICK_NANOS;
            while (System.nanoTime() - endNanos < 0) {
                Thread.onSpinWait();
            }
            int before = counter.ticks.get();
            counter.nextBatch = () -> {
                ticksInPause[0] = counter.ticks.get() - before;
                counter.one(0, 1);
            };
        });
        awaitDone(1);
        assertEquals(SerialExecutor.MAX_TICKS, ticksInPause[0]);
    }
}
