package dev.rollcall.agent.store.etcd.auth;

import dev.rollcall.agent.store.etcd.serving.Access;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.storage.api.AccessToken;
import dev.rollcall.storage.auth.AuthState;
import io.vertx.core.Future;

/** Issues and verifies the tokens of clients. */
interface Tokens extends Access.TokenVerifier {
    /** Issues a token for a user whose password was verified. */
    Future<String> issue(String user, CallContext context);

    /** Returns the record that ends a valid token; see {@link EndedLogins}. */
    AccessToken end(String user, String token);

    /** Whether the user of a valid token has logged out. */
    default boolean isEnded(AuthState state, String token) {
        return false;
    }

    /** Log index that a member must have applied to verify the token; 0 for any. */
    default long requiredIndex(String token) {
        return 0;
    }
}
