package dev.rollcall.agent.discovery.catalog;

import dev.rollcall.agent.discovery.access.ReadScope;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import dev.rollcall.registry.core.table.AllServices;
import dev.rollcall.registry.core.table.InstancePages;
import dev.rollcall.registry.core.table.ServiceView;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Reads all instances from the store, page by page. Each scan holds a page, so few run at a time. Thread-safe. */
public final class Scans {
    /** A page as a message, as text and decoded, and the part of the response that is made from it. */
    private static final long SCAN_BYTES = 2 << 20;

    private static final int MAX_RUNNING = 8;
    private static final long MAX_WAIT_MS = 30_000;

    private final Vertx vertx;
    private final AllServices table;
    private final long maxBytes;
    /** Has the limit that the scans of all sites share. */
    private final Scans turns;

    private final Queue<Waiting> waiting = new ArrayDeque<>();
    private long free;

    private record Waiting(Context caller, BooleanSupplier abandoned, Promise<Void> turn) {}

    /** @param maxBytes limit of the pages of all scans, and of the result of one */
    Scans(Vertx vertx, AllServices table, long maxBytes, @Nullable Scans ofThisSite) {
        this.turns = ofThisSite == null ? this : ofThisSite;
        this.table = table;
        this.maxBytes = maxBytes;
        this.vertx = vertx;
        this.free = Math.max(2, Math.min(MAX_RUNNING, maxBytes / SCAN_BYTES));
    }

    /** Lets a reader have the pages for a request, until its future completes. */
    public <T> Future<T> read(ApiRequest request, Function<Pages, Future<T>> reader) {
        return run(request::isOver, () -> reader.apply(new Pages(table.pages(stored -> true), ReadScope.of(request))));
    }

    /** The instances that a request may read. */
    public record Pages(InstancePages all, ReadScope scope) {
        boolean hasNext() {
            return all.hasNext();
        }

        Future<List<ServiceView>> next() {
            return all.next().compose(page -> scope.filter(page, ServiceView::name));
        }
    }

    /** Passes the pages that a request may read to a receiver, which has to {@link #requireRoom} for what it keeps. */
    public Future<Void> forEach(ApiRequest request, Consumer<List<ServiceView>> receiver) {
        return read(request, pages -> Future.future(read -> forEach(pages, receiver, read)));
    }

    /**
     * Passes all pages to a receiver, which has to {@link #requireRoom} for what it keeps.
     *
     * @param candidates see {@link AllServices#pages}
     */
    Future<Void> forEach(Predicate<String> candidates, Consumer<List<ServiceView>> receiver) {
        return forEach(table.pages(candidates), receiver);
    }

    Future<Void> forEach(InstancePages all, Consumer<List<ServiceView>> receiver) {
        return run(() -> false, () -> Future.future(read -> forEach(new Pages(all, ReadScope.OPEN), receiver, read)));
    }

    private static void forEach(Pages pages, Consumer<List<ServiceView>> receiver, Promise<Void> read) {
        if (!pages.hasNext()) {
            read.complete();
            return;
        }
        pages.next()
                .map(page -> {
                    receiver.accept(page);
                    return true;
                })
                .onComplete(received -> forEach(pages, receiver, read), read::fail);
    }

    /** @throws CatalogException if the result of a scan may not have this size */
    public void requireRoom(long bytes) {
        if (bytes > maxBytes) {
            throw new CatalogException("the result is larger than the " + maxBytes
                    + " bytes that this agent has for it: ask an agent with more memory");
        }
    }

    /**
     * Runs a scan on the caller's event loop. Fails with a {@link CatalogException} if there are too many.
     *
     * @param abandoned whether its client is gone
     */
    private <T> Future<T> run(BooleanSupplier abandoned, Supplier<Future<T>> scan) {
        return turns.acquire(abandoned)
                .compose(turn ->
                        Future.succeededFuture().compose(start -> scan.get()).andThen(ended -> turns.release()));
    }

    /** Whether scans wait for their turn, so that a stalled client has to be disconnected. */
    public boolean isContended() {
        synchronized (turns) {
            return !turns.waiting.isEmpty();
        }
    }

    private synchronized Future<Void> acquire(BooleanSupplier abandoned) {
        if (free > 0) {
            free--;
            return Future.succeededFuture();
        }
        List.copyOf(waiting).stream()
                .filter(other -> other.abandoned().getAsBoolean())
                .forEach(this::withdraw);
        if (waiting.size() >= Catalog.MAX_QUERIES) {
            return Future.failedFuture(busy());
        }
        Waiting scan = new Waiting(vertx.getOrCreateContext(), abandoned, Promise.promise());
        waiting.add(scan);
        long timer = vertx.setTimer(MAX_WAIT_MS, id -> withdraw(scan));
        return scan.turn().future().andThen(ended -> vertx.cancelTimer(timer));
    }

    private synchronized void withdraw(Waiting scan) {
        if (waiting.remove(scan)) {
            scan.caller().runOnContext(task -> scan.turn().fail(busy()));
        }
    }

    private synchronized void release() {
        Waiting next = waiting.poll();
        if (next == null) {
            free++;
        } else {
            next.caller().runOnContext(task -> next.turn().complete());
        }
    }

    private static CatalogException busy() {
        return new CatalogException(
                "too many queries read all services from the store: try again later, or ask for single services");
    }
}
