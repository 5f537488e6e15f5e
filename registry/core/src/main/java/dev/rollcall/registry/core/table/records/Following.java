package dev.rollcall.registry.core.table.records;

import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.platform.loop.EventLoop;
import java.util.Set;

/** What the classes that follow the store for one table have in common. */
public record Following(EventLoop loop, KeyValue store, StoredLists lists, Readers readers) {
    /** The clients of a table, whose needs decide which services it follows. All methods run on its loop. */
    public interface Readers {
        /** Stands for any service in a subscription. No service has this name. */
        String ANY = "";

        /** Returns the services that have subscribers, without {@link #ANY}. */
        Set<String> subscribed();

        /** Returns the services that stay in use without lookups, because a client watches the health of all. */
        Set<String> watched();

        /** Whether a client watches the health of all services. */
        boolean hasHealthWatch();

        boolean hasSubscribers(String service);

        /** Whether a lookup of a service has any instances. */
        boolean exists(String service);

        /** @param reset whether the lists were loaded again, so that their indexes may have decreased */
        void changed(Set<String> services, boolean reset);

        /** Some service has changed, which the table may not hold. */
        void changedAny();

        /** The store does not have a service that the table does not hold. */
        void absent(String service);

        /** The first list has arrived, or the store is back. */
        void loaded();
    }
}
