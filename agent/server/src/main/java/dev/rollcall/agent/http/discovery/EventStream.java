package dev.rollcall.agent.http.discovery;

import dev.rollcall.agent.http.ClientDisconnect;
import dev.rollcall.agent.http.body.PacedResponse;
import dev.rollcall.agent.http.discovery.EventEncoder.Quality;
import dev.rollcall.registry.table.EndpointTable;
import dev.rollcall.registry.table.Subscription;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.ext.web.RoutingContext;
import java.util.Collections;
import java.util.Iterator;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Sends the updates of one service, or of the list of services, to one client as server-sent events. When an outage of the
 * store begins or ends, the next heartbeat repeats the last list, with or without its age. Confined to the event loop of its
 * request.
 *
 * <p>At most one list is in flight per client. While the client does not read, the latest list replaces all unsent
 * ones, and after a minute without progress the stream is closed. The end of each write is awaited, because the
 * response queue is limited to 16 messages, not by size, which could be many megabytes per stalled client.
 */
final class EventStream<T> {
    private static final int MAX_STALLED_HEARTBEATS = 4;
    private static final Buffer HEARTBEAT = Buffer.buffer(":\n\n");

    private final RoutingContext context;
    private final HttpServerResponse response;
    private final PacedResponse paced;
    private final EndpointTable table;
    private final BooleanSupplier incomplete;
    private final EventEncoder<T> encoder;
    private final long heartbeatMs;
    private final Runnable onEnd;
    private @Nullable T unsent;
    private boolean unsentReset;
    private @Nullable T lastSent;
    private Quality lastQuality = new Quality(EventEncoder.CURRENT, false);
    /** The rest of the event that is being sent. */
    private Iterator<Buffer> parts = Collections.emptyIterator();

    private @Nullable Subscription subscription;
    private long heartbeat = -1;
    private int stalledHeartbeats;
    private boolean writing;
    private boolean ended;

    /**
     * @param incomplete whether the table may lack instances that the stream would show
     * @param onEnd runs once, when the stream has ended
     */
    EventStream(
            RoutingContext context,
            EndpointTable table,
            BooleanSupplier incomplete,
            EventEncoder<T> encoder,
            long heartbeatMs,
            Runnable onEnd) {
        this.context = context;
        this.response = context.response();
        this.paced = new PacedResponse(context.request());
        this.table = table;
        this.incomplete = incomplete;
        this.encoder = encoder;
        this.heartbeatMs = heartbeatMs;
        this.onEnd = onEnd;
    }

    /**
     * Opens the stream.
     *
     * @param title what the stream contains
     * @param subscribe subscribes a listener for states, and whether they were loaded again
     */
    void open(String title, Function<BiConsumer<T, Boolean>, Subscription> subscribe) {
        response.setChunked(true)
                .putHeader(HttpHeaders.CONTENT_TYPE, "text/event-stream")
                .putHeader(HttpHeaders.CACHE_CONTROL, "no-store");
        // Confirm the request immediately, even if there is no list yet.
        write(Buffer.buffer(": " + title + "\n\n"));
        heartbeat = context.vertx().setPeriodic(heartbeatMs, ignored -> sendHeartbeat());
        subscription = subscribe.apply(this::offer);
        ClientDisconnect.handle(response, this::end);
    }

    private void offer(T state, boolean reset) {
        unsent = state;
        unsentReset |= reset;
        send();
    }

    private void send() {
        if (!ended && !writing && (unsent != null || parts.hasNext())) {
            writing = true;
            paced.whenWritable(this::writeNextPart);
        }
    }

    private void writeNextPart() {
        T state = unsent;
        if (state != null && !ended && !parts.hasNext()) {
            Quality quality = quality();
            parts = encoder.event(quality.isLike(lastQuality) ? lastSent : null, state, unsentReset, quality);
            unsent = null;
            unsentReset = false;
            if (parts.hasNext()) {
                lastSent = state;
                lastQuality = quality;
            }
        }
        writing = false;
        if (parts.hasNext()) {
            write(parts.next());
        }
    }

    private Quality quality() {
        return new Quality(
                table.isOutdated() ? table.ageMs() / 1_000 : EventEncoder.CURRENT, incomplete.getAsBoolean());
    }

    private void write(Buffer text) {
        writing = true;
        paced.write(text).onSuccess(ignored -> {
            stalledHeartbeats = 0;
            if (parts.hasNext()) {
                // A task of its own, so that other requests are served in between.
                context.vertx().runOnContext(task -> paced.whenWritable(this::writeNextPart));
            } else {
                parts = Collections.emptyIterator();
                writing = false;
                send();
            }
        });
    }

    private void sendHeartbeat() {
        if (ended) {
            return;
        }
        if (!writing && lastSent != null && !quality().isLike(lastQuality)) {
            unsent = lastSent;
            send();
        } else if (!writing) {
            write(HEARTBEAT);
        } else if (++stalledHeartbeats >= MAX_STALLED_HEARTBEATS) {
            response.reset();
            end();
        }
    }

    private void end() {
        if (ended) {
            return;
        }
        ended = true;
        parts = Collections.emptyIterator();
        context.vertx().cancelTimer(heartbeat);
        if (subscription != null) {
            subscription.close();
        }
        onEnd.run();
    }
}
