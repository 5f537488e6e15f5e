package dev.rollcall.registry.core.register;

import io.vertx.core.Future;
import java.util.Optional;

/**
 * Saves the changes of the local services. A failure is logged, and fails no change. Confined to their loop.
 *
 * @param file empty if nothing outlasts a restart
 */
record LocalSaves(Optional<SavedServicesFile> file) {
    /** Notes a change of one instance for the next {@link #save}. */
    void changed(OwnedInstance registration, boolean redefined) {
        file.ifPresent(open -> open.changed(registration, redefined));
    }

    /** Notes a report to a TTL check for the next {@link #save}. */
    void renewed(OwnedInstance registration) {
        file.ifPresent(open -> open.renewed(registration));
    }

    /** Writes the changes that are noted. */
    Future<Void> save() {
        return file.map(SavedServicesFile::saveOrWarn).orElseGet(Future::succeededFuture);
    }

    /** Like {@link #save}, after a possible change of any content. */
    Future<Void> saveAllIf(boolean changed) {
        if (changed) {
            file.ifPresent(SavedServicesFile::changed);
        }
        return save();
    }

    /** Thread-safe. */
    Optional<String> problem() {
        return file.flatMap(SavedServicesFile::problem);
    }

    Future<Void> close() {
        return file.map(SavedServicesFile::close).orElseGet(Future::succeededFuture);
    }
}
