package dev.rollcall.agent.adapters.http.discovery;

import dev.rollcall.agent.adapters.http.discovery.EventEncoder.Quality;
import dev.rollcall.agent.discovery.access.ReadScope;
import dev.rollcall.agent.transport.http.ClientDisconnect;
import dev.rollcall.agent.transport.http.body.PacedResponse;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import dev.rollcall.registry.core.table.TableSubscription;
import io.vertx.core.buffer.Buffer;
import io.vertx.ext.web.RoutingContext;
import java.lang.ref.SoftReference;
import java.util.Collections;
import java.util.Iterator;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends the updates of one service, or of the list of services, to one client as server-sent events. When an outage of the
 * store begins or ends, the next heartbeat repeats the last list, with or without its age. Confined to the event loop of its
 * request.
 *
 * <p>At most one list is in flight per client. While the client does not read, the latest list replaces all unsent
 * ones, and after a minute without progress the stream is closed. The end of each write is awaited, because the
 * response queue is limited to 16 messages, not by size, which could be many megabytes per stalled client. The table may have
 * dropped the instances of a list that is in flight, so the stream is also closed when the heap is full.
 */
final class EventResponse<T> {
    private static final int MAX_STALLED_HEARTBEATS = 4;
    private static final Buffer HEARTBEAT = Buffer.buffer(":\n\n");

    private final RoutingContext context;
    private final PacedResponse paced;
    private final Supplier<Quality> currentQuality;
    private final EventEncoder<T> encoder;
    private final long heartbeatMs;
    private final Runnable onEnd;
    private @Nullable T latest;
    private boolean unsent;
    private boolean unsentReset;
    private SoftReference<T> lastSent = new SoftReference<>(null);
    private Quality lastQuality = new Quality(EventEncoder.CURRENT, false, false);
    /** The rest of the event that is being sent; null between events. */
    private @Nullable SoftReference<Iterator<Buffer>> rest;

    private TableSubscription subscription = () -> {};
    private long heartbeat = -1;
    private int stalledHeartbeats;
    private boolean writing;
    private boolean ended;

    /**
     * @param currentQuality returns that of the latest state
     * @param onEnd runs once, when the stream has ended
     */
    EventResponse(
            RoutingContext context,
            Supplier<Quality> currentQuality,
            EventEncoder<T> encoder,
            long heartbeatMs,
            Runnable onEnd) {
        this.context = context;
        this.paced = new PacedResponse(context);
        this.currentQuality = currentQuality;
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
    void open(String title, Function<BiConsumer<T, Boolean>, TableSubscription> subscribe) {
        // A refusal needs an untouched response. The first state arrives in a later task.
        subscription = subscribe.apply(this::offer);
        DiscoveryRoutes.uncached(context, "text/event-stream").setChunked(true);
        // Confirm the request immediately, even if there is no list yet.
        write(Buffer.buffer(": " + title + "\n\n"));
        heartbeat = context.vertx().setPeriodic(heartbeatMs, ignored -> sendHeartbeat());
        ClientDisconnect.handle(context.response(), this::end);
    }

    private void offer(T state, boolean reset) {
        latest = state;
        unsent = true;
        unsentReset |= reset;
        send();
    }

    private void send() {
        if (!ended && !writing && (unsent || rest != null)) {
            writing = true;
            paced.whenWritable(this::writeNextPart);
        }
    }

    private void writeNextPart() {
        Iterator<Buffer> parts = rest == null ? nextEvent() : rest.get();
        writing = false;
        if (parts == null || ReadScope.of(ApiRequest.of(context)).isOutdated()) {
            reset();
        } else if (parts.hasNext()) {
            Buffer part = parts.next();
            rest = parts.hasNext() ? new SoftReference<>(parts) : null;
            write(part);
        }
    }

    private Iterator<Buffer> nextEvent() {
        T state = latest;
        if (state == null || !unsent || ended) {
            return Collections.emptyIterator();
        }
        Quality quality = currentQuality.get();
        Iterator<Buffer> parts =
                encoder.event(quality.isLike(lastQuality) ? lastSent.get() : null, state, unsentReset, quality);
        unsent = false;
        unsentReset = false;
        if (parts.hasNext()) {
            lastSent = new SoftReference<>(state);
            lastQuality = quality;
        }
        return parts;
    }

    private void write(Buffer text) {
        writing = true;
        paced.write(text).onSuccess(ignored -> {
            stalledHeartbeats = 0;
            if (rest != null) {
                // A task of its own, so that other requests are served in between.
                context.vertx().runOnContext(task -> paced.whenWritable(this::writeNextPart));
            } else {
                writing = false;
                send();
            }
        });
    }

    private void sendHeartbeat() {
        if (ended) {
            return;
        }
        if (!writing && latest != null && !currentQuality.get().isLike(lastQuality)) {
            unsent = true;
            send();
        } else if (!writing) {
            write(HEARTBEAT);
        } else if (++stalledHeartbeats >= MAX_STALLED_HEARTBEATS) {
            reset();
        }
    }

    /** Disconnects the client, which opens the stream again. */
    void reset() {
        if (!ended) {
            context.response().reset();
            end();
        }
    }

    private void end() {
        if (ended) {
            return;
        }
        ended = true;
        rest = null;
        context.vertx().cancelTimer(heartbeat);
        subscription.close();
        onEnd.run();
    }
}
