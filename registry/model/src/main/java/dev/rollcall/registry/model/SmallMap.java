package dev.rollcall.registry.model;

import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.Collections;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * An immutable map that keeps its order, so that equal metadata encodes to equal JSON. It takes a fifth of the memory of a
 * {@code LinkedHashMap}, and lookups read all keys.
 */
final class SmallMap extends AbstractMap<String, String> {
    /** Keys and values in turns. */
    private final String[] texts;

    private SmallMap(String[] texts) {
        this.texts = texts;
    }

    static Map<String, String> copyOf(Map<String, String> map) {
        if (map.isEmpty()) {
            return Collections.emptyMap();
        }
        if (map instanceof SmallMap) {
            return map;
        }
        String[] texts = new String[2 * map.size()];
        int at = 0;
        for (Entry<String, String> pair : map.entrySet()) {
            texts[at++] = pair.getKey();
            texts[at++] = pair.getValue();
        }
        return new SmallMap(texts);
    }

    @Override
    public @Nullable String get(@Nullable Object key) {
        for (int at = 0; at < texts.length; at += 2) {
            if (texts[at].equals(key)) {
                return texts[at + 1];
            }
        }
        return null;
    }

    @Override
    public int size() {
        return texts.length / 2;
    }

    @Override
    public Set<Entry<String, String>> entrySet() {
        return new AbstractSet<>() {
            @Override
            public int size() {
                return texts.length / 2;
            }

            @Override
            public Iterator<Entry<String, String>> iterator() {
                return IntStream.range(0, size())
                        .<Entry<String, String>>mapToObj(
                                i -> new SimpleImmutableEntry<>(texts[2 * i], texts[2 * i + 1]))
                        .iterator();
            }
        };
    }
}
