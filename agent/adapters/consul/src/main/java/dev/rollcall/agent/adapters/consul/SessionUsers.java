package dev.rollcall.agent.adapters.consul;

import dev.rollcall.agent.storeclient.EtcdClient;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The users as which an agent renews and ends sessions: the creator while the agent has its credentials, then the agent's own
 * users. Sessions of one creator share a stream. Thread-safe.
 */
final class SessionUsers {
    private final Vertx vertx;
    final List<EtcdClient> own;
    private final Map<Backend, Shared> creators = new HashMap<>();

    private record Shared(EtcdClient client, AtomicInteger sessions) {}

    SessionUsers(Vertx vertx, List<EtcdClient> own) {
        this.vertx = vertx;
        this.own = own;
    }

    /** Returns the users for a session, until {@link #release}. */
    synchronized List<EtcdClient> acquire(@Nullable Backend creator) {
        if (creator == null) {
            return own;
        }
        Shared shared = creators.computeIfAbsent(
                creator, backend -> new Shared(new EtcdClient(vertx, backend), new AtomicInteger()));
        shared.sessions.incrementAndGet();
        return Stream.concat(Stream.of(shared.client), own.stream()).toList();
    }

    synchronized void release(@Nullable Backend creator) {
        Shared shared = creator == null ? null : creators.get(creator);
        if (shared != null && shared.sessions.decrementAndGet() == 0) {
            creators.remove(creator);
            var unused = shared.client.close();
        }
    }

    /** Runs an operation as the first user that the store does not refuse. */
    static <T> Future<T> asAny(List<EtcdClient> users, Function<EtcdClient, Future<T>> operation) {
        List<EtcdClient> rest = users.subList(1, users.size());
        Future<T> first = operation.apply(users.get(0));
        return first.recover(cause -> !rest.isEmpty() && isDenied(cause) ? asAny(rest, operation) : first);
    }

    static boolean isDenied(Throwable cause) {
        return EtcdError.AUTH_FAILED.matches(cause)
                || EtcdError.USER_EMPTY.matches(cause)
                || EtcdError.AUTH_OLD_REVISION.matches(cause)
                || (cause instanceof EtcdException error
                        && (error.code() == GrpcStatus.PERMISSION_DENIED
                                || error.code() == GrpcStatus.UNAUTHENTICATED));
    }
}
