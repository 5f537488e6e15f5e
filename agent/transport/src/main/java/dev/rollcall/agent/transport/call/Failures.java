package dev.rollcall.agent.transport.call;

import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Converts exceptions into errors of the etcd API. */
public final class Failures {
    private static final Logger LOG = LoggerFactory.getLogger(Failures.class);

    private Failures() {}

    /** Returns the error for the client. Any exception that is not an API error is a bug and is logged. */
    public static EtcdException asEtcd(Throwable failure) {
        if (failure instanceof EtcdException error) {
            return error;
        }
        LOG.error("etcd API: internal error in a call", failure);
        return new EtcdException(GrpcStatus.INTERNAL, "rollcall: internal error: " + failure);
    }
}
