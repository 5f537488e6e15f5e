package dev.rollcall.agent.adapters.http.discovery;

import dev.rollcall.agent.discovery.access.ReadScope;
import dev.rollcall.agent.discovery.catalog.Catalog;
import dev.rollcall.agent.discovery.catalog.PagedList;
import dev.rollcall.agent.discovery.catalog.Selection;
import dev.rollcall.agent.transport.http.ClientDisconnect;
import dev.rollcall.agent.transport.http.PartStream;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import dev.rollcall.registry.core.table.TableSubscription;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.ext.web.RoutingContext;
import java.util.concurrent.TimeUnit;

/**
 * The event stream of all services at an agent that reads them from the store. It cannot keep what the client has, so each event
 * is the whole list. It ends if the store is unavailable. Confined to the event loop of its request.
 */
final class PagedEventStream implements PartStream.Source {
    /** The store is read for a fifth of the time at most. */
    private static final int PAUSE_FACTOR = 4;

    private final RoutingContext context;
    private final Catalog catalog;
    private final long heartbeatMs;
    private Promise<Void> changed = Promise.promise();
    private long sentIndex = -1;
    private long pausedUntilNanos = System.nanoTime();

    private PagedEventStream(RoutingContext context, Catalog catalog, long heartbeatMs) {
        this.context = context;
        this.catalog = catalog;
        this.heartbeatMs = heartbeatMs;
    }

    /** Completes when the stream has ended. */
    static Future<Void> open(RoutingContext context, Catalog catalog, long heartbeatMs) {
        DiscoveryRoutes.uncached(context, "text/event-stream");
        PagedEventStream events = new PagedEventStream(context, catalog, heartbeatMs);
        TableSubscription subscription = catalog.subscribe(events::wake);
        ClientDisconnect.handle(context.response(), events::wake);
        ReadScope scope = ReadScope.of(ApiRequest.of(context));
        scope.recheck(scope::coversAll, () -> {
            context.response().reset();
            events.wake();
        });
        return PartStream.send(context, catalog.scans()::isContended, events).andThen(ended -> subscription.close());
    }

    private void wake() {
        changed.tryComplete();
    }

    @Override
    public Future<Void> next(PartStream stream) {
        if (!context.response().headWritten()) {
            return stream.write(Buffer.buffer(": services\n\n"), false);
        }
        long pauseMs = TimeUnit.NANOSECONDS.toMillis(pausedUntilNanos - System.nanoTime());
        Future<Void> due = pauseMs > 0
                ? context.vertx().timer(Math.min(pauseMs, heartbeatMs))
                : changed.future().timeout(heartbeatMs, TimeUnit.MILLISECONDS).otherwiseEmpty();
        return due.compose(none -> {
            if (pauseMs > 0 || context.response().closed()) {
                return heartbeat(stream);
            }
            changed = Promise.promise();
            return catalog.all().compose(all -> {
                if (!all.paged()) {
                    stream.abort();
                    return Future.succeededFuture();
                }
                return all.index() == sentIndex ? heartbeat(stream) : send(all, stream);
            });
        });
    }

    private Future<Void> heartbeat(PartStream stream) {
        return context.response().closed() ? Future.succeededFuture() : stream.write(Buffer.buffer(":\n\n"), false);
    }

    private Future<Void> send(Selection all, PartStream stream) {
        sentIndex = all.index();
        String begin = "event: services\nid: " + all.index() + "\ndata: ";
        String end = "],\"removed\":[],\"reset\":true}\n\n";
        PagedList<?> list = ResponseBodies.pagedServices(all, begin, end, Future::succeededFuture);
        return catalog.scans().read(ApiRequest.of(context), pages -> {
            long startNanos = System.nanoTime();
            Promise<Void> sent = Promise.promise();
            send(list.parts(pages), stream, sent);
            return sent.future()
                    .andThen(done ->
                            pausedUntilNanos = System.nanoTime() + PAUSE_FACTOR * (System.nanoTime() - startNanos));
        });
    }

    private void send(PagedList.Parts<?> parts, PartStream stream, Promise<Void> sent) {
        if (!parts.hasNext() || context.response().closed()) {
            sent.complete();
            return;
        }
        parts.next(part -> stream.write(part, false))
                .onComplete(written -> context.vertx().runOnContext(task -> send(parts, stream, sent)), sent::fail);
    }
}
