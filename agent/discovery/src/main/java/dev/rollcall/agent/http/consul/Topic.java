package dev.rollcall.agent.http.consul;

import dev.rollcall.agent.catalog.Catalog;
import dev.rollcall.agent.catalog.Selection;
import dev.rollcall.registry.table.Lookup;
import dev.rollcall.registry.table.Subscription;
import io.vertx.core.Future;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/**
 * The list that a response depends on.
 *
 * @param read returns its current state
 * @param index returns the index of the last change that the response shows
 * @param state returns an immutable object that is replaced when the list changes
 * @param subscribe subscribes a listener to its changes
 */
record Topic<S extends Lookup.Result>(
        Supplier<Future<S>> read,
        ToLongFunction<S> index,
        Function<S, Object> state,
        Function<Runnable, Subscription> subscribe) {
    /** Returns the topic of one service. */
    static Topic<Lookup.Found> service(Lookup lookup, String name) {
        return new Topic<>(
                () -> lookup.find(name),
                found -> found.view().index(),
                Lookup.Found::view,
                listener -> lookup.subscribe(name, (view, reset) -> listener.run()));
    }

    /** Returns the topic of all services. */
    static Topic<Selection> all(Catalog catalog, ToLongFunction<Selection> index) {
        return new Topic<>(catalog::all, index, all -> all, catalog::subscribe);
    }
}
