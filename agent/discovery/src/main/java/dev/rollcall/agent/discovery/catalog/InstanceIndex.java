package dev.rollcall.agent.discovery.catalog;

import dev.rollcall.agent.discovery.catalog.filter.Expression;
import dev.rollcall.registry.core.table.TableSnapshot;
import dev.rollcall.registry.model.ServiceInstance;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Indexed copy of the endpoint table. Confined to one thread, except for {@link #size}. */
public interface InstanceIndex {
    /** Returns the number of instances. Thread-safe. */
    int size();

    /** Whether the index matches a snapshot. */
    boolean isUpToDate(TableSnapshot snapshot);

    /**
     * Applies the changes of a snapshot, or some of them.
     *
     * @param limit maximum number of changes, rounded up to whole services
     * @return whether the index now matches the snapshot
     */
    boolean update(TableSnapshot snapshot, int limit);

    /** Deletes all instances. */
    void clear();

    /** Returns the part of a filter that the index can evaluate; null if there is none. */
    @Nullable
    Expression<ServiceInstance> indexed(Expression<ServiceInstance> filter);

    /**
     * Returns a superset of the instances that match an expression of {@link #indexed}, in no particular
     * order.
     */
    List<ServiceInstance> find(Expression<ServiceInstance> expression);

    void close();
}
