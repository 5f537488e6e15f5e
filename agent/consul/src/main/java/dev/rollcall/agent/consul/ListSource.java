package dev.rollcall.agent.consul;

import dev.rollcall.agent.client.RangePages;
import dev.rollcall.storage.api.KeyValue;
import io.vertx.core.Future;
import java.util.List;
import java.util.function.Function;

/**
 * Provides the elements of a JSON list in parts.
 *
 * @param elements converts a page of the store
 */
public record ListSource(RangePages pages, Function<List<KeyValue>, Future<List<?>>> elements) {
    /** Reads the next elements. A part can be empty although more follow. */
    public Future<List<?>> next() {
        return pages.next().compose(elements);
    }
}
