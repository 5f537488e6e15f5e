package dev.rollcall.agent.http;

import io.vertx.core.Handler;
import io.vertx.ext.web.RoutingContext;

/** Route {@code GET /v1/members}: the {@link MemberList}. */
final class MembersRoute implements Handler<RoutingContext> {
    private final MemberList members;

    MembersRoute(MemberList members) {
        this.members = members;
    }

    @Override
    public void handle(RoutingContext context) {
        members.get()
                .onSuccess(list -> context.response()
                        .putHeader("Content-Type", "application/json")
                        .putHeader("Cache-Control", "no-store")
                        .end(list.encode()))
                .onFailure(failure -> StoreErrors.problem("the member list is not available", failure)
                        .send(context));
    }
}
