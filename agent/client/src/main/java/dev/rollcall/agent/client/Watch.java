package dev.rollcall.agent.client;

import dev.rollcall.net.Backoff;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.Event;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/** A watch that reconnects after errors and continues with the next revision. Thread-safe. */
public final class Watch {
    private static final long FIRST_BACKOFF_MS = 50;
    private static final long MAX_BACKOFF_MS = 2_000;

    private final EtcdClient client;
    private final Vertx vertx;
    private final String prefix;
    private final Consumer<Event> listener;
    private final Backoff backoff;
    private final Promise<Void> opened = Promise.promise();
    private final Promise<Void> ended = Promise.promise();
    private long nextRevision;
    private Runnable stream = () -> {};

    Watch(EtcdClient client, Vertx vertx, String prefix, Consumer<Event> listener, RandomGenerator random) {
        this.client = client;
        this.vertx = vertx;
        this.prefix = prefix;
        this.listener = listener;
        this.backoff = new Backoff(FIRST_BACKOFF_MS, MAX_BACKOFF_MS, random);
        open();
    }

    /** Completes when the server has created the watch. Later changes are certain to be delivered. */
    public Future<Void> opened() {
        return opened.future();
    }

    /**
     * Completes after {@link #close}. Fails if events are missing: the watch was disconnected until its next revision was
     * compacted. The caller has to list the keys and watch again.
     */
    public Future<Void> ended() {
        return ended.future();
    }

    /** Ends the watch. The listener may still be called for events that were received before. */
    public synchronized void close() {
        ended.tryComplete();
        stream.run();
    }

    private synchronized void open() {
        if (!ended.future().isComplete()) {
            stream = client.watchOnce(prefix, nextRevision, new Events());
        }
    }

    private final class Events implements WatchListener {
        @Override
        public void events(long revision, List<Event> events) {
            synchronized (Watch.this) {
                nextRevision = revision + 1;
                backoff.reset();
            }
            opened.tryComplete();
            events.forEach(listener);
        }

        @Override
        public void compacted(long compactRevision) {
            ended.tryFail(EtcdError.COMPACTED.exception());
        }

        @Override
        public void closed(Throwable cause) {
            synchronized (Watch.this) {
                vertx.setTimer(backoff.nextDelayMs(), id -> open());
            }
        }
    }
}
