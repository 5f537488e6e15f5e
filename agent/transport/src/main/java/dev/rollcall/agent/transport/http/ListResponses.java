package dev.rollcall.agent.transport.http;

import dev.rollcall.agent.transport.http.body.PacedResponse;
import dev.rollcall.agent.transport.http.body.SharedLists;
import dev.rollcall.agent.transport.http.message.Reply;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.ext.web.RoutingContext;
import java.lang.ref.SoftReference;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends lists that are in memory as JSON, in a {@link PartStream}.
 * Limits the number of lists that are being sent, because each holds references to its elements. The
 * table may have dropped these, so a list that waits for its client is given up when the heap is full.
 * Thread-safe.
 */
public final class ListResponses {
    private static final Logger LOG = LoggerFactory.getLogger(ListResponses.class);
    private static final int PART_CHARACTERS = 64 << 10;
    private final long max;
    private final AtomicLong open = new AtomicLong();

    /**
     * How a list is written as JSON.
     *
     * @param begin text before the first element
     * @param end text after the last element
     * @param pieces encodes one element, in as many pieces as its size requires
     */
    public record Format<T>(String begin, String end, Function<T, Iterator<String>> pieces) {
        /** @param encoder encodes one element */
        public Format(String begin, Function<T, String> encoder, String end) {
            this(begin, end, element -> List.of(encoder.apply(element)).iterator());
        }

        /** Returns the parts of a list. Each is encoded when it is requested. */
        public Iterator<Buffer> parts(Iterator<T> elements) {
            return new Parts<>(this, elements);
        }
    }

    private static final class Parts<T> implements Iterator<Buffer> {
        private final Format<T> format;
        private final Iterator<T> elements;
        private Iterator<String> element = Collections.emptyIterator();
        private boolean started;
        private boolean complete;

        Parts(Format<T> format, Iterator<T> elements) {
            this.format = format;
            this.elements = elements;
        }

        @Override
        public boolean hasNext() {
            return !complete;
        }

        @Override
        public Buffer next() {
            StringBuilder part = new StringBuilder(started ? "" : format.begin());
            started = true;
            while ((element.hasNext() || elements.hasNext()) && part.length() < PART_CHARACTERS) {
                if (!element.hasNext()) {
                    element = format.pieces().apply(elements.next());
                }
                part.append(element.next()).append(!element.hasNext() && elements.hasNext() ? "," : "");
            }
            if (!element.hasNext() && !elements.hasNext()) {
                complete = true;
                part.append(format.end());
            }
            return Buffer.buffer(part.toString());
        }
    }

    /** @param max maximum number of lists that are being sent, or of their bytes */
    public ListResponses(long max) {
        this.max = max;
    }

    /** Returns the number of lists that are being sent, or of their bytes. */
    public long open() {
        return open.get();
    }

    /** Returns the maximum of {@link #open}. */
    public long max() {
        return max;
    }

    /**
     * Sends a list as the body of a response.
     *
     * @param parts at least one
     * @return false if there are too many lists; the response is then unchanged
     */
    public boolean send(RoutingContext context, Iterator<Buffer> parts) {
        return send(context, parts, 1);
    }

    /** Returns false if there are too many lists; the response then has only the headers. */
    public boolean send(RoutingContext context, Reply reply) {
        reply.putHeaders(context.response());
        return send(context, reply.parts());
    }

    /**
     * Sends a list that counts with its size. A lone list of any size is accepted.
     *
     * @param parts at least one
     * @param size part of the maximum that the list takes until it is sent
     * @return false if there are too many lists; the response is then unchanged
     */
    public boolean send(RoutingContext context, Iterator<Buffer> parts, long size) {
        if (context.request().method().equals(HttpMethod.HEAD)) {
            context.response().end();
            return true;
        }
        long total = open.addAndGet(size);
        if (total > max && total > size) {
            open.addAndGet(-size);
            return false;
        }
        if (!new PacedResponse(context).isWritable()) {
            stream(context, parts, size);
            return true;
        }
        Buffer first;
        try {
            first = parts.next();
        } catch (RuntimeException failure) {
            open.addAndGet(-size);
            context.fail(failure);
            return true;
        }
        if (parts.hasNext() || first.length() > PartStream.SMALL_BYTES) {
            stream(context, SharedLists.joined(List.of(first).iterator(), parts), size);
        } else {
            open.addAndGet(-size);
            if (!context.response().closed()) {
                context.response().end(first);
            }
        }
        return true;
    }

    private void stream(RoutingContext context, Iterator<Buffer> parts, long size) {
        SoftReference<Iterator<Buffer>> unsent = new SoftReference<>(parts);
        PartStream.send(context, () -> false, stream -> next(unsent.get(), stream))
                .onComplete((sent, failure) -> {
                    unsent.clear();
                    open.addAndGet(-size);
                    if (failure != null && context.response().headWritten()) {
                        String path = context.request().path();
                        LOG.error("HTTP API: the list {} failed", path, failure);
                    } else if (failure != null) {
                        context.fail(failure);
                    }
                });
    }

    private static Future<Void> next(@Nullable Iterator<Buffer> parts, PartStream stream) {
        if (parts == null) {
            stream.abort();
            return Future.succeededFuture();
        }
        return stream.write(parts.next(), !parts.hasNext());
    }

    /** Marks a response if its list is incomplete. */
    public static void markIncomplete(RoutingContext context, boolean incomplete) {
        markIncomplete(context.response()::putHeader, incomplete);
    }

    /** @param headers adds a header */
    public static void markIncomplete(BiConsumer<CharSequence, CharSequence> headers, boolean incomplete) {
        if (incomplete) {
            headers.accept("X-Rollcall-Incomplete", "true");
        }
    }
}
