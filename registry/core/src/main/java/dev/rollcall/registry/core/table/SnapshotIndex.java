package dev.rollcall.registry.core.table;

import java.lang.ref.SoftReference;
import java.util.function.Function;

/**
 * An index of all services that is built on the first query of each snapshot. The snapshot keeps it, softly referenced, so that
 * it ends with the snapshot. Thread-safe.
 */
public final class SnapshotIndex<T> {
    private final Function<TableSnapshot, T> builder;

    public SnapshotIndex(Function<TableSnapshot, T> builder) {
        this.builder = builder;
    }

    @SuppressWarnings("unchecked") // only this method puts values for this key
    public T of(TableSnapshot snapshot) {
        SoftReference<?> known = snapshot.indexes.get(this);
        T index = known == null ? null : (T) known.get();
        if (index == null) {
            index = builder.apply(snapshot);
            snapshot.indexes.put(this, new SoftReference<>(index));
        }
        return index;
    }
}
