package dev.rollcall.client;

/** Thrown if a request cannot be sent because its service has no endpoints. A gateway responds with status 503. */
public final class NoEndpointsException extends IllegalStateException {

    private static final long serialVersionUID = 1L;

    private final String service;

    NoEndpointsException(String service, String message) {
        super(message);
        this.service = service;
    }

    /** Returns the name of the requested service. */
    public String service() {
        return service;
    }

    // Thrown for each request while a service is down, so the cost of a stack trace is avoided.
    @Override
    public synchronized Throwable fillInStackTrace() {
        return this;
    }
}
