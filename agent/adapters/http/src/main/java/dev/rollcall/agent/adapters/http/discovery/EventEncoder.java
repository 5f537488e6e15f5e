package dev.rollcall.agent.adapters.http.discovery;

import dev.rollcall.registry.core.table.Lookup;
import dev.rollcall.registry.core.table.records.Freshness;
import dev.rollcall.registry.platform.heap.HeapShares;
import io.vertx.core.buffer.Buffer;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the events of all {@link EventResponse}s that request the same content. After a change all its streams send the
 * same event, so the last one is kept. Any thread.
 *
 * @param <T> an immutable state; the same object while nothing changes
 */
final class EventEncoder<T> {
    /** Age of a state while the store is available. */
    static final long CURRENT = -1;

    /** Longer events are encoded for each stream, part by part. */
    private static final long MAX_SHARED_BYTES = HeapShares.ofThisProcess().sharedEventBytes();

    private final String name;
    private final Content<T> content;
    private volatile @Nullable Event<T> last;

    /** Returns the data of an event. */
    interface Content<T> {
        /**
         * Returns the data with its {@code index}, or null if it shows the same as the last event.
         *
         * @param lastSent the state that the client has; null to send the event in any case
         * @param reset whether the state was loaded again, so that changes before it may have been missed
         */
        @Nullable
        ListBody<?> data(@Nullable T lastSent, T state, boolean reset);
    }

    /**
     * What a client is told about the age and the completeness of a state.
     *
     * @param ageSeconds time since the store or a linked site was last available, or {@link #CURRENT}
     * @param stale whether the store is unavailable. Clients ignore changes in such a list, so a lost link must not count
     */
    record Quality(long ageSeconds, boolean stale, boolean incomplete) {
        static Quality of(Lookup local, Lookup source, boolean incomplete) {
            long ageSeconds = source.freshness() != Freshness.CURRENT ? source.ageMs() / 1_000 : CURRENT;
            return new Quality(ageSeconds, local.freshness() != Freshness.CURRENT, incomplete);
        }

        boolean isLike(Quality other) {
            return (ageSeconds == CURRENT) == (other.ageSeconds == CURRENT)
                    && stale == other.stale
                    && incomplete == other.incomplete;
        }
    }

    /**
     * Does not keep its states in memory.
     *
     * @param before null for a client without a state
     * @param parts none if nothing has changed for a client that has received {@code before}; null if they are too long
     */
    private record Event<T>(
            @Nullable WeakReference<T> before,
            WeakReference<T> state,
            boolean reset,
            Quality quality,
            @Nullable List<Buffer> parts) {

        boolean isFor(@Nullable T lastSent, T next, boolean afterReset, Quality now) {
            boolean sameStart = before == null ? lastSent == null : lastSent != null && before.refersTo(lastSent);
            return sameStart && state.refersTo(next) && reset == afterReset && quality.equals(now);
        }
    }

    /** @param name type of the events */
    EventEncoder(String name, Content<T> content) {
        this.name = name;
        this.content = content;
    }

    /**
     * Returns the parts of the event that notifies a client of a state; none if it shows the same as the last one. The other
     * parameters are those of {@link Content#data}.
     */
    Iterator<Buffer> event(@Nullable T lastSent, T state, boolean reset, Quality quality) {
        Event<T> event = last;
        if (event == null || !event.isFor(lastSent, state, reset, quality)) {
            WeakReference<T> before = lastSent == null ? null : new WeakReference<>(lastSent);
            List<Buffer> shared = shared(encode(lastSent, state, reset, quality));
            event = new Event<>(before, new WeakReference<>(state), reset, quality, shared);
            last = event;
        }
        List<Buffer> parts = event.parts();
        return parts == null ? encode(lastSent, state, reset, quality) : parts.iterator();
    }

    private static @Nullable List<Buffer> shared(Iterator<Buffer> encoded) {
        List<Buffer> parts = new ArrayList<>();
        for (long bytes = 0; encoded.hasNext() && bytes < MAX_SHARED_BYTES; ) {
            Buffer part = encoded.next();
            parts.add(part);
            bytes += part.length();
        }
        return encoded.hasNext() ? null : parts;
    }

    private Iterator<Buffer> encode(@Nullable T lastSent, T state, boolean reset, Quality quality) {
        ListBody<?> data = content.data(lastSent, state, reset);
        if (data == null) {
            return Collections.emptyIterator();
        }
        if (quality.ageSeconds() != CURRENT) {
            (quality.stale() ? data.put("stale", true) : data).put("age", quality.ageSeconds());
        }
        return data.incomplete(quality.incomplete())
                .parts("event: " + name + "\nid: " + data.before().getLong("index") + "\ndata: ", "\n\n");
    }
}
