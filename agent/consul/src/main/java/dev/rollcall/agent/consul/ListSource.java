package dev.rollcall.agent.consul;

import dev.rollcall.agent.client.RangePages;
import io.vertx.core.Future;
import java.util.List;

/** Provides the elements of a JSON list in parts. */
public abstract class ListSource {
    final RangePages pages;

    ListSource(RangePages pages) {
        this.pages = pages;
    }

    /** Reads the next elements. A part can be empty although more follow. */
    public abstract Future<List<?>> next();

    /** Whether all elements have been read. */
    public final boolean isDone() {
        return pages.isDone();
    }

    /** Revision of the store that the list shows; known after the first part. */
    public final long revision() {
        return pages.revision();
    }
}
