package dev.rollcall.agent.consul;

import io.vertx.core.Future;
import java.util.List;

/** Provides the elements of a JSON list in parts. */
public interface ListSource {
    /** Reads the next elements. A part can be empty although more follow. */
    Future<List<?>> next();

    /** Whether all elements have been read. */
    boolean isDone();

    /** Revision of the store that the list shows; known after the first part. */
    long revision();
}
