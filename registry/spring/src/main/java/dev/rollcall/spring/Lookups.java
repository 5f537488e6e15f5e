package dev.rollcall.spring;

import dev.rollcall.client.Endpoint;
import dev.rollcall.client.NoEndpointsException;
import dev.rollcall.client.Rollcall;
import dev.rollcall.client.wire.ClientInternal;
import dev.rollcall.client.wire.Listing;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.cloud.client.ServiceInstance;

/**
 * The lookups of the {@link Rollcall} client, as Spring Cloud expects them.
 *
 * <p>A failed lookup is logged and gives an empty list. An error would keep Spring from asking the other discovery
 * clients, and would make a gateway with a discovery locator drop its configured routes too.
 */
record Lookups(Rollcall rollcall) {
    private static final Log LOG = LogFactory.getLog(Lookups.class);

    @SuppressWarnings("unchecked") // a client has one type of endpoints
    CompletableFuture<Listing<Endpoint>> listing(String target) {
        try {
            return ((ClientInternal<Endpoint>) rollcall)
                    .listing(target)
                    .exceptionally(failure -> new Listing<>(empty(target, failure)));
        } catch (IllegalArgumentException | NoEndpointsException refused) {
            return CompletableFuture.completedFuture(new Listing<>(empty(target, refused)));
        }
    }

    CompletableFuture<List<ServiceInstance>> instances(String target) {
        return listing(target).thenApply(listing -> EndpointInstance.discovered(target, listing));
    }

    CompletableFuture<List<String>> services() {
        return rollcall.services().exceptionally(failure -> empty("the list of services", failure));
    }

    private static <T> List<T> empty(String what, Throwable failure) {
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        LOG.warn("Rollcall cannot look up " + what + ": " + cause);
        return List.of();
    }
}
