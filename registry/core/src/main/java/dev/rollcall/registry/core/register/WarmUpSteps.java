package dev.rollcall.registry.core.register;

import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.WarmUp;
import dev.rollcall.registry.platform.loop.EventLoop;

/**
 * Advances the {@link WarmUp} of one instance. The time of a step begins when the store has its weight. So no step passes while the
 * instance is drained, the store is unavailable or the agent is stopped. Confined to its loop.
 */
final class WarmUpSteps {
    private final EventLoop loop;
    private final Runnable onChange;

    private int step = WarmUp.FIRST;
    /** Ends the step; negative while its time does not run. */
    private long timer = -1;
    /** The number of cancelled timers. One that has fired already still runs its task, which compares this number. */
    private int pauses;
    /** Whether the instance has failed in this run, so that the progress of an earlier run is outdated. */
    private boolean wasReset;

    /** @param onChange runs when the time of a step has ended */
    WarmUpSteps(EventLoop loop, Runnable onChange) {
        this.loop = loop;
        this.onChange = onChange;
    }

    int step() {
        return step;
    }

    /** The instance fails, or is another process. Returns whether that changes the step. */
    boolean reset() {
        wasReset = true;
        return moveTo(WarmUp.FIRST);
    }

    /** Continues with the step of an earlier run or checker, unless this one knows better. */
    void resume(int earlier) {
        if (!wasReset) {
            catchUp(earlier);
        }
    }

    /** Moves to a step if it is a later one. */
    void catchUp(int other) {
        moveTo(Math.max(step, other));
    }

    /** The store has this record. */
    void stored(ServiceInstance instance) {
        WarmUp stored = WarmUp.of(instance);
        if (!instance.isEndpoint()) {
            pause();
        } else if (timer < 0 && step < WarmUp.DONE && stored.step() == step) {
            int started = pauses;
            timer = loop.after(stored.stepMs(), () -> {
                if (pauses == started) {
                    moveTo(step + 1);
                    onChange.run();
                }
            });
        }
    }

    /** Stops the time of the step. It begins again with the next {@link #stored} endpoint. */
    void pause() {
        if (timer >= 0) {
            loop.cancel(timer);
            timer = -1;
            pauses++;
        }
    }

    private boolean moveTo(int next) {
        boolean changes = next != step;
        if (changes) {
            pause();
            step = next;
        }
        return changes;
    }
}
