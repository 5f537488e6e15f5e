package dev.rollcall.agent.storeclient;

import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import io.vertx.core.Future;

/** Decides whether a new connection may carry calls, because another store may have taken over an address. */
public interface ConnectionAdmission {
    /**
     * Checks a connection. Calls wait for the result; if it is a failure, they use another endpoint.
     *
     * @param connection sends calls on the connection without waiting
     */
    Future<Void> check(StoreEndpoint endpoint, Backend connection);
}
