package dev.rollcall.spring;

import dev.rollcall.client.Rollcall;
import dev.rollcall.client.Subscription;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.cloud.client.discovery.event.HeartbeatEvent;
import org.springframework.context.ApplicationEventPublisher;

/**
 * Makes the gateway's discovery locator rebuild its routes, which it does for each {@link HeartbeatEvent}.
 *
 * <p>The locator has routes only for services with endpoints, and an instance is registered before it is ready. So this
 * class follows the endpoints of each service, too. These subscriptions share their streams with the locator's lookups.
 */
final class RouteRefresher implements SmartInitializingSingleton {
    private final Rollcall rollcall;
    private final ApplicationEventPublisher events;
    private final AtomicLong changes = new AtomicLong();

    /** Only {@link #followServices} uses this map, and its calls run one at a time. */
    private final Map<String, Subscription> subscriptions = new HashMap<>();

    RouteRefresher(Rollcall rollcall, ApplicationEventPublisher events) {
        this.rollcall = rollcall;
        this.events = events;
    }

    @Override
    public void afterSingletonsInstantiated() {
        rollcall.onServicesChanged(this::followServices);
    }

    private void followServices() {
        Set<String> names = Set.copyOf(rollcall.services().join());
        subscriptions.forEach((name, subscription) -> {
            if (!names.contains(name)) {
                subscription.close();
            }
        });
        if (subscriptions.keySet().retainAll(names)) {
            refresh();
        }
        names.forEach(name -> subscriptions.computeIfAbsent(name, this::follow));
    }

    private Subscription follow(String name) {
        AtomicBoolean wasEmpty = new AtomicBoolean(true);
        return rollcall.subscribe(name, endpoints -> {
            if (wasEmpty.getAndSet(endpoints.isEmpty()) != endpoints.isEmpty()) {
                refresh();
            }
        });
    }

    /** Callers that have waited for the lock share one event, because each rebuild reads all services. */
    private void refresh() {
        long change = changes.incrementAndGet();
        synchronized (this) {
            if (change == changes.get()) {
                events.publishEvent(new HeartbeatEvent(this, change));
            }
        }
    }
}
