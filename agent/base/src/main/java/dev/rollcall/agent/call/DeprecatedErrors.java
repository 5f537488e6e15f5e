package dev.rollcall.agent.call;

import dev.rollcall.storage.api.EtcdException;

/** Converts the errors that implementations of the deprecated methods create. */
@SuppressWarnings("deprecation")
final class DeprecatedErrors {
    private DeprecatedErrors() {}

    static Throwable current(Throwable cause) {
        return cause instanceof dev.rollcall.storage.error.EtcdException error ? current(error) : cause;
    }

    static EtcdException current(dev.rollcall.storage.error.EtcdException error) {
        return error instanceof EtcdException same ? same : new EtcdException(error.code(), error.text());
    }
}
