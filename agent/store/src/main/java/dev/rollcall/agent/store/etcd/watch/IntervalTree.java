package dev.rollcall.agent.store.etcd.watch;

import dev.rollcall.registry.platform.heap.ShrinkingSet;
import dev.rollcall.storage.mvcc.KeyInterval;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/*
 * An AVL tree ordered by the start of the ranges, then by their end. Each node stores the maximum end in its subtree (CLRS,
 * "Interval trees"), so that a search for a key skips subtrees that end before the key and right subtrees that start after
 * it. A search that finds m of n ranges visits O(m + log n) nodes, or O(m log n) if many ranges overlap. Elements with the
 * same range share a node: a thousand watchers of one prefix are one node.
 *
 * Recursion is bounded by the tree's height, at most 1.45 log2 n: 29 for a million ranges.
 */

/**
 * A set of elements with key ranges, searched by key. Not thread-safe.
 *
 * @param <E> type of the elements, compared with {@code equals}
 */
final class IntervalTree<E> {
    private static final class Node<E> {
        private final KeyInterval range;
        private final Set<E> elements = new ShrinkingSet<>();
        private @Nullable Node<E> left;
        private @Nullable Node<E> right;
        private int height = 1;
        private byte @Nullable [] maxEnd;

        private Node(KeyInterval range) {
            this.range = range;
            this.maxEnd = range.to();
        }

        /** Updates the height and the maximum end from the children. */
        private void refresh() {
            height = 1 + Math.max(height(left), height(right));
            byte[] end = left == null ? range.to() : maxOf(range.to(), left.maxEnd);
            maxEnd = right == null ? end : maxOf(end, right.maxEnd);
        }
    }

    private @Nullable Node<E> root;
    private int size;

    /** Height of the tree, with one node for each distinct range. */
    int height() {
        return height(root);
    }

    /**
     * Adds an element.
     *
     * @return false if it is already present with this range
     */
    boolean add(KeyInterval range, E element) {
        int before = size;
        root = added(root, range, element);
        return size != before;
    }

    /**
     * Removes an element.
     *
     * @return false if it is not present with this range
     */
    boolean remove(KeyInterval range, E element) {
        int before = size;
        root = removed(root, range, element);
        return size != before;
    }

    /** Calls the consumer with every element whose range contains the key. The consumer must not change the tree. */
    void forEachContaining(byte[] key, Consumer<? super E> consumer) {
        search(root, key, consumer);
    }

    /** Returns a copy of all elements. */
    List<E> all() {
        List<E> all = new ArrayList<>(size);
        collect(root, all);
        return all;
    }

    private void search(@Nullable Node<E> node, byte[] key, Consumer<? super E> consumer) {
        if (node == null || !endsAfter(node.maxEnd, key)) {
            return;
        }
        search(node.left, key, consumer);
        if (Arrays.compareUnsigned(node.range.from(), key) > 0) {
            return; // ranges on the right start after the key, too
        }
        if (endsAfter(node.range.to(), key)) {
            node.elements.forEach(consumer);
        }
        search(node.right, key, consumer);
    }

    private void collect(@Nullable Node<E> node, List<E> all) {
        if (node != null) {
            collect(node.left, all);
            all.addAll(node.elements);
            collect(node.right, all);
        }
    }

    private Node<E> added(@Nullable Node<E> node, KeyInterval range, E element) {
        if (node == null) {
            return added(new Node<>(range), range, element);
        }
        int order = compare(range, node.range);
        if (order == 0) {
            size += node.elements.add(element) ? 1 : 0;
            return node;
        }
        if (order < 0) {
            node.left = added(node.left, range, element);
        } else {
            node.right = added(node.right, range, element);
        }
        return balanced(node);
    }

    private @Nullable Node<E> removed(@Nullable Node<E> node, KeyInterval range, E element) {
        if (node == null) {
            return null;
        }
        int order = compare(range, node.range);
        if (order < 0) {
            node.left = removed(node.left, range, element);
        } else if (order > 0) {
            node.right = removed(node.right, range, element);
        } else {
            size -= node.elements.remove(element) ? 1 : 0;
            if (node.elements.isEmpty()) {
                return withoutTop(node);
            }
        }
        return balanced(node);
    }

    /** Removes the top node of a subtree and returns the new top. */
    private @Nullable Node<E> withoutTop(Node<E> top) {
        if (top.left == null) {
            return top.right;
        }
        if (top.right == null) {
            return top.left;
        }
        Node<E> successor = first(top.right);
        successor.right = withoutFirst(top.right);
        successor.left = top.left;
        return balanced(successor);
    }

    private static <E> Node<E> first(Node<E> node) {
        return node.left == null ? node : first(node.left);
    }

    private @Nullable Node<E> withoutFirst(Node<E> node) {
        if (node.left == null) {
            return node.right;
        }
        node.left = withoutFirst(node.left);
        return balanced(node);
    }

    private static <E> Node<E> balanced(Node<E> node) {
        node.refresh();
        Node<E> left = node.left;
        Node<E> right = node.right;
        int balance = height(left) - height(right);
        if (balance > 1 && left != null) {
            if (height(left.left) < height(left.right)) {
                node.left = rotatedLeft(left);
            }
            return rotatedRight(node);
        }
        if (balance < -1 && right != null) {
            if (height(right.right) < height(right.left)) {
                node.right = rotatedRight(right);
            }
            return rotatedLeft(node);
        }
        return node;
    }

    private static <E> Node<E> rotatedRight(Node<E> node) {
        Node<E> top = Objects.requireNonNull(node.left);
        node.left = top.right;
        top.right = node;
        node.refresh();
        top.refresh();
        return top;
    }

    private static <E> Node<E> rotatedLeft(Node<E> node) {
        Node<E> top = Objects.requireNonNull(node.right);
        node.right = top.left;
        top.left = node;
        node.refresh();
        top.refresh();
        return top;
    }

    private static int height(@Nullable Node<?> node) {
        return node == null ? 0 : node.height;
    }

    private static int compare(KeyInterval a, KeyInterval b) {
        int order = Arrays.compareUnsigned(a.from(), b.from());
        return order != 0 ? order : KeyInterval.compareEnds(a.to(), b.to());
    }

    private static byte @Nullable [] maxOf(byte @Nullable [] a, byte @Nullable [] b) {
        return KeyInterval.compareEnds(a, b) >= 0 ? a : b;
    }

    private static boolean endsAfter(byte @Nullable [] end, byte[] key) {
        return end == null || Arrays.compareUnsigned(key, end) < 0;
    }
}
