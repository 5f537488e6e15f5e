package dev.rollcall.agent.store.etcd.watch;

import dev.rollcall.agent.store.etcd.serving.SharedComponents;
import dev.rollcall.agent.transport.agents.FollowRequest;
import dev.rollcall.agent.transport.agents.FollowResponse;
import dev.rollcall.agent.transport.agents.Whereabouts;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.NestingSink;
import dev.rollcall.agent.transport.call.Requests;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.auth.RequestAccess;
import java.util.Collection;

/** One Follow call: the watches of an agent. They may be of a lease, and they get notices about other agents. */
public final class FollowStream extends WatchStream {
    private final SharedComponents shared;
    private final StreamSink agent;

    public FollowStream(WatchHub hub, SharedComponents shared, CallContext context, StreamSink agent) {
        super(hub, shared, context, new NestingSink(agent));
        this.shared = shared;
        this.agent = agent;
    }

    @Override
    protected void receive(byte[] message) {
        FollowRequest request = Requests.parse(FollowRequest.parser(), message);
        receive(request.getWatch(), request.getLease());
    }

    /** Sends a notice about the agent of these instances. A client that does not read misses it. */
    void sendNotice(boolean missing, Collection<String> keys) {
        if (writable()) {
            var notice = Whereabouts.newBuilder().setMissing(missing).addAllKeys(keys);
            agent.send(FollowResponse.newBuilder().setAgent(notice).build().toByteArray());
        }
    }

    @Override
    protected void release() {
        if (endedByClient()) {
            watchers().filter(watcher -> watcher.lease != 0).forEach(this::reportDisconnected);
        }
        super.release();
    }

    /** An agent watches each of its leases for as long as it holds it, so the end of such a watch is the first sign of its death. */
    private void reportDisconnected(Watcher watcher) {
        try {
            new RequestAccess(
                            shared.access().state(),
                            watcher.user,
                            shared.store().leases())
                    .checkLeaseRenewal(watcher.lease);
            shared.member().leaseClock().disconnected(watcher.lease);
        } catch (EtcdException denied) {
            // The client is not the holder.
        }
    }
}
