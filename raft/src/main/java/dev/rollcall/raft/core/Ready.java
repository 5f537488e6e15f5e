package dev.rollcall.raft.core;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Actions that the core requests from its driver. Messages that must wait for a write are not included: the core
 * returns them in a later {@code Ready}, after the write is reported as durable.
 *
 * @param messages messages to send now; they do not have to wait for {@code write}
 * @param write state to make durable, null if nothing has changed
 * @param restored snapshot whose write has become durable, null if none. It replaces the state machine's state, and
 *     {@code committed} continues after it
 * @param committed entries to apply, in order and without gaps
 * @param softState new term, leader and role, null if unchanged
 * @param reads results of reads
 * @param loads entries to load from disk
 */
public record Ready(
        List<Message> messages,
        @Nullable LogWrite write,
        @Nullable SnapshotMeta restored,
        List<Entry> committed,
        @Nullable SoftState softState,
        List<Read> reads,
        List<Load> loads) {

    /**
     * @param id ID of the read
     * @param index the read may be served once this index is applied; 0 if the read failed
     */
    public record Read(long id, long index) {}

    /**
     * Request to load the entries {@code first} to {@code last}, as many as fit into {@code maxBytes}, but at least
     * one.
     */
    public record Load(long first, long last, int maxBytes) {}
}
