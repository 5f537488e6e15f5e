package dev.rollcall.agent.transport.http.body;

import dev.rollcall.agent.transport.server.ClientConnections;
import dev.rollcall.agent.transport.server.ClientMemory;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;
import io.vertx.ext.web.RoutingContext;
import org.jspecify.annotations.Nullable;

/**
 * Writes the parts of a response within the memory that all clients may leave unread. One change can wake thousands of them.
 * Confined to the event loop of its request.
 */
public final class PacedResponse {
    private final Vertx vertx;
    private final HttpServerRequest request;
    private final @Nullable ClientMemory memory;

    public PacedResponse(RoutingContext context) {
        this.vertx = context.vertx();
        this.request = context.request();
        this.memory = ClientConnections.memoryOf(request);
    }

    /** Whether there is memory for a part, or the client is gone. */
    public boolean isWritable() {
        return memory == null || request.response().closed() || memory.isAvailable();
    }

    /** Runs a task that encodes and writes a part, at once if there is memory or the client is gone. */
    public void whenWritable(Runnable task) {
        if (memory == null || isWritable()) {
            task.run();
        } else {
            memory.whenAvailable(() -> whenWritable(task));
        }
    }

    /** Writes a part that is not the whole body. */
    public Future<Void> write(Buffer part) {
        if (request.version() != HttpVersion.HTTP_2) {
            return request.response().write(part);
        }
        Future<Void> written = inLaterTask(request.response().write(part));
        if (memory == null) {
            return written;
        }
        // The connection does not count what waits for the window of its stream.
        memory.hold(part.length());
        return written.onComplete(done -> memory.release(part.length()));
    }

    /**
     * Netty can complete a write while its flow controller is still writing that frame. A further write at that moment is merged
     * into the frame and counted twice, and the event loop then spins for ever on bytes that do not exist.
     */
    private Future<Void> inLaterTask(Future<Void> written) {
        Promise<Void> later = Promise.promise();
        written.onComplete(result -> vertx.runOnContext(task -> later.handle(result)));
        return later.future();
    }
}
