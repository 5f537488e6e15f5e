package dev.rollcall.client;

import dev.rollcall.client.wire.EventStream;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The latest list of a stream, with the callers that wait for it. Their code runs on workers, so it cannot block a stream. Thread-safe. */
final class Latest<T> {
    private final Executor workers;
    private final Set<CompletableFuture<List<T>>> waiting = ConcurrentHashMap.newKeySet();
    private final Set<Callback> callbacks = ConcurrentHashMap.newKeySet();
    private volatile @Nullable List<T> list;

    Latest(Executor workers) {
        this.workers = workers;
    }

    @Nullable
    List<T> get() {
        return list;
    }

    void set(List<T> next) {
        list = next;
        callbacks.forEach(Callback::wake);
        if (!waiting.isEmpty()) {
            workers.execute(() -> waiting.forEach(caller -> caller.complete(next)));
        }
    }

    /** Completes with the current list, or with the first one. Fails after the timeout for the first list. */
    @SuppressWarnings("CollectionUndefinedEquality") // callers are compared by identity
    CompletableFuture<List<T>> await(EventStream.Agents agents, Supplier<RuntimeException> timeout) {
        CompletableFuture<List<T>> caller = new CompletableFuture<>();
        if (list == null) {
            waiting.add(caller);
            Runnable expire = () -> workers.execute(() -> caller.completeExceptionally(timeout.get()));
            var timer = agents.loop().schedule(expire, agents.firstListTimeout().toMillis(), TimeUnit.MILLISECONDS);
            var unused = caller.whenComplete((value, failure) -> {
                waiting.remove(caller);
                timer.cancel(false);
            });
        }
        // Read after the caller is added, so that a list that arrives in between is not missed.
        List<T> known = list;
        if (known != null) {
            caller.complete(known);
        }
        return caller;
    }

    /** Passes the lists to a consumer, one at a time; a slow one skips lists. Returns an action that ends this. */
    Runnable listen(Consumer<List<T>> consumer, Consumer<Throwable> failed) {
        Callback callback = new Callback(consumer, failed);
        callbacks.add(callback);
        callback.wake();
        return () -> callbacks.remove(callback);
    }

    boolean hasListeners() {
        return !callbacks.isEmpty();
    }

    void close(RuntimeException reason) {
        callbacks.clear();
        if (!waiting.isEmpty()) {
            workers.execute(() -> waiting.forEach(caller -> caller.completeExceptionally(reason)));
        }
    }

    private final class Callback {
        private final Consumer<List<T>> consumer;
        private final Consumer<Throwable> failed;

        // Guarded by this.
        private @Nullable List<T> delivered;
        private boolean delivering;

        Callback(Consumer<List<T>> consumer, Consumer<Throwable> failed) {
            this.consumer = consumer;
            this.failed = failed;
        }

        @SuppressWarnings("ReferenceEquality")
        synchronized void wake() {
            if (!delivering && list != delivered) {
                workers.execute(this::deliver);
                delivering = true;
            }
        }

        private void deliver() {
            for (List<T> next = next(); next != null; next = next()) {
                try {
                    consumer.accept(next);
                } catch (Throwable e) { // any failure would end the deliveries
                    failed.accept(e);
                }
            }
        }

        @SuppressWarnings("ReferenceEquality")
        private synchronized @Nullable List<T> next() {
            List<T> next = list;
            delivering = next != delivered && callbacks.contains(this);
            delivered = next;
            return delivering ? next : null;
        }
    }
}
