package dev.rollcall.registry.table;

import dev.rollcall.registry.port.KeyValue.Listing;
import java.util.Set;

/** Loads lists that are in memory into a table model. */
final class Listings {
    private Listings() {}

    /** See {@link TableModel#replace}. */
    static Set<String> replace(TableModel model, Listing listing, boolean wasConfirmed) {
        TableModel.Load load = model.load(null, false);
        listing.pairs().forEach(load::add);
        return model.replace(load, listing.revision(), wasConfirmed);
    }
}
