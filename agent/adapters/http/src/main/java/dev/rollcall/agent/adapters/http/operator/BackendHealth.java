package dev.rollcall.agent.adapters.http.operator;

import com.google.protobuf.ByteString;
import com.google.protobuf.Parser;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.Requests;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.storage.api.AlarmResponse;
import dev.rollcall.storage.api.AlarmType;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.StatusResponse;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.Arrays;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Determines health through etcd calls, which a member handles itself and a client agent forwards to its upstream
 * member. Methods are called on an event loop and complete on the same one. A slow response counts as a failure.
 *
 * @param timeout timeout of each call
 * @param starting returns the progress of the startup as text for operators; null once it is complete
 * @param checkProblem returns why this agent cannot run the health checks of its services, as text for operators; null if it can
 * @param networkProblem returns why this agent has no network any more, as text for operators; otherwise null
 * @param lookups a check that fails while the agent is about to load its services
 */
public record BackendHealth(
        Backend backend,
        Role role,
        Duration timeout,
        Supplier<@Nullable String> starting,
        Supplier<@Nullable String> checkProblem,
        Supplier<@Nullable String> networkProblem,
        Supplier<Future<Void>> lookups) {
    /** Range request for a key that does not exist. */
    private static final byte[] LINEARIZABLE = request(false);

    private static final byte[] SERIALIZABLE = request(true);

    /** The state of the agent that depends on its role. The defaults are those of a client agent. Any thread. */
    public interface Role {
        /** Whether the agent serves calls from its own store at this time. */
        default boolean holdsStore() {
            return false;
        }

        /** Whether the cluster's member list contains this agent's name, if it is a member. A learner has caught up by then. */
        default boolean isPublished() {
            return true;
        }

        /** Whether the agent is configured with services, which it cannot register as an unknown user. */
        default boolean needsUser() {
            return false;
        }

        /** Progress of a snapshot that is being received, as text; null if there is none. */
        default @Nullable String arriving() {
            return null;
        }

        /**
         * Returns a check that fails while the cluster needs the vote of this agent and does not have it; null if the
         * role of the agent never changes.
         */
        default @Nullable Supplier<Future<Void>> voteCheck() {
            return null;
        }
    }

    /** An agent whose store is not open yet. It has no connection to a member, so it reports its own health. */
    private static final class Starting implements Backend, Role {
        @Override
        public boolean holdsStore() {
            return true;
        }

        @Override
        public Future<byte[]> unary(EtcdMethod method, byte[] request, CallContext context) {
            return Future.failedFuture("this agent is starting");
        }

        @Override
        public StreamCall open(EtcdMethod method, CallContext context, StreamSink sink) {
            throw new UnsupportedOperationException("health checks open no streams");
        }
    }

    /** Returns the health of an agent that is starting, given its progress as text for operators. */
    static BackendHealth whileStarting(Supplier<String> progress) {
        Starting agent = new Starting();
        return new BackendHealth(
                agent, agent, Duration.ofSeconds(1), progress, () -> null, () -> null, Future::succeededFuture);
    }

    /** The health of an agent without a store is that of its connection to a member. */
    boolean holdsStore() {
        return role.holdsStore();
    }

    /**
     * Performs a read; fails with the reason in the message. A linearizable one also fails until a new member has published its
     * name, because scripts use that name as soon as the member is ready. A restart needs no write for this.
     */
    public Future<Void> read(boolean linearizable) {
        // Require a leader, because without one a linearizable read would only fail after its deadline.
        Future<byte[]> response =
                call(EtcdMethod.RANGE, linearizable ? LINEARIZABLE : SERIALIZABLE, linearizable && holdsStore());
        return response.transform((read, failure) -> {
            if (failure != null && role.needsUser() && EtcdError.USER_EMPTY.matches(failure)) {
                return Future.failedFuture("authentication is enabled: set --agent-user and --agent-password-file");
            }
            // The liveness probe reads like this, and a restart does not mend a password.
            boolean responded = failure == null
                    || isAuthError(failure)
                    || (!linearizable && EtcdError.AUTH_FAILED.matches(failure));
            if (!responded) {
                return Future.failedFuture(failure);
            }
            return linearizable && !role.isPublished()
                    ? Future.failedFuture("this new member has not published its name to the cluster yet")
                    : Future.succeededFuture();
        });
    }

    /** Succeeds if clients can read from the store and look up services. */
    public Future<Void> ready() {
        return read(true).compose(read -> lookups.get());
    }

    /** Returns the names of the active alarms: {@code NOSPACE}, {@code CORRUPT}. */
    Future<Set<String>> alarms() {
        return query(EtcdMethod.ALARM, AlarmResponse.parser())
                .<Set<String>>map(response -> response.getAlarmsList().stream()
                        .map(alarm -> alarm.getAlarm().name())
                        .collect(Collectors.toCollection(TreeSet::new)))
                .recover(failure -> EtcdError.NOT_SUPPORTED_FOR_LEARNER.matches(failure)
                        ? alarmsOfLearner()
                        : Future.failedFuture(failure));
    }

    /** A learner rejects alarm requests, but its status contains the alarms. */
    private Future<Set<String>> alarmsOfLearner() {
        return status().map(status -> Arrays.stream(AlarmType.values())
                .map(AlarmType::name)
                .filter(type -> status.getErrorsList().stream().anyMatch(error -> error.contains("alarm:" + type)))
                .collect(Collectors.toCollection(TreeSet::new)));
    }

    /** Returns the status of the member. Its storage version is empty for etcd before 3.6. */
    Future<StatusResponse> status() {
        return query(EtcdMethod.STATUS, StatusResponse.parser());
    }

    private <T> Future<T> query(EtcdMethod method, Parser<T> parser) {
        return call(method, new byte[0], false).compose(bytes -> Requests.parseResponse(parser, bytes));
    }

    private Future<byte[]> call(EtcdMethod method, byte[] request, boolean requireLeader) {
        return backend.unary(method, request, CallContext.internal(requireLeader, timeout.toMillis()))
                .timeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
                .recover(failure -> Future.failedFuture(
                        failure instanceof TimeoutException ? EtcdError.TIMEOUT.exception() : failure));
    }

    /** Whether the member rejected the request for lack of a user or permission, which also proves that it responds. */
    private static boolean isAuthError(Throwable failure) {
        return EtcdError.USER_EMPTY.matches(failure) || EtcdError.PERMISSION_DENIED.matches(failure);
    }

    private static byte[] request(boolean serializable) {
        RangeRequest request = RangeRequest.newBuilder()
                .setKey(ByteString.copyFrom(new byte[] {0}))
                .setKeysOnly(true)
                .setLimit(1)
                .setSerializable(serializable)
                .build();
        return request.toByteArray();
    }
}
