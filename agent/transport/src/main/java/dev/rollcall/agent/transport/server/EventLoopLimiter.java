package dev.rollcall.agent.transport.server;

import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/*
 * HTTP/2 lets a client send requests without reading the responses, which then wait in this process: flow control limits what is
 * sent, not what waits. At the limit, connections that have taken nothing for a while are closed, the longest first; a client that
 * reads is never among them. As long as that frees too little, reads are refused and watches wait.
 */

/** The part of a {@link ClientMemoryLimiter} that one event loop uses. Belongs to that loop; its sums may be read by any thread. */
final class EventLoopLimiter {
    /** Requests up to this size do not wait behind larger ones while there is memory. */
    private static final int MAX_UNQUEUED_BYTES = 128 << 10;

    /** Shorter responses are limited by the number of open calls. */
    static final int SMALL_BYTES = 1 << 10;
    /** Minimum time between two searches for stalled connections. */
    private static final long SEARCH_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    /** Time without progress after which a connection may be closed. */
    static final long STALLED_MS = 500;
    /** Progress is at least this part of what is held: small calls must not protect large responses that are not read. */
    private static final int MIN_PROGRESS_DIVISOR = 100;

    private final Vertx vertx;
    private final ClientMemoryLimiter all;
    private final long maxOpenCalls;
    private final AtomicLong openCalls = new AtomicLong();
    private final AtomicLong heldBytes = new AtomicLong();
    private final Set<Account> accounts = new LinkedHashSet<>();
    private final List<Runnable> waiting = new ArrayList<>();
    private boolean timerSet;
    private long searchedNanos = System.nanoTime() - SEARCH_INTERVAL_NANOS;

    /** Memory held for one connection. */
    final class Account implements ClientMemory {
        private final Runnable closeConnection;
        private @Nullable Consumer<Runnable> resetCalls;
        private long bytes;
        /** Since the last progress. */
        private long releasedBytes;

        private long progressNanos;
        private boolean closing;

        Account(Runnable closeConnection) {
            this.closeConnection = closeConnection;
        }

        @Override
        public void hold(long more) {
            if (bytes == 0) {
                progressed();
                accounts.add(this);
            }
            bytes += more;
            heldBytes.lazySet(heldBytes.get() + more);
            if (all.connectionBytes() > all.maxHeldBytes()) {
                checkLater(); // some responses are sent without asking for memory first
            }
        }

        @Override
        public void release(long less) {
            if (less == 0) {
                return;
            }
            bytes -= less;
            releasedBytes += less;
            if (releasedBytes >= bytes / MIN_PROGRESS_DIVISOR) {
                progressed();
            }
            heldBytes.lazySet(heldBytes.get() - less);
            if (bytes == 0) {
                accounts.remove(this);
            }
            if (!waiting.isEmpty() && isBelowResponseLimit()) {
                resume();
            }
        }

        @Override
        public boolean isAvailable() {
            return hasMemoryForResponse();
        }

        @Override
        public void whenAvailable(Runnable task) {
            waiting.add(task);
            checkLater();
        }

        /** @param reset ends the calls that hold memory instead of the whole connection, and then runs the given task */
        void whenStalled(Consumer<Runnable> reset) {
            resetCalls = reset;
        }

        private void evict() {
            closing = true;
            if (resetCalls == null) {
                close();
                return;
            }
            long before = bytes;
            resetCalls.accept(() -> {
                if (bytes > before / 2) {
                    close(); // the client does not read
                } else {
                    closing = false;
                }
            });
        }

        private void close() {
            all.closedConnections.increment();
            closeConnection.run();
        }

        private void progressed() {
            releasedBytes = 0;
            progressNanos = System.nanoTime();
        }
    }

    EventLoopLimiter(Vertx vertx, ClientMemoryLimiter all, long maxOpenCalls) {
        this.vertx = vertx;
        this.all = all;
        this.maxOpenCalls = maxOpenCalls;
    }

    /** Whether another call may begin; if not, it is counted as refused. */
    boolean acceptsCall() {
        return acceptsIf(openCalls.get() < maxOpenCalls);
    }

    /** Returns the condition, and counts a refusal if it is false. */
    boolean acceptsIf(boolean condition) {
        if (!condition) {
            countRefusal();
        }
        return condition;
    }

    void callOpened() {
        openCalls.lazySet(openCalls.get() + 1);
    }

    void callClosed() {
        openCalls.lazySet(openCalls.get() - 1);
    }

    int streamWindowBytes() {
        return all.streamWindowBytes;
    }

    LargeRequestQueue largeRequests() {
        return all.largeRequests;
    }

    /** Counts a call that is refused for lack of memory. */
    void countRefusal() {
        all.refusedCalls.increment();
    }

    void countDirectReply() {
        all.directReplies.increment();
    }

    /** Whether there is memory for another response. Closes stalled connections if there is not. */
    boolean hasMemoryForResponse() {
        return hasMemory(all.maxResponseBytes());
    }

    /** Like {@link #hasMemoryForResponse}, but closes no connection. */
    boolean isBelowResponseLimit() {
        return all.connectionBytes() < all.maxResponseBytes();
    }

    /** Whether there is memory for more of an incomplete request. Closes stalled connections if there is not. */
    boolean hasMemoryForRequest() {
        return hasMemory(all.maxHeldBytes());
    }

    /** Whether a request that exceeds its window bypasses the queue of large requests, and counts for its connection. */
    boolean admitsAtOnce(int bytes) {
        return bytes <= MAX_UNQUEUED_BYTES && all.connectionBytes() + bytes <= all.maxHeldBytes() / 2;
    }

    private boolean hasMemory(long limit) {
        if (all.connectionBytes() < limit) {
            return true;
        }
        closeStalled(all.connectionBytes() - limit);
        checkLater();
        return all.connectionBytes() < limit;
    }

    private void resume() {
        List<Runnable> tasks = List.copyOf(waiting);
        waiting.clear();
        tasks.forEach(Runnable::run);
    }

    private void checkLater() {
        if (!timerSet) {
            timerSet = true;
            vertx.setTimer(STALLED_MS, id -> {
                timerSet = false;
                if (hasMemoryForResponse()) {
                    resume();
                }
            });
        }
    }

    private void closeStalled(long excessBytes) {
        long now = System.nanoTime();
        if (now - searchedNanos < SEARCH_INTERVAL_NANOS) {
            return;
        }
        searchedNanos = now;
        long before = now - TimeUnit.MILLISECONDS.toNanos(STALLED_MS);
        List<Account> stalled = accounts.stream()
                .filter(account -> account.progressNanos - before <= 0)
                .sorted(Comparator.comparingLong(account -> account.progressNanos - before))
                .toList();
        long excess = excessBytes;
        for (Account account : stalled) {
            if (excess < 0) {
                return;
            }
            excess -= account.bytes; // also if it is being closed already
            if (!account.closing) {
                account.evict();
            }
        }
    }

    long openCalls() {
        return openCalls.get();
    }

    long heldBytes() {
        return heldBytes.get();
    }
}
