package dev.rollcall.agent.discovery.catalog;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Current state of the catalog.
 *
 * @param instances number of indexed instances
 * @param bytes estimated memory of the index
 * @param problem why a required index is missing; null if it exists or is not needed
 */
public record CatalogStatus(
        State state, int instances, long bytes, @Nullable String problem) {
    /** State of the index. */
    public enum State {
        /** Disabled: filtered queries are rejected. */
        OFF,
        /** No filtered query has been received yet. */
        IDLE,
        /** The index is starting; queries scan all instances until it is ready. */
        STARTING,
        /** Queries use the index. */
        RUNNING,
        /** There is not enough memory for an index; queries scan all instances. */
        LIMITED,
        /** The index failed to start. A later query retries. */
        FAILED;

        /** The name in JSON responses. */
        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }
}
