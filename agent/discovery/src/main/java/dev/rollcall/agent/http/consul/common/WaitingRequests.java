package dev.rollcall.agent.http.consul.common;

import dev.rollcall.agent.http.ClientDisconnect;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpVersion;
import io.vertx.ext.web.RoutingContext;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Holds blocking queries until their data changes, their time is over or their client disconnects. Thread-safe. */
public final class WaitingRequests {
    private final BlockingQueryLimit limit;

    /** @param limit queries beyond it get 429 */
    public WaitingRequests(BlockingQueryLimit limit) {
        this.limit = limit;
    }

    /**
     * Responds to a request when a condition is true or the timeout has passed. Call it on the event loop of the request.
     *
     * @param subscribe registers a listener that is called on this event loop after each change; returns what cancels
     *     the subscription
     * @param isDue the condition, tested after each change
     * @param respond not called if the client disconnects first
     */
    public void await(
            RoutingContext context,
            long timeoutMs,
            Function<Runnable, Runnable> subscribe,
            BooleanSupplier isDue,
            Runnable respond) {
        if (!limit.acquire()) {
            refuse(context);
            return;
        }
        new Waiter(context, isDue, respond).start(timeoutMs, subscribe);
    }

    /** Closes the connection as well, because the few that are left are needed for other requests. */
    private void refuse(RoutingContext context) {
        boolean close = context.request().version() != HttpVersion.HTTP_2;
        if (close) {
            context.response().putHeader(HttpHeaders.CONNECTION, HttpHeaders.CLOSE);
        }
        ConsulResponse.error(context, 429, limit.error());
        if (close) {
            context.request().connection().close();
        }
    }

    /** A waiting request. Confined to its event loop. */
    private final class Waiter {
        private final RoutingContext context;
        private final BooleanSupplier isDue;
        private final Runnable respond;
        private long timer = -1;
        private @Nullable Runnable subscription;
        private boolean ended;

        Waiter(RoutingContext context, BooleanSupplier isDue, Runnable respond) {
            this.context = context;
            this.isDue = isDue;
            this.respond = respond;
        }

        void start(long timeoutMs, Function<Runnable, Runnable> subscribe) {
            timer = context.vertx().setTimer(Math.max(1, timeoutMs), ignored -> complete());
            subscription = subscribe.apply(this::changed);
            if (ended) {
                subscription.run();
            } else {
                ClientDisconnect.handle(context.response(), this::end);
            }
        }

        private void changed() {
            if (!ended && isDue.getAsBoolean()) {
                complete();
            }
        }

        private void complete() {
            if (!ended) {
                end();
                respond.run();
            }
        }

        private void end() {
            if (ended) {
                return;
            }
            ended = true;
            limit.release();
            context.vertx().cancelTimer(timer);
            if (subscription != null) {
                subscription.run();
            }
        }
    }
}
