package dev.rollcall.spring;

import dev.rollcall.client.Rollcall;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.config.client.ConfigServerInstanceProvider;

/**
 * Finds the config servers before the application has a context. Each lookup has a client of its own, because nothing would close a
 * lasting one. Spring repeats it for each heartbeat, so a result is kept for some time. Thread-safe.
 */
final class ConfigServers implements ConfigServerInstanceProvider.Function {
    private static final long KEPT_NANOS = TimeUnit.SECONDS.toNanos(20);

    private final Supplier<Binder> properties;
    private List<ServiceInstance> found = List.of();
    private long foundNanos;

    ConfigServers(Supplier<Binder> properties) {
        this.properties = properties;
    }

    @Override
    public synchronized List<ServiceInstance> apply(String serviceId) {
        if (found.isEmpty() || System.nanoTime() - foundNanos > KEPT_NANOS) {
            try (Rollcall rollcall = RollcallAutoConfiguration.builder(
                            properties.get().bindOrCreate("rollcall", RollcallProperties.class))
                    .build()) {
                found = new Lookups(rollcall).instances(serviceId).join();
                foundNanos = System.nanoTime();
            }
        }
        return found;
    }
}
