package dev.rollcall.agent.transport.http.body;

/** A request that is rejected with an HTTP status. The message is the text of the error response. */
public final class RejectedException extends RuntimeException {
    private final int status;

    /** @param status HTTP status of the response */
    public RejectedException(int status, String text) {
        super(text, null, false, false);
        this.status = status;
    }

    /** HTTP status of the response. */
    public int status() {
        return status;
    }
}
