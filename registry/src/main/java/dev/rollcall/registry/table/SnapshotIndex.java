package dev.rollcall.registry.table;

import java.lang.ref.SoftReference;
import java.util.function.Function;
import org.apiguardian.api.API;

/**
 * An index of all services that is built on the first query of each snapshot. It is softly referenced, because it keeps an
 * outdated snapshot in memory until the next query. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class SnapshotIndex<T> {
    private final Function<TableSnapshot, T> builder;
    private volatile SoftReference<Built<T>> last = new SoftReference<>(null);

    private record Built<T>(TableSnapshot snapshot, T index) {}

    public SnapshotIndex(Function<TableSnapshot, T> builder) {
        this.builder = builder;
    }

    public T of(TableSnapshot snapshot) {
        Built<T> known = last.get();
        if (known == null || known.snapshot() != snapshot) {
            known = new Built<>(snapshot, builder.apply(snapshot));
            last = new SoftReference<>(known);
        }
        return known.index();
    }
}
