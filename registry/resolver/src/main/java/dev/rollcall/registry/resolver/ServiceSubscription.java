package dev.rollcall.registry.resolver;

import dev.rollcall.client.Endpoint;
import dev.rollcall.client.Rollcall;
import dev.rollcall.client.Subscription;
import dev.rollcall.common.text.TargetText;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Passes the endpoint lists of one service to a callback until {@link #close}: see {@link RollcallClient#subscribe}. Thread-safe. */
public final class ServiceSubscription implements AutoCloseable {

    private final String target;
    private final Subscription subscription;

    // Guarded by this.
    private List<Endpoint> source = List.of();
    private List<ServiceEndpoint> converted = List.of();

    ServiceSubscription(Rollcall client, String service, Consumer<List<ServiceEndpoint>> callback) {
        this.target = TargetText.key(service);
        this.subscription = translating(() -> client.subscribe(service, list -> callback.accept(convert(list))));
    }

    /**
     * Returns the current endpoints, possibly none. Blocks until the first list has arrived, so a gateway can call it before it
     * reports that it is ready. The callback may not have received this list yet.
     *
     * @throws NoEndpointsException if no list arrives within {@link RollcallOptions#firstListTimeout}, or after {@link #close}
     */
    public List<ServiceEndpoint> endpoints() {
        return convert(translating(subscription::endpoints));
    }

    /** Ends the subscription. Does not wait for a callback that is in progress, and may be called from it. */
    @Override
    public void close() {
        subscription.close();
    }

    /** Converts each list once, because a gateway may ask for it with each request. */
    private synchronized List<ServiceEndpoint> convert(List<Endpoint> list) {
        if (list != source) {
            source = list;
            converted = ServiceEndpoint.of(target, list);
        }
        return converted;
    }

    private static <T> T translating(Supplier<T> call) {
        try {
            return call.get();
        } catch (dev.rollcall.client.NoEndpointsException e) {
            throw new NoEndpointsException(e.service(), String.valueOf(e.getMessage()));
        }
    }
}
