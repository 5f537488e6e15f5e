package dev.rollcall.agent.store.etcd.grpc;

import dev.rollcall.agent.store.etcd.grpc.GrpcMetrics.CallMeter;
import dev.rollcall.agent.transport.server.ServerCall;
import dev.rollcall.storage.api.GrpcStatus;

/** A call whose messages and outcome are counted. */
record MeteredCall(ServerCall call, CallMeter meter, long startedNanos) {

    void received(byte[] message) {
        meter.received(message.length);
    }

    void send(byte[] message) {
        meter.sent(message.length);
        call.send(message);
    }

    void beginMessage(int bytes) {
        meter.sent(bytes);
        call.beginMessage(bytes);
    }

    /** The call has ended. */
    void closed(GrpcStatus status) {
        meter.handled(status.code(), System.nanoTime() - startedNanos);
    }
}
