package dev.rollcall.agent.metrics;

import io.micrometer.core.instrument.binder.jvm.ClassLoaderMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import org.jspecify.annotations.Nullable;

/** JVM metrics ({@code jvm_*}): memory, garbage collection, threads and classes. */
final class JvmMetrics {
    private @Nullable PrometheusMeterRegistry registry;
    private @Nullable JvmGcMetrics gcMetrics;

    /** Returns the metrics in text format. The registry is created on the first call. */
    synchronized String page() {
        PrometheusMeterRegistry current = registry;
        if (current == null) {
            current = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
            new JvmMemoryMetrics().bindTo(current);
            new JvmThreadMetrics().bindTo(current);
            new ClassLoaderMetrics().bindTo(current);
            // Listens to garbage collections until it becomes unreachable.
            gcMetrics = new JvmGcMetrics();
            gcMetrics.bindTo(current);
            registry = current;
        }
        return current.scrape();
    }
}
