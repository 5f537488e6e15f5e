package dev.rollcall.registry.core.sim;

import dev.rollcall.registry.platform.pacing.AdmissionQueue;
import dev.rollcall.registry.platform.pacing.AdmissionTicks;
import java.util.ArrayDeque;
import java.util.Queue;

/** One voter of a crowd: a processor that does its tasks in order, also those whose caller has given up, and its queue of agents. */
final class BusyVoter implements AdmissionTicks.Voter {
    private final Events events;
    private final Runnable onLongWait;
    private final Queue<Task> tasks = new ArrayDeque<>();
    private AdmissionQueue admissions = new AdmissionQueue();
    /** Counts its restarts. */
    private int run;

    private boolean up = true;
    private boolean busy;
    private long freeAtUs;
    private long workUs;
    private double slowdown = 1;

    /** Returns what it has cost, in microseconds at full speed. The result is sent when that time has passed. */
    interface Task {
        Result execute();
    }

    record Result(long costUs, Runnable send) {}

    BusyVoter(Events events, Runnable onLongWait) {
        this.events = events;
        this.onLongWait = onLongWait;
    }

    boolean isUp() {
        return up;
    }

    /** Returns the work so far, in microseconds at full speed. */
    long workUs() {
        return workUs;
    }

    void setSlowdown(double factor) {
        slowdown = factor;
    }

    void setUp(boolean isUp) {
        up = isUp;
        run++;
        busy = false;
        tasks.clear();
        admissions = new AdmissionQueue();
    }

    void add(long costUs, Runnable send) {
        add(() -> new Result(costUs, send));
    }

    void add(Task task) {
        if (up) {
            tasks.add(task);
            if (!busy) {
                freeAtUs = Math.max(freeAtUs, events.nowMs() * 1_000);
                next();
            }
        }
    }

    private void next() {
        busy = !tasks.isEmpty();
        if (busy) {
            Result result = tasks.remove().execute();
            workUs += result.costUs();
            freeAtUs += (long) (result.costUs() * slowdown);
            after(Math.max(0, freeAtUs / 1_000 - events.nowMs()), () -> {
                result.send().run();
                next();
            });
        }
    }

    @Override
    public void after(long delayMs, Runnable action) {
        int current = run;
        events.after(delayMs, () -> {
            if (current == run) {
                action.run();
            }
        });
    }

    void called(Object connection) {
        admissions.called(connection);
    }

    /** Returns the action that gives the place back. */
    Runnable enter(Object connection, Runnable admit) {
        AdmissionQueue queue = admissions;
        if (queue.enter(connection, admit)) {
            AdmissionTicks.start(queue, this);
        }
        return () -> queue.leave(connection, admit);
    }

    @Override
    public long nowMs() {
        return events.nowMs();
    }

    @Override
    public void afterWaitingCalls(Runnable task) {
        add(0, task);
    }

    @Override
    public void agentsWaiting() {
        onLongWait.run();
    }
}
