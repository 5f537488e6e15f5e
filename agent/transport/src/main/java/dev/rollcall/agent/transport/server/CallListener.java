package dev.rollcall.agent.transport.server;

import dev.rollcall.storage.api.GrpcStatus;

/**
 * Receives the request messages and lifecycle events of one gRPC call. Runs on the event loop of the call's connection,
 * with its Vert.x context.
 */
public interface CallListener {
    /** A request message has arrived, decompressed. Its bytes belong to the listener. */
    void message(byte[] message);

    /** The client sends no more messages; it may still wait for responses. */
    void halfClosed();

    /**
     * The call has ended; nothing follows.
     *
     * @param status what {@link ServerCall#close} was given; else why the server has ended the call, or CANCELLED if the client
     *     has, or its connection is lost
     */
    void closed(GrpcStatus status);
}
