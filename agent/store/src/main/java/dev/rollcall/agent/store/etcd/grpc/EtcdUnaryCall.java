package dev.rollcall.agent.store.etcd.grpc;

import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.PartsReceiver;
import dev.rollcall.agent.transport.call.ResponseParts;
import dev.rollcall.agent.transport.server.UnaryListener;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import io.vertx.core.Handler;

/** Passes the request of a unary call to the backend, and the outcome back. */
final class EtcdUnaryCall extends UnaryListener {
    private static final String UNREADABLE = "grpc: error unmarshalling request: ";

    private final Backend backend;
    private final EtcdMethod method;
    private final CallContext context;
    private final MeteredCall call;
    private final PartsReceiver receiver = new PartsReceiver();

    EtcdUnaryCall(Backend backend, EtcdMethod method, CallContext context, MeteredCall call) {
        super(call.call());
        this.backend = backend;
        this.method = method;
        this.context = PartsReceiver.suits(method) ? context.withReceiver(receiver) : context;
        this.call = call;
    }

    @Override
    protected void request(byte[] message) {
        call.received(message);
        try {
            backend.unary(method, message, context).onComplete(this::respond, this::fail);
        } catch (RuntimeException e) {
            fail(e);
        }
    }

    private void respond(byte[] response) {
        ResponseParts parts = receiver.parts();
        if (parts != null) {
            call.call().closeAtDeadline();
            call.beginMessage(parts.size());
            sendRest(parts, parts.size());
        } else if (call.call().acceptsResponse(response.length)) {
            call.send(response);
            call.call().close(GrpcStatus.OK);
        } else {
            // A write has been applied, so it must not be reported as refused.
            EtcdError error = method.kind() == EtcdMethod.Kind.READ ? EtcdError.TOO_MANY_REQUESTS : EtcdError.TIMEOUT;
            fail(error.exception());
        }
    }

    /** Asks for each part when the client has read the one before. */
    private void sendRest(ResponseParts parts, int bytes) {
        if (bytes == 0) {
            call.call().close(GrpcStatus.OK);
        } else if (!receiver.isClosed()) {
            Handler<byte[]> send = part -> {
                call.call().sendPart(part);
                sendRest(parts, bytes - part.length);
            };
            call.call().onWritable(() -> parts.next().onComplete(send, this::failMidway));
        }
    }

    private void failMidway(Throwable cause) {
        if (method.kind() == EtcdMethod.Kind.READ
                && cause instanceof EtcdException error
                && error.code() == GrpcStatus.UNAVAILABLE) {
            call.call().resetForRetry(CallErrors.status(error));
        } else {
            fail(cause);
        }
    }

    private void fail(Throwable cause) {
        CallErrors.close(call.call(), cause, UNREADABLE);
    }

    @Override
    public void closed(GrpcStatus status) {
        receiver.close();
        call.closed(status);
    }
}
