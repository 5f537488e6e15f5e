package dev.rollcall.agent.adapters.consul.http.request;

import dev.rollcall.agent.transport.http.ClientDisconnect;
import io.vertx.core.Context;
import io.vertx.core.Promise;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpVersion;
import io.vertx.ext.web.RoutingContext;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/** Holds the blocking queries of all routes until their data changes, their time is over or their client disconnects. Thread-safe. */
public final class BlockingQueries {
    /**
     * Waiting queries of one agent. Each query of keys can need a watch of its own, and a client agent has at most 10,000
     * open calls to a member, which its other requests and lease renewals need as well.
     */
    public static final int MAX = 5_000;

    private final int max;
    private final AtomicInteger waiting = new AtomicInteger();

    /** @param max maximum number of waiting queries; further ones get 429 */
    public BlockingQueries(int max) {
        this.max = max;
    }

    /** Returns the number of waiting queries. */
    public int waiting() {
        return waiting.get();
    }

    /**
     * Lets a request wait. Call it on the event loop of the request.
     *
     * @param subscribe gets the task that ends the wait, for any thread, and returns what cancels the subscription
     * @param respond is told whether that task has run. It is not called if the client disconnects or gets 429
     */
    public void await(
            RoutingContext context, long timeoutMs, UnaryOperator<Runnable> subscribe, Consumer<Boolean> respond) {
        if (waiting.incrementAndGet() > max) {
            waiting.decrementAndGet();
            refuse(context);
            return;
        }
        Context loop = context.vertx().getOrCreateContext();
        Promise<Boolean> changed = Promise.promise();
        long timer = context.vertx().setTimer(Math.max(1, timeoutMs), expired -> changed.tryComplete(false));
        Runnable cancel = subscribe.apply(() -> loop.runOnContext(task -> changed.tryComplete(true)));
        ClientDisconnect.handle(context.response(), () -> changed.tryFail("disconnected"));
        changed.future().onComplete(ended -> {
            waiting.decrementAndGet();
            context.vertx().cancelTimer(timer);
            cancel.run();
            try {
                if (ended.succeeded()) {
                    respond.accept(ended.result());
                }
            } catch (RuntimeException failure) {
                context.fail(failure);
            }
        });
    }

    /** Closes the connection as well, because the few that are left are needed for other requests. */
    private void refuse(RoutingContext context) {
        boolean close = context.request().version() != HttpVersion.HTTP_2;
        if (close) {
            context.response().putHeader(HttpHeaders.CONNECTION, HttpHeaders.CLOSE);
        }
        String advice = "try again, use another agent, or poll without index";
        ConsulResponse.error(context, 429, "too many blocking queries (limit " + max + "): " + advice);
        if (close) {
            context.request().connection().close();
        }
    }
}
