package dev.rollcall.agent.consul.http.query;

import dev.rollcall.agent.api.http.StoreErrors;
import dev.rollcall.agent.api.http.request.ApiRequest;
import dev.rollcall.agent.consul.http.common.BlockingParameters;
import dev.rollcall.agent.discovery.catalog.Catalog;
import dev.rollcall.agent.discovery.catalog.Selection;
import dev.rollcall.registry.table.EndpointTable;
import dev.rollcall.registry.table.Lookup;
import dev.rollcall.registry.table.records.Freshness;
import dev.rollcall.registry.table.records.NotLoadedException;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.ext.web.RoutingContext;
import java.util.function.BooleanSupplier;

/**
 * Keeps clients informed that watch {@code /v1/health/state/any}, and read the catalog and their services only when that changes.
 * Traefik does so. Thread-safe.
 *
 * <p>An agent that holds single services forwards the watch to a voter. In an outage, the lists change by the probes of this agent,
 * which no voter knows. The agent then answers from the services that it holds, provided that none of those in use is missing.
 *
 * <p>An agent that has only saved lists answers from them also without a watch, because Traefik begins its watch only after it has
 * got the catalog.
 */
public record HealthWatches(EndpointTable table, Catalog catalog) {
    /** A client ignores a response with the index of the previous one, which may have come from a voter. */
    private static final long INDEX_OFFSET = 1L << 32;

    /** After this time, a watch returns to a voter if the outage is over. */
    private static final long MAX_WAIT_MS = 5_000;

    private static final long CHECK_MS = 500;
    private static final String FALLBACK = HealthWatches.class.getName();

    private record Fallback(HealthWatches watches, Runnable fromHeld) {}

    /** Fails a request, unless it has lost the store and the held services will do. After an error, a watch pauses for 5 s or more. */
    static void failOrFallBack(RoutingContext context, Throwable cause) {
        Fallback fallback = context.remove(FALLBACK);
        if (fallback != null
                && fallback.watches().mayAnswer()
                && (cause instanceof NotLoadedException
                        || fallback.watches().table.freshness() != Freshness.CURRENT)) {
            fallback.fromHeld().run();
        } else {
            context.fail(cause);
        }
    }

    /** Returns the held services that a request may read, as an incomplete list. */
    public static Future<Selection> held(Catalog catalog, ApiRequest request) {
        Selection held = catalog.held();
        Lookup.Version stored = held.version();
        var version = new Lookup.Version(stored.generation(), stored.revision(), stored.index() + INDEX_OFFSET);
        return new Selection(held.services(), version, true, false).readable(request);
    }

    /** Lets a voter answer a query for the services or the checks of this site, or runs it over all services or the {@link #held} ones. */
    public void route(RoutingContext context, Runnable ofAll, Runnable ofHeld) {
        BlockingParameters blocking = BlockingParameters.parse(context);
        boolean isWatch = blocking.isBlocking() && "any".equals(context.pathParam("state"));
        if (isWatch) {
            table.uses().noteHealthWatch();
        }
        Runnable fromHeld = () -> runBriefly(context, ofHeld);
        Runnable withoutVoter = () -> TableQueries.read(context, awaitQuorumOrOutage(context), decided -> {
            if ((table.freshness() != Freshness.CURRENT && mayAnswer()) || (catalog.hasOnlySaved() && !isDenied())) {
                fromHeld.run();
            } else {
                context.put(FALLBACK, new Fallback(this, fromHeld));
                ofAll.run();
            }
        });
        if (knowsMoreThanVoters()) {
            fromHeld.run();
        } else if (isWatch || mayAnswer()) {
            catalog.orVoter(ApiRequest.of(context), withdraw -> awaitOutage(context, withdraw), withoutVoter);
        } else {
            catalog.orVoter(ApiRequest.of(context), withoutVoter);
        }
    }

    /** Runs a query over the {@link #held} services. It does not wait long, because the next one may get the complete list. */
    public static void runBriefly(RoutingContext context, Runnable ofHeld) {
        long waitMs = Math.min(BlockingParameters.parse(context).waitMs(), MAX_WAIT_MS);
        context.request().params().set("wait", waitMs + "ms");
        ofHeld.run();
    }

    /** The table notices a lost quorum after some seconds. A scan of the store that began until then would hang or fail. */
    private Future<Void> awaitQuorumOrOutage(RoutingContext context) {
        BooleanSupplier needless = () -> !mayAnswer()
                || table.freshness() != Freshness.CURRENT
                || context.response().closed();
        if (needless.getAsBoolean()) {
            return Future.succeededFuture();
        }
        Promise<Boolean> decided = Promise.promise();
        Future<Void> confirmed = table.confirm().onSuccess(quorum -> decided.tryComplete(true));
        long timer = context.vertx().setPeriodic(CHECK_MS, id -> {
            if (confirmed.failed() || needless.getAsBoolean()) {
                decided.tryComplete(false);
            }
        });
        return decided.future().compose(quorum -> {
            context.vertx().cancelTimer(timer);
            return quorum ? Future.succeededFuture() : awaitQuorumOrOutage(context);
        });
    }

    private void awaitOutage(RoutingContext context, Runnable withdraw) {
        if (context.response().headWritten() || context.response().closed()) {
            return;
        }
        if (knowsMoreThanVoters()) {
            withdraw.run();
        } else {
            context.vertx().setTimer(CHECK_MS, timer -> awaitOutage(context, withdraw));
        }
    }

    private boolean knowsMoreThanVoters() {
        return table.freshness().isAtBest(Freshness.OLD) && mayAnswer();
    }

    private boolean mayAnswer() {
        return !catalog.isLocal() && table.holdsWatched() && !isDenied();
    }

    private boolean isDenied() {
        Throwable error = table.storeError();
        return error != null && StoreErrors.isDenied(error);
    }
}
