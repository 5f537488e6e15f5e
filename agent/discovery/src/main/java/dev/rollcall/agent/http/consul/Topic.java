package dev.rollcall.agent.http.consul;

import dev.rollcall.registry.table.EndpointTable;
import dev.rollcall.registry.table.Subscription;
import dev.rollcall.registry.table.TableSnapshot;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The part of the endpoint table that a response depends on.
 *
 * @param service null for all services
 * @param index returns the table index of its last change
 * @param state returns an immutable object that is replaced when this part changes
 * @param subscribe subscribes a listener to its changes
 */
record Topic(
        @Nullable String service,
        ToLongFunction<TableSnapshot> index,
        Function<TableSnapshot, Object> state,
        Function<Runnable, Subscription> subscribe) {
    /** Returns the topic of one service. */
    static Topic service(EndpointTable table, String name) {
        return new Topic(
                name,
                snapshot -> snapshot.service(name).index(),
                snapshot -> snapshot.service(name),
                listener -> table.subscribe(name, (view, reset) -> listener.run()));
    }

    /** Returns the topic of all services. */
    static Topic all(EndpointTable table, ToLongFunction<TableSnapshot> index) {
        return new Topic(null, index, snapshot -> snapshot, table::subscribeAll);
    }
}
