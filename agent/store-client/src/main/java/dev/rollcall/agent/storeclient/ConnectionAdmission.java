package dev.rollcall.agent.client;

import dev.rollcall.agent.call.Backend;
import io.vertx.core.Future;

/** Decides whether a new connection may carry calls, because another store may have taken over an address. */
public interface Admission {
    /**
     * Checks a connection. Calls wait for the result; if it is a failure, they use another endpoint.
     *
     * @param connection sends calls on the connection without waiting
     */
    Future<Void> check(Endpoint endpoint, Backend connection);
}
