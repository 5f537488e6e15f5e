package dev.rollcall.client.wire;

import dev.rollcall.client.balance.Backoff;
import dev.rollcall.client.syntax.PlainText;
import dev.rollcall.client.syntax.TargetText;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the event stream of one target open. After a failure it asks the next agent, with backoff; it stays with one that works.
 *
 * <p>Thread-safe. The state and the listener are confined to the loop.
 */
public final class EventStream {
    /** In place of a target, for the list of all services. */
    public static final String SERVICES = "";

    public static final String CONTENT_TYPE = "text/event-stream";

    /** Sufficient for about 50,000 endpoints. */
    private static final int MAX_EVENT_BYTES = 16 << 20;

    private static final Set<String> LIST_EVENTS = Set.of("endpoints", "services", "message");
    private static final long FIRST_BACKOFF_MS = 100;

    private final Agents agents;
    private final String target;
    private final Listener listener;
    private final Backoff backoff;

    /** Null between two attempts. */
    private @Nullable Attempt attempt;

    /** The timeout of the attempt, or the start of the next one. */
    private @Nullable ScheduledFuture<?> timer;

    /** The transport to one agent. */
    public interface Source {
        /** Starts a request without blocking, and returns an action that cancels it. */
        Runnable open(String path, Sink sink);
    }

    /** Receives a response, on any thread. */
    public interface Sink {
        /** Completes when the next bytes may follow. */
        CompletableFuture<?> received(byte[] bytes);

        /** The request has failed or the response has ended. The reason is for the user. */
        void ended(String reason);

        /** The same with the status of the response; 0 without one. */
        default void ended(String reason, int status) {
            ended(reason);
        }
    }

    /** Receives the events. */
    public interface Listener {
        /**
         * Handles the JSON of a list. An exception ends the stream; the message of an {@link IOException} is the reason.
         *
         * @param agent the index of its source
         */
        void list(String json, int agent) throws IOException;

        /** The stream has ended, or could not be opened. */
        void failed(String reason);

        /** Returns the path and query of the stream. */
        default String path(String target) {
            return target.equals(SERVICES) ? "/v1/services" : TargetText.path(target) + "?standby=true";
        }

        /** Handles data of a stream that has had no list. Returns true if it has none, so that any data shows that it works. */
        default boolean acceptsWithoutList() {
            return false;
        }

        /** Returns the least delay before the next attempt, after one that has ended with this status. */
        default long minDelayMs(int status, String reason) {
            return 0;
        }
    }

    /**
     * What the streams of a process share.
     *
     * @param sources in order of preference
     * @param working index of the agent that has sent the last list, with which a new stream begins
     */
    public record Agents(
            List<? extends Source> sources,
            Duration firstListTimeout,
            Duration silenceTimeout,
            Duration maxBackoff,
            ScheduledExecutorService loop,
            AtomicInteger working) {
        public Agents(List<? extends Source> sources, Duration firstList, Duration silence, Duration maxBackoff) {
            this(sources, firstList, silence, maxBackoff, Daemons.pool("rollcall-streams", 1), new AtomicInteger());
        }
    }

    public EventStream(Agents agents, String target, Listener listener) {
        long maxBackoffMs = Math.max(2, agents.maxBackoff.toMillis());
        this.agents = agents;
        this.target = target;
        this.listener = listener;
        this.backoff = new Backoff(Math.min(FIRST_BACKOFF_MS, maxBackoffMs), maxBackoffMs, new Random());
    }

    public void start() {
        agents.loop.execute(() -> moveTo(agents.working.get()));
    }

    /** Continues at another agent. Call it on the loop. */
    void moveTo(int agent) {
        cancel();
        open(agent);
    }

    public void close() {
        agents.loop.execute(this::cancel);
    }

    private void open(int agent) {
        Attempt next = new Attempt(agent);
        attempt = next;
        after(agents.firstListTimeout.toMillis(), () -> next.fail("the agent has sent no list in time"));
        next.cancel = agents.sources.get(agent).open(listener.path(target), next);
    }

    private void cancel() {
        if (attempt != null) {
            attempt.cancel.run();
            attempt = null;
        }
        cancelTimer();
    }

    private void after(long delayMs, Runnable task) {
        cancelTimer();
        timer = agents.loop.schedule(task, delayMs, TimeUnit.MILLISECONDS);
    }

    private void cancelTimer() {
        if (timer != null) {
            timer.cancel(false);
        }
    }

    /** One request. It ignores its response once it is not the current attempt. */
    private final class Attempt implements Sink {
        private final int agent;
        private final EventStreamParser parser = new EventStreamParser(MAX_EVENT_BYTES, this::handle);
        private Runnable cancel = () -> {};
        private boolean hasList;
        private volatile int status;

        Attempt(int agent) {
            this.agent = agent;
        }

        @Override
        public CompletableFuture<?> received(byte[] bytes) {
            return CompletableFuture.runAsync(() -> parse(bytes), agents.loop);
        }

        @Override
        public void ended(String reason) {
            agents.loop.execute(() -> fail(reason));
        }

        @Override
        public void ended(String reason, int ofResponse) {
            status = ofResponse;
            ended(reason);
        }

        private void parse(byte[] bytes) {
            if (attempt == this && !hasList && listener.acceptsWithoutList()) {
                hasList = true;
                backoff.reset();
            }
            try {
                parser.feed(bytes);
            } catch (RuntimeException e) {
                fail("the agent sent an invalid list: " + PlainText.escape(e.toString()));
            }
            if (attempt == this && hasList) {
                after(agents.silenceTimeout.toMillis(), () -> fail("the agent has sent no data in time"));
            }
        }

        private void handle(String event, String data) {
            if (event.equals(EventStreamParser.HEARTBEAT) && !hasList) {
                fail("the agent has no list yet: it has no contact with the quorum");
            } else if (attempt == this && LIST_EVENTS.contains(event)) {
                try {
                    listener.list(data, agent);
                    hasList = true;
                    backoff.reset();
                    agents.working.set(agent);
                } catch (IOException unusable) {
                    fail(String.valueOf(unusable.getMessage()));
                }
            }
        }

        private void fail(String reason) {
            if (attempt != this) {
                return;
            }
            cancel();
            after(
                    Math.max(backoff.nextDelayMs(), listener.minDelayMs(status, reason)),
                    () -> open((agent + 1) % agents.sources.size()));
            listener.failed(reason);
        }
    }
}
