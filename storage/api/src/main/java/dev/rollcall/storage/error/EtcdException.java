package dev.rollcall.storage.error;

/**
 * Superclass of the exception that fails a call with a gRPC status.
 *
 * @deprecated use {@code dev.rollcall.storage.api.EtcdException}
 */
@Deprecated(since = "0.2.0")
public class EtcdException extends RuntimeException {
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
}
