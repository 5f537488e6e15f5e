package dev.rollcall.agent.store.etcd.serving;

import dev.rollcall.agent.transport.agents.AdmitResponse;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.StreamSink;
import org.jspecify.annotations.Nullable;

/** One Admit call. It holds a place in the queue of {@link Admissions} until it ends. */
public final class AdmissionStream extends ServedStream {
    private final Admissions admissions;
    private final CallContext context;
    private @Nullable Runnable leaveQueue;

    public AdmissionStream(Admissions admissions, CallContext context, StreamSink sink) {
        super(sink);
        this.admissions = admissions;
        this.context = context;
    }

    @Override
    protected void receive(byte[] message) {
        if (leaveQueue == null) {
            leaveQueue = admissions.enter(context, () -> send(true));
            send(false);
        }
    }

    private void send(boolean granted) {
        if (!ended()) {
            sink.send(AdmitResponse.newBuilder().setGranted(granted).build().toByteArray());
        }
    }

    @Override
    protected void release() {
        if (leaveQueue != null) {
            leaveQueue.run();
        }
    }
}
