package dev.rollcall.agent.discovery.access;

import dev.rollcall.agent.transport.agents.ReadRangesRequest;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.Caller;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.Requests;
import dev.rollcall.agent.transport.http.StoreErrors;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import dev.rollcall.registry.core.agents.AgentRecord;
import dev.rollcall.registry.core.history.History;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.TxnRequest;
import io.vertx.core.Future;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Counts and logs the calls that the store refuses by itself: those of etcd's API and of Consul's keys. Thread-safe. */
public record StoreRefusals(Gate gate, Identities identities, Refusals refusals) {
    /** Prefix of the sessions of Consul's API, whose package depends on this one. */
    private static final String SESSIONS = "consul/sessions/";

    /** What the health probes of an agent read. */
    private static final String HEALTH_KEY = "\0";

    /** Counts and logs a request whose call the store has refused. */
    public void noteFailure(ApiRequest request, @Nullable Throwable cause) {
        if (cause != null && StoreErrors.isDenied(cause)) {
            Caller caller = gate.caller(request);
            Supplier<Future<Rights>> rights =
                    () -> caller.hasCredentials() ? identities.of(caller, false) : identities.ofReaderOrAgent();
            note(caller, rights, request.route(), cause);
        }
    }

    private void note(Caller caller, Supplier<Future<Rights>> rights, String route, Throwable cause) {
        Supplier<Future<String>> user =
                () -> rights.get().map(Rights::user).otherwise(Objects.toString(caller.commonName(), ""));
        refusals.add(StoreErrors.status(cause), route, caller.address(), user, String.valueOf(cause.getMessage()));
    }

    /**
     * Returns a backend for the etcd API that counts and logs wrong passwords and missing permissions. Missing and expired tokens
     * are left out, because they precede every login.
     */
    public Backend noteFailures(Backend store) {
        return new UnaryInterceptor(store, (method, request, context) -> {
            Future<byte[]> response = store.unary(method, request, context);
            if (method == EtcdMethod.TOKEN_REVOKE) {
                // At this agent, a logout holds for lookups at once.
                response = response.andThen(ended -> identities.forget(context.caller()));
            }
            return response.onFailure(cause -> {
                if (EtcdError.AUTH_FAILED.matches(cause)
                        || (StoreErrors.status(cause) == 403 && !isRoutine(method, request))) {
                    note(context.caller(), () -> identities.of(context.caller(), false), method.path(), cause);
                }
            });
        });
    }

    /** Whether every agent tries the call by itself, although few may: to probe its health, to list its sessions, to record the history, or to be listed. */
    private static boolean isRoutine(EtcdMethod method, byte[] request) {
        if (method == EtcdMethod.TXN) {
            List<RequestOp> ops = Requests.parse(TxnRequest.parser(), request).getSuccessList();
            List<String> keys = ops.stream()
                    .map(op -> op.getRequestPut().getKey().toStringUtf8())
                    .toList();
            return keys.equals(List.of(History.RECORDER_KEY))
                    || (keys.size() == 2
                            && keys.get(0).startsWith(AgentRecord.PREFIX)
                            && keys.get(1).equals(keys.get(0) + AgentRecord.ALIVE));
        }
        if (method == EtcdMethod.READ_RANGES) {
            return Requests.parse(ReadRangesRequest.parser(), request).getRangesList().stream()
                    .anyMatch(StoreRefusals::isRoutine);
        }
        return method == EtcdMethod.RANGE && isRoutine(Requests.parse(RangeRequest.parser(), request));
    }

    private static boolean isRoutine(RangeRequest range) {
        return List.of(SESSIONS, HEALTH_KEY).contains(range.getKey().toStringUtf8());
    }
}
