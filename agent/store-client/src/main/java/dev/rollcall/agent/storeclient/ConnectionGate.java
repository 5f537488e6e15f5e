package dev.rollcall.agent.storeclient;

import dev.rollcall.registry.platform.loop.VertxEventLoop;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.http.HttpConnection;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Holds back the calls to one endpoint until its connection has passed an {@link ConnectionAdmission}. Thread-safe. */
final class ConnectionGate {
    private final Supplier<Future<Void>> check;
    private @Nullable HttpConnection checked;
    private Future<Void> result = Future.succeededFuture();

    ConnectionGate(Supplier<Future<Void>> check) {
        this.check = check;
    }

    @SuppressWarnings("ReferenceEquality")
    synchronized boolean isOpen(@Nullable HttpConnection connection) {
        return connection != null && connection == checked && result.succeeded();
    }

    /** Completes on the caller's context; fails with {@link UnsentException}. Concurrent calls share one check. */
    @SuppressWarnings("ReferenceEquality")
    synchronized Future<Void> pass(HttpConnection connection, Context caller) {
        if (connection != checked || result.failed()) {
            checked = connection;
            result = check.get();
        }
        return VertxEventLoop.completeOn(caller, result)
                .recover(cause -> Future.failedFuture(new UnsentException(String.valueOf(cause.getMessage()))));
    }
}
