package dev.rollcall.agent.transport.http;

import io.vertx.core.http.HttpServerResponse;

/**
 * Detects that the client of an open response has gone. A response has only one close handler and one handler for the end of
 * its body, and the client port counts requests with them. {@code RoutingContext.addEndHandler} would replace them.
 */
public final class ClientDisconnect {
    private ClientDisconnect() {}

    /** Runs a task if the client disconnects before the response is complete. Replaces the task of an earlier call. */
    public static void handle(HttpServerResponse response, Runnable task) {
        if (response.closed()) {
            task.run();
        } else if (!response.ended()) {
            response.exceptionHandler(error -> task.run());
        }
    }
}
