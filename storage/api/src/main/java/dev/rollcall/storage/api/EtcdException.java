package dev.rollcall.storage.api;

/**
 * Fails a call with a gRPC status, because of an invalid request or the state of the cluster. It is a regular response
 * and not a fault, so it has no stack trace.
 */
@SuppressWarnings("deprecation") // Callers may catch the superclass.
public final class EtcdException extends dev.rollcall.storage.error.EtcdException {
    /**
     * @param code gRPC status code, 1 to 16
     * @param message exact error text of the API
     */
    public EtcdException(int code, String message) {
        super(code, message);
    }

    /** gRPC status code. */
    @Override
    public int code() {
        return super.code();
    }

    /** Error text of the API; never null. */
    @Override
    public String text() {
        return super.text();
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
