package dev.rollcall.registry.dns;

import dev.rollcall.registry.table.TableSnapshot;
import java.lang.ref.SoftReference;
import java.util.function.Function;

/**
 * An index of all services that is built on the first query of each snapshot. It is softly referenced, because it keeps an
 * outdated snapshot in memory until the next query. Thread-safe.
 */
final class SnapshotIndex<T> {
    private final Function<TableSnapshot, T> builder;
    private volatile SoftReference<Built<T>> last = new SoftReference<>(null);

    private record Built<T>(TableSnapshot snapshot, T index) {}

    SnapshotIndex(Function<TableSnapshot, T> builder) {
        this.builder = builder;
    }

    T of(TableSnapshot snapshot) {
        Built<T> known = last.get();
        if (known == null || known.snapshot() != snapshot) {
            known = new Built<>(snapshot, builder.apply(snapshot));
            last = new SoftReference<>(known);
        }
        return known.index();
    }
}
