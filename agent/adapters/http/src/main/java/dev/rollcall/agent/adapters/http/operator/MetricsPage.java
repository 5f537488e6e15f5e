package dev.rollcall.agent.adapters.http.operator;

import dev.rollcall.registry.platform.loop.VertxEventLoop;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Renders the metrics page, or another large text, for concurrent requests. One page is rendered at a time and shared by all requests that
 * arrived before it was started, which limits the memory used by slow clients. Thread-safe.
 */
public final class MetricsPage {
    private final Vertx vertx;
    private final Supplier<String> page;
    private @Nullable Promise<Buffer> next;
    private boolean rendering;

    /** @param page renders a page; called on a worker thread */
    public MetricsPage(Vertx vertx, Supplier<String> page) {
        this.vertx = vertx;
        this.page = page;
    }

    /** Returns a page whose rendering starts after this call. Completes on the caller's context. */
    public Future<Buffer> get() {
        return VertxEventLoop.completeOn(vertx.getOrCreateContext(), nextPage());
    }

    private synchronized Future<Buffer> nextPage() {
        Promise<Buffer> nextPage = next == null ? Promise.promise() : next;
        next = nextPage;
        if (!rendering) {
            render(nextPage);
        }
        return nextPage.future();
    }

    private synchronized void render(Promise<Buffer> promise) {
        rendering = true;
        next = null;
        vertx.executeBlocking(() -> Buffer.buffer(page.get()), false)
                .onComplete(rendered -> rendered(promise, rendered));
    }

    private void rendered(Promise<Buffer> promise, AsyncResult<Buffer> page) {
        synchronized (this) {
            rendering = false;
            if (next != null) {
                render(next);
            }
        }
        promise.handle(page);
    }
}
