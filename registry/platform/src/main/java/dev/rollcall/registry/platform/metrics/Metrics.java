package dev.rollcall.registry.platform.metrics;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BooleanSupplier;
import java.util.function.DoubleSupplier;
import java.util.function.LongFunction;
import java.util.function.Supplier;

/**
 * Registry of all metrics, exported in the Prometheus text format 0.0.4.
 *
 * <p>Dashboards and alerts depend on etcd's metric names. Some of them violate the naming rules that Prometheus' Java client
 * enforces, for example gauges that end in {@code _total} and counters that do not. This class therefore writes them itself.
 * JVM metrics come from Micrometer and are created on the first scrape, so that they do not delay the start of the agent.
 *
 * <p>A series exists until the process exits, so callers have to limit the number of label values.
 */
public final class Metrics {
    /** Content type of {@link #page}. */
    public static final String CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8";

    /** The series that have the same name. */
    public static final class Family {
        private final String type;
        private final Map<String, Object> series = new ConcurrentSkipListMap<>();
        private volatile String help;

        private Family(String help, String type) {
            this.help = help;
            this.type = type;
        }

        /** Sets the description that the page shows. */
        public void help(String text) {
            help = text;
        }
    }

    private final Map<String, Family> families;
    /** Each removes one series that was registered with a function. */
    private final List<Runnable> removals = Collections.synchronizedList(new ArrayList<>());

    public Metrics() {
        this(new ConcurrentSkipListMap<>());
        ProcessMetrics.bind(this);
    }

    /** Returns a registry without the metrics of the process. */
    public static Metrics empty() {
        return new Metrics(new ConcurrentSkipListMap<>());
    }

    private Metrics(Map<String, Family> families) {
        this.families = families;
    }

    /** Returns the same registry for a component that may end before the process, see {@link #unregister}. */
    public Metrics scope() {
        return new Metrics(families);
    }

    /** Removes the series that were registered with a function through this object, so that they release their component. */
    public void unregister() {
        removals.forEach(Runnable::run);
        removals.clear();
    }

    private Family register(Family family, String key, Object function) {
        family.series.put(key, function);
        removals.add(() -> family.series.remove(key, function));
        return family;
    }

    /**
     * Returns the counter with this name and labels, and registers it on the first call.
     *
     * @param labels alternating label names and values
     */
    public Counter counter(String name, String help, String... labels) {
        return obtain(name, family(name, help, "counter"), labels, Counter.class, Counter::new);
    }

    /** Registers a counter whose value is read on each scrape. */
    public Family counter(String name, DoubleSupplier value, String... labels) {
        return register(family(name, "", "counter"), labels(labels), value);
    }

    /**
     * Returns the duration histogram with this name and labels, and registers it on the first call. The bounds double
     * from the first one. The name should end in {@code _seconds}.
     */
    public Histogram histogram(String name, String help, double firstBoundSeconds, int bounds, String... labels) {
        return histogram(name, help, Histogram.doubling(firstBoundSeconds, bounds), labels);
    }

    /** Returns the histogram with this name and labels, and registers it on the first call. */
    public Histogram histogram(String name, String help, double[] bounds, String... labels) {
        return obtain(name, family(name, help, "histogram"), labels, Histogram.class, () -> new Histogram(bounds));
    }

    /** Returns a counter per member, labelled with its hexadecimal id. */
    public LongFunction<Counter> counters(String name, String help, String label) {
        family(name, help, "counter");
        return id -> counter(name, help, label, Long.toHexString(id));
    }

    /** Returns a gauge per member, labelled with its hexadecimal id. */
    public LongFunction<Gauge> gauges(String name, String help, String label) {
        family(name, help, "gauge");
        return id -> gauge(name, help, label, Long.toHexString(id));
    }

    /** Returns a duration histogram per member, labelled with its hexadecimal id. */
    public LongFunction<Histogram> histograms(
            String name, String help, double firstBoundSeconds, int bounds, String label) {
        family(name, help, "histogram");
        return id -> histogram(name, help, firstBoundSeconds, bounds, label, Long.toHexString(id));
    }

    /** Returns the gauge with this name and labels, and registers it on the first call. */
    public Gauge gauge(String name, String help, String... labels) {
        return obtain(name, family(name, help, "gauge"), labels, Gauge.class, Gauge::new);
    }

