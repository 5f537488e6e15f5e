package dev.rollcall.agent.access;

import dev.rollcall.agent.http.body.RejectedException;
import dev.rollcall.net.GrpcStatus;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.Collection;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The services that a gRPC call may read, as {@link ReadScope} is for HTTP. Confined to the event loop of the call. */
public final class CallScope {
    private final @Nullable Gate gate;
    private final Gate.Request request;
    private volatile Rights lastRights = GrantedRights.NONE;

    /** @param gate null if lookups are open */
    CallScope(@Nullable Gate gate, Gate.Request request) {
        this.gate = gate;
        this.request = request;
    }

    /** Whether lookups need no permission. */
    public boolean isOpen() {
        return gate == null;
    }

    /** Returns a test of these services with the current rights, on the caller's event loop. Fails with a {@link RejectedException}. */
    public Future<Predicate<String>> readable(Supplier<Collection<String>> services) {
        Gate restricting = gate;
        if (restricting == null) {
            return Future.succeededFuture(service -> true);
        }
        Context caller = Objects.requireNonNull(Vertx.currentContext());
        Promise<Predicate<String>> test = Promise.promise();
        restricting
                .rights(request, false)
                .compose(rights -> {
                    lastRights = rights;
                    return rights.coversAll(Rights.Action.READ)
                            .compose(all -> all
                                    ? Future.succeededFuture(service -> true)
                                    : rights.select(Rights.Action.READ, services.get()));
                })
                .recover(cause -> Future.failedFuture(restricting.failure(request, cause)))
                .onComplete(result -> caller.runOnContext(task -> test.handle(result)));
        return test.future();
    }

    /** Counts and logs that the call has asked for a service that it may not read. */
    public void noteDenial(String service) {
        var unused = Objects.requireNonNull(gate).denial(request, lastRights, Rights.Action.READ, service);
    }

    /** Returns the status of a call that {@link #readable} has refused. */
    public static GrpcStatus status(RejectedException refusal) {
        int code = switch (refusal.status()) {
            case 401 -> GrpcStatus.UNAUTHENTICATED;
            case 403 -> GrpcStatus.PERMISSION_DENIED;
            default -> GrpcStatus.UNAVAILABLE;
        };
        return new GrpcStatus(code, String.valueOf(refusal.getMessage()));
    }
}
