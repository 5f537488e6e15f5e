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
 * Gives the programs on the host of an agent a member list that leads to that agent. Clients such as go-zero replace their endpoints with
 * its URLs, and at another host they would lack the certificates and the user of their own.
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
        return new UnaryInterceptor(
                store,
                (method, request, context) -> store.unary(method, request, context)
                        .compose(response -> Requests.parseResponse(MemberListResponse.parser(), response))
                        .map(list ->
                                (holdsStore.getAsBoolean() ? atMember(list, url) : atClient(list, url)).toByteArray()));
    }

    private static MemberListResponse atClient(MemberListResponse list, String url) {
        MemberListResponse.Builder changed = list.toBuilder();
        changed.getMembersBuilderList().stream()
                .filter(member -> member.getClientURLsCount() > 0)
                .forEach(member -> member.clearClientURLs().addClientURLs(url));
        return changed.build();
    }

    /** Operators ask a member, so its list stays. It gets one more URL if a client without TLS could use none. */
    private static MemberListResponse atMember(MemberListResponse list, String url) {
        boolean isUsable = hasTls(url)
                || !list.getMembersList().stream()
                        .flatMap(member -> member.getClientURLsList().stream())
                        .allMatch(SidecarMembers::hasTls);
        MemberListResponse.Builder changed = list.toBuilder();
        changed.getMembersBuilderList().stream()
                .filter(member ->
                        !isUsable && member.getID() == list.getHeader().getMemberId())
                .forEach(member -> member.addClientURLs(url));
        return changed.build();
    }

    private static boolean hasTls(String url) {
        return url.startsWith("https:") || url.startsWith("unixs:");
    }
}
