package dev.rollcall.registry.model;

import java.util.AbstractList;
import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.Collections;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * An immutable map that keeps its order, so that equal metadata encodes to equal JSON. It takes a fifth of the memory of a
 * {@code LinkedHashMap}, and lookups read all keys.
 */
@SuppressWarnings("unchecked") // keys and values share an array
final class SmallMap<V> extends AbstractMap<String, V> {
    /** Keys and values in turns. */
    private final Object[] slots;

    private SmallMap(Object[] slots) {
        this.slots = slots;
    }

    static <V> Map<String, V> copyOf(Map<String, V> map) {
        if (map.isEmpty()) {
            return Collections.emptyMap();
        }
        if (map instanceof SmallMap) {
            return map;
        }
        Object[] slots = new Object[2 * map.size()];
        int at = 0;
        for (Entry<String, V> pair : map.entrySet()) {
            slots[at++] = pair.getKey();
            slots[at++] = pair.getValue();
        }
        return new SmallMap<>(slots);
    }

    @Override
    public @Nullable V get(@Nullable Object key) {
        for (int at = 0; at < slots.length; at += 2) {
            if (slots[at].equals(key)) {
                return (V) slots[at + 1];
            }
        }
        return null;
    }

    @Override
    public int size() {
        return slots.length / 2;
    }

    @Override
    public Set<Entry<String, V>> entrySet() {
        return new AbstractSet<>() {
            @Override
            public int size() {
                return slots.length / 2;
            }

            @Override
            public Iterator<Entry<String, V>> iterator() {
                return new AbstractList<Entry<String, V>>() {
                    @Override
                    public Entry<String, V> get(int i) {
                        return new SimpleImmutableEntry<>((String) slots[2 * i], (V) slots[2 * i + 1]);
                    }

                    @Override
                    public int size() {
                        return slots.length / 2;
                    }
                }.iterator();
            }
        };
    }
}