    /** Registers a gauge whose value is read on each scrape. The supplier must be fast and thread-safe. */
    public Family gauge(String name, DoubleSupplier value, String... labels) {
        return register(family(name, "", "gauge"), labels(labels), value);
    }

    /** Registers a gauge that is 1 while a condition holds, else 0. */
    public Family flag(String name, BooleanSupplier condition, String... labels) {
        return gauge(name, () -> condition.getAsBoolean() ? 1 : 0, labels);
    }

    /**
     * Registers series whose label values are determined on each scrape, such as peer ids.
     *
     * @param name that of a counter if it ends in {@code _total}, else that of a gauge
     * @param values current values by label value
     * @param labels additional labels, equal for all series
     */
    public Family series(String name, String label, Supplier<Map<String, Double>> values, String... labels) {
        Family family = family(name, "", name.endsWith("_total") ? "counter" : "gauge");
        return register(family, label, new DynamicSeries(label, values, List.of(labels)));
    }

    private record DynamicSeries(String label, Supplier<Map<String, Double>> values, List<String> labels) {
        String labels(String value) {
            List<String> all = new ArrayList<>(labels);
            Collections.addAll(all, label, value);
            return Metrics.labels(all.toArray(new String[0]));
        }
    }

    /** Returns all metrics in text format. Reads files of {@code /proc}, so it must not run on an event loop. */
    public String page() {
        return text() + JvmMetrics.page();
    }

    /** Returns the registered metrics, without those of the JVM. */
    public String text() {
        StringBuilder page = new StringBuilder(32_768);
        families.forEach((name, family) -> {
            page.append("# HELP ").append(name).append(' ').append(family.help).append('\n');
            page.append("# TYPE ").append(name).append(' ').append(family.type).append('\n');
            family.series.forEach((labels, series) -> write(page, name, labels, series));
        });
        return page.toString();
    }

    private Family family(String name, String help, String type) {
        Family family = families.computeIfAbsent(name, key -> new Family(help, type));
        if (!family.type.equals(type)) {
            throw new IllegalArgumentException(name + " is a " + family.type + ", not a " + type);
        }
        return family;
    }

    private static <T> T obtain(String name, Family family, String[] labels, Class<T> type, Supplier<T> create) {
        Object series = family.series.computeIfAbsent(labels(labels), key -> create.get());
        if (!type.isInstance(series)) {
            throw new IllegalArgumentException(name + " with these labels is not a " + type.getSimpleName());
        }
        return type.cast(series);
    }

    private static void write(StringBuilder page, String name, String labels, Object series) {
        if (series instanceof Counter counter) {
            line(page, name, labels, (double) counter.count());
        } else if (series instanceof Gauge gauge) {
            line(page, name, labels, gauge.value());
        } else if (series instanceof DoubleSupplier supplier) {
            line(page, name, labels, supplier.getAsDouble());
        } else if (series instanceof DynamicSeries dynamic) {
            dynamic.values().get().forEach((value, number) -> line(page, name, dynamic.labels(value), number));
        } else if (series instanceof Histogram histogram) {
            histogram.write(page, name, labels);
        }
    }

    static void line(StringBuilder page, String name, String labels, double value) {
        page.append(name);
        if (!labels.isEmpty()) {
            page.append('{').append(labels).append('}');
        }
        page.append(' ').append(number(value)).append('\n');
    }

    /** Formats integers without a decimal point, like other Prometheus clients. */
    static String number(double value) {
        boolean whole = value == Math.rint(value) && Math.abs(value) < 1e15;
        return whole ? Long.toString((long) value) : Double.toString(value);
    }

    private static String labels(String... labels) {
        if (labels.length % 2 != 0) {
            throw new IllegalArgumentException("labels come in pairs of name and value");
        }
        Map<String, String> sorted = new TreeMap<>();
        for (int i = 0; i < labels.length; i += 2) {
            sorted.put(labels[i], labels[i + 1]);
        }
        List<String> pairs = new ArrayList<>();
        sorted.forEach((name, value) -> pairs.add(name + "=\"" + escaped(value) + "\""));
        return String.join(",", pairs);
    }

    private static String escaped(String value) {
        return value.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n");
    }
}
