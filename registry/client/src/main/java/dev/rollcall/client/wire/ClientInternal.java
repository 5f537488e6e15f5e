package dev.rollcall.client.wire;

import java.util.concurrent.CompletableFuture;

/**
 * What the starter needs of a client beyond its API. Every client can be cast to it.
 *
 * @param <E> the client's type of an endpoint
 */
public interface ClientInternal<E> {
    /** Looks up a target, with the standby and the sites that a load balancer needs. */
    CompletableFuture<Listing<E>> listing(String target);

    /** Calls the callback when the names of the services or a list that a caller may have seen change. It must not block. */
    void onAnyChange(Runnable callback);
}
