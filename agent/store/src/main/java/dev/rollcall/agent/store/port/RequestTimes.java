package dev.rollcall.agent.store.port;

import dev.rollcall.storage.apply.CommandKind;

/** Receives durations of requests, for metrics. Called on any thread, must not block. */
public interface RequestTimes {
    /** A range was read. */
    void range(boolean succeeded, long nanos);

    /** A hash of the keys up to a revision was computed. */
    void hash(long nanos);

    /** A read request completed: a range, or a transaction without writes. */
    void read(boolean transaction, boolean succeeded, long nanos);

    /** A command completed. A rejection by the state machine counts as success, as in etcd. */
    void command(CommandKind kind, boolean succeeded, long nanos);
}
