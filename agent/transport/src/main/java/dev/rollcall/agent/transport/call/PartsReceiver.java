package dev.rollcall.agent.transport.call;

import org.jspecify.annotations.Nullable;

/**
 * Takes the response of a unary call in parts. A backend that finds one in its {@link CallContext} may {@link #offer} a
 * large response, and then completes the call with an empty message. The caller closes it when the call has ended, in
 * any way. Confined to the event loop of the call.
 */
public final class PartsReceiver {
    private @Nullable ResponseParts parts;
    private boolean closed;

    /** Whether the responses of a method contain ranges of keys, and so may have any size. */
    public static boolean suits(EtcdMethod method) {
        return method == EtcdMethod.RANGE
                || method == EtcdMethod.TXN
                || method == EtcdMethod.READ_RANGES
                || method == EtcdMethod.DELETE_RANGE
                || method == EtcdMethod.PUT;
    }

    /** Takes a response, or closes it if the call has ended or has one. Returns the message that completes the call. */
    public byte[] offer(ResponseParts response) {
        if (closed || parts != null) {
            response.close();
        } else {
            parts = response;
        }
        return new byte[0];
    }

    /** The response; null if the message that completed the call is the response. */
    public @Nullable ResponseParts parts() {
        return parts;
    }

    /** Whether the call has ended. */
    public boolean isClosed() {
        return closed;
    }

    /** Releases the response, also one that is offered later. */
    public void close() {
        closed = true;
        if (parts != null) {
            parts.close();
        }
    }
}
