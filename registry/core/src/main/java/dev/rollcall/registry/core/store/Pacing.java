package dev.rollcall.registry.core.store;

import dev.rollcall.registry.platform.loop.EventLoop;
import dev.rollcall.registry.platform.pacing.Crowd;
import io.vertx.core.Future;
import java.util.function.Consumer;

/**
 * Decides when a client of the store may catch up: list, resume its watches, and register. The defaults let it do so at once, and
 * {@code CatchUp} asks a voter. Thread-safe.
 */
public interface Pacing {
    Pacing NONE = new Pacing() {};

    /** A place for work. It is closed when the work is done or no longer needed. */
    interface Ticket {
        Ticket NONE = () -> {};

        void close();

        /** Whether the work has had the same slot since its start, so that its voter has been running all that time. */
        default boolean hasSlot() {
            return false;
        }
    }

    /**
     * Work that waits. Both callbacks may run on any thread.
     *
     * @param start runs once
     * @param delayed is told why the work cannot start yet, possibly several times
     */
    record Work(Runnable start, Consumer<Throwable> delayed) {}

    /** Whether the client has to catch up. Otherwise new work needs no {@link #begin}. */
    default boolean isBehind() {
        return false;
    }

    /** Starts new work as soon as the client may. */
    default Ticket begin(Work work) {
        work.start().run();
        return Ticket.NONE;
    }

    /** Whether a failure concerns all work of this client, which then continues together with {@link #resume}. */
    default boolean isOutage(Throwable cause) {
        return false;
    }

    /**
     * Starts work again after an outage.
     *
     * @param delayMs the back-off of this work. It starts earlier together with other work
     */
    default Ticket resume(Work work, long delayMs) {
        return begin(work);
    }

    /** Whether a voter is being asked, or is serving this client's queue. Further reads would only delay it. */
    default boolean isUnderway() {
        return false;
    }

    /** Returns the time limit of a call whose work would have to be repeated, in place of the usual one. */
    default long timeoutMs(long usualMs) {
        return usualMs;
    }

    /** Like {@link EventLoop#timed}, for a call that would have to be repeated after a timeout. */
    default <T> Future<T> timed(EventLoop loop, Future<T> call) {
        return loop.withTimeout(timeoutMs(EventLoop.CALL_TIMEOUT_MS), call);
    }

    default Crowd crowd() {
        return Crowd.NONE;
    }
}
