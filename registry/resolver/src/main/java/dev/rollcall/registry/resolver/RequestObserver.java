package dev.rollcall.registry.resolver;

/**
 * Receives the outcome of each request to each server, for metrics and status pages. Called on event loops:
 * implementations must be fast and thread-safe.
 */
public interface RequestObserver {

    /** Ignores all events. */
    RequestObserver NONE = new RequestObserver() {};

    /** The complete response was received, with any status code. */
    default void responded(ServiceEndpoint server) {}

    /**
     * The request failed before the response was complete.
     *
     * @param sent whether the request was sent; false if no connection could be opened
     */
    default void failed(ServiceEndpoint server, boolean sent, Throwable cause) {}

    /** The resolver gives a failed request another attempt. */
    default void retried(ServiceAddress service) {}
}
