package dev.rollcall.agent.store.port;

/** Notifies listeners of new store revisions. */
public interface RevisionNotifier {
    /**
     * Calls the listener on the apply thread after every batch that changed the published revision. The listener must
     * not block: it sets a flag or posts to an event loop.
     *
     * @return removes the listener
     */
    Runnable onPublished(Runnable listener);
}
