package dev.rollcall.agent.store.etcd.grpc;

import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.agent.transport.server.CallListener;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import org.jspecify.annotations.Nullable;

/**
 * Connects a streaming call to a stream of the backend. The backend learns exactly once that the stream has ended, unless it has ended
 * it itself.
 */
final class EtcdStreamCall implements CallListener, StreamSink {
    private static final String UNREADABLE = "grpc: failed to unmarshal the received message: ";

    private final MeteredCall call;
    private StreamCall stream = StreamCall.CLOSED;
    private boolean ended;

    EtcdStreamCall(MeteredCall call) {
        this.call = call;
    }

    void open(Backend backend, EtcdMethod method, CallContext context) {
        call.call().closeAtDeadline();
        try {
            StreamCall opened = backend.open(method, context, this);
            if (!ended) {
                stream = opened;
            }
        } catch (RuntimeException e) {
            CallErrors.close(call.call(), e, UNREADABLE);
        }
    }

    @Override
    public void message(byte[] message) {
        call.received(message);
        try {
            stream.message(message);
        } catch (RuntimeException e) {
            CallErrors.close(call.call(), e, UNREADABLE);
        }
    }

    @Override
    public void halfClosed() {
        stream.halfClose();
    }

    @Override
    public void closed(GrpcStatus status) {
        call.closed(status);
        StreamCall open = stream;
        stream = StreamCall.CLOSED;
        open.cancel();
    }

    @Override
    public void send(byte[] message) {
        call.send(message);
    }

    @Override
    public boolean writable() {
        return call.call().isWritable();
    }

    @Override
    public void onWritable(Runnable handler) {
        call.call().onWritable(handler);
    }

    @Override
    public void end(@Nullable EtcdException error) {
        ended = true;
        stream = StreamCall.CLOSED;
        call.call().close(error == null ? GrpcStatus.OK : CallErrors.status(error));
    }
}
