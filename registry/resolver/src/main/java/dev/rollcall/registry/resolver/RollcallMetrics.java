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
import java.util.concurrent.atomic.LongAdder;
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
                meters.computeIfAbsent(feed, added -> new FeedMeters(registry, added).register());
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

    /** Registers the meters of one service. */
    private record FeedMeters(MeterRegistry registry, ServiceFeed feed) {
        List<Meter> register() {
            ServiceTraffic traffic = feed.traffic;
            ToDoubleFunction<ServiceStatus> ageSeconds = now -> now.ageMs() / 1_000.0;
            return List.of(
                    gauge("endpoints", "Endpoints, including ejected ones", ServiceStatus::endpoints),
                    gauge("endpoints.ejected", "Endpoints that get no requests after failures", ServiceStatus::ejected),
                    gauge("list.cached", "1 while the list is one from the cache", now -> now.cached() ? 1 : 0),
                    gauge(
                            "list.age.seconds",
                            "Time for which no agent has updated the list, or the link to one of its sites has been lost",
                            ageSeconds),
                    counter("ejections", "Ejections of endpoints", Tags.empty(), f -> traffic.health.ejections()),
                    counter(
                            "retries.refused",
                            "Sent requests that were not repeated, because the budget was used up",
                            Tags.empty(),
                            f -> traffic.health.refusedRetries()),
                    requests("responded", traffic.responded),
                    requests("interrupted", traffic.interrupted),
                    requests("unreachable", traffic.unreachable));
        }

        private Meter requests(String outcome, LongAdder count) {
            return counter(
                    "requests",
                    "Requests, by outcome: responded, interrupted or unreachable",
                    Tags.of("outcome", outcome),
                    f -> count.sum());
        }

        private Meter gauge(String name, String description, ToDoubleFunction<ServiceStatus> value) {
            return Gauge.builder("rollcall.resolver." + name, feed, f -> value.applyAsDouble(f.status()))
                    .description(description)
                    .tag("service", feed.service)
                    .register(registry);
        }

        private Meter counter(String name, String description, Tags tags, ToDoubleFunction<ServiceFeed> value) {
            return FunctionCounter.builder("rollcall.resolver." + name, feed, value)
                    .description(description)
                    .tags(tags.and("service", feed.service))
                    .register(registry);
        }
    }
}
