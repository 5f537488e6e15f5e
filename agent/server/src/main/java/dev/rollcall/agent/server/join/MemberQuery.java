package dev.rollcall.agent.server.join;

import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.PrivateField;
import dev.rollcall.agent.transport.call.Requests;
import dev.rollcall.storage.api.Member;
import dev.rollcall.storage.api.MemberListRequest;
import dev.rollcall.storage.api.MemberListResponse;
import io.vertx.core.Future;
import java.util.List;

/** Reads the cluster's member list from one member, without contacting the quorum. */
public final class MemberQuery {
    private static final long TIMEOUT_MS = 5_000;
    private static final CallContext CONTEXT = CallContext.internal(false, TIMEOUT_MS);

    private MemberQuery() {}

    public static Future<List<Member>> send(Backend backend) {
        return withLoad(backend).map(MemberListResponse::getMembersList);
    }

    /** Also asks for {@link PrivateField#AGENTS} and {@link PrivateField#CALLER}. */
    static Future<MemberListResponse> withLoad(Backend backend) {
        byte[] request = MemberListRequest.newBuilder()
                .setUnknownFields(PrivateField.AGENTS.with(1))
                .mergeUnknownFields(PrivateField.CALLER.with(1))
                .build()
                .toByteArray();
        return backend.unary(EtcdMethod.MEMBER_LIST, request, CONTEXT)
                .compose(bytes -> Requests.parseResponse(MemberListResponse.parser(), bytes));
    }
}
