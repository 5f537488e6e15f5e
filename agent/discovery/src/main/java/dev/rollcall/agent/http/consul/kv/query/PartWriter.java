package dev.rollcall.agent.http.consul.kv.query;

import dev.rollcall.agent.http.body.BodyMemory;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.ext.web.RoutingContext;

/** Writes a response in parts and disconnects clients that do not read them. Confined to the event loop of its request. */
public final class PartWriter {
    /** A client that reads nothing for this time is disconnected if other requests wait for memory. */
    private static final long STALL_CHECK_MS = 5_000;
    /** A client that reads nothing for this time is disconnected. */
    private static final long STALL_TIMEOUT_MS = 60_000;

    private final Vertx vertx;
    private final HttpServerResponse response;
    private final BodyMemory memory;
    private long stalledMs;

    public PartWriter(RoutingContext context, BodyMemory memory) {
        this.vertx = context.vertx();
        this.response = context.response();
        this.memory = memory;
    }

    /** Writes a part. Completes when most of it has been sent. */
    public Future<Void> write(Buffer part, boolean last) {
        if (!response.headWritten()) {
            response.setChunked(!last);
        }
        stalledMs = 0;
        long timer = vertx.setPeriodic(STALL_CHECK_MS, id -> closeIfStalled());
        return (last ? response.end(part) : response.write(part)).onComplete(written -> vertx.cancelTimer(timer));
    }

    private void closeIfStalled() {
        stalledMs += STALL_CHECK_MS;
        if (stalledMs >= STALL_TIMEOUT_MS || memory.queued() > 0) {
            response.reset();
        }
    }
}
