package dev.rollcall.agent.net;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.net.SocketAddress;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Connects to the first address of a host that responds ("Happy Eyeballs", RFC 8305). The next address is tried when the one
 * before has failed, or has not responded for a quarter of a second. Confined to the context that starts it.
 *
 * @param <C> the type of the connections
 */
public final class ConnectionRace<C> {
    private static final long NEXT_ADDRESS_MS = 250;

    private final Vertx vertx;
    private final Queue<SocketAddress> untried;
    private final Function<SocketAddress, Future<C>> connect;
    private final Consumer<C> discard;
    private final Promise<C> first = Promise.promise();
    private int running;

    private ConnectionRace(
            Vertx vertx,
            List<SocketAddress> addresses,
            Function<SocketAddress, Future<C>> connect,
            Consumer<C> discard) {
        this.vertx = vertx;
        this.untried = new ArrayDeque<>(addresses);
        this.connect = connect;
        this.discard = discard;
    }

    /**
     * Starts the race. Must be called on a Vert.x context.
     *
     * @param addresses at least one address, in the order of preference
     * @param connect connects to one address, with a timeout
     * @param discard closes a connection that was established too late
     * @return fails with the error of the last attempt if there is no connection to any address
     */
    public static <C> Future<C> run(
            Vertx vertx,
            List<SocketAddress> addresses,
            Function<SocketAddress, Future<C>> connect,
            Consumer<C> discard) {
        ConnectionRace<C> race = new ConnectionRace<>(vertx, addresses, connect, discard);
        race.tryNext();
        return race.first.future();
    }

    private void tryNext() {
        if (untried.isEmpty() || first.future().isComplete()) {
            return;
        }
        running++;
        SocketAddress address = untried.remove();
        long timer = vertx.setTimer(NEXT_ADDRESS_MS, id -> tryNext());
        Future.succeededFuture(address)
                .compose(connect)
                .onComplete(
                        connection -> {
                            vertx.cancelTimer(timer);
                            if (!first.tryComplete(connection)) {
                                discard.accept(connection);
                            }
                        },
                        cause -> {
                            running--;
                            if (vertx.cancelTimer(timer)) {
                                tryNext();
                            }
                            if (running == 0 && untried.isEmpty()) {
                                first.tryFail(cause);
                            }
                        });
    }
}
