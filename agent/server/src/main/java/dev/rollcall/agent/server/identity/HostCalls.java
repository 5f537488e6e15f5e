package dev.rollcall.agent.server.identity;

import dev.rollcall.agent.discovery.access.AccessPolicy;
import dev.rollcall.agent.server.config.AgentConfig;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.Caller;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.agent.transport.call.StreamSink;
import io.vertx.core.Future;

/**
 * Lets the programs on this host call etcd's API without credentials, as the user of the host.
 *
 * @param store executes the calls
 */
public record HostCalls(Backend store, String hostUser) implements Backend {
    /** Returns the backend for the clients of an agent. */
    public static Backend of(AgentConfig config, Backend store) {
        String user = config.hostUser();
        return user == null || config.auth().anonymous() == AccessPolicy.Hosts.NONE
                ? store
                : new HostCalls(store, user);
    }

    @Override
    public Future<byte[]> unary(EtcdMethod method, byte[] request, CallContext context) {
        return store.unary(method, request, lent(context));
    }

    @Override
    public StreamCall open(EtcdMethod method, CallContext context, StreamSink sink) {
        return store.open(method, lent(context), sink);
    }

    private CallContext lent(CallContext context) {
        Caller caller = context.caller();
        return caller.local() && !caller.hasCredentials() ? context.withCaller(caller.as(hostUser)) : context;
    }
}
