package dev.rollcall.registry.core.history;

import dev.rollcall.client.balance.Backoff;
import dev.rollcall.registry.core.history.RecordingSession.Limits;
import dev.rollcall.registry.core.store.KeyValue.Compare;
import dev.rollcall.registry.core.store.mirror.TimedStore;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Records the history while this agent is elected: runs one {@link RecordingSession} after the other. */
final class Recorder {
    private static final Logger LOG = LoggerFactory.getLogger(Recorder.class);
    private static final long STABLE_SESSION_MS = 10_000;
    private static final long OFFER_MS = 60_000;
    private static final int MAX_OFFERS = 500;

    private final EventLoop loop;
    private final TimedStore store;
    private final Limits limits;
    private final Backoff backoff;
    /** The offered events that this agent has not written. */
    private final Set<InstanceChange> offers = new LinkedHashSet<>();

    private volatile @Nullable RecordingSession session;
    private long generation;
    private long openedNanos;
    private long upToDateMs;
    private long emptyRevision;

    /** @param backoff delays after errors */
    Recorder(TimedStore store, Limits limits, Backoff backoff) {
        this.loop = store.loop();
        this.store = store;
        this.limits = limits;
        this.backoff = backoff;
    }

    /** Tells that there are no instances at a revision, where a history that does not exist yet can begin. */
    void withoutInstances(long revision) {
        emptyRevision = revision;
        upToDateMs = Math.max(upToDateMs, loop.currentTimeMillis());
    }

    /** @param recorder condition that is true while this agent is the recorder */
    void start(Compare recorder) {
        stop();
        load(recorder, generation);
    }

    void stop() {
        generation++;
        closeSession();
    }

    private void closeSession() {
        RecordingSession open = session;
        session = null;
        if (open != null) {
            open.close();
            upToDateMs = Math.max(upToDateMs, open.upToDateMs());
        }
    }

    /** Writes the last changes, then stops. */
    Future<Void> finish() {
        RecordingSession open = session;
        return (open == null ? Future.<Void>succeededFuture() : open.finish()).onComplete(ignored -> stop());
    }

    /** Keeps an event for the next session too, because the current one may have lost its position. */
    void offer(InstanceChange event) {
        if (offers.size() < MAX_OFFERS && offers.add(event)) {
            loop.after(OFFER_MS, () -> offers.remove(event));
            add(event);
        }
    }

    private void add(InstanceChange offered) {
        RecordingSession open = session;
        if (open != null) {
            open.add(offered, () -> offers.remove(offered));
        }
    }

    int pending() {
        RecordingSession open = session;
        return open == null ? 0 : open.pending();
    }

    private void load(Compare recorder, long current) {
        new HistoryLoader(store, emptyRevision, limits.instances()).load().onComplete(result -> {
            if (current != generation) {
                return;
            }
            if (result.failed()) {
                retry(recorder, current, String.valueOf(result.cause()));
                return;
            }
            RecordingSession opened = new RecordingSession(
                    store, recorder, result.result(), upToDateMs, limits, error -> ended(recorder, current, error));
            session = opened;
            openedNanos = loop.nanoTime();
            opened.open();
            // A recorder that has passed their revision had the same offers.
            offers.removeIf(
                    event -> event.revision() <= result.result().position().revision());
            offers.forEach(this::add);
        });
    }

    private void ended(Compare recorder, long current, @Nullable String error) {
        if (current != generation) {
            return;
        }
        closeSession();
        if (loop.nanoTime() - openedNanos > TimeUnit.MILLISECONDS.toNanos(STABLE_SESSION_MS)) {
            backoff.reset();
        }
        if (error == null) {
            load(recorder, current);
        } else {
            retry(recorder, current, error);
        }
    }

    private void retry(Compare recorder, long current, String reason) {
        long delayMs = backoff.nextDelayMs();
        LOG.debug("history: recording continues in {} ms: {}", delayMs, reason);
        loop.after(delayMs, () -> {
            if (current == generation) {
                load(recorder, current);
            }
        });
    }
}
