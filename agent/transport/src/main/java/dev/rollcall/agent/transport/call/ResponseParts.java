package dev.rollcall.agent.transport.call;

import io.vertx.core.Future;

/** A large response message that is produced as its receiver reads it. Confined to the event loop of its call. */
public interface ResponseParts {
    /** Size of the whole message. */
    int size();

    /**
     * Returns the next bytes of the message, at least one. Call it again only after the result, and while bytes remain.
     * A failure ends the response.
     */
    Future<byte[]> next();

    /** Releases the response, whether it is complete or not. A pending result may never complete. May be called again. */
    void close();
}
