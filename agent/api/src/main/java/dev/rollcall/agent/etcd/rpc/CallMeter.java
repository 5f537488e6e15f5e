package dev.rollcall.agent.etcd.rpc;

import org.jspecify.annotations.Nullable;

/** Counts the calls of one gRPC method. Called on event loops, several times a call: must be cheap and never block. */
public interface CallMeter {
    /** A call has begun. */
    void started(@Nullable CharSequence clientApiVersion);

    /** A request message of so many bytes has arrived. */
    void received(int bytes);

    /** A response message of so many bytes was sent. */
    void sent(int bytes);

    /** A call has ended with this gRPC status. */
    void handled(int status, long nanos);

    /** Creates the meter of each method. */
    @FunctionalInterface
    interface Source {
        /**
         * The meter of a method.
         *
         * @param type as go-grpc-prometheus names it: unary, server_stream or bidi_stream
         */
        CallMeter of(String type, String service, String method);
    }
}
