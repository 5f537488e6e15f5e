package dev.rollcall.registry.platform.metrics;

import dev.rollcall.registry.platform.runtime.Platform;
import io.micrometer.core.instrument.FunctionTimer;
import io.micrometer.core.instrument.binder.jvm.ClassLoaderMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.config.MeterFilter;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** JVM metrics ({@code jvm_*}): memory, garbage collection, threads and classes. */
final class JvmMetrics {
    private static @Nullable PrometheusMeterRegistry registry;
    private static @Nullable JvmGcMetrics gcMetrics;

    private JvmMetrics() {}

    /** Returns the metrics in text format. The registry is created on the first call. */
    static synchronized String page() {
        if (registry == null) {
            PrometheusMeterRegistry current = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
            if (Platform.CURRENT.isJvm()) {
                new ClassLoaderMetrics().bindTo(current);
                // Listens to garbage collections until it becomes unreachable.
                gcMetrics = new JvmGcMetrics();
                gcMetrics.bindTo(current);
            } else {
                // This runtime reports no thread in any state.
                current.config().meterFilter(MeterFilter.denyNameStartsWith("jvm.threads.states"));
                bindCollectors(current);
            }
            new JvmMemoryMetrics().bindTo(current);
            new JvmThreadMetrics().bindTo(current);
            registry = current;
        }
        return registry.scrape();
    }

    /** Without notifications, only the number and the total time of the pauses are known. */
    private static void bindCollectors(PrometheusMeterRegistry registry) {
        for (GarbageCollectorMXBean collector : ManagementFactory.getGarbageCollectorMXBeans()) {
            FunctionTimer.builder(
                            "jvm.gc.pause",
                            collector,
                            GarbageCollectorMXBean::getCollectionCount,
                            GarbageCollectorMXBean::getCollectionTime,
                            TimeUnit.MILLISECONDS)
                    .description("Time spent in GC pause")
                    .tag("gc", collector.getName())
                    .register(registry);
        }
    }
}
