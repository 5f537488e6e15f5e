package dev.rollcall.registry.core.table.records;

import java.util.Map;
import java.util.Set;

/**
 * Follows whole lists after {@link StoredLists} has changed. {@link StoredLists#revision} is that of the update already. Methods with a
 * result return the services whose readers have to be notified.
 */
public interface ListListener {
    /** The store has another history, so the indexes begin again. A list follows. */
    void restored(long revision);

    /**
     * A list of all services has replaced the content.
     *
     * @param lastWrites the highest revision of the records of each service
     */
    Set<String> listedAll(Map<String, Long> lastWrites);

    /** The list of one service has replaced its content. */
    Set<String> listed(String service, long lastWrite, long revision, Set<String> alsoChanged);

    /** Events have changed these services. */
    Set<String> changed(Set<String> services, Map<String, Long> lastWrites);

    /** The table has begun to hold single services. */
    void holdsSingly();

    /** The table no longer holds a single service. */
    void dropped(String service);
}
