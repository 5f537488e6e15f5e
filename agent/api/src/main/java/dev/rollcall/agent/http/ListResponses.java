package dev.rollcall.agent.http;

import dev.rollcall.agent.http.body.PacedResponse;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.ext.web.RoutingContext;
import java.lang.ref.SoftReference;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends lists as JSON, in parts. Each part is encoded after the client has read the previous one, because lists can be
 * long and clients slow. Limits the number of lists that are being sent, because each holds references to its elements. The
 * table may have dropped these, so a list that waits for its client is given up when the heap is full.
 * Thread-safe.
 */
public final class ListResponses {
    private static final Logger LOG = LoggerFactory.getLogger(ListResponses.class);
    /** A body up to this size is sent like any other response. */
    private static final int SMALL_BYTES = 4 << 10;

    private static final int PART_CHARACTERS = 64 << 10;
    /** A client that reads nothing for this time is disconnected. */
    private static final long STALL_TIMEOUT_MS = 60_000;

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
        new Transfer(context, parts, size).next();
        return true;
    }

    /** One list. Confined to the event loop of its request. */
    private final class Transfer {
        private final RoutingContext context;
        private final HttpServerResponse response;
        private final PacedResponse paced;
        private final long size;
        private final SoftReference<Iterator<Buffer>> unsent;
        private boolean ended;

        Transfer(RoutingContext context, Iterator<Buffer> parts, long size) {
            this.context = context;
            this.response = context.response();
            this.paced = new PacedResponse(context.request());
            this.unsent = new SoftReference<>(parts);
            this.size = size;
        }

        void next() {
            paced.whenWritable(() -> {
                try {
                    Iterator<Buffer> parts = unsent.get();
                    if (ended || response.closed()) {
                        end();
                    } else if (parts == null) {
                        abort();
                    } else {
                        write(parts.next(), !parts.hasNext());
                    }
                } catch (RuntimeException failure) {
                    fail(failure);
                }
            });
        }

        private void write(Buffer part, boolean last) {
            if (!response.headWritten()) {
                response.setChunked(!last);
                if (last && part.length() <= SMALL_BYTES) {
                    end();
                    response.end(part);
                    return;
                }
            }
            Future<Void> sent = last ? response.end(part) : paced.write(part);
            long timeout = context.vertx().setTimer(STALL_TIMEOUT_MS, ignored -> abort());
            sent.onComplete(written -> {
                context.vertx().cancelTimer(timeout);
                if (last || written.failed() || ended) {
                    end();
                } else {
                    // A task of its own, so that other requests are served in between.
                    context.vertx().runOnContext(ignored -> next());
                }
            });
        }

        /** A response that has begun is reset, so that the client does not take its parts for the whole list. */
        private void fail(RuntimeException failure) {
            end();
            if (response.headWritten()) {
                LOG.error("HTTP API: the list {} failed", context.request().path(), failure);
                response.reset();
            } else {
                context.fail(failure);
            }
        }

        private void abort() {
            response.reset();
            end();
        }

        /** The last write can remain pending after a reset, because HTTP/1.1 connections are closed after a flush. */
        private void end() {
            if (!ended) {
                ended = true;
                unsent.clear();
                open.addAndGet(-size);
            }
        }
    }
}
