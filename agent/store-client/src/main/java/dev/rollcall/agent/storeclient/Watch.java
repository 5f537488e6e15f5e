package dev.rollcall.agent.storeclient;

import io.vertx.core.Future;

/** A watch of an {@link EtcdClient}. It does not reconnect. Thread-safe. */
public interface Watch {
    /** Completes when the server has accepted the watch. */
    Future<Void> opened();

    /** Ends the watch. The listener may still be called for events that were received before. */
    void close();

    /** Closes a watch that misses events, and ends the others on the same stream. */
    void abort();
}
