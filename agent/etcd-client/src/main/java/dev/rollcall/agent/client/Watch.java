package dev.rollcall.agent.client;

import dev.rollcall.common.store.EventLoop;
import dev.rollcall.common.store.KeyMirror;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.Event;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.List;
import java.util.function.Consumer;

/** A watch that reconnects after errors and continues with the next revision. Thread-safe. */
public final class Watch {
    private final Promise<Void> opened = Promise.promise();
    private final Promise<Void> ended = Promise.promise();

    Watch(EventLoop loop, EtcdSource source, Consumer<Event> listener) {
        KeyMirror.Listener<Event> changes = new KeyMirror.Listener<>() {
            @Override
            public void changed(long revision, List<Event> events) {
                opened.tryComplete();
                events.forEach(listener);
            }

            @Override
            public void lost(String reason) {
                ended.tryFail(EtcdError.COMPACTED.exception());
            }
        };
        KeyMirror<Event> mirror = KeyMirror.ofChanges(loop, source, changes, 0);
        loop.run(mirror::start);
        ended.future().onSuccess(closed -> loop.run(mirror::close));
    }

    /** Completes when the server has created the watch. Later changes are certain to be delivered. */
    public Future<Void> opened() {
        return opened.future();
    }

    /**
     * Completes after {@link #close}. Fails if events are missing: the watch was disconnected until its next revision was
     * compacted, or the store was restored from a backup. The caller has to list the keys and watch again.
     */
    public Future<Void> ended() {
        return ended.future();
    }

    /** Ends the watch. The listener may still be called for events that were received before. */
    public void close() {
        ended.tryComplete();
    }
}
