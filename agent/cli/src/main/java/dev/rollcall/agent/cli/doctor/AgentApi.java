package dev.rollcall.agent.cli.doctor;

import dev.rollcall.agent.client.Endpoint;
import java.io.IOException;

/** Sends requests to the HTTP API of agents. Thread-safe. */
@FunctionalInterface
public interface AgentApi {
    /**
     * A response with any status.
     *
     * @param dateMs time of the agent's clock in the header {@code Date}, in milliseconds since 1970; 0 if there is none
     */
    record Response(int status, String body, long dateMs) {
        boolean ok() {
            return status == 200;
        }
    }

    /**
     * @throws IOException if the agent does not respond; the message is the reason, for the user, and the cause is the
     *     error of the connection
     */
    Response get(Endpoint endpoint, String path) throws IOException;
}
