package dev.rollcall.agent.server;

import dev.rollcall.agent.storeclient.AuthenticatedBackend;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.agent.transport.call.TokenFormats;
import dev.rollcall.storage.api.EtcdError;
import io.vertx.core.Future;

/**
 * Passes on the user of a client certificate, which only this agent has seen. The member grants what both that user and the
 * agent's may do, so that an agent gains nothing by naming another user.
 *
 * @param members executes the calls
 * @param agent has the login of this agent
 */
record CertificateForwarding(Backend members, AuthenticatedBackend agent) implements Backend {
    @Override
    public Future<byte[]> unary(EtcdMethod method, byte[] request, CallContext context) {
        return !hasOnlyCertificate(context) || method == EtcdMethod.AUTHENTICATE
                ? members.unary(method, request, context)
                // A store that refuses such tokens knows no user of the call.
                : named().unary(method, request, context)
                        .recover(cause -> Future.failedFuture(
                                EtcdError.INVALID_AUTH_TOKEN.matches(cause)
                                        ? EtcdError.USER_EMPTY.exception()
                                        : cause));
    }

    @Override
    public StreamCall open(EtcdMethod method, CallContext context, StreamSink sink) {
        return (hasOnlyCertificate(context) ? named() : members).open(method, context, sink);
    }

    private static boolean hasOnlyCertificate(CallContext context) {
        return context.token() == null && context.commonName() != null;
    }

    /** One for each call, because a shared login would complete on the event loop of another call. */
    private Backend named() {
        return agent.via(new Backend() {
            @Override
            public Future<byte[]> unary(EtcdMethod method, byte[] request, CallContext context) {
                return members.unary(method, request, named(context));
            }

            @Override
            public StreamCall open(EtcdMethod method, CallContext context, StreamSink sink) {
                return members.open(method, named(context), sink);
            }
        });
    }

    private static CallContext named(CallContext context) {
        String token = context.token();
        String name = context.commonName();
        return token == null || name == null
                ? context
                : context.withCaller(context.caller().withToken(new TokenFormats.Forwarded(name, token).encode()));
    }
}
