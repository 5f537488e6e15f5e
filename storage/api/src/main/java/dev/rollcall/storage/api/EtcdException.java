package dev.rollcall.storage.api;

/**
 * Fails a call with a gRPC status, because of an invalid request or the state of the cluster. It is a regular response
 * and not a fault, so it has no stack trace.
 */
public final class EtcdException extends RuntimeException {
    private final int code;

    /**
     * @param code gRPC status code, 1 to 16
     * @param message exact error text of the API
     */
    public EtcdException(int code, String message) {
        super(message, null, false, false);
        this.code = code;
    }

    /** gRPC status code. */
    public int code() {
        return code;
    }

    /** Error text of the API; never null. */
    public String text() {
        return String.valueOf(getMessage());
    }

    /** Returns an exception with the status RESOURCE_EXHAUSTED. */
    public static EtcdException exhausted(String message) {
        return new EtcdException(EtcdError.NO_SPACE.code(), message);
    }

    /** Returns an exception with the status UNIMPLEMENTED. */
    public static EtcdException unimplemented(String message) {
        return new EtcdException(12, message);
    }
}
