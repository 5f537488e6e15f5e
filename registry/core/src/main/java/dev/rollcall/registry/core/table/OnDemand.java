package dev.rollcall.registry.core.table;

import dev.rollcall.registry.core.table.records.HoldOptions;
import java.nio.file.Path;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * When a table holds only the services that are used.
 *
 * @param allowed whether the table may do so now; a voter has to hold all services
 * @param always whether it does so also if all services fit, unless a client watches the health of all
 * @param pinned services that it holds whether they are used or not
 * @param savedNames file in which the names of the held services outlast a restart; null for none
 */
public record OnDemand(
        BooleanSupplier allowed,
        boolean always,
        Set<String> pinned,
        @Nullable Path savedNames) implements HoldOptions {
    /** The table always holds all services. */
    static final OnDemand NEVER = new OnDemand(() -> false, false, Set.of(), null);

    public OnDemand {
        pinned = Set.copyOf(pinned);
    }
}
