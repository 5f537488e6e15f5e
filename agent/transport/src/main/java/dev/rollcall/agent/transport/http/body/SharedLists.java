package dev.rollcall.agent.transport.http.body;

import dev.rollcall.agent.transport.http.message.Reply;
import dev.rollcall.registry.platform.heap.HeapShares;
import io.vertx.core.buffer.Buffer;
import java.lang.ref.WeakReference;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the encoded bodies of each list until it changes. A change of a service wakes all clients that wait for it, and encoding the
 * same list for each of a thousand would occupy the event loops for seconds. Thread-safe; a kept body is read without a lock.
 */
public final class SharedLists {
    /** All APIs share one limit. */
    public static final SharedLists OF_PROCESS = new SharedLists();

    /** Maximum size of all lists. The oldest ones are dropped, unless they were read again meanwhile. */
    static final int MAX_BYTES = (int) HeapShares.ofThisProcess().sharedListBytes();
    /** Longer lists are encoded for each client. */
    static final int MAX_LIST_BYTES = MAX_BYTES / 4;

    private static final int ENTRY_BYTES = 1 << 10;

    private final Map<Object, Encoded> lists = new ConcurrentHashMap<>();
    private final Queue<Object> oldestFirst = new ArrayDeque<>();
    private final LongAdder hits = new LongAdder();
    private long bytes;

    private static final class Encoded {
        final WeakReference<Object> state;
        /** Null if the list is too long. */
        final @Nullable List<Buffer> parts;

        final long bytes;
        volatile boolean readAgain;

        Encoded(Object state, @Nullable List<Buffer> parts, long bytes) {
            this.state = new WeakReference<>(state);
            this.parts = parts;
            this.bytes = bytes;
        }
    }

    /**
     * Returns the body of a list, without headers.
     *
     * @param query identifies the list and its format by its equality. Its text has to show its size
     * @param state the immutable data that the list is created from; compared by identity
     * @param encode encodes the list
     */
    public Reply get(Object query, Object state, Supplier<Iterator<Buffer>> encode) {
        Reply kept = find(query, state);
        return kept != null ? kept : encodeOnce(query, state, encode);
    }

    /** Returns the body of a list if {@link #get} would not encode it; otherwise null. */
    public @Nullable Reply find(Object query, Object state) {
        Encoded known = lists.get(query);
        if (known == null || known.parts == null || !known.state.refersTo(state)) {
            return null;
        }
        if (!known.readAgain) {
            known.readAgain = true;
        }
        hits.increment();
        return replyOf(known.parts);
    }

    private synchronized Reply encodeOnce(Object query, Object state, Supplier<Iterator<Buffer>> encode) {
        Encoded known = lists.get(query);
        if (known != null && known.state.refersTo(state)) {
            return known.parts == null ? Reply.inParts(encode.get()) : replyOf(known.parts);
        }
        Iterator<Buffer> rest = encode.get();
        List<Buffer> parts = new ArrayList<>();
        long entryBytes = ENTRY_BYTES + 2L * query.toString().length();
        long size = entryBytes;
        while (rest.hasNext() && size < MAX_LIST_BYTES) {
            Buffer part = rest.next();
            parts.add(part);
            size += part.length();
        }
        boolean complete = !rest.hasNext() && size < MAX_LIST_BYTES;
        put(query, new Encoded(state, complete ? parts : null, complete ? size : entryBytes));
        return complete ? replyOf(parts) : Reply.inParts(joined(parts.iterator(), rest));
    }

    private static Reply replyOf(List<Buffer> parts) {
        return parts.size() == 1 ? Reply.of(parts.get(0)) : Reply.inParts(parts.iterator());
    }

    private void put(Object query, Encoded encoded) {
        Encoded before = lists.put(query, encoded);
        bytes += encoded.bytes - (before == null ? 0 : before.bytes);
        if (before == null) {
            oldestFirst.add(query);
        } else {
            encoded.readAgain = true;
        }
        // Readers can mark lists as fast as this loop spares them.
        for (int chances = oldestFirst.size(); bytes > MAX_BYTES; chances--) {
            Object oldest = oldestFirst.remove();
            Encoded list = Objects.requireNonNull(lists.get(oldest));
            if (chances > 0 && (list.readAgain || list.equals(encoded))) {
                list.readAgain = false;
                oldestFirst.add(oldest);
            } else {
                lists.remove(oldest);
                bytes -= list.bytes;
            }
        }
    }

    /** Returns the estimated memory of the kept bodies. */
    public synchronized long bytes() {
        return bytes;
    }

    /** Returns how often a kept body was read. */
    public long hits() {
        return hits.sum();
    }

    /** Returns the parts of one iterator, and then those of the other. */
    public static Iterator<Buffer> joined(Iterator<Buffer> first, Iterator<Buffer> second) {
        return new Iterator<>() {
            @Override
            public boolean hasNext() {
                return first.hasNext() || second.hasNext();
            }

            @Override
            public Buffer next() {
                return first.hasNext() ? first.next() : second.next();
            }
        };
    }
}
