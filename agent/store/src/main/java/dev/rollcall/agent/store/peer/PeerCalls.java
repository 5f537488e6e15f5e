package dev.rollcall.agent.store.peer;

import dev.rollcall.agent.store.peer.message.FrameType;

/** Sends requests and responses to peers. */
@FunctionalInterface
public interface PeerCalls {
    /**
     * Sends a frame. Any thread.
     *
     * @return false if it was certainly not sent; true does not mean that it arrived
     */
    boolean call(long to, FrameType type, byte[] payload);
}
