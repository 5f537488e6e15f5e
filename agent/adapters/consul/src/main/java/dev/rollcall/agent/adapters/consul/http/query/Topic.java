package dev.rollcall.agent.adapters.consul.http.query;

import dev.rollcall.agent.discovery.access.ReadScope;
import dev.rollcall.registry.core.table.Lookup;
import dev.rollcall.registry.core.table.TableSubscription;
import io.vertx.core.Future;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/**
 * The list that a response depends on.
 *
 * @param read returns its current state
 * @param index returns the index of the last change that the response shows
 * @param subscribe subscribes a listener to its changes
 */
public record Topic<S extends Lookup.Result>(
        Supplier<Future<S>> read, ToLongFunction<S> index, Function<Runnable, TableSubscription> subscribe) {

    /** Returns the topic of one service. */
    public static Topic<Lookup.Found> service(ReadScope scope, Lookup lookup, String name) {
        return new Topic<>(
                () -> scope.read(name, () -> lookup.find(name)),
                found -> found.view().index(),
                listener -> lookup.subscribe(name, (view, reset) -> listener.run()));
    }
}
