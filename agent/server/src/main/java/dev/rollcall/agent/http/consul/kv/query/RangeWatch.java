package dev.rollcall.agent.http.consul.kv.query;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.rollcall.agent.call.Backend;
import dev.rollcall.agent.call.CallContext;
import dev.rollcall.agent.call.EtcdMethod;
import dev.rollcall.agent.call.StreamCall;
import dev.rollcall.agent.call.StreamSink;
import dev.rollcall.agent.client.KeyRange;
import dev.rollcall.net.Backoff;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.Event;
import dev.rollcall.storage.api.WatchCreateRequest;
import dev.rollcall.storage.api.WatchRequest;
import dev.rollcall.storage.api.WatchResponse;
import io.vertx.core.Vertx;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Watches key ranges on one stream and ends the {@link Waiter}s that wait for a change. Only the revision of the last change
 * matters, not the events. Reconnects after an error. Confined to one event loop.
 */
final class RangeWatch {
    /** With a leader, because a partitioned member would stay silent. */
    private static final CallContext REQUIRE_LEADER = new CallContext(true, null, 0, CallContext.INTERNAL.remote());

    private static final long FIRST_BACKOFF_MS = 50;
    private static final long MAX_BACKOFF_MS = 2_000;

    private final Vertx vertx;
    private final Backend backend;
    private final List<KeyRange> ranges;
    private final long firstRevision;
    private final Backoff backoff = new Backoff(FIRST_BACKOFF_MS, MAX_BACKOFF_MS, new Random());
    private final Set<Waiter> waiters = new HashSet<>();
    private long lastChange;
    private long uses;
    private @Nullable Events events;
    private boolean ended;

    /** @param firstRevision revision from which on changes are reported */
    RangeWatch(Vertx vertx, Backend backend, List<KeyRange> ranges, long firstRevision) {
        this.vertx = vertx;
        this.backend = backend;
        this.ranges = ranges;
        this.firstRevision = firstRevision;
    }

    /** Whether the watch reports all changes after a revision. */
    boolean covers(long index) {
        return !ended && index + 1 >= firstRevision;
    }

    void add(Waiter waiter) {
        uses++;
        if (ended || lastChange > waiter.index()) {
            waiter.end(true);
        } else {
            waiters.add(waiter);
        }
    }

    void remove(Waiter waiter) {
        waiters.remove(waiter);
    }

    boolean isIdle() {
        return waiters.isEmpty();
    }

    boolean isEnded() {
        return ended;
    }

    /** How many waiters the watch has had. */
    long uses() {
        return uses;
    }

    void open() {
        if (ended) {
            return;
        }
        Events opened = new Events();
        events = opened;
        opened.open();
    }

    /** Cancels the watch and ends all waits as if there had been a change. */
    void close() {
        if (ended) {
            return;
        }
        ended = true;
        Events open = events;
        if (open != null) {
            open.cancel();
        }
        List.copyOf(waiters).forEach(waiter -> waiter.end(true));
    }

    private void changed(long revision) {
        lastChange = Math.max(lastChange, revision);
        for (Waiter waiter : List.copyOf(waiters)) {
            if (lastChange > waiter.index()) {
                waiter.end(true);
            }
        }
    }

    private void receive(WatchResponse response) {
        if (response.getCanceled()) {
            // The revision is compacted, or the watch is refused. The query reads the keys and gets them, or the error.
            close();
        } else if (response.getCreated()) {
            backoff.reset();
            if (response.getHeader().getRevision() < firstRevision - 1) {
                // The client has seen a revision of another store, or of this one before it was restored.
                close();
            }
        } else {
            long last = 0;
            for (Event event : response.getEventsList()) {
                last = Math.max(last, event.getKv().getModRevision());
            }
            changed(last);
        }
    }

    /** One stream. After its end or a cancellation it is ignored. */
    private final class Events implements StreamSink {
        private @Nullable StreamCall stream;

        void open() {
            StreamCall opened = backend.open(EtcdMethod.WATCH, REQUIRE_LEADER, this);
            if (events != this) {
                return;
            }
            stream = opened;
            long from = Math.max(firstRevision, lastChange + 1);
            for (KeyRange range : ranges) {
                opened.message(WatchRequest.newBuilder()
                        .setCreateRequest(WatchCreateRequest.newBuilder()
                                .setKey(range.start())
                                .setRangeEnd(range.end())
                                .setStartRevision(from)
                                .setFragment(true))
                        .build()
                        .toByteArray());
            }
        }

        void cancel() {
            StreamCall open = stream;
            events = null;
            if (open != null) {
                open.cancel();
            }
        }

        @Override
        public void send(byte[] message) {
            if (events != this) {
                return;
            }
            try {
                receive(WatchResponse.parseFrom(message));
            } catch (InvalidProtocolBufferException malformed) {
                cancel();
                reopenLater();
            }
        }

        @Override
        public void end(@Nullable EtcdException error) {
            if (events == this) {
                events = null;
                reopenLater();
            }
        }

        private void reopenLater() {
            vertx.setTimer(backoff.nextDelayMs(), id -> RangeWatch.this.open());
        }
    }
}
