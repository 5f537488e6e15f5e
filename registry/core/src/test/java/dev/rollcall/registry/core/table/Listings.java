package dev.rollcall.registry.core.table;

import dev.rollcall.registry.core.fixture.InMemoryKeyValue.Listing;
import dev.rollcall.registry.core.table.records.ListLoad;
import dev.rollcall.registry.core.table.records.StoredLists;
import java.util.Set;

/** Loads lists that are in memory into a table model. */
final class Listings {
    private Listings() {}

    /** See {@link StoredLists#replace}. */
    static Set<String> replace(TableModel model, Listing listing, boolean wasConfirmed) {
        ListLoad load = model.lists.load(StoredLists.ALL, false);
        listing.pairs().forEach(load::add);
        return model.lists.replace(load, listing.revision(), wasConfirmed);
    }
}
