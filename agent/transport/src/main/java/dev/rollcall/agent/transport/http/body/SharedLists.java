package dev.rollcall.agent.transport.http.body;

import dev.rollcall.registry.platform.heap.HeapShares;
import io.vertx.core.buffer.Buffer;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps encoded lists for further clients. A change of a service wakes all clients that wait for it, and encoding the same
 * list for each of a thousand would occupy the event loops for seconds. Thread-safe.
 */
public final class SharedLists {
    /** All APIs share one limit. */
    public static final SharedLists OF_PROCESS = new SharedLists();

    /** Maximum size of all lists; the least recently used ones are dropped. */
    static final int MAX_BYTES = (int) HeapShares.ofThisProcess().sharedListBytes();
    /** Longer lists are encoded for each client. */
    static final int MAX_LIST_BYTES = MAX_BYTES / 4;

    private static final int ENTRY_BYTES = 1 << 10;

    private final Map<Object, Encoded> lists = new LinkedHashMap<>(16, 0.75f, true);
    private long bytes;

    /** @param parts null if the list is too long */
    private record Encoded(
            WeakReference<Object> state, @Nullable List<Buffer> parts, long bytes) {}

    /**
     * Returns the parts of a list.
     *
     * @param query identifies the list and its format by its equality. Its text has to show its size
     * @param state the immutable data that the list is created from; compared by identity
     * @param encode encodes the list
     */
    @SuppressWarnings("ReferenceEquality")
    public synchronized Iterator<Buffer> get(Object query, Object state, Supplier<Iterator<Buffer>> encode) {
        Encoded known = lists.get(query);
        if (known != null && known.state().get() == state) {
            List<Buffer> parts = known.parts();
            return parts == null ? encode.get() : parts.iterator();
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
        put(query, new Encoded(new WeakReference<>(state), complete ? parts : null, complete ? size : entryBytes));
        return complete ? parts.iterator() : joined(parts.iterator(), rest);
    }

    /** Returns the parts of a list if {@link #get} would not encode it; otherwise null. */
    @SuppressWarnings("ReferenceEquality")
    public synchronized @Nullable Iterator<Buffer> find(Object query, Object state) {
        Encoded known = lists.get(query);
        List<Buffer> parts = known != null && known.state().get() == state ? known.parts() : null;
        return parts == null ? null : parts.iterator();
    }

    private void put(Object query, Encoded encoded) {
        Encoded before = lists.put(query, encoded);
        bytes += encoded.bytes() - (before == null ? 0 : before.bytes());
        Iterator<Encoded> eldest = lists.values().iterator();
        while (bytes > MAX_BYTES) {
            bytes -= eldest.next().bytes();
            eldest.remove();
        }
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
