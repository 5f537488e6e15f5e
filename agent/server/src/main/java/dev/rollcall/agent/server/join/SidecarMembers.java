package dev.rollcall.agent.server.join;

import dev.rollcall.agent.discovery.access.UnaryInterceptor;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.Requests;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.storage.api.MemberListResponse;
import io.vertx.core.Future;
import java.util.function.BooleanSupplier;

/**
 * Gives the programs on the host of an agent without a store a member list in which each client URL leads to that agent. Clients such as
 * go-zero replace their endpoints with those URLs, and at a voter they would lack its certificates and the user of their host.
 *
 * @param store executes the calls
 */
public record SidecarMembers(Backend store, BooleanSupplier holdsStore) implements Backend {
    @Override
    public Future<byte[]> unary(EtcdMethod method, byte[] request, CallContext context) {
        return store.unary(method, request, context);
    }

    @Override
    public StreamCall open(EtcdMethod method, CallContext context, StreamSink sink) {
        return store.open(method, context, sink);
    }

    @Override
    public Backend reachedAt(String url) {
        return holdsStore.getAsBoolean()
                ? store
                : new UnaryInterceptor(
                        store,
                        (method, request, context) -> store.unary(method, request, context)
                                .compose(response -> Requests.parseResponse(MemberListResponse.parser(), response))
                                .map(list -> withUrl(list, url).toByteArray()));
    }

    private static MemberListResponse withUrl(MemberListResponse list, String url) {
        MemberListResponse.Builder changed = list.toBuilder();
        changed.getMembersBuilderList().stream()
                .filter(member -> member.getClientURLsCount() > 0)
                .forEach(member -> member.clearClientURLs().addClientURLs(url));
        return changed.build();
    }
}
