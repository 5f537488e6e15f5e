package dev.rollcall.agent.store.sim;

import dev.rollcall.agent.store.port.MemberRuntime;
import dev.rollcall.raft.sim.Timeline;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The threads and the clock of one simulated process. A thread runs its tasks in order, each after a random delay. Where a task reads
 * the clock, wakes a thread or does I/O, tasks of other threads can run in the middle of it.
 */
final class SimRuntime implements MemberRuntime {
    /** The time of day at the start of each simulation. */
    static final long EPOCH_MS = 1_800_000_000_000L;

    /** The fastest clock gains this fraction. */
    static final double MAX_DRIFT = 0.1;

    private final Simulation world;
    private final Timeline timeline;
    private final SplittableRandom random;
    private final List<SimThread> threads = new ArrayList<>();
    private final List<SimThread> loops;
    private final List<SimThread> workers;
    private final Set<Long> timers = new HashSet<>();
    private final long originNanos;
    private final double rate;
    private final int preemptOneIn;
    private @Nullable SimThread current;
    private long lastTimer;
    private long disturbedUntil;
    private boolean killed;

    final class SimThread implements Executor {
        private final String name;
        private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
        private long stalledUntil;
        private boolean scheduled;
        private boolean running;

        private SimThread(String name) {
            this.name = name;
            threads.add(this);
        }

        @Override
        public void execute(Runnable task) {
            tasks.add(task);
            schedule();
            preempt();
        }

        private void schedule() {
            if (!scheduled && !killed && !tasks.isEmpty()) {
                scheduled = true;
                long delay = 1L + random.nextInt(random.nextInt(50) == 0 ? 3_000 : 100);
                timeline.after(Math.max(0, stalledUntil - timeline.now()) + delay, this::takeTurn);
            }
        }

        private void takeTurn() {
            for (int left = 1 + random.nextInt(4); left > 0 && isRunnable(); left--) {
                runNext();
            }
            scheduled = false;
            schedule();
        }

        private boolean isRunnable() {
            return !tasks.isEmpty() && !running && !killed && timeline.now() >= stalledUntil;
        }

        private void runNext() {
            SimThread interrupted = current;
            current = this;
            running = true;
            try {
                tasks.remove().run();
            } catch (RuntimeException e) {
                throw world.journal.fail("the thread " + name + " has thrown " + e, e);
            } finally {
                running = false;
                current = interrupted;
            }
        }

        private void stall(long micros) {
            stalledUntil = Math.max(stalledUntil, timeline.now() + micros);
            // The apply thread may block on the disk, which must not delay a timeout.
            if (!name.equals("apply")) {
                disturbedUntil = Math.max(disturbedUntil, stalledUntil);
            }
        }
    }

    private final class Steps implements StepThread {
        private final SimThread thread;
        private final LongSupplier step;
        private long wakeUpAt = -1;
        private boolean parked;
        private boolean permit;

        Steps(String name, LongSupplier step) {
            this.thread = new SimThread(name);
            this.step = step;
        }

        @Override
        public void start() {
            thread.execute(this::run);
        }

        private void run() {
            long nanos = step.getAsLong();
            if (nanos == END) {
                return;
            }
            if (nanos == 0 || permit) {
                permit = false;
                start();
                return;
            }
            parked = true;
            long at = timeline.now() + trueMicros(nanos);
            // A pause may end early, as a real one. So one timer at a time is enough.
            if (wakeUpAt <= timeline.now() || at < wakeUpAt - 1) {
                wakeUpAt = at;
                timeline.after(at - timeline.now(), this::unpark);
            }
        }

        @Override
        public void unpark() {
            permit = !parked;
            if (parked) {
                parked = false;
                start();
            }
        }

        @Override
        public void join() {
            throw new UnsupportedOperationException("a simulated process is only killed");
        }
    }

