package dev.rollcall.agent.store.etcd.serving;

import dev.rollcall.agent.store.port.MemberRuntime;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.ResponseHeader;
import dev.rollcall.storage.apply.CommandKind;
import dev.rollcall.storage.apply.CommandResult;
import dev.rollcall.storage.auth.Principal;
import dev.rollcall.storage.mvcc.DeferredResponse;
import dev.rollcall.storage.mvcc.ResponseEncoder;
import io.vertx.core.Future;
import java.util.Objects;

/** Proposes writes and encodes their responses. Checks the apply backlog and the size of the request first. */
public record Writes(
        MemberRuntime runtime,
        MemberComponents parts,
        Access access,
        ResponseHeaders headers,
        EtcdLimits limits,
        LargeResponses responses) {
    /** Revision in responses of the Cluster service, which have none. */
    public static final long NO_REVISION = 0;

    /** Proposes a write. Completes with the response of the state machine and the store's revision. */
    public Future<byte[]> write(CommandKind kind, byte[] body, CallContext context) {
        return propose(kind, body, context).compose(outcome -> {
            DeferredResponse deferred = outcome.deferred();
            return deferred == null || context.receiver() == null
                    ? Future.succeededFuture(response(outcome, outcome.revision()))
                    : read(deferred, Objects.requireNonNull(outcome.error()), context);
        });
    }

    /**
     * Reads a response from the store, because the apply thread had no memory for it.
     *
     * @param applied replaces any error, because only it tells the client that the write has taken effect
     */
    private Future<byte[]> read(DeferredResponse deferred, EtcdException applied, CallContext context) {
        ResponseHeader header = headers.at(deferred.revision());
        return responses
                .read(context, growth -> {
                    ResponseEncoder encoder = parts.store().kv().open(deferred, header, growth);
                    if (encoder == null) {
                        throw applied;
                    }
                    return encoder;
                })
                .recover(cause -> Future.failedFuture(applied));
    }

    /** Proposes a change of the cluster. The response has no revision. */
    public Future<byte[]> change(CommandKind kind, byte[] body, CallContext context) {
        return propose(kind, body, context).map(outcome -> response(outcome, NO_REVISION));
    }

    private Future<CommandResult> propose(CommandKind kind, byte[] body, CallContext context) {
        // Reads the commit index first. In the other order, entries committed in between would look like a backlog.
        if (parts.info().commitIndex() - parts.info().appliedIndex() > limits.applyBacklogEntries()) {
            return Future.failedFuture(EtcdError.TOO_MANY_REQUESTS.exception());
        }
        Principal principal = access.principal(context);
        access.state().checkUser(principal); // keeps requests without a user out of the log
        if (principal.via() != null) {
            access.checkForwarded(principal, kind, body);
        }
        long began = runtime.nanoTime();
        Future<CommandResult> outcome = body.length > limits.maxRequestBytes()
                ? Future.failedFuture(EtcdError.REQUEST_TOO_LARGE.exception())
                : parts.proposer()
                        .propose(
                                kind,
                                body,
                                principal.provenAt(context.remote()),
                                limits.timeoutMs(context.timeoutMs()));
        return outcome.onComplete(
                ended -> parts.requestTimes().command(kind, ended.succeeded(), runtime.nanoTime() - began));
    }

    private byte[] response(CommandResult outcome, long revision) {
        EtcdException error = outcome.error();
        if (error != null) {
            throw error;
        }
        if (outcome.response() == null) {
            throw new IllegalStateException("entry " + outcome.index() + " has neither a response nor an error");
        }
        return headers.response(revision, outcome.response());
    }
}
