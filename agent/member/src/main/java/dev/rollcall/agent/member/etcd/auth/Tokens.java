package dev.rollcall.agent.member.etcd.auth;

import dev.rollcall.agent.call.CallContext;
import dev.rollcall.agent.member.etcd.common.Access;
import io.vertx.core.Future;

/** Issues and verifies the tokens of clients. */
interface Tokens extends Access.TokenVerifier {
    /** Issues a token for a user whose password was verified. */
    Future<String> issue(String user, CallContext context);

    /** Log index that a member must have applied to verify the token; 0 for any. */
    default long requiredIndex(String token) {
        return 0;
    }
}