    SimRuntime(Simulation world) {
        this.world = world;
        this.timeline = world.timeline;
        this.random = world.random.split();
        this.originNanos = random.nextLong();
        this.rate = 1 + (world.drifts ? random.nextDouble(-MAX_DRIFT, MAX_DRIFT) : 0);
        this.preemptOneIn = 2 << random.nextInt(5);
        this.loops = List.of(new SimThread("loop-1"), new SimThread("loop-2"));
        this.workers = List.of(new SimThread("worker-1"), new SimThread("worker-2"));
    }

    /** Sometimes lets other threads run before the current task continues. */
    void preempt() {
        if (current != null && random.nextInt(preemptOneIn) == 0) {
            for (int tries = threads.size(); tries > 0; tries--) {
                SimThread other = world.anyOf(threads);
                if (other.isRunnable()) {
                    world.journal.count(Seen.PREEMPTIONS);
                    other.runNext();
                }
            }
        }
    }

    Executor anyLoop() {
        return world.anyOf(loops);
    }

    /** Completes I/O after this time, unless the process has ended by then. */
    void later(long micros, Runnable completion) {
        timeline.after(micros, () -> {
            if (!killed) {
                completion.run();
            }
        });
    }

    void pause(long micros) {
        threads.forEach(thread -> thread.stall(micros));
    }

    void stall(String name, long micros) {
        threads.stream()
                .filter(thread -> thread.name.equals(name))
                .findFirst()
                .orElseThrow()
                .stall(micros);
    }

    /** Returns the end of the latest pause or stall that excuses a late response. */
    long disturbedUntil() {
        return disturbedUntil;
    }

    void kill() {
        killed = true;
    }

    boolean isKilled() {
        return killed;
    }

    int timers() {
        return timers.size();
    }

    private long trueMicros(long nanos) {
        return (long) (nanos / rate / 1_000) + 1;
    }

    @Override
    public long nanoTime() {
        preempt();
        return originNanos + (long) (timeline.now() * rate * 1_000);
    }

    @Override
    public long currentTimeMillis() {
        return EPOCH_MS + world.timeline.now() / 1_000;
    }

    @Override
    public RandomGenerator random() {
        return random;
    }

    @Override
    public @Nullable SimThread callerLoop() {
        return current != null && loops.contains(current) ? current : null;
    }

    @Override
    public Executor loop() {
        return Objects.requireNonNullElse(callerLoop(), loops.get(0));
    }

    @Override
    public @Nullable Object eventLoopThread() {
        SimThread loop = callerLoop();
        return loop == null ? null : loop.name;
    }

    @Override
    public long setTimer(long delayMs, Handler<Long> handler) {
        return setPeriodic(delayMs, id -> {
            cancelTimer(id);
            handler.handle(id);
        });
    }

    @Override
    public long setPeriodic(long intervalMs, Handler<Long> handler) {
        timers.add(++lastTimer);
        repeat(lastTimer, trueMicros(intervalMs * 1_000_000), loop(), handler);
        return lastTimer;
    }

    private void repeat(long id, long micros, Executor loop, Handler<Long> handler) {
        later(
                micros,
                () -> loop.execute(() -> {
                    if (timers.contains(id)) {
                        handler.handle(id);
                        repeat(id, micros, loop, handler);
                    }
                }));
    }

    @Override
    public void cancelTimer(long id) {
        timers.remove(id);
    }

    @Override
    public Workers workers() {
        return new Workers() {
            @Override
            public <T> Future<T> run(Callable<T> task) {
                Executor loop = loop();
                Promise<T> result = Promise.promise();
                world.anyOf(workers).execute(() -> {
                    try {
                        T value = task.call();
                        loop.execute(() -> result.complete(value));
                    } catch (Exception e) {
                        loop.execute(() -> result.fail(e));
                    }
                });
                return result.future();
            }
        };
    }

    @Override
    public Workers workers(String name, int count) {
        return workers();
    }

    @Override
    public StepThread newThread(String name, LongSupplier step) {
        return new Steps(name, step);
    }
}
