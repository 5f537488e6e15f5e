package dev.rollcall.agent.transport.server;

import io.netty.handler.codec.http2.Http2Headers;

/** Handles incoming gRPC calls. Runs on the event loop of the call's connection, with its Vert.x context. */
@FunctionalInterface
public interface CallHandler {
    /**
     * Begins a call.
     *
     * @param call sends the responses and ends the call
     * @param headers of the request, valid during this method
     * @return receives the request messages; not used if the call has been closed meanwhile
     */
    CallListener start(ServerCall call, Http2Headers headers);
}
