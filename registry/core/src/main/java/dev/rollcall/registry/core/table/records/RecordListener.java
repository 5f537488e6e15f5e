package dev.rollcall.registry.core.table.records;

import dev.rollcall.registry.core.store.KeyValue.Change;
import dev.rollcall.registry.model.ServiceInstance;
import java.util.List;

/** Follows single records while {@link StoredLists} changes.  */
public interface RecordListener {
    /** @param canExpire whether its deletion may be the end of a lease that was not renewed */
    void written(ServiceInstance instance, boolean canExpire);

    /** A list has an endpoint whose record this table had seen end, as after a restore. {@link #written} follows. */
    void reappeared(ServiceInstance instance);

    /** A record is no longer held. Either {@link #written} or {@link #removed} follows. */
    void replaced(ServiceInstance last);

    /** Like {@link #replaced}, for all records. */
    void allReplaced();

    /** @param deleted whether the record is gone from the store, and not only from this table */
    void removed(ServiceInstance last, boolean deleted);

    /** An operator has confirmed that the lost instances of a service are gone. */
    void lossConfirmed(String service);

    /**
     * The lists have all changes of one update.
     *
     * @param events of the watch; empty for a list
     */
    void updated(List<Change> events);

    /** A list that is being read has grown, so that there are fewer {@link StoredLists#spareBytes}. */
    void loading();
}
