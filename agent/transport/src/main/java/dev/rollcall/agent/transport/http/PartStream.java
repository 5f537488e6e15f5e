package dev.rollcall.agent.transport.http;

import dev.rollcall.agent.transport.http.body.PacedResponse;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.ext.web.RoutingContext;
import java.util.function.BooleanSupplier;

/**
 * Sends the body of a response in parts. Each part is produced after the client has read the previous one, because lists can be
 * long and clients slow. Confined to the event loop of its request.
 */
public final class PartStream {
    /** A body up to this size is sent like any other response. */
    static final int SMALL_BYTES = 8 << 10;

    private static final long STALL_CHECK_MS = 5_000;
    /** A client that reads nothing for this time is disconnected. */
    private static final long STALL_TIMEOUT_MS = 60_000;

    private final RoutingContext context;
    private final HttpServerResponse response;
    private final PacedResponse paced;
    private final BooleanSupplier urgent;
    private final Promise<Void> done = Promise.promise();
    private long stalledMs;

    /** Produces the parts. */
    public interface Source {
        /** Produces the next part, and returns the result of {@link #write} for it. */
        Future<Void> next(PartStream stream);
    }

    private PartStream(RoutingContext context, BooleanSupplier urgent) {
        this.context = context;
        this.response = context.response();
        this.paced = new PacedResponse(context);
        this.urgent = urgent;
    }

    /**
     * Sends a body. Completes when it is sent or the client is gone. If the source fails, a response that has begun is reset,
     * so that the client does not take its parts for the whole.
     *
     * @param urgent whether other requests wait for the memory of this one, so that a stalled client is disconnected early
     */
    public static Future<Void> send(RoutingContext context, BooleanSupplier urgent, Source source) {
        PartStream stream = new PartStream(context, urgent);
        stream.next(source);
        return stream.done.future();
    }

    private void next(Source source) {
        paced.whenWritable(() -> Future.succeededFuture()
                .compose(start -> isOver() ? Future.succeededFuture() : source.next(this))
                .onComplete((sent, failure) -> {
                    if (failure != null && !response.closed()) {
                        if (response.headWritten()) {
                            response.reset();
                        }
                        done.tryFail(failure);
                    } else if (isOver()) {
                        done.tryComplete();
                    } else {
                        // A task of its own, so that other requests are served in between.
                        context.vertx().runOnContext(task -> next(source));
                    }
                }));
    }

    private boolean isOver() {
        return response.ended() || response.closed() || done.future().isComplete();
    }

    /** Writes a part. Completes when most of it has been sent, or the client is gone. */
    public Future<Void> write(Buffer part, boolean last) {
        if (!response.headWritten()) {
            response.setChunked(!last);
            if (last && part.length() <= SMALL_BYTES) {
                response.end(part);
                return Future.succeededFuture();
            }
        }
        stalledMs = 0;
        // The write can remain pending after a reset, because HTTP/1.1 connections are closed after a flush.
        Promise<Void> written = Promise.promise();
        long timer = context.vertx().setPeriodic(STALL_CHECK_MS, id -> {
            stalledMs += STALL_CHECK_MS;
            if (stalledMs >= STALL_TIMEOUT_MS || urgent.getAsBoolean()) {
                abort();
                written.tryComplete();
            }
        });
        (last ? response.end(part) : paced.write(part))
                .onFailure(gone -> done.tryComplete())
                .onComplete(sent -> written.tryComplete());
        return written.future().onComplete(ended -> context.vertx().cancelTimer(timer));
    }

    /** Disconnects the client. */
    public void abort() {
        response.reset();
        done.tryComplete();
    }
}
