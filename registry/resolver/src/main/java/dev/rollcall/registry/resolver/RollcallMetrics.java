package dev.rollcall.registry.resolver;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ToDoubleFunction;

/**
 * Micrometer metrics of a {@link RollcallResolver}: {@code new RollcallMetrics(resolver).bindTo(registry)}. Requires
 * micrometer-core, which the resolver itself does not need.
 *
 * <p>A service has meters from its first endpoint until the resolver stops following it, so that requests for names that
 * do not exist create none.
 */
public final class RollcallMetrics implements MeterBinder {

    private final RollcallResolver resolver;

    public RollcallMetrics(RollcallResolver resolver) {
        this.resolver = resolver;
    }

    @Override
    public void bindTo(MeterRegistry registry) {
        Map<ServiceFeed, List<Meter>> meters = new ConcurrentHashMap<>();
        resolver.addFeedListener(new ServiceFeed.Listener() {
            @Override
            public void hasEndpoints(ServiceFeed feed) {
                meters.computeIfAbsent(feed, added -> register(registry, added));
            }

            @Override
            public void closed(ServiceFeed feed) {
                List<Meter> removed = meters.remove(feed);
                if (removed != null) {
                    removed.forEach(registry::remove);
                }
            }
        });
    }

    private static List<Meter> register(MeterRegistry registry, ServiceFeed feed) {
        ServiceTraffic traffic = feed.traffic();
        return List.of(
                gauge(
                        registry,
                        feed,
                        "endpoints",
                        "Endpoints, including ejected ones",
                        f -> f.status().endpoints()),
                gauge(
                        registry,
                        feed,
                        "endpoints.ejected",
                        "Endpoints that get no requests after failures",
                        f -> f.status().ejected()),
                gauge(
                        registry,
                        feed,
                        "list.cached",
                        "1 while the list is one from the cache",
                        f -> f.status().cached() ? 1 : 0),
                gauge(
                        registry,
                        feed,
                        "list.age.seconds",
                        "Time for which no agent has updated the list",
                        f -> f.status().ageMs() / 1_000.0),
                counter(registry, feed, "ejections", Tags.empty(), f -> traffic.health.ejections()),
                counter(registry, feed, "requests", Tags.of("outcome", "responded"), f -> traffic.responded.sum()),
                counter(registry, feed, "requests", Tags.of("outcome", "interrupted"), f -> traffic.interrupted.sum()),
                counter(registry, feed, "requests", Tags.of("outcome", "unreachable"), f -> traffic.unreachable.sum()));
    }

    private static Meter gauge(
            MeterRegistry registry,
            ServiceFeed feed,
            String name,
            String description,
            ToDoubleFunction<ServiceFeed> value) {
        return Gauge.builder("rollcall.resolver." + name, feed, value)
                .description(description)
                .tag("service", feed.service())
                .register(registry);
    }

    private static Meter counter(
            MeterRegistry registry, ServiceFeed feed, String name, Tags tags, ToDoubleFunction<ServiceFeed> value) {
        return FunctionCounter.builder("rollcall.resolver." + name, feed, value)
                .tags(tags.and("service", feed.service()))
                .register(registry);
    }
}
