package dev.rollcall.agent.adapters.consul.http.kv;

import dev.rollcall.agent.adapters.consul.RangeWatches;
import dev.rollcall.agent.adapters.consul.http.request.BlockingParameters;
import dev.rollcall.agent.adapters.consul.http.request.BlockingQueries;
import dev.rollcall.agent.adapters.consul.http.request.CommonParameters;
import dev.rollcall.agent.adapters.consul.http.request.ConsulResponse;
import dev.rollcall.agent.storeclient.KeyRange;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.http.message.RequestHead;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.ext.web.RoutingContext;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Executes read requests; a blocking query only after its keys have changed, or after its wait time.
 *
 * @param outdatedMs returns for how long the store has not been known to have a leader; 0 if it has one
 */
record QueryRunner(BlockingQueries blockingQueries, RangeWatches watches, Backend backend, LongSupplier outdatedMs) {

    /**
     * Fails a query that has found its keys unchanged since {@link Mode#awaitedIndex}, so that it waits again. A wait also
     * ends if the store has compacted the index.
     */
    static final class Unchanged extends RuntimeException {
        private final long revision;

        /** @param revision revision at which the keys were read */
        Unchanged(long revision) {
            super(null, null, false, false);
            this.revision = revision;
        }
    }

    /** Reads the data and sends the response. */
    interface Query {
        Future<Void> respond(Mode mode);
    }

    /**
     * How a query reads and reports its data.
     *
     * @param stale whether the data of any member will do
     * @param unchangedIndex index of the client, after which the data has not changed; 0 if it may have
     * @param awaitedIndex index of the client, if the query may fail with {@link Unchanged}; otherwise 0
     * @param outdatedMs age of the data; 0 if it is current
     */
    record Mode(boolean stale, long unchangedIndex, long awaitedIndex, long outdatedMs) {
        /** Sets the headers of a response with data of this revision. */
        void setHeaders(RoutingContext context, long revision) {
            // The index is the revision of the read, because the end of a session leaves no trace in the key.
            // Clients take a new index for a change.
            ConsulResponse.setMeta(
                    context, unchangedIndex == 0 ? revision : unchangedIndex, outdatedMs, outdatedMs == 0);
        }
    }

    /** Returns the mode of a query that does not block. */
    Mode immediate(RoutingContext context) {
        long ageMs = outdatedMs.getAsLong();
        boolean stale = context.request().params().contains("stale")
                && !context.request().params().contains("consistent")
                && CommonParameters.accepts(RequestHead.of(context), ageMs);
        return new Mode(stale, 0, 0, stale ? ageMs : 0);
    }

    /** @param keys keys whose changes end a blocking query */
    void run(RoutingContext context, List<KeyRange> keys, Query query) {
        BlockingParameters blocking = BlockingParameters.parse(context);
        // An index above 2^63, which is negative here, is no revision: the response has a valid one.
        if (blocking.index() <= 0) {
            query.respond(immediate(context)).onFailure(context::fail);
            return;
        }
        long index = blocking.index();
        long timeoutMs = blocking.timeoutMs();
        long startNanos = System.nanoTime();
        await(context, keys, index, timeoutMs)
                .compose(
                        changed -> query.respond(changed ? new Mode(false, 0, index, 0) : new Mode(false, index, 0, 0)))
                .recover(cause -> {
                    if (!(cause instanceof Unchanged unchanged)) {
                        return Future.failedFuture(cause);
                    }
                    long leftMs = timeoutMs - TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
                    return await(context, keys, unchanged.revision, Math.max(1, leftMs))
                            .compose(changed -> query.respond(new Mode(false, changed ? 0 : index, 0, 0)));
                })
                .onFailure(context::fail);
    }

    /** Completes with whether the keys may have changed after the revision. */
    private Future<Boolean> await(RoutingContext context, List<KeyRange> keys, long revision, long timeoutMs) {
        Promise<Boolean> changed = Promise.promise();
        blockingQueries.await(
                context, timeoutMs, wake -> watches.subscribe(backend, keys, revision, wake), changed::complete);
        return changed.future();
    }
}
