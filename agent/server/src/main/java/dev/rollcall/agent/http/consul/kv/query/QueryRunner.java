package dev.rollcall.agent.http.consul.kv.query;

import dev.rollcall.agent.call.Backend;
import dev.rollcall.agent.client.KeyRange;
import dev.rollcall.agent.http.ClientDisconnect;
import dev.rollcall.agent.http.consul.common.BlockingParameters;
import dev.rollcall.agent.http.consul.common.ConsulResponse;
import io.vertx.core.Future;
import io.vertx.ext.web.RoutingContext;
import java.util.List;

/** Executes read requests; a blocking query only after its keys have changed, or after its wait time. */
public final class QueryRunner {
    private final BlockingQueries blockingQueries;
    private final Backend backend;

    public QueryRunner(BlockingQueries blockingQueries, Backend backend) {
        this.blockingQueries = blockingQueries;
        this.backend = backend;
    }

    /** Reads the data and sends the response. */
    public interface Query {
        Future<Void> respond(Mode mode);
    }

    /**
     * How a query reads and reports its data.
     *
     * @param stale whether the data of any member will do
     * @param unchangedIndex index of the client, after which the data has not changed; 0 if it may have
     */
    public record Mode(boolean stale, long unchangedIndex) {
        /** Sets the headers of a response with data of this revision. */
        public void setHeaders(RoutingContext context, long revision) {
            // Clients take a new index for a change.
            new ConsulResponse.Meta(unchangedIndex == 0 ? revision : unchangedIndex, 0, true).set(context);
        }
    }

    /** @param keys keys whose changes end a blocking query */
    public void run(RoutingContext context, List<KeyRange> keys, Query query) {
        BlockingParameters blocking = BlockingParameters.parse(context);
        if (blocking == null) {
            return;
        }
        // An index above 2^63, which is negative here, is no revision: the response has a valid one.
        if (blocking.index() <= 0) {
            boolean stale = context.request().params().contains("stale");
            query.respond(new Mode(stale, 0)).onFailure(context::fail);
            return;
        }
        Waiter waiter = blockingQueries.await(backend, keys, blocking.index(), blocking.timeoutMs());
        ClientDisconnect.handle(context.response(), () -> waiter.end(false));
        waiter.changed()
                .compose(changed -> context.response().closed()
                        ? Future.succeededFuture()
                        : query.respond(new Mode(false, changed ? 0 : blocking.index())))
                .onFailure(context::fail);
    }
}
