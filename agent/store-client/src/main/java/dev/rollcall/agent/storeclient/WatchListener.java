package dev.rollcall.agent.storeclient;

import dev.rollcall.storage.api.Event;
import java.util.List;

/**
 * Receives the events of one watch stream in order, always on the same Vert.x context. No call follows {@code compacted} or
 * {@code closed}.
 */
public interface WatchListener {
    /**
     * Receives all events of one or more revisions, up to and including {@code revision}. The list is empty if the watched
     * keys did not change.
     */
    void events(long revision, List<Event> events);

    /** The requested revisions are compacted, or one is too large for the memory of either side. Only a new list gets past them. */
    void compacted(long compactRevision);

    /** The stream ended. The caller can watch again from the revision after the last one it received. */
    void closed(Throwable cause);
}
