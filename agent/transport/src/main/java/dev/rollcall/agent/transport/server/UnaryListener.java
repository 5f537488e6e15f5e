package dev.rollcall.agent.transport.server;

import dev.rollcall.storage.api.GrpcStatus;
import org.jspecify.annotations.Nullable;

/** Receives the request of a unary call: one message, complete when the client half-closes. */
public abstract class UnaryListener implements CallListener {
    static final GrpcStatus SECOND_MESSAGE =
            new GrpcStatus(GrpcStatus.INTERNAL, "grpc: more than one request message for a unary call");

    private final ServerCall call;
    private byte @Nullable [] request;

    protected UnaryListener(ServerCall call) {
        this.call = call;
    }

    /** Handles the request; called at most once. */
    protected abstract void request(byte[] message);

    @Override
    public final void message(byte[] message) {
        if (request != null) {
            call.close(SECOND_MESSAGE);
        } else {
            request = message;
            call.keepRequest(message.length);
        }
    }

    @Override
    public final void halfClosed() {
        if (request == null) {
            call.close(new GrpcStatus(GrpcStatus.INTERNAL, "grpc: the call ended without a request message"));
        } else {
            request(request);
        }
    }

    /** A request that has begun runs to its end; its response is dropped. */
    @Override
    public void closed(GrpcStatus status) {}
}
