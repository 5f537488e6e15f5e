package dev.rollcall.agent.server.join;

import dev.rollcall.agent.storeclient.AgentCalls;
import dev.rollcall.agent.transport.agents.StoreDescription;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.storage.api.Member;
import io.vertx.core.Future;
import java.util.List;

/** Reads the cluster's member list from one member, without contacting the quorum. */
public final class MemberQuery {
    private static final long TIMEOUT_MS = 5_000;
    private static final CallContext CONTEXT = CallContext.internal(false, TIMEOUT_MS);

    private MemberQuery() {}

    public static Future<List<Member>> send(Backend backend) {
        return describe(backend).map(StoreDescription::getMembersList);
    }

    static Future<StoreDescription> describe(Backend backend) {
        return new AgentCalls(backend).describeStore(CONTEXT);
    }
}
