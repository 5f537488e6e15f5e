package dev.rollcall.agent.store.etcd.serving;

import com.google.protobuf.MessageLite;
import dev.rollcall.agent.store.port.MemberRuntime;
import dev.rollcall.agent.transport.call.CallContext;
import io.vertx.core.Future;

/** Components that the etcd services of one member share. */
public record SharedComponents(
        MemberRuntime runtime,
        MemberComponents member,
        EtcdLimits limits,
        ResponseHeaders headers,
        Access access,
        Writes writes,
        Quota quota,
        ReadWorkers workers,
        LargeResponses responses,
        OpenStreams openStreams,
        Admissions admissions) {
    public StoreViews store() {
        return member.store();
    }

    /** Encodes a response with a header for the current revision. */
    public byte[] response(MessageLite body) {
        return headers.response(store().kv().revision(), body);
    }

    /** Time limit of a call in milliseconds. */
    public long timeoutMs(CallContext context) {
        return limits.timeoutMs(context.timeoutMs());
    }

    /** Completes when a read of the local store is linearizable. Fails after the time limit of the call. */
    public Future<Void> awaitReadIndex(CallContext context) {
        return member.readIndex().await(timeoutMs(context));
    }

    /** The same for a read by the mirror of an agent, which may wait for those of other agents. */
    public Future<Void> awaitReadIndexOfMirror(CallContext context) {
        return member.readIndex().awaitPeriodic(timeoutMs(context), context.remote());
    }
}
