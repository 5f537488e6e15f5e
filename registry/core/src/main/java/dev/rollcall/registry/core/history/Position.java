package dev.rollcall.registry.core.history;

import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.JsonInput;
import dev.rollcall.registry.model.JsonReader;
import io.vertx.core.json.JsonObject;

/**
 * Up to where the history is complete. Stored with each batch of events, so that a new recorder continues exactly there.
 *
 * @param revision all changes up to this store revision are recorded; 0 if none is
 * @param partial number of recorded changes of the next revision, for a revision with more changes than fit into a batch
 * @param sequence sequence of the next event
 * @param instances number of instances at this position
 */
record Position(long revision, int partial, long sequence, int instances) {
    /** Key of the position. It begins like the instance records, so that one watch delivers both, in order. */
    static final String KEY = "rollcall/instances-recorded";

    /** Prefix of the position and of all instance records. */
    static final String WATCHED = "rollcall/instances";

    static final Position NONE = new Position(0, 0, 1, 0);

    Position withSequence(long next) {
        return new Position(revision, partial, next, instances);
    }

    String encode() {
        return JsonObject.of("revision", revision, "partial", partial, "sequence", sequence, "instances", instances)
                .encode();
    }

    static Position decode(Pair pair) {
        try {
            JsonReader json = new JsonReader(JsonInput.object("it", pair.value()))
                    .require("revision", "partial", "sequence", "instances");
            long revision = json.longNumber("revision");
            long sequence = json.longNumber("sequence");
            return new Position(revision, json.number("partial"), sequence, json.number("instances"));
        } catch (InvalidServiceException foreign) {
            // Overwritten by a client.
            return NONE;
        }
    }

    /**
     * Returns a revision with the same instances that is less likely to be compacted.
     *
     * @param written revision of this position's own key
     */
    long readableRevision(long written) {
        return partial == 0 && revision == written - 1 ? written : revision;
    }
}
