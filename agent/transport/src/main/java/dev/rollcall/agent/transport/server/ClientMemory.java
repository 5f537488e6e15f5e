package dev.rollcall.agent.transport.server;

/** Memory held for one client connection. Counts for the limit of all clients. Use it on the event loop of the connection. */
public interface ClientMemory {
    /** Counts data that waits for the client. */
    void hold(long bytes);

    /** The client has taken data, or its connection is closed. */
    void release(long bytes);

    /** Whether all clients together leave memory for another response. Closes stalled connections if they do not. */
    boolean isAvailable();

    /** Runs a task on the event loop once there is memory for responses. */
    void whenAvailable(Runnable task);
}
