package dev.rollcall.registry.platform.heap;

import java.util.AbstractSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * A set in insertion order that returns the memory of removed elements. A hash set keeps the table of its largest size. With a set
 * for each key, service or stream, those tables add up beyond any budget. Not thread-safe.
 */
public final class ShrinkingSet<E> extends AbstractSet<E> {
    /** The table of this many elements is not worth a copy. */
    private static final int SMALL = 12;

    private Set<E> elements = new LinkedHashSet<>(2);
    private int largestSize;

    @Override
    public boolean add(E element) {
        boolean added = elements.add(element);
        largestSize = Math.max(largestSize, elements.size());
        return added;
    }

    @Override
    public boolean remove(Object element) {
        boolean removed = elements.remove(element);
        if (largestSize > SMALL && elements.size() < largestSize / 4) {
            elements = new LinkedHashSet<>(elements);
            largestSize = elements.size();
        }
        return removed;
    }

    @Override
    public boolean contains(Object element) {
        return elements.contains(element);
    }

    /** The memory of what the iterator removes is returned by the next call of {@link #remove}. */
    @Override
    public Iterator<E> iterator() {
        return elements.iterator();
    }

    @Override
    public int size() {
        return elements.size();
    }
}
