package dev.rollcall.registry.core.store.mirror;

import dev.rollcall.client.balance.Backoff;
import dev.rollcall.registry.core.store.Pacing;
import dev.rollcall.registry.platform.loop.EventLoop;
import dev.rollcall.registry.platform.pacing.AdmissionQueue;
import dev.rollcall.registry.platform.pacing.Crowd;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The place of an agent in the {@link AdmissionQueue} of its voter. At the start and after an outage, it collects all work, asks
 * once, and starts the work together, so that its calls share requests. The slot is given back when that work is done. During
 * an outage, only the question is repeated.
 *
 * <p>With a store that has no queue, the work starts as soon as the store responds. Thread-safe; its state belongs to one loop.
 */
public final class CatchUp implements Pacing {
    /** A shorter wait is not reported as a failure. */
    private static final long REPORT_AFTER_MS = 2_000;

    /** The agent's side of the store. */
    public interface Store {
        /** Asks for admission. Closing the ticket gives the place back. */
        Ticket ask(Answers answers);

        /** See {@link Pacing#isOutage}. */
        boolean isOutage(Throwable cause);

        Crowd crowd();
    }

    /** Receives the responses to one request, on any thread. */
    public interface Answers {
        void queued();

        void admitted();

        /** The request has ended. Unless that is an outage, the store has no queue for this agent. */
        void ended(Throwable cause);
    }

    private enum State {
        /** No work has begun yet. */
        NEW,
        /** The next request is due after a back-off. */
        PAUSED,
        ASKING,
        QUEUED,
        /** The store has no queue, and has returned. The work starts at a random time. */
        JITTER,
        ADMITTED,
        /** New work starts at once. */
        CURRENT
    }

    private final EventLoop loop;
    private final Store store;
    private final Backoff backoff;
    private final Set<Entry> waiting = new LinkedHashSet<>();
    private final Set<Entry> running = ConcurrentHashMap.newKeySet();
    private volatile State state = State.NEW;
    private volatile long queuedNanos;
    private @Nullable Request request;
    private @Nullable Throwable failure;
    private long timer = -1;
    private long askNanos;

    public CatchUp(EventLoop loop, Store store) {
        this.loop = loop;
        this.store = store;
        this.backoff = new Backoff(KeyMirror.FIRST_BACKOFF_MS, KeyMirror.MAX_BACKOFF_MS, loop.random());
    }

    @Override
    public boolean isBehind() {
        return state != State.CURRENT;
    }

    @Override
    public Ticket begin(Work work) {
        Entry entry = new Entry(work);
        loop.run(() -> {
            waiting.add(entry);
            switch (state) {
                case NEW, PAUSED -> ask();
                case JITTER, ADMITTED, CURRENT -> start(entry);
                case ASKING -> {}
                case QUEUED -> report(List.of(entry));
            }
        });
        return entry;
    }

    @Override
    public Ticket resume(Work work, long delayMs) {
        Entry entry = new Entry(work);
        loop.run(() -> {
            waiting.add(entry);
            long dueNanos = loop.nanoTime() + TimeUnit.MILLISECONDS.toNanos(delayMs);
            boolean sooner = state == State.PAUSED && dueNanos - askNanos < 0;
            if (state == State.NEW || state == State.CURRENT || sooner) {
                pause(delayMs);
            } else if (state == State.ADMITTED) {
                // The slot is kept, so that the other work can finish, and this does not queue again for one failure.
                loop.after(delayMs, () -> startIfAdmitted(entry));
            }
        });
        return entry;
    }

    @Override
    public boolean isOutage(Throwable cause) {
        return store.isOutage(cause);
    }

    @Override
    public boolean isUnderway() {
        State now = state;
        return now == State.ASKING || now == State.QUEUED || now == State.ADMITTED;
    }

    @Override
    public long timeoutMs(long usualMs) {
        return Crowd.CATCH_UP_TIMEOUT_MS;
    }

    @Override
    public Crowd crowd() {
        return store.crowd();
    }

