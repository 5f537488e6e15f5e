package dev.rollcall.agent.store.peer;

import dev.rollcall.agent.store.peer.message.FrameType;
import io.vertx.core.buffer.Buffer;

/** Receives events of peer connections. Called on event loops, must not block. */
public interface PeerEvents {
    /**
     * Receives an encoded consensus message. Called after the handshake only.
     *
     * @return false if it was dropped, because it is invalid or the queue is full
     */
    boolean consensus(long from, Buffer message);

    /**
     * Receives a request or a response. Called after the handshake only.
     *
     * @return false if it was dropped because it is invalid
     */
    boolean call(long from, FrameType type, Buffer payload);

    /** The round trip of a probe on the consensus stream took this time. */
    void roundTrip(long peer, long nanos);

    /** The connection to this peer was closed and a reconnect refused: its process has stopped. */
    void gone(long peer);

    /** This peer refused the handshake. Called at each attempt. */
    void refused(long peer, Refusal refusal);
}