    /** Returns for how long this agent has been in the queue of its voter; 0 if it is not. */
    public long queuedMs() {
        return state == State.QUEUED ? TimeUnit.NANOSECONDS.toMillis(loop.nanoTime() - queuedNanos) : 0;
    }

    private void pause(long delayMs) {
        enter(State.PAUSED);
        askNanos = loop.nanoTime() + TimeUnit.MILLISECONDS.toNanos(delayMs);
        schedule(delayMs, () -> {
            if (waiting.isEmpty()) {
                enter(State.NEW);
            } else {
                ask();
            }
        });
    }

    private void ask() {
        enter(State.ASKING);
        Request asked = new Request();
        request = asked;
        asked.place = store.ask(asked);
    }

    private void enqueue() {
        queuedNanos = loop.nanoTime();
        failure = null;
        enter(State.QUEUED);
        schedule(REPORT_AFTER_MS, () -> {
            failure = new NotAdmittedException();
            report(List.copyOf(waiting));
        });
    }

    private void report(List<Entry> entries) {
        Throwable cause = failure;
        if (cause != null) {
            entries.forEach(entry -> entry.work.delayed().accept(cause));
        }
    }

    private void requestEnded(Throwable cause) {
        if (store.isOutage(cause)) {
            failure = cause;
            pause(backoff.nextDelayMs());
            report(List.copyOf(waiting));
        } else if (failure == null || crowd().jitterMs() == 0) {
            startAll(State.CURRENT);
        } else {
            enter(State.JITTER);
            schedule(1 + loop.random().nextLong(crowd().jitterMs()), () -> startAll(State.CURRENT));
        }
    }

    private void startAll(State next) {
        enter(next);
        failure = null;
        backoff.reset();
        List.copyOf(waiting).forEach(this::start);
        finishIfDone();
    }

    private void startIfAdmitted(Entry entry) {
        if (state == State.ADMITTED && waiting.contains(entry)) {
            start(entry);
        }
    }

    private void start(Entry entry) {
        waiting.remove(entry);
        if (state == State.ADMITTED) {
            running.add(entry);
        }
        entry.work.start().run();
    }

    /** Work that has failed in the slot and is not due yet has to ask again. */
    private void finishIfDone() {
        if (state == State.ADMITTED && running.isEmpty()) {
            if (waiting.isEmpty()) {
                enter(State.CURRENT);
            } else {
                pause(KeyMirror.FIRST_BACKOFF_MS);
            }
        }
    }

    /** Ends the timer of the previous state, and the request unless the next state belongs to it. */
    private void enter(State next) {
        state = next;
        loop.cancel(timer);
        timer = -1;
        Request open = request;
        if (open != null && next != State.QUEUED && next != State.ADMITTED) {
            request = null;
            running.clear();
            open.place.close();
        }
    }

    private void schedule(long delayMs, Runnable task) {
        long[] id = new long[1];
        timer = loop.after(delayMs, () -> {
            if (timer == id[0]) {
                task.run();
            }
        });
        id[0] = timer;
    }

    private final class Entry implements Ticket {
        private final Work work;

        Entry(Work work) {
            this.work = work;
        }

        @Override
        public boolean hasSlot() {
            return running.contains(this);
        }

        @Override
        public void close() {
            loop.run(() -> {
                waiting.remove(this);
                running.remove(this);
                finishIfDone();
            });
        }
    }

    private final class Request implements Answers {
        private Ticket place = Ticket.NONE;

        @Override
        public void queued() {
            whileOpen(() -> {
                if (state == State.ASKING) {
                    enqueue();
                }
            });
        }

        @Override
        public void admitted() {
            whileOpen(() -> startAll(State.ADMITTED));
        }

        @Override
        public void ended(Throwable cause) {
            whileOpen(() -> requestEnded(cause));
        }

        private void whileOpen(Runnable task) {
            loop.run(() -> {
                if (request == this) {
                    task.run();
                }
            });
        }
    }
}
